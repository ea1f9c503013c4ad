/* Requests on slow lines. A second copy would share the line with the first one. So a
 * request is not sent again while bytes move for it:
 *
 * - on its stream, to the peer or from it;
 * - between that peer and the leader, or between the leader and its followers. The peer
 *   tells that with notices.
 *
 * The deadline of the request stays as it is. */
#ifndef DBR_SQL_ROUTE_PROGRESS_H
#define DBR_SQL_ROUTE_PROGRESS_H

#include "base/clock.h"

#define DBR_PROGRESS_LOOK_MS 500U
#define DBR_PROGRESS_GAP_MS  3000U /* bytes move in steps of half a window */

struct dbr_lease_holder;
struct dbr_pending;
struct dbr_sql;

struct dbr_progress {
    dbr_time look_at; /* counts only while there are requests, or proxies of leases */
    dbr_time replicated_at;
};

/* Entries or pages that wait for the line to a follower have moved at this time. */
void dbr_progress_replicates(struct dbr_sql *sql, dbr_time at);
/* The peer that has `p` is not slow: it counts as if it had just got the request. */
void dbr_progress_note(struct dbr_sql *sql, struct dbr_pending *p, dbr_time now);
/* Until when a peer that is the route no longer keeps `p`. */
dbr_time dbr_progress_keeps_until(const struct dbr_sql *sql, const struct dbr_pending *p,
                                  dbr_time now);
/* Its heartbeats wait behind its own large statement, so those bytes count instead. */
void dbr_progress_of_holder(const struct dbr_sql *sql, struct dbr_lease_holder *holder,
                            dbr_time now);
void dbr_progress_look(struct dbr_sql *sql, dbr_time now);

#endif
