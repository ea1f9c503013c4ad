/* A request can be the reason why a leader dies. If it were sent on and on, it would end
 * the whole cluster. So no third leader runs it.
 *
 * A sender cannot tell a death from a bad line, and a leader cannot tell it from another
 * change. So both must agree. The request carries how many connections have ended while a
 * peer had it, and the time since the first. The member refuses it if that has happened
 * twice, and the leader has changed twice since. Its own start counts as a change.
 *
 * Two ends are no loss. One is that of a peer that has announced its stop. The other is
 * the first loss once more: the same peer, on a connection that is older than that loss.
 * Terms cannot tell this, because a client does not know which term gets its request. */
#ifndef DBR_SQL_ROUTE_DEATHS_H
#define DBR_SQL_ROUTE_DEATHS_H

#include <stdbool.h>
#include <stdint.h>

#include "base/clock.h"

#define DBR_DEATHS_MAX 2U

struct dbr_peer_id;
struct dbr_pending;
struct dbr_sql;
struct dbr_sql_frame;

struct dbr_deaths {
    bool has_begun;
    uint64_t term;                      /* of the last leader; 0: none is known yet */
    dbr_time leader_at[DBR_DEATHS_MAX]; /* when the last ones came, the oldest first */
};

/* The member runs. Only the first call counts. */
void dbr_deaths_begin(struct dbr_deaths *deaths, dbr_time now);
/* The route leads to a leader now. */
void dbr_deaths_see_leader(struct dbr_sql *sql, dbr_time now);
/* `p` has gone to `peer`. */
void dbr_deaths_sent(const struct dbr_sql *sql, struct dbr_pending *p,
                     const struct dbr_peer_id *peer);
/* The connection of our stream to `peer` has ended. */
void dbr_deaths_count(struct dbr_sql *sql, uint64_t stream,
                      const struct dbr_peer_id *peer, dbr_time now);
/* Takes what a peer has counted for `p`. A node that stops tells that in return. */
void dbr_deaths_hear(struct dbr_sql *sql, struct dbr_pending *p,
                     const struct dbr_sql_frame *frame, dbr_time now);
/* True: `p` must not run here, and has ended. */
bool dbr_deaths_refuse(struct dbr_sql *sql, struct dbr_pending *p, dbr_time now);

#endif
