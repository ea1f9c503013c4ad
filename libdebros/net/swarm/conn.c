#include "conn.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base/failpoint.h"
#include "base/logger.h"
#include "internal.h"
#include "swarm/peer_store/addr_filter.h"

/* ---- Life ------------------------------------------------------------------ */

struct dbr_conn *dbr_conn_find(const struct dbr_swarm *swarm, uint64_t id)
{
    struct dbr_conn *conn;
    HASH_FIND(hh, swarm->conns, &id, sizeof(id), conn);
    return conn;
}

static uint32_t *counter_of(struct dbr_swarm *swarm, const struct dbr_conn *conn)
{
    switch (conn->state) {
    case DBR_CONN_DIALING:
    case DBR_CONN_HANDSHAKE:
        if (dbr_conn_is_circuit(conn)) {
            break; /* the streams of its carrier have a limit */
        }
        return conn->inbound ? &swarm->n_half_open : &swarm->n_outbound;
    case DBR_CONN_SECURED:
        return &swarm->n_secured;
    case DBR_CONN_CLOSING:
        break;
    }
    return NULL;
}

void dbr_conn_set_state(struct dbr_swarm *swarm, struct dbr_conn *conn,
                        enum dbr_conn_state state)
{
    swarm->n_ended += conn->state == DBR_CONN_SECURED && state != DBR_CONN_SECURED;
    if (conn->is_guest && state == DBR_CONN_CLOSING) {
        conn->is_guest = false;
        swarm->n_guests--;
    }
    uint32_t *count = counter_of(swarm, conn);
    if (count != NULL) {
        (*count)--;
    }
    conn->state = state;
    count = counter_of(swarm, conn);
    if (count != NULL) {
        (*count)++;
    }
}

struct dbr_conn *dbr_conn_create(struct dbr_swarm *swarm, uint64_t id, bool inbound,
                                 const struct dbr_multiaddr *remote)
{
    struct dbr_conn *conn = dbr_calloc(1, sizeof(*conn));
    if (conn == NULL) {
        return NULL;
    }
    conn->id = id;
    conn->state = DBR_CONN_DIALING;
    conn->inbound = inbound;
    conn->remote = *remote;
    dbr_multiaddr_cut_peer(&conn->remote);
    conn->dial_at = DBR_TIME_NEVER;
    conn->unread_at = DBR_TIME_NEVER;
    conn->asked_at = DBR_TIME_NEVER;
    conn->beside_at = DBR_TIME_NEVER;
    conn->answer_by = DBR_TIME_NEVER;
    conn->setup_at = dbr_time_add(swarm->now, swarm->limits.setup_ms);
    dbr_list_init(&conn->in_stale);
    dbr_list_init(&conn->requests);
    dbr_list_init(&conn->in_peer);
    dbr_list_init(&conn->in_ready);
    dbr_list_init(&conn->in_dirty);
    dbr_pinger_init(&conn->pinger);
    dbr_identify_info_init(&conn->asked.info);
    dbr_identify_info_init(&conn->pushed.info);
    dbr_identify_info_init(&conn->late.info);
    dbr_pending_event_init(&conn->dial, DBR_SWARM_DIAL);
    dbr_pending_event_init(&conn->write, DBR_SWARM_WRITE);
    dbr_pending_event_init(&conn->close, DBR_SWARM_CLOSE);
    HASH_ADD(hh, swarm->conns, id, sizeof(conn->id), conn);
    if (!dbr_hash_added(conn)) {
        dbr_free(conn);
        return NULL;
    }
    (*counter_of(swarm, conn))++;
    dbr_timers_conn_changed(&swarm->timers, conn);
    return conn;
}

void dbr_conn_destroy(struct dbr_swarm *swarm, struct dbr_conn *conn)
{
    struct dbr_stream *stream;
    struct dbr_stream *tmp;
    dbr_conn_set_state(swarm, conn, DBR_CONN_CLOSING);
    dbr_quic_conn_destroy(swarm, conn);
    dbr_gate_leave(&swarm->gate, &conn->pass);
    HASH_ITER(in_conn, conn->streams, stream, tmp)
    {
        dbr_stream_destroy(swarm, stream);
    }
    dbr_circuit_release(swarm, conn);
    HASH_DEL(swarm->conns, conn);
    dbr_timers_conn_destroyed(&swarm->timers, conn);
    dbr_list_remove(&conn->in_peer);
    dbr_list_remove(&conn->in_ready);
    dbr_list_remove(&conn->in_dirty);
    dbr_pending_event_cancel(&conn->dial);
    dbr_pending_event_cancel(&conn->write);
    dbr_pending_event_cancel(&conn->close);
    dbr_session_destroy(conn->session);
    dbr_free(conn->punch);
    dbr_buf_finish(&conn->tail);
    dbr_identify_info_finish(&conn->asked.info);
    dbr_identify_info_finish(&conn->pushed.info);
    dbr_identify_info_finish(&conn->late.info);
    dbr_free(conn);
}

void dbr_conn_touch(struct dbr_swarm *swarm, struct dbr_conn *conn)
{
    dbr_timers_conn_changed(&swarm->timers, conn);
    if (dbr_list_is_empty(&conn->in_ready)) {
        dbr_list_push_back(&swarm->ready, &conn->in_ready);
    }
}

void dbr_conn_start(struct dbr_swarm *swarm, struct dbr_conn *conn,
                    const struct dbr_session_ops *ops)
{
    dbr_conn_start_with(swarm, conn, ops, NULL);
}

void dbr_conn_start_with(struct dbr_swarm *swarm, struct dbr_conn *conn,
                         const struct dbr_session_ops *ops,
                         const struct dbr_quic_start *quic)
{
    struct dbr_session_config config = {
        .dialer = !conn->inbound,
        .identity = swarm->identity,
        .aead = swarm->aead,
        .expected = conn->expected,
        .limits = swarm->limits.stack,
        .quic = quic,
    };
    dbr_assert(conn->state == DBR_CONN_DIALING && conn->session == NULL);
    conn->dial_at = DBR_TIME_NEVER;
    conn->received_at = swarm->now;
    int err = ops->create(&conn->session, &config, swarm->rng, swarm->now);
    if (err != 0) {
        dbr_conn_end(swarm, conn, DBR_CONN_DEAD, err, "%s", debros_strerror(err));
        return;
    }
    dbr_conn_set_state(swarm, conn, DBR_CONN_HANDSHAKE);
    dbr_conn_touch(swarm, conn);
}

/* ---- The end --------------------------------------------------------------- */

/* Homes have the same private addresses. So the address of a member in another home can
 * lead to a stranger, or to this node itself. Hole punching dials guesses. */
static bool is_usual_at_home(const struct dbr_swarm *swarm, const struct dbr_conn *conn,
                             int status)
{
    struct dbr_multiaddr remote = conn->remote;
    if (conn->punch_role != DBR_PUNCH_NONE) {
        return true;
    }
    if (conn->inbound || status == DEBROS_ENOMEM ||
        dbr_addr_filter_check(&remote, &conn->expected,
                              (struct dbr_addr_filter_rules){0}) !=
            DBR_ADDR_FILTER_PRIVATE) {
        return false;
    }
    for (size_t i = 0; i < swarm->n_listen; i++) {
        if (dbr_multiaddr_equal(&swarm->listen[i], &remote)) {
            return true;
        }
    }
    return dbr_swarm_is_connected(swarm, &conn->expected);
}

static void log_end(struct dbr_swarm *swarm, const struct dbr_conn *conn, int status,
                    const char *why)
{
    char addr[DBR_MULTIADDR_TEXT_SIZE];
    char id[DBR_PEER_ID_TEXT_SIZE];
    bool bad =
        status == DEBROS_EPROTO || status == DEBROS_EAUTH || status == DEBROS_ENOMEM;
    bool was_connected = conn->peer != NULL;
    const struct dbr_peer_id *peer =
        conn->peer != NULL ? &conn->peer->id : &conn->expected;
    bad = bad && (was_connected || !is_usual_at_home(swarm, conn, status));
    dbr_multiaddr_text(&conn->remote, addr);
    id[0] = '\0';
    if (!dbr_peer_id_is_none(peer)) {
        dbr_peer_id_text(peer, id);
    }
    /* A failed connection that this node wanted is important; clients connect and leave
     * all the time. */
    struct dbr_route route;
    bool is_missed =
        !conn->inbound && !was_connected && !dbr_conn_is_circuit(conn) &&
        !(dbr_swarm_route(swarm, peer, &route) && route.kind == DBR_CONN_CIRCUIT);
    enum debros_log_level level = bad         ? DEBROS_LOG_WARN
                                  : is_missed ? DEBROS_LOG_INFO
                                              : DEBROS_LOG_DEBUG;
    dbr_log_peer(swarm->logger, level, DBR_SWARM_MODULE, id,
                 "connection %s %s%s%s ended: %s", conn->inbound ? "from" : "to", addr,
                 id[0] == '\0' ? "" : "/p2p/", id, why);
}

static void end_streams(struct dbr_swarm *swarm, struct dbr_conn *conn)
{
    struct dbr_stream *stream;
    struct dbr_stream *tmp;
    conn->is_ending = true;
    conn->asked.stream = NULL;
    conn->pushed.stream = NULL;
    conn->push = NULL;
    conn->pinger.stream = NULL;
    HASH_ITER(in_conn, conn->streams, stream, tmp)
    {
        dbr_stream_drop(swarm, stream, DEBROS_EUNREACHABLE);
    }
}

static void leave_peer(struct dbr_swarm *swarm, struct dbr_conn *conn)
{
    struct dbr_peer *peer = conn->peer;
    dbr_list_remove(&conn->in_peer);
    conn->peer = NULL;
    dbr_timers_peer_changed(&swarm->timers);
    if (dbr_peer_is_connected(peer)) {
        dbr_conn_choose(swarm, peer);
        if (!dbr_conn_is_circuit(conn) && !dbr_conn_is_direct_with(peer)) {
            dbr_dialer_disconnected(swarm, peer, swarm->now - conn->secured_at);
        }
        return;
    }
    dbr_peers_set_connected(&swarm->peers, peer, false);
    dbr_peer_store_write_disconnected(swarm, peer);
    dbr_pending_event_push(&swarm->pending_events, &peer->disconnected);
    dbr_dialer_disconnected(swarm, peer, swarm->now - conn->secured_at);
    if (peer->keep) { /* a circuit that the peer closes at once counts as failing */
        bool has_worked = dbr_conn_is_circuit(conn) &&
                          swarm->now - conn->secured_at >= DBR_CONN_RETIRE_MS;
        dbr_relay_search_start(swarm, peer, has_worked ? 0 : DBR_RELAY_AFTER_MS);
    }
}

/* Handles the last results of the socket's writes. */
static void settle_output(struct dbr_swarm *swarm, struct dbr_conn *conn,
                          enum dbr_conn_ending ending)
{
    dbr_pending_event_cancel(&conn->write);
    if (conn->session != NULL && ending == DBR_CONN_POLITELY) {
        dbr_session_goaway(conn->session);
    } else if (conn->quic != NULL && ending == DBR_CONN_BROKEN) {
        conn->quic->has_failed = true;
    } else if (conn->session != NULL) {
        if (ending == DBR_CONN_BROKEN) {
            conn->tail = dbr_buf_take(dbr_session_out(conn->session));
        }
        dbr_session_destroy(conn->session);
        conn->session = NULL;
    }
    conn->drain_at = dbr_time_add(swarm->now, DBR_CONN_DRAIN_MS);
}

void dbr_conn_end(struct dbr_swarm *swarm, struct dbr_conn *conn,
                  enum dbr_conn_ending ending, int status, const char *format, ...)
{
    DBR_FAILPOINT("swarm.conn.conn_end");
    char why[256];
    va_list args;
    if (conn->state == DBR_CONN_CLOSING) {
        return;
    }
    va_start(args, format);
    vsnprintf(why, sizeof(why), format, args);
    va_end(args);
    log_end(swarm, conn, status, why);
    dbr_stall_conn_ends(swarm, conn);
    dbr_pending_event_cancel(&conn->dial);
    end_streams(swarm, conn);
    dbr_ping_abort(swarm, conn, status == DEBROS_ETIMEDOUT ? status : DEBROS_EUNREACHABLE,
                   why);
    settle_output(swarm, conn, ending);
    enum dbr_conn_state state = conn->state;
    dbr_conn_set_state(swarm, conn, DBR_CONN_CLOSING);
    if (state == DBR_CONN_SECURED) {
        leave_peer(swarm, conn);
    } else if (conn->punch_role != DBR_PUNCH_NONE) {
        /* No request waits for it. */
    } else if (!conn->inbound && dbr_conn_is_circuit(conn)) {
        dbr_relay_search_failed(swarm, conn, status);
    } else if (!conn->inbound) {
        dbr_dialer_failed(swarm, conn, status, why);
    } else {
        swarm->stats.handshakes_failed += state == DBR_CONN_HANDSHAKE;
    }
    dbr_conn_touch(swarm, conn);
}

/* ---- Secured --------------------------------------------------------------- */

static void enter_peer(struct dbr_swarm *swarm, struct dbr_conn *conn,
                       struct dbr_peer *peer)
{
    bool first = !dbr_peer_is_connected(peer);
    const struct dbr_conn *last = dbr_conn_of(peer);
    conn->route.may_be_punched =
        last != NULL && (dbr_conn_is_circuit(last) || last->route.may_be_punched) &&
        !dbr_conn_is_circuit(conn) &&
        (conn->inbound || conn->punch_role != DBR_PUNCH_NONE);
    conn->peer = peer;
    conn->secured_at = swarm->now;
    conn->stranger_at = dbr_time_add(swarm->now, swarm->limits.stranger_ms);
    dbr_conn_set_state(swarm, conn, DBR_CONN_SECURED);
    dbr_list_push_back(&peer->conns, &conn->in_peer);
    swarm->stats.secured++;
    dbr_conn_choose(swarm, peer);
    if (dbr_peer_is_known(peer)) {
        dbr_gate_trust(&swarm->gate, &swarm->limits, &conn->pass);
    }
    if (first) {
        peer->since = swarm->now;
        dbr_peers_set_connected(&swarm->peers, peer, true);
        dbr_pending_event_push(&swarm->pending_events, &peer->connected);
    }
}

/* The peer answers on a new connection, so the silent ones are broken. */
static void end_silent(struct dbr_swarm *swarm, struct dbr_peer *peer)
{
    struct dbr_list *item = peer->conns.next;
    while (item != &peer->conns) {
        struct dbr_conn *conn = DBR_LIST_ENTRY(item, struct dbr_conn, in_peer);
        item = item->next;
        if (conn->is_silent) {
            conn->is_silent = false;
            dbr_conn_end(swarm, conn, DBR_CONN_DEAD, DEBROS_ETIMEDOUT,
                         "the peer answers only on a new connection");
            item = peer->conns.next; /* the order has changed */
        }
    }
}

static void secured(struct dbr_swarm *swarm, struct dbr_conn *conn,
                    const struct dbr_peer_id *id)
{
    DBR_FAILPOINT("swarm.conn.secured");
    if (dbr_peer_id_equal(id, &swarm->self)) {
        dbr_conn_end(swarm, conn, DBR_CONN_POLITELY, DEBROS_EINVAL,
                     "the address belongs to this node itself");
        return;
    }
    if (dbr_conn_is_circuit(conn) && !dbr_peer_id_equal(id, &conn->expected)) {
        dbr_conn_end(swarm, conn, DBR_CONN_DEAD, DEBROS_EAUTH,
                     "the relay has named another peer than the one that has connected");
        return;
    }
    struct dbr_peer *peer = dbr_peers_get(&swarm->peers, id);
    if (peer == NULL) {
        dbr_conn_end(swarm, conn, DBR_CONN_POLITELY, DEBROS_ENOMEM, "out of memory");
        return;
    }
    if (!dbr_conn_have_room(swarm, conn, peer)) {
        swarm->stats.full++;
        dbr_conn_end(swarm, conn, DBR_CONN_POLITELY, DEBROS_ELIMIT,
                     "the limit of %u connections is reached%s",
                     swarm->limits.connections,
                     conn->is_tenant ? ", or max_connections of its namespace" : "");
        peer = dbr_peers_find(&swarm->peers, id);
        if (peer != NULL) {
            dbr_peers_release(&swarm->peers, peer);
        }
        return;
    }
    enter_peer(swarm, conn, peer);
    dbr_relay_search_connected(swarm, conn);
    dbr_circuit_check_older(swarm, conn);
    dbr_peer_store_write_connected(swarm, conn);
    dbr_dialer_succeeded(swarm, conn, peer);
    dbr_conn_retire_oldest(swarm, conn);
    if (conn->state != DBR_CONN_SECURED) {
        return;
    }
    if (!conn->inbound) {
        end_silent(swarm, peer);
    }
    dbr_identify_client_ask(swarm, conn);
}

static void goaway(struct dbr_swarm *swarm, struct dbr_conn *conn)
{
    conn->stopping = true;
    if (conn->peer != NULL) {
        dbr_conn_choose(swarm, conn->peer);
    }
}

/* ---- In -------------------------------------------------------------------- */

/* The session reports that it cannot continue. */
void dbr_conn_broken(struct dbr_swarm *swarm, struct dbr_conn *conn, int err)
{
    char reason[256];
    if (err == DEBROS_EPROTO && dbr_dialer_crossed(swarm, conn)) {
        return;
    }
    /* The reason text belongs to the session, which is freed below. */
    snprintf(reason, sizeof(reason), "%s", dbr_session_reason(conn->session));
    swarm->stats.broken += err == DEBROS_EPROTO || err == DEBROS_ELIMIT;
    dbr_conn_end(swarm, conn, DBR_CONN_BROKEN, err, "%s", reason);
}

void dbr_conn_heard(struct dbr_swarm *swarm, struct dbr_conn *conn, size_t len)
{
    conn->received_at = swarm->now;
    conn->bulk_at = len >= DBR_CONN_BULK_SIZE ? swarm->now : conn->bulk_at;
    conn->is_silent = conn->is_mute = false;
    conn->answer_by = conn->asked_at = DBR_TIME_NEVER;
    if (conn->is_stalled) {
        dbr_stall_is_over(swarm, conn);
    }
}

void dbr_conn_recv(struct dbr_swarm *swarm, struct dbr_conn *conn, debros_bytes bytes)
{
    if (conn->state != DBR_CONN_HANDSHAKE && conn->state != DBR_CONN_SECURED) {
        return; /* it is already being closed */
    }
    dbr_conn_heard(swarm, conn, bytes.len);
    dbr_conn_touch(swarm, conn);
    int err = dbr_session_recv(conn->session, bytes, swarm->now);
    if (err != 0) {
        dbr_conn_broken(swarm, conn, err);
    }
}

bool dbr_conn_step(struct dbr_swarm *swarm, struct dbr_conn *conn)
{
    struct dbr_session_event event;
    struct dbr_stream *stream;
    if ((conn->state != DBR_CONN_HANDSHAKE && conn->state != DBR_CONN_SECURED) ||
        !dbr_session_poll(conn->session, &event)) {
        return false;
    }
    switch (event.type) {
    case DBR_SESSION_SECURED:
        secured(swarm, conn, &event.peer);
        break;
    case DBR_SESSION_INCOMING:
        dbr_conn_incoming(swarm, conn, &event);
        break;
    case DBR_SESSION_GOAWAY:
        goaway(swarm, conn);
        break;
    default:
        HASH_FIND(in_conn, conn->streams, &event.stream, sizeof(event.stream), stream);
        if (stream != NULL) {
            dbr_stream_event(swarm, stream, &event);
        }
        break;
    }
    return true;
}

/* ---- Out ------------------------------------------------------------------- */

static struct dbr_buf *output(struct dbr_conn *conn)
{
    return conn->session != NULL ? dbr_session_out(conn->session) : &conn->tail;
}

static void check_writable(struct dbr_swarm *swarm, struct dbr_conn *conn)
{
    struct dbr_stream *stream;
    struct dbr_stream *tmp;
    if (conn->n_choked == 0) {
        return;
    }
    HASH_ITER(in_conn, conn->streams, stream, tmp)
    {
        dbr_stream_check_writable(swarm, stream);
    }
}

void dbr_conn_close(struct dbr_swarm *swarm, struct dbr_conn *conn)
{
    if (conn->gone || dbr_conn_is_circuit(conn) || (!conn->inbound && !conn->dial_told)) {
        dbr_conn_destroy(swarm, conn); /* the driver has nothing to close */
        return;
    }
    dbr_pending_event_cancel(&conn->write);
    dbr_pending_event_push(&swarm->pending_events, &conn->close);
}

void dbr_conn_flush(struct dbr_swarm *swarm, struct dbr_conn *conn)
{
    if (conn->gone) {
        dbr_conn_end(swarm, conn, DBR_CONN_DEAD, DEBROS_EUNREACHABLE, "%s",
                     conn->state == DBR_CONN_SECURED
                         ? "the peer closed the connection"
                         : "the peer closed the connection during the handshake");
        dbr_conn_close(swarm, conn);
        return;
    }
    dbr_conn_check_idle(swarm, conn);
    if (conn->quic != NULL) {
        check_writable(swarm, conn);
        dbr_quic_conn_flush(swarm, conn);
        return;
    }
    if (dbr_conn_is_circuit(conn) && conn->state == DBR_CONN_SECURED && conn->spare) {
        dbr_migration_begin_all(swarm, conn);
    }
    struct dbr_buf *out = output(conn);
    if (dbr_conn_is_circuit(conn)) {
        dbr_circuit_write(swarm, conn, out);
    }
    size_t len = out->len;
    check_writable(swarm, conn);
    if (len == 0 && conn->state == DBR_CONN_CLOSING) {
        dbr_conn_close(swarm, conn);
    } else if (len > 0 && conn->in_flight < DBR_CONN_OUTPUT_MAX &&
               !dbr_conn_is_circuit(conn)) {
        dbr_pending_event_push(&swarm->pending_events, &conn->write);
    }
}

struct dbr_buf dbr_conn_take_output(struct dbr_swarm *swarm, struct dbr_conn *conn)
{
    struct dbr_buf taken;
    struct dbr_buf *out = output(conn);
    size_t room = DBR_CONN_OUTPUT_MAX - conn->in_flight;
    dbr_buf_init(&taken);
    if (out->len <= room) {
        taken = dbr_buf_take(out);
    } else if (room > 0) {
        dbr_buf_add(&taken, out->data, room);
        dbr_buf_consume(out, taken.len);
    }
    conn->progress_at = conn->in_flight == 0 ? swarm->now : conn->progress_at;
    conn->in_flight += taken.len;
    dbr_conn_touch(swarm, conn);
    return taken;
}
