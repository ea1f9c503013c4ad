#include "timers.h"

#include "internal.h"

void dbr_timers_init(struct dbr_timers *timers)
{
    *timers = (struct dbr_timers){0};
    dbr_list_init(&timers->stale);
}

void dbr_timers_conn_changed(struct dbr_timers *timers, struct dbr_conn *conn)
{
    conn->stale = true;
    if (dbr_list_is_empty(&conn->in_stale)) {
        dbr_list_push_back(&timers->stale, &conn->in_stale);
    }
}

void dbr_timers_conn_destroyed(struct dbr_timers *timers, struct dbr_conn *conn)
{
    dbr_list_remove(&conn->in_stale);
    if (timers->earliest == conn) {
        timers->earliest = NULL;
    }
    dbr_timers_peer_changed(timers);
}

void dbr_timers_peer_changed(struct dbr_timers *timers)
{
    timers->knows_redial = false;
}

static void find_earliest(struct dbr_swarm *swarm)
{
    struct dbr_timers *timers = &swarm->timers;
    timers->earliest_at = DBR_TIME_NEVER;
    for (struct dbr_conn *conn = swarm->conns; conn != NULL; conn = conn->hh.next) {
        dbr_time at = dbr_conn_deadline(swarm, conn);
        if (at <= timers->earliest_at) {
            timers->earliest = conn;
            timers->earliest_at = at;
        }
    }
}

dbr_time dbr_timers_deadline(struct dbr_swarm *swarm)
{
    struct dbr_timers *timers = &swarm->timers;
    while (!dbr_list_is_empty(&timers->stale)) {
        struct dbr_conn *conn =
            DBR_LIST_ENTRY(timers->stale.next, struct dbr_conn, in_stale);
        dbr_time at = dbr_conn_deadline(swarm, conn);
        dbr_list_remove(&conn->in_stale);
        if (timers->earliest != NULL && at <= timers->earliest_at) {
            timers->earliest = conn;
            timers->earliest_at = at;
        } else if (timers->earliest == conn) {
            timers->earliest = NULL;
        }
    }
    if (timers->earliest == NULL) {
        find_earliest(swarm);
    }
    if (!timers->knows_redial) {
        timers->knows_redial = true;
        timers->redial_at = dbr_dialer_deadline(swarm);
    }
    return dbr_time_min(timers->earliest_at, timers->redial_at);
}
