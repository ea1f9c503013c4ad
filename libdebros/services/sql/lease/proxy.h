/* A holder of a lease can reach the leader through this member. Its heartbeats wait
 * behind its own large statement, of which the leader sees nothing until it is here.
 * So this member sends heartbeats in its place while those bytes move. */
#ifndef DBR_SQL_LEASE_PROXY_H
#define DBR_SQL_LEASE_PROXY_H

#include "sql/pending.h"

struct dbr_sql;
struct dbr_lease_proxy; /* at most one for each namespace */

void dbr_lease_proxies_finish(struct dbr_sql *sql);
/* `p` is the request of a peer, and has got `reply` from another one. */
void dbr_lease_proxy_note(struct dbr_sql *sql, const struct dbr_pending *p,
                          const struct dbr_sql_reply *reply, dbr_time now);
/* Every DBR_PROGRESS_LOOK_MS. */
void dbr_lease_proxies_look(struct dbr_sql *sql, dbr_time now);

#endif
