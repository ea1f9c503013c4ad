/* The earliest deadlines of all connections and of all kept peers. A node asks for them
 * in each turn, and a member of a large cluster has a hundred of each. So they are
 * remembered, and a turn costs only as much as the connections that it has used. */
#ifndef DBR_SWARM_TIMERS_H
#define DBR_SWARM_TIMERS_H

#include "base/clock.h"
#include "base/list.h"

struct dbr_conn;
struct dbr_swarm;

struct dbr_timers {
    struct dbr_list stale;     /* connections whose deadline may have changed */
    struct dbr_conn *earliest; /* NULL: not known */
    dbr_time earliest_at;
    bool knows_redial;
    dbr_time redial_at;
};

void dbr_timers_init(struct dbr_timers *timers);
/* The deadline of the connection must be computed again. */
void dbr_timers_conn_changed(struct dbr_timers *timers, struct dbr_conn *conn);
void dbr_timers_conn_destroyed(struct dbr_timers *timers, struct dbr_conn *conn);
/* For each change of a peer's `keep`, `attempt`, `redial` or best connection. */
void dbr_timers_peer_changed(struct dbr_timers *timers);

dbr_time dbr_timers_deadline(struct dbr_swarm *swarm);

#endif
