/* The requests of a client on the routes of routes.h. They use the streams of direct.c,
 * one for each member, so that a slow group does not make the client leave the member
 * that serves group 0. */
#ifndef DBR_SQL_ROUTE_STREAMS_H
#define DBR_SQL_ROUTE_STREAMS_H

#include "base/clock.h"
#include "sql/pending.h"

struct dbr_sql;

/* Whether `peer` has a request for a group above 0. */
bool dbr_route_streams_is_busy(const struct dbr_sql *sql, const struct dbr_peer_id *peer);

/* ---- For the files of this folder ---- */

/* 0 and the stream for `p`. EAGAIN: it waits for earlier writes. Or what the swarm says.
 */
int dbr_route_streams_open(struct dbr_sql *sql, struct dbr_pending *p, uint64_t *stream,
                           dbr_time now);
/* A stream of direct.c has ended. Its requests take the next route. */
void dbr_route_streams_closed(struct dbr_sql *sql, uint64_t stream, dbr_time now);
/* Takes requests back from members that are silent for too long. */
void dbr_route_streams_expire(struct dbr_sql *sql, dbr_time now);

#endif
