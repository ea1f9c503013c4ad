/* What a member tells a client about the group of a namespace, for routes.h.
 *
 * The first reply only names the group. Each later request has the route epoch of what
 * the client knows: a hash of the group, its term and its replicas. The replica that
 * answers adds its own knowledge if that has another route epoch. So a client with the
 * right route gets no hints, and an old client gets only four bytes, which it skips. */
#ifndef DBR_SQL_ROUTE_HINTS_H
#define DBR_SQL_ROUTE_HINTS_H

#include "sql/pending.h"

struct dbr_sql;

/* For the reply to a peer, in a cluster with groups. */
void dbr_route_hints_add(const struct dbr_sql *sql, const struct dbr_pending *p,
                         struct dbr_sql_reply *reply);

#endif
