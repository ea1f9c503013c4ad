/* Moves a request to the sibling (siblings.h) that it belongs to, when the first choice
 * was made with an old directory, or a replica has begun or ended.
 *
 * Only group 0 says that a namespace does not exist. Another group must not even run such
 * a write, or its log would remember the refusal. It parks the request, and asks group 0
 * for its last change. If its copy has that change and still lacks the namespace, the
 * request goes to group 0. */
#ifndef DBR_SQL_ROUTE_REROUTE_H
#define DBR_SQL_ROUTE_REROUTE_H

#include <stdbool.h>

#include "base/clock.h"

struct dbr_pending;
struct dbr_sql;

/* In each flush of a cluster with groups, for a request that waits. False: it has moved,
 * or it is parked. */
bool dbr_reroute_keeps(struct dbr_sql *sql, struct dbr_pending *p, dbr_time now);
/* The same when it is about to run. False: it may also have ended. */
bool dbr_reroute_admits(struct dbr_sql *sql, struct dbr_pending *p, dbr_time now);
/* Whether only the leader can answer a read of level NONE. A replica of group 0 that
 * lacks the namespace may be behind. The index of a watch or a read cannot tell that,
 * because it may be of another group. */
bool dbr_reroute_needs_leader(const struct dbr_sql *sql, const struct dbr_pending *p);
/* The replica ends, or serves no longer. The requests that the router has given it go on
 * at a forwarder. */
void dbr_reroute_evacuate(struct dbr_sql *sql, dbr_time now);

#endif
