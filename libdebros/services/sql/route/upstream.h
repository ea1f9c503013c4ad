/* Our streams to the peer that the route names, and to peers that it has named before.
 *
 * A request that a peer has when the route changes may finish there, as long as the
 * connection lives: the next peer would have to begin anew, and the rows of a write that
 * is done already can be lost. */
#ifndef DBR_SQL_ROUTE_UPSTREAM_H
#define DBR_SQL_ROUTE_UPSTREAM_H

#include "base/clock.h"
#include "multi/peer_id.h"
#include "sql/pending.h"

struct dbr_sql;

/* 0 and the stream for new requests, or what the swarm says. */
int dbr_upstream_open(struct dbr_sql *sql, dbr_time now);
/* The peer at the other end. NULL: the stream is none of these. */
const struct dbr_peer_id *dbr_upstream_peer(const struct dbr_sql *sql, uint64_t stream);
/* The route was `peer` and is not any more. */
void dbr_upstream_leave(struct dbr_sql *sql, const struct dbr_peer_id *peer,
                        dbr_time now);
/* False: it was none of these. Its requests wait until `retry_at`, or for a new route. */
bool dbr_upstream_closed(struct dbr_sql *sql, uint64_t stream, dbr_time retry_at);
/* Closes streams that were left and have no request any more. */
void dbr_upstream_tidy(struct dbr_sql *sql, dbr_time now);
/* Whether `peer` has a request that was left with it. */
bool dbr_upstream_is_busy(const struct dbr_sql *sql, const struct dbr_peer_id *peer);
/* Requests that were left for too long go to the new route. */
dbr_time dbr_upstream_deadline(const struct dbr_sql *sql);
void dbr_upstream_expire(struct dbr_sql *sql, dbr_time now);
void dbr_upstream_finish(struct dbr_sql *sql);

#endif
