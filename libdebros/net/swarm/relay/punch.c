#include "swarm/relay/punch.h"

#include <string.h>

#include "base/reader.h"
#include "swarm/internal.h"
#include "swarm/peer_store/addr_filter.h"
#include "swarm/relay/dcutr.h"

struct dbr_punch {
    struct dbr_dcutr dcutr;
    struct dbr_stream *stream;   /* of this try, or NULL */
    struct dbr_endpoint seen_at; /* the peer, as the relay sees it */
    struct dbr_multiaddr addrs[2 * DBR_PUNCH_ADDRS_MAX]; /* the dials of this try */
    size_t n_addrs;
    bool has_tried;
};

void dbr_punch_prepare(struct dbr_swarm *swarm, struct dbr_conn *circuit,
                       const struct dbr_multiaddr *seen_at)
{
    struct dbr_endpoint endpoint;
    /* No router stands before a loopback address, and it names another machine here. */
    if (swarm->n_listen == 0 || !dbr_multiaddr_endpoint(seen_at, &endpoint) ||
        dbr_endpoint_is_loopback(&endpoint)) {
        return;
    }
    circuit->punch = dbr_calloc(1, sizeof(*circuit->punch));
    if (circuit->punch != NULL) {
        circuit->punch->seen_at = endpoint;
        dbr_dcutr_init(&circuit->punch->dcutr, circuit->inbound, swarm->now);
    }
}

/* ---- Addresses ------------------------------------------------------------- */

/* The port from which this node dials with the family and transport of `like`, or 0. */
static uint16_t listen_port(const struct dbr_swarm *swarm,
                            const struct dbr_endpoint *like)
{
    struct dbr_endpoint own;
    for (size_t i = 0; i < swarm->n_listen; i++) {
        if (dbr_multiaddr_endpoint(&swarm->listen[i], &own) &&
            own.is_ip6 == like->is_ip6 && own.is_quic == like->is_quic &&
            !dbr_endpoint_is_loopback(&own)) {
            return own.port;
        }
    }
    return 0;
}

/* For each transport, the address at which the relay sees this node. That connection may
 * not come from the listen port, so a guess follows: most routers keep the port. */
static void add_own_addrs(struct dbr_dcutr_message *message,
                          const struct dbr_swarm *swarm, const struct dbr_conn *circuit)
{
    const struct dbr_peer *relay = dbr_peers_find(&swarm->peers, &circuit->route.relay);
    struct dbr_endpoint seen;
    if (relay == NULL || !dbr_multiaddr_endpoint(&relay->info.observed, &seen)) {
        return;
    }
    for (int is_quic = 0; is_quic <= 1; is_quic++) {
        struct dbr_endpoint guess = seen;
        guess.is_quic = is_quic == 1;
        guess.port = listen_port(swarm, &guess);
        if (guess.port == 0) {
            continue;
        }
        if (guess.is_quic == seen.is_quic && guess.port != seen.port) {
            dbr_multiaddr_from_endpoint(&message->addrs[message->n_addrs++], &seen);
        }
        dbr_multiaddr_from_endpoint(&message->addrs[message->n_addrs++], &guess);
    }
}

static bool is_same_host(const struct dbr_endpoint *a, const struct dbr_endpoint *b)
{
    return a->is_ip6 == b->is_ip6 && memcmp(a->ip, b->ip, a->is_ip6 ? 16 : 4) == 0;
}

static void keep_transport(const struct dbr_swarm *swarm, const struct dbr_conn *circuit,
                           const struct dbr_dcutr_message *message, bool is_quic)
{
    const struct dbr_addr_filter_rules rules = {.is_private = true};
    struct dbr_punch *punch = circuit->punch;
    size_t end = punch->n_addrs + DBR_PUNCH_ADDRS_MAX;
    for (size_t i = 0; i < message->n_addrs && punch->n_addrs < end; i++) {
        struct dbr_multiaddr addr = message->addrs[i];
        struct dbr_endpoint to;
        if (dbr_addr_filter_check(&addr, &circuit->peer->id, rules) ==
                DBR_ADDR_FILTER_PASS &&
            dbr_multiaddr_endpoint(&addr, &to) && to.is_quic == is_quic &&
            is_same_host(&to, &punch->seen_at) && listen_port(swarm, &to) != 0) {
            punch->addrs[punch->n_addrs++] = addr;
        }
    }
}

/* TCP costs less, so it has the first try for itself. Some routers open only for UDP. */
static void keep_addrs(const struct dbr_swarm *swarm, const struct dbr_conn *circuit,
                       const struct dbr_dcutr_message *message)
{
    circuit->punch->n_addrs = 0;
    keep_transport(swarm, circuit, message, false);
    if (circuit->punch->n_addrs == 0 || circuit->punch->has_tried) {
        keep_transport(swarm, circuit, message, true);
    }
    circuit->punch->has_tried = true;
}

/* ---- Dials ----------------------------------------------------------------- */

static void dial(struct dbr_swarm *swarm, const struct dbr_conn *circuit,
                 const struct dbr_multiaddr *addr)
{
    struct dbr_conn *conn = dbr_conn_can_dial(swarm, circuit->peer)
                                ? dbr_conn_create(swarm, swarm->next_conn, false, addr)
                                : NULL;
    if (conn == NULL) {
        return;
    }
    swarm->next_conn += 2;
    swarm->stats.dialed++;
    conn->expected = circuit->peer->id;
    conn->source = DBR_DIAL_ONLY_LISTEN_PORT;
    /* Two dials of QUIC stay two connections, and conn_choice.c keeps one of them. */
    conn->punch_role = circuit->inbound && !dbr_multiaddr_is_quic(addr)
                           ? DBR_PUNCH_SERVER
                           : DBR_PUNCH_CLIENT;
    conn->dial_at = dbr_time_add(swarm->now, DBR_PUNCH_DIAL_MS);
    dbr_pending_event_push(&swarm->pending_events, &conn->dial);
}

bool dbr_punch_dialed(struct dbr_swarm *swarm, struct dbr_conn *conn)
{
    if (conn->punch_role != DBR_PUNCH_SERVER) {
        return false;
    }
    conn->punch_role = DBR_PUNCH_WAITING;
    conn->dial_at = dbr_time_add(swarm->now, DBR_PUNCH_ROLE_MS);
    dbr_timers_conn_changed(&swarm->timers, conn);
    return true;
}

void dbr_punch_heard(struct dbr_swarm *swarm, struct dbr_conn *conn)
{
    if (conn->punch_role != DBR_PUNCH_WAITING || conn->state != DBR_CONN_DIALING) {
        return;
    }
    conn->punch_role = DBR_PUNCH_SERVER;
    dbr_conn_set_state(swarm, conn, DBR_CONN_CLOSING); /* it gets another counter */
    conn->inbound = true;
    dbr_conn_set_state(swarm, conn, DBR_CONN_DIALING);
    dbr_swarm_start_stack(swarm, conn);
}

void dbr_punch_expire_dial(struct dbr_swarm *swarm, struct dbr_conn *conn)
{
    if (conn->punch_role == DBR_PUNCH_WAITING) {
        conn->punch_role = DBR_PUNCH_CLIENT;
        dbr_swarm_start_stack(swarm, conn);
    } else {
        dbr_conn_end(swarm, conn, DBR_CONN_DEAD, DEBROS_ETIMEDOUT,
                     "hole punching got no answer in %d ms", DBR_PUNCH_DIAL_MS);
    }
}

/* ---- The stream of a try --------------------------------------------------- */

static void reset(struct dbr_swarm *swarm, struct dbr_conn *circuit)
{
    if (circuit->punch->stream != NULL) {
        dbr_stream_abort(swarm, circuit->punch->stream, DEBROS_ECANCELED);
    }
    dbr_dcutr_lost(&circuit->punch->dcutr, swarm->now);
}

/* False: out of memory. */
static bool adopt(struct dbr_swarm *swarm, struct dbr_conn *circuit, uint32_t raw)
{
    struct dbr_punch *punch = circuit->punch;
    punch->stream = dbr_stream_create(swarm, circuit, raw, DBR_STREAM_PUNCH, 0);
    if (punch->stream == NULL) {
        dbr_session_reset(circuit->session, raw);
    }
    return punch->stream != NULL;
}

/* The round trip is measured, so the message does not wait behind other streams. */
static bool send(struct dbr_swarm *swarm, struct dbr_conn *circuit,
                 enum dbr_dcutr_type type)
{
    struct dbr_dcutr_message message = {.type = type};
    struct dbr_buf out = {0};
    uint32_t raw = circuit->punch->stream->raw;
    if (type == DBR_DCUTR_CONNECT) {
        add_own_addrs(&message, swarm, circuit);
    }
    dbr_dcutr_encode(&out, &message);
    dbr_session_urge(circuit->session, raw);
    bool is_sent = !out.failed && dbr_session_send(circuit->session, raw,
                                                   dbr_bytes(out.data, out.len)) == 0;
    dbr_buf_finish(&out);
    return is_sent;
}

static bool may_try(const struct dbr_swarm *swarm, struct dbr_peer *peer)
{
    return dbr_token_bucket_take(&peer->punches, DBR_PUNCH_BURST,
                                 (uint64_t)DBR_PUNCH_EVERY_MS * 1000, swarm->now);
}

static bool ask(struct dbr_swarm *swarm, struct dbr_conn *circuit)
{
    uint32_t raw;
    if (circuit->punch->stream != NULL) {
        /* The peer has not ended the stream of the last try, which is over. */
        struct dbr_stream *last = circuit->punch->stream;
        circuit->punch->stream = NULL;
        dbr_stream_abort(swarm, last, DEBROS_ECANCELED);
    }
    return may_try(swarm, circuit->peer) &&
           dbr_session_open(circuit->session, &raw, dbr_bytes_str(DBR_DCUTR_ID),
                            swarm->now) == 0 &&
           adopt(swarm, circuit, raw) && send(swarm, circuit, DBR_DCUTR_CONNECT);
}

static void act(struct dbr_swarm *swarm, struct dbr_conn *circuit,
                enum dbr_dcutr_action action)
{
    struct dbr_punch *punch = circuit->punch;
    bool is_done = true;
    switch (action) {
    case DBR_DCUTR_NOTHING:
        break;
    case DBR_DCUTR_ASK:
        is_done = ask(swarm, circuit);
        break;
    case DBR_DCUTR_ANSWER:
        is_done =
            may_try(swarm, circuit->peer) && send(swarm, circuit, DBR_DCUTR_CONNECT);
        break;
    case DBR_DCUTR_SEND_SYNC:
        is_done = send(swarm, circuit, DBR_DCUTR_SYNC);
        dbr_session_finish(circuit->session, punch->stream->raw);
        break;
    case DBR_DCUTR_DIAL:
        for (size_t i = 0; i < punch->n_addrs; i++) {
            dial(swarm, circuit, &punch->addrs[i]);
        }
        break;
    case DBR_DCUTR_RESET:
        is_done = false;
        break;
    }
    if (!is_done) {
        reset(swarm, circuit);
    }
}

bool dbr_punch_incoming(struct dbr_swarm *swarm, struct dbr_conn *conn,
                        const struct dbr_session_event *event)
{
    if (conn->punch == NULL || conn->inbound ||
        !dbr_bytes_equal(event->protocol, dbr_bytes_str(DBR_DCUTR_ID))) {
        return false;
    }
    reset(swarm, conn); /* a new try replaces the last one */
    if (adopt(swarm, conn, event->stream)) {
        dbr_session_accept(conn->session, event->stream);
    }
    return true;
}

/* Takes the next message from `stream->in`. False: there is none, or the stream is
 * gone. */
static bool take_message(struct dbr_swarm *swarm, struct dbr_stream *stream)
{
    struct dbr_conn *circuit = stream->conn;
    struct dbr_dcutr_message message;
    debros_bytes body;
    size_t used = 0;
    int found = stream->in.failed
                    ? DEBROS_ENOMEM
                    : dbr_frame_decode(dbr_bytes(stream->in.data, stream->in.len),
                                       DBR_DCUTR_MESSAGE_MAX, &body, &used);
    if (found == 0) {
        return false;
    }
    if (found < 0 || dbr_dcutr_decode(&message, body) != 0) {
        swarm->stats.bad_frames += found != DEBROS_ENOMEM;
        reset(swarm, circuit);
        return false;
    }
    dbr_buf_consume(&stream->in, used);
    enum dbr_dcutr_action action =
        dbr_dcutr_recv(&circuit->punch->dcutr, message.type, swarm->now);
    if (action == DBR_DCUTR_ANSWER || action == DBR_DCUTR_SEND_SYNC) {
        keep_addrs(swarm, circuit, &message);
    }
    act(swarm, circuit, action);
    return circuit->punch->stream != NULL;
}

void dbr_punch_event(struct dbr_swarm *swarm, struct dbr_stream *stream,
                     const struct dbr_session_event *event)
{
    struct dbr_session *session = stream->conn->session;
    if (event->type == DBR_SESSION_DATA) {
        dbr_buf_add(&stream->in, event->data.data, event->data.len);
        dbr_session_consume(session, stream->raw, event->data.len);
        while (take_message(swarm, stream)) {
        }
    } else if (event->type == DBR_SESSION_FINISHED) {
        dbr_session_finish(session, stream->raw);
    } else if (event->type != DBR_SESSION_OPENED && event->type != DBR_SESSION_WRITABLE) {
        dbr_stream_drop(swarm, stream, 0); /* the session has removed it */
    }
}

void dbr_punch_unlink(struct dbr_swarm *swarm, struct dbr_stream *stream)
{
    struct dbr_punch *punch = stream->conn->punch;
    if (punch->stream == stream) {
        punch->stream = NULL;
        dbr_dcutr_lost(&punch->dcutr, swarm->now);
    }
}

/* ---- Time ------------------------------------------------------------------ */

dbr_time dbr_punch_deadline(const struct dbr_conn *conn)
{
    if (conn->punch == NULL) {
        return DBR_TIME_NEVER;
    }
    /* Only the best connection begins a try: there may be a direct one already. */
    bool waits =
        conn->punch->dcutr.state == DBR_DCUTR_IDLE && dbr_conn_of(conn->peer) != conn;
    return waits ? DBR_TIME_NEVER : dbr_dcutr_deadline(&conn->punch->dcutr);
}

void dbr_punch_expire(struct dbr_swarm *swarm, struct dbr_conn *conn)
{
    if (swarm->now >= dbr_punch_deadline(conn)) {
        act(swarm, conn, dbr_dcutr_expire(&conn->punch->dcutr, swarm->now));
    }
}
