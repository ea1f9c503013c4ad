/* The near member of a client: the one whose address it was given. Reads that need no
 * leader go there, on a stream of direct.c. All other requests take the route. If the
 * near member refuses a read, passes it on or is lost, reads take the route for a while.
 * A slow query stays where it is; the swarm closes the connection with a member that is
 * silent. */
#ifndef DBR_SQL_ROUTE_NEAR_H
#define DBR_SQL_ROUTE_NEAR_H

#include "base/clock.h"
#include "multi/peer_id.h"
#include "sql/pending.h"

#define DBR_NEAR_PAUSE_MS 10000 /* after a failure */

struct dbr_sql;

struct dbr_near {
    struct dbr_peer_id peer; /* none: there is no near member */
    bool votes;
    bool is_wanted; /* the application has made a read for it */
    dbr_time paused_until;
};

/* True: `p` is such a read, and is on its way. */
bool dbr_near_ask(struct dbr_sql *sql, struct dbr_pending *p, dbr_time now);
/* Whether `p` waits for the answer of a near member, or of a former one. */
bool dbr_near_has(const struct dbr_sql *sql, const struct dbr_pending *p);
/* Reads take the route for a while. */
void dbr_near_pause(struct dbr_sql *sql, dbr_time now);
/* The near member has failed: `p` takes the route at once. It loses no attempt. */
void dbr_near_take_back(struct dbr_sql *sql, struct dbr_pending *p, dbr_time now);
/* A stream of direct.c has ended: the reads that it had take the usual route. */
void dbr_near_stream_closed(struct dbr_sql *sql, uint64_t stream, dbr_time now);

#endif
