/* A QUIC connection: its start, its input and its timers. */
#include <string.h>

#include "base/alloc.h"
#include "quic/internal.h"

#define FIRST_RTT_MS      100u
#define KEEP_ALIVE_MIN_MS 1000u
#define HEAP_BASE         (2u << 20)
#define TURN_NS           100u

/* ---- Callbacks of ngtcp2 ------------------------------------------------------- */

static void on_random(uint8_t *out, size_t len, const ngtcp2_rand_ctx *context)
{
    dbr_rng_fill(context->native_handle, out, len);
}

static int on_challenge(ngtcp2_conn *conn, uint8_t *out, void *user_data)
{
    (void)conn;
    dbr_rng_fill(dbr_quic_session_of(user_data)->rng, out, NGTCP2_PATH_CHALLENGE_DATALEN);
    return 0;
}

static int on_new_id(ngtcp2_conn *conn, ngtcp2_cid *id, uint8_t *token, size_t len,
                     void *user_data)
{
    struct dbr_quic_session *q = dbr_quic_session_of(user_data);
    (void)conn;
    dbr_assert(len == DBR_QUIC_ID_SIZE);
    dbr_quic_id_make(id, q->transport, q->key, q->rng);
    dbr_quic_reset_token(token, q->transport, id->data);
    return 0;
}

/* Routers forget a silent mapping, and the peer may have a shorter idle timeout.
 * ngtcp2 0.12 does not repeat a lost keep-alive. The ping of the swarm follows it before
 * the timeout, and that is repeated. */
static void keep_alive(ngtcp2_conn *conn)
{
    uint64_t idle_ms = ngtcp2_conn_get_remote_transport_params(conn)->max_idle_timeout /
                       NGTCP2_MILLISECONDS;
    uint64_t ms = idle_ms == 0 || idle_ms / 3 > DBR_QUIC_KEEP_ALIVE_MS
                      ? DBR_QUIC_KEEP_ALIVE_MS
                      : idle_ms / 3;
    ngtcp2_conn_set_keep_alive_timeout(
        conn, (ms < KEEP_ALIVE_MIN_MS ? KEEP_ALIVE_MIN_MS : ms) * NGTCP2_MILLISECONDS);
}

/* Now the peer has accepted our certificate, too. */
static int on_confirmed(ngtcp2_conn *conn, void *user_data)
{
    struct dbr_quic_session *q = dbr_quic_session_of(user_data);
    if (q->is_secured) {
        return 0;
    }
    q->is_secured = true;
    keep_alive(conn);
    if (dbr_negotiator_start(&q->negotiator, &dbr_quic_muxer_ops, q,
                             &q->handshake.peer) != 0) {
        dbr_quic_fail_memory(q);
    }
    return 0;
}

static int on_complete(ngtcp2_conn *conn, void *user_data)
{
    struct dbr_quic_session *q = dbr_quic_session_of(user_data);
    if (dbr_peer_id_is_none(&q->handshake.peer)) {
        dbr_quic_fail(q, DEBROS_EAUTH, NGTCP2_PROTOCOL_VIOLATION,
                      "the peer sent no certificate");
        return NGTCP2_ERR_CALLBACK_FAILURE;
    }
    q->is_complete = true;
    return q->handshake.is_dialer ? 0 : on_confirmed(conn, user_data);
}

static int was_reset(struct dbr_quic_session *q)
{
    q->is_closed = true;
    return dbr_quic_fail(q, DEBROS_EUNREACHABLE, 0,
                         "the peer does not know the connection any more");
}

static int on_stateless_reset(ngtcp2_conn *conn, const ngtcp2_pkt_stateless_reset *reset,
                              void *user_data)
{
    (void)conn;
    (void)reset;
    was_reset(dbr_quic_session_of(user_data));
    return 0;
}

/* ---- Life ---------------------------------------------------------------------- */

static ngtcp2_path path_of(struct dbr_quic_session *q)
{
    ngtcp2_addr address = {(void *)&q->address, sizeof(q->address)};
    return (ngtcp2_path){address, address, NULL};
}

static ngtcp2_callbacks callbacks_of(const struct dbr_quic_session *q)
{
    ngtcp2_callbacks callbacks = q->transport->tls.callbacks;
    callbacks.rand = on_random;
    callbacks.get_path_challenge_data = on_challenge;
    callbacks.get_new_connection_id = on_new_id;
    callbacks.handshake_completed = on_complete;
    callbacks.handshake_confirmed = on_confirmed;
    callbacks.recv_stateless_reset = on_stateless_reset;
    dbr_quic_streams_add_callbacks(&callbacks);
    return callbacks;
}

static void configure(ngtcp2_settings *settings, ngtcp2_transport_params *params,
                      const struct dbr_quic_session *q)
{
    ngtcp2_settings_default(settings);
    settings->initial_ts = q->ts;
    settings->initial_rtt = FIRST_RTT_MS * NGTCP2_MILLISECONDS;
    settings->handshake_timeout = UINT64_MAX; /* we have our own */
    settings->rand_ctx.native_handle = q->rng;
    if (dbr_endpoint_is_loopback(&q->remote)) { /* it carries any size */
        settings->max_tx_udp_payload_size = DBR_QUIC_DATAGRAM_MAX;
        settings->no_tx_udp_payload_size_shaping = 1;
        settings->no_pmtud = 1;
    }
    ngtcp2_transport_params_default(params);
    params->initial_max_streams_bidi = q->limits.streams_in;
    params->initial_max_stream_data_bidi_local = q->limits.window;
    params->initial_max_stream_data_bidi_remote = q->limits.window;
    params->initial_max_data = DBR_QUIC_WINDOW;
    params->max_idle_timeout = DBR_QUIC_IDLE_MS * NGTCP2_MILLISECONDS;
    params->max_udp_payload_size = DBR_QUIC_DATAGRAM_MAX;
    params->active_connection_id_limit = NGTCP2_DEFAULT_ACTIVE_CONNECTION_ID_LIMIT;
    params->disable_active_migration = 1;
}

static int start(struct dbr_quic_session *q, debros_bytes datagram)
{
    const ngtcp2_callbacks callbacks = callbacks_of(q);
    const ngtcp2_path path = path_of(q);
    struct dbr_quic_first first;
    ngtcp2_transport_params params;
    ngtcp2_settings settings;
    ngtcp2_conn *conn = NULL;
    ngtcp2_cid ours;
    int result;

    configure(&settings, &params, q);
    dbr_quic_id_make(&ours, q->transport, q->key, q->rng);
    if (q->handshake.is_dialer) {
        ngtcp2_cid theirs = {.datalen = DBR_QUIC_ID_SIZE};
        dbr_rng_fill(q->rng, theirs.data, theirs.datalen);
        result = ngtcp2_conn_client_new(&conn, &theirs, &ours, &path, NGTCP2_PROTO_VER_V1,
                                        &callbacks, &settings, &params, &q->mem,
                                        &q->handshake);
    } else {
        struct dbr_quic_header header =
            dbr_quic_inspect(&first, q->transport, datagram, &q->remote, q->now);
        if (header.kind != DBR_QUIC_FIRST) {
            return DEBROS_EPROTO;
        }
        if (header.is_proven) {
            dbr_ngtcp2_set_token(&settings, &first.header);
            params.retry_scid = first.header.dcid;
            params.retry_scid_present = 1;
        }
        dbr_ngtcp2_set_original_dcid(&params, &first.original_dcid);
        dbr_quic_reset_token(params.stateless_reset_token, q->transport, ours.data);
        params.stateless_reset_token_present = 1;
        result = ngtcp2_conn_server_new(&conn, &first.header.scid, &ours, &path,
                                        NGTCP2_PROTO_VER_V1, &callbacks, &settings,
                                        &params, &q->mem, &q->handshake);
    }
    q->handshake.conn = result == 0 ? conn : NULL;
    if (result != 0 || q->err != 0) {
        return DEBROS_ENOMEM;
    }
    return q->transport->tls.start(q->transport, &q->handshake);
}

int dbr_quic_session_create(struct dbr_quic_session **out,
                            const struct dbr_session_config *config, struct dbr_rng *rng,
                            dbr_time now)
{
    struct dbr_quic_session *q = dbr_calloc(1, sizeof(*q));
    if (q == NULL) {
        return DEBROS_ENOMEM;
    }
    q->transport = DBR_CONTAINER_OF(config->quic->quic, struct dbr_quic_transport, quic);
    q->handshake.is_dialer = q->is_early = config->dialer;
    q->handshake.expected = config->expected;
    q->handshake.screen = dbr_quic_screen_packet;
    q->rng = rng;
    q->limits = config->limits;
    if (q->limits.window < DBR_QUIC_WINDOW_MIN) {
        q->limits.window = DBR_QUIC_WINDOW_MIN;
    }
    if (q->limits.window_max > DBR_QUIC_WINDOW_MAX) {
        q->limits.window_max = DBR_QUIC_WINDOW_MAX;
    }
    q->key = config->quic->key;
    q->remote = config->quic->remote;
    q->address.sin_family = AF_INET;
    q->created_at = now;
    q->goaway_until = DBR_TIME_NEVER;
    q->newest_packet = -1;
    dbr_quic_set_now(q, now);
    dbr_quic_heap_init(q);
    dbr_quic_streams_init(q);
    int err = start(q, config->quic->first);
    if (err != 0) {
        dbr_quic_session_destroy(q);
        return err;
    }
    *out = q;
    return 0;
}

void dbr_quic_session_destroy(struct dbr_quic_session *q)
{
    ngtcp2_conn_del(q->handshake.conn);
    q->transport->tls.stop(&q->handshake);
    dbr_quic_streams_finish(q);
    dbr_buf_finish(&q->no_output);
    dbr_free(q);
}

/* ---- Input --------------------------------------------------------------------- */

/* The handshake has proven the IP address of the peer. A router may give a dialer another
 * port there. Another IP address could be that of a victim, so the connection is lost. */
static bool may_send(const struct dbr_quic_session *q, const struct dbr_endpoint *from)
{
    return from->is_ip6 == q->remote.is_ip6 &&
           memcmp(from->ip, q->remote.ip, from->is_ip6 ? 16 : 4) == 0 &&
           (from->port == q->remote.port || (q->is_secured && !q->handshake.is_dialer));
}

/* The windows limit data that is out of order, and DBR_QUIC_UNACKED_MAX limits packets.
 * This is the limit for all else that a peer can make ngtcp2 remember. */
static void check_heap(struct dbr_quic_session *q)
{
    size_t window = q->is_secured ? (size_t)DBR_QUIC_WINDOW + q->grown_peak : 0;
    if (q->heap > HEAP_BASE + 2 * window + q->unacked_peak) {
        dbr_quic_fail(q, DEBROS_ELIMIT, NGTCP2_INTERNAL_ERROR,
                      "the peer makes the connection keep %zu bytes", q->heap);
    }
}

static int error_of(const struct dbr_quic_session *q)
{
    return q->err == 0 && q->is_closed ? DEBROS_EUNREACHABLE : q->err;
}

int dbr_quic_session_recv(struct dbr_quic_session *q, debros_bytes datagram,
                          const struct dbr_endpoint *from)
{
    const ngtcp2_path path = path_of(q);
    if (error_of(q) != 0 || !may_send(q, from) || datagram.len == 0 ||
        datagram.len > DBR_QUIC_DATAGRAM_MAX) {
        return error_of(q);
    }
    if (q->spare_id.datalen > 0 && dbr_quic_is_reset(datagram, q->spare_token)) {
        return was_reset(q);
    }
    /* An answer within the same millisecond must not have a round trip of 0: ngtcp2 0.12
     * would then keep the congestion window small for good. */
    q->ts += q->has_written ? TURN_NS : 0;
    q->has_written = false;
    q->is_newest = false;
    q->transport->tls.enter(&q->handshake);
    int result = ngtcp2_conn_read_pkt(q->handshake.conn, &path, NULL, datagram.data,
                                      datagram.len, q->ts);
    q->transport->tls.enter(NULL);
    if (q->is_newest) { /* so it is no copy of an old one */
        q->received_at = q->now;
        q->remote.port = from->port;
    }
    /* RETRY: the second part of a large ClientHello came first. ngtcp2 has kept it, and
     * the gate of the swarm limits how many senders can do that. ngtcp2.h asks for a
     * Retry, but 0.12 and 1.x return this code in the very state in which a connection
     * with a token goes on. test/net/quic/screen_test.c checks the installed version. */
    dbr_quic_check(q, result == NGTCP2_ERR_RETRY ? 0 : result);
    check_heap(q);
    return q->err;
}

/* ---- Time ---------------------------------------------------------------------- */

static dbr_time handshake_deadline(const struct dbr_quic_session *q)
{
    return q->is_secured ? DBR_TIME_NEVER
                         : dbr_time_add(q->created_at, q->limits.handshake_ms);
}

dbr_time dbr_quic_session_deadline(const struct dbr_quic_session *q)
{
    if (q->is_closed) {
        return q->err != 0 ? q->now : DBR_TIME_NEVER;
    }
    if (q->err != 0) {
        return q->now; /* expire() reports it */
    }
    dbr_time wire =
        dbr_time_min(dbr_quic_time_of(q, ngtcp2_conn_get_expiry(q->handshake.conn)),
                     dbr_quic_write_deadline(q));
    /* Some of these stay due until the owner can write. */
    wire = wire > q->expired_at ? wire : q->expired_at + 1;
    return dbr_time_min(
        wire, dbr_time_min(handshake_deadline(q), dbr_quic_streams_deadline(q)));
}

int dbr_quic_session_expire(struct dbr_quic_session *q)
{
    if (q->err != 0 || q->is_closed) {
        return q->err;
    }
    q->expired_at = q->now;
    if (handshake_deadline(q) <= q->now) {
        return dbr_quic_fail(q, DEBROS_ETIMEDOUT, NGTCP2_NO_ERROR, "%s",
                             q->received_at == 0 ? "no answer by QUIC"
                                                 : "the handshake took too long");
    }
    dbr_quic_streams_expire(q);
    if (q->err == 0 && ngtcp2_conn_get_expiry(q->handshake.conn) <= q->ts) {
        dbr_quic_check(q, ngtcp2_conn_handle_expiry(q->handshake.conn, q->ts));
    }
    return q->err;
}
