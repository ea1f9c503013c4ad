#include "stall.h"

#include "internal.h"

static void avoid(const struct dbr_swarm *swarm, const struct dbr_conn *conn)
{
    conn->peer->redial.avoids_quic = conn->route.kind == DBR_CONN_QUIC;
    conn->peer->redial.avoids_until = dbr_time_add(swarm->now, DBR_STALL_AVOID_MS);
}

static bool has_other_transport(const struct dbr_swarm *swarm,
                                const struct dbr_conn *conn)
{
    struct dbr_multiaddr addrs[DBR_ADDRS_MAX];
    size_t n = dbr_peer_store_dial_addrs(&swarm->peer_store, &conn->peer->id, addrs,
                                         DBR_ADDRS_MAX, swarm->now);
    for (size_t i = 0; i < n; i++) {
        if (dbr_multiaddr_is_quic(&addrs[i]) != (conn->route.kind == DBR_CONN_QUIC)) {
            return true;
        }
    }
    return false;
}

void dbr_stall_probe(struct dbr_swarm *swarm, struct dbr_conn *conn)
{
    if (!conn->is_silent && !dbr_conn_is_circuit(conn) &&
        has_other_transport(swarm, conn)) {
        conn->is_stalled = true;
        avoid(swarm, conn);
        dbr_round_end(conn->peer);
    }
    conn->is_silent = true;
    dbr_dialer_probe(swarm, conn->peer);
}

dbr_time dbr_stall_deadline(const struct dbr_swarm *swarm, const struct dbr_conn *conn)
{
    if (!swarm->relays || swarm->quic == NULL || conn->peer->cls != DBR_PEER_MEMBER ||
        conn->is_stalled || dbr_conn_is_circuit(conn)) {
        return DBR_TIME_NEVER;
    }
    if (!conn->pinger.waiting) {
        return dbr_time_add(conn->asked_at, DBR_STALL_QUIET_MS);
    }
    dbr_time sent_at = conn->pinger.sent_at;
    return dbr_time_add(sent_at > conn->received_at ? sent_at : conn->received_at,
                        DBR_STALL_SILENT_MS);
}

void dbr_stall_expire(struct dbr_swarm *swarm, struct dbr_conn *conn)
{
    if (swarm->now < dbr_stall_deadline(swarm, conn)) {
        return;
    }
    conn->asked_at = DBR_TIME_NEVER;
    conn->is_stalled = conn->pinger.waiting;
    if (!has_other_transport(swarm, conn)) {
        return;
    }
    if (conn->is_stalled) {
        dbr_stall_probe(swarm, conn);
    } else {
        (void)dbr_ping_await(swarm, conn, conn->pinger.n_started + 1);
    }
}

void dbr_stall_is_over(struct dbr_swarm *swarm, struct dbr_conn *conn)
{
    conn->is_stalled = false;
    if (conn->peer != NULL) {
        conn->peer->redial.avoids_until = 0;
        dbr_dialer_cancel_unanswered(swarm, conn->peer);
    }
}

void dbr_stall_conn_ends(const struct dbr_swarm *swarm, struct dbr_conn *conn)
{
    if (conn->peer != NULL && !dbr_conn_is_circuit(conn) && conn->pinger.waiting &&
        swarm->now - conn->pinger.sent_at >= DBR_STALL_SILENT_MS) {
        avoid(swarm, conn);
    }
}
