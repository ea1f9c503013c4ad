/* The deadlines of a connection, and what happens when they pass. */
#include "internal.h"

void dbr_conn_check_idle(struct dbr_swarm *swarm, struct dbr_conn *conn)
{
    if (conn->state != DBR_CONN_SECURED || conn->n_messages > 0) {
        return;
    }
    bool busy = conn->asked.stream != NULL || conn->pinger.waiting;
    if (conn->stopping) {
        dbr_conn_end(swarm, conn, DBR_CONN_POLITELY, 0,
                     "the peer is closing the connection");
    } else if (conn->spare && !busy && swarm->now >= conn->retire_at) {
        dbr_conn_end(swarm, conn, DBR_CONN_POLITELY, 0,
                     "another connection with the peer is kept");
    }
}

static bool is_overdue_stranger(const struct dbr_swarm *swarm,
                                const struct dbr_conn *conn)
{
    return conn->peer->cls == DBR_PEER_STRANGER && !swarm->open;
}

/* The driver has bytes that the peer does not read. */
static dbr_time stall_deadline(const struct dbr_swarm *swarm, const struct dbr_conn *conn)
{
    return conn->in_flight == 0 ? DBR_TIME_NEVER
                                : dbr_time_add(conn->progress_at, swarm->limits.stall_ms);
}

static dbr_time guest_deadline(const struct dbr_conn *conn)
{
    return conn->is_guest ? dbr_time_add(conn->secured_at, DBR_CONN_GUEST_MS)
                          : DBR_TIME_NEVER;
}

/* Whether streams must be checked, now or at `unread_at`. */
static bool has_unread(const struct dbr_swarm *swarm, struct dbr_conn *conn)
{
    if (conn->n_waiting == 0) {
        conn->unread_at = DBR_TIME_NEVER;
    } else if (conn->unread_at == DBR_TIME_NEVER) {
        conn->unread_at = dbr_time_add(swarm->now, swarm->limits.stall_ms);
    }
    return conn->n_waiting > 0;
}

static dbr_time secured_deadline(const struct dbr_swarm *swarm, struct dbr_conn *conn)
{
    dbr_time deadline =
        dbr_time_min(dbr_session_deadline(conn->session), dbr_ping_deadline(swarm, conn));
    deadline = dbr_time_min(deadline, stall_deadline(swarm, conn));
    deadline = dbr_time_min(deadline, guest_deadline(conn));
    deadline = dbr_time_min(deadline, dbr_circuit_deadline(conn));
    deadline = dbr_time_min(deadline, dbr_punch_deadline(conn));
    deadline = dbr_time_min(deadline, dbr_stall_deadline(swarm, conn));
    if (has_unread(swarm, conn)) {
        deadline = dbr_time_min(deadline, conn->unread_at);
    }
    if (is_overdue_stranger(swarm, conn)) {
        deadline = dbr_time_min(deadline, conn->stranger_at);
    }
    deadline = dbr_time_min(deadline, dbr_identify_client_deadline(conn));
    if (conn->spare && conn->n_messages == 0 && swarm->now < conn->retire_at) {
        deadline = dbr_time_min(deadline, conn->retire_at);
    }
    return deadline;
}

dbr_time dbr_conn_deadline(const struct dbr_swarm *swarm, struct dbr_conn *conn)
{
    if (!conn->stale) {
        return conn->deadline;
    }
    conn->stale = false;
    switch (conn->state) {
    case DBR_CONN_DIALING:
        conn->deadline = dbr_time_min(conn->dial_at, conn->setup_at);
        break;
    case DBR_CONN_HANDSHAKE:
        conn->deadline = dbr_time_min(
            dbr_time_min(dbr_session_deadline(conn->session), conn->setup_at),
            stall_deadline(swarm, conn));
        break;
    case DBR_CONN_SECURED:
        conn->deadline = secured_deadline(swarm, conn);
        break;
    case DBR_CONN_CLOSING:
        conn->deadline =
            dbr_pending_event_is_queued(&conn->close) ? DBR_TIME_NEVER : conn->drain_at;
        break;
    }
    conn->deadline = dbr_time_min(conn->deadline, conn->beside_at);
    if (conn->quic != NULL) {
        conn->deadline = dbr_time_min(conn->deadline, dbr_quic_conn_deadline(conn));
    }
    return conn->deadline;
}

/* Resets streams that the peer does not read. */
static void expire_unread(struct dbr_swarm *swarm, struct dbr_conn *conn)
{
    struct dbr_stream *stream;
    struct dbr_stream *tmp;
    if (!has_unread(swarm, conn) || swarm->now < conn->unread_at) {
        return;
    }
    conn->unread_at = DBR_TIME_NEVER; /* the next check is a whole stall_ms later */
    HASH_ITER(in_conn, conn->streams, stream, tmp)
    {
        dbr_stream_check_unread(swarm, stream);
    }
}

static void expire_secured(struct dbr_swarm *swarm, struct dbr_conn *conn)
{
    if (is_overdue_stranger(swarm, conn) && swarm->now >= conn->stranger_at) {
        swarm->stats.strangers_expired++;
        dbr_conn_end(swarm, conn, DBR_CONN_POLITELY, DEBROS_EACCES,
                     "an unauthenticated peer is disconnected after %u ms",
                     swarm->limits.stranger_ms);
        return;
    }
    if (!dbr_ping_expire(swarm, conn)) {
        swarm->stats.pings_expired++;
        dbr_conn_end(swarm, conn, DBR_CONN_DEAD, DEBROS_ETIMEDOUT,
                     "no answer to a ping in %u ms", swarm->limits.ping_timeout_ms);
        return;
    }
    expire_unread(swarm, conn);
    dbr_identify_client_expire(swarm, conn);
    if (conn->state == DBR_CONN_SECURED) {
        dbr_punch_expire(swarm, conn);
        dbr_stall_expire(swarm, conn);
        dbr_circuit_expire(swarm, conn);
    }
    if (conn->state == DBR_CONN_SECURED && swarm->now >= guest_deadline(conn)) {
        dbr_conn_settle_guest(swarm, conn);
    }
}

static void expire_dialing(struct dbr_swarm *swarm, struct dbr_conn *conn)
{
    if (swarm->now >= conn->dial_at && conn->punch_role != DBR_PUNCH_NONE) {
        dbr_punch_expire_dial(swarm, conn);
    } else if (swarm->now >= conn->dial_at && dbr_conn_is_circuit(conn)) {
        dbr_conn_end(swarm, conn, DBR_CONN_DEAD, DEBROS_ETIMEDOUT,
                     "the relay or the target does not answer");
    } else if (swarm->now >= conn->dial_at) {
        dbr_time began = conn->setup_at - swarm->limits.setup_ms;
        dbr_conn_end(swarm, conn, DBR_CONN_DEAD, DEBROS_ETIMEDOUT,
                     "no %s connection in %u ms",
                     dbr_multiaddr_is_quic(&conn->remote) ? "QUIC" : "TCP",
                     (uint32_t)(conn->dial_at - began));
    } else if (swarm->now >= conn->setup_at) {
        swarm->stats.setup_expired++;
        dbr_conn_end(swarm, conn, DBR_CONN_DEAD, DEBROS_ETIMEDOUT,
                     "no connection in %u ms", swarm->limits.setup_ms);
    }
}

/* Deadlines of the connection and of its handshake. */
static void expire_open(struct dbr_swarm *swarm, struct dbr_conn *conn)
{
    int err = dbr_session_expire(conn->session, swarm->now);
    if (err != 0) {
        dbr_conn_broken(swarm, conn, err);
    } else if (swarm->now >= stall_deadline(swarm, conn)) {
        swarm->stats.stalled++;
        dbr_conn_end(swarm, conn, DBR_CONN_DEAD, DEBROS_ETIMEDOUT,
                     "the peer has not read any data for %u ms", swarm->limits.stall_ms);
    } else if (conn->state == DBR_CONN_HANDSHAKE && swarm->now >= conn->setup_at) {
        swarm->stats.setup_expired++;
        dbr_conn_end(swarm, conn, DBR_CONN_DEAD, DEBROS_ETIMEDOUT,
                     "no secured connection in %u ms", swarm->limits.setup_ms);
    } else if (conn->state == DBR_CONN_SECURED) {
        expire_secured(swarm, conn);
    }
}

void dbr_conn_expire(struct dbr_swarm *swarm, struct dbr_conn *conn)
{
    dbr_conn_touch(swarm, conn);
    if (swarm->now >= conn->beside_at) {
        dbr_dialer_dial_beside(swarm, conn);
    }
    if (conn->quic != NULL && !dbr_quic_conn_expire(swarm, conn)) {
        return;
    }
    switch (conn->state) {
    case DBR_CONN_DIALING:
        expire_dialing(swarm, conn);
        break;
    case DBR_CONN_HANDSHAKE:
    case DBR_CONN_SECURED:
        expire_open(swarm, conn);
        break;
    case DBR_CONN_CLOSING:
        if (swarm->now >= conn->drain_at) {
            dbr_conn_close(swarm, conn);
        }
        break;
    }
}
