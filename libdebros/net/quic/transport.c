/* The tables of conn/session.h and conn/quic.h. */
#include "quic/transport.h"

#include "base/reader.h"
#include "crypto/hash.h"
#include "quic/internal.h"

#define HEAP_IDLE                                                                        \
    131072u /* each connection needs this, so it does not count as memory() */

static struct dbr_quic_session *conn_of(struct dbr_session *session)
{
    return DBR_CONTAINER_OF(session, struct dbr_quic_session, session);
}

static struct dbr_quic_session *conn_at(struct dbr_session *session, dbr_time now)
{
    dbr_quic_set_now(conn_of(session), now);
    return conn_of(session);
}

static struct dbr_quic_stream *find(struct dbr_session *session, uint32_t id)
{
    struct dbr_quic_stream *s;
    HASH_FIND(hh, conn_of(session)->streams, &id, sizeof(id), s);
    return s == NULL || s->is_new ? NULL : s; /* the owner cannot know a new one */
}

/* ---- The whole session --------------------------------------------------------- */

static int on_create(struct dbr_session **out, const struct dbr_session_config *config,
                     struct dbr_rng *rng, dbr_time now)
{
    struct dbr_quic_session *q;
    int err = dbr_quic_session_create(&q, config, rng, now);
    if (err == 0) {
        q->session.ops = config->quic->quic->session_ops;
        *out = &q->session;
    }
    return err;
}

static void on_destroy(struct dbr_session *session)
{
    dbr_quic_session_destroy(conn_of(session));
}

static int on_recv_from(struct dbr_session *session, debros_bytes datagram,
                        const struct dbr_endpoint *from, dbr_time now)
{
    return dbr_quic_session_recv(conn_at(session, now), datagram, from);
}

static int on_recv(struct dbr_session *session, debros_bytes datagram, dbr_time now)
{
    return on_recv_from(session, datagram, &conn_of(session)->remote, now);
}

static struct dbr_buf *on_out(struct dbr_session *session)
{
    return &conn_of(session)->no_output;
}

static bool on_poll(struct dbr_session *session, struct dbr_session_event *event)
{
    struct dbr_quic_session *q = conn_of(session);
    return dbr_negotiator_poll(&q->negotiator, event, q->now);
}

static dbr_time on_deadline(struct dbr_session *session)
{
    return dbr_quic_session_deadline(conn_of(session));
}

static int on_expire(struct dbr_session *session, dbr_time now)
{
    return dbr_quic_session_expire(conn_at(session, now));
}

static const char *on_reason(struct dbr_session *session)
{
    return conn_of(session)->reason;
}

static void on_goaway(struct dbr_session *session)
{
    conn_of(session)->is_leaving = true;
}

/* ---- Streams ------------------------------------------------------------------- */

static int on_open(struct dbr_session *session, uint32_t *stream, debros_bytes protocol,
                   dbr_time now)
{
    struct dbr_quic_session *q = conn_at(session, now);
    return q->err != 0 ? DEBROS_EUNREACHABLE
                       : dbr_negotiator_open(&q->negotiator, stream, protocol, q->now);
}

static void answer(struct dbr_quic_session *q, uint32_t stream, bool accepts)
{
    if (dbr_negotiator_answer(&q->negotiator, stream, accepts) != 0) {
        dbr_quic_fail_memory(q);
    }
}

static void on_accept(struct dbr_session *session, uint32_t stream)
{
    answer(conn_of(session), stream, true);
}

static void on_refuse(struct dbr_session *session, uint32_t stream)
{
    answer(conn_of(session), stream, false);
}

static int send_parts(struct dbr_session *session, uint32_t stream, debros_bytes head,
                      debros_bytes rest)
{
    struct dbr_quic_stream *s = find(session, stream);
    return s != NULL && dbr_negotiator_can_send(s->user)
               ? dbr_quic_stream_send(conn_of(session), s, head, rest)
               : DEBROS_ENOTFOUND;
}

static int on_send(struct dbr_session *session, uint32_t stream, debros_bytes data)
{
    return send_parts(session, stream, dbr_bytes(NULL, 0), data);
}

static int on_send_message(struct dbr_session *session, uint32_t stream,
                           debros_bytes data)
{
    uint8_t length[DBR_UVARINT_MAX_SIZE + 1];
    size_t n = 0;
    size_t rest = data.len;
    for (; rest >= 0x80; rest >>= 7) {
        length[n++] = (uint8_t)(rest | 0x80);
    }
    length[n++] = (uint8_t)rest;
    return send_parts(session, stream, dbr_bytes(length, n), data);
}

static size_t on_queued(struct dbr_session *session, uint32_t stream)
{
    const struct dbr_quic_stream *s = find(session, stream);
    return s == NULL ? 0 : s->queue.unsent - s->extra;
}

static void on_consume(struct dbr_session *session, uint32_t stream, size_t len)
{
    struct dbr_quic_stream *s = find(session, stream);
    if (s != NULL) {
        dbr_quic_muxer_ops.consume(conn_of(session), s, len);
    }
}

static void on_urge(struct dbr_session *session, uint32_t stream)
{
    struct dbr_quic_stream *s = find(session, stream);
    if (s == NULL) {
        return;
    }
    s->is_urgent = true;
    if (s->is_on_wire) {
        dbr_list_remove(&s->in_ready);
        dbr_quic_stream_schedule(conn_of(session), s);
    }
}

static void on_finish(struct dbr_session *session, uint32_t stream)
{
    struct dbr_quic_stream *s = find(session, stream);
    if (s != NULL) {
        dbr_quic_stream_finish(conn_of(session), s);
    }
}

static void on_reset(struct dbr_session *session, uint32_t stream)
{
    struct dbr_quic_stream *s = find(session, stream);
    if (s != NULL) {
        dbr_negotiator_reset(&conn_of(session)->negotiator, s);
    }
}

static const struct dbr_session_ops session_ops = {
    .create = on_create,
    .destroy = on_destroy,
    .recv = on_recv,
    .out = on_out,
    .poll = on_poll,
    .deadline = on_deadline,
    .expire = on_expire,
    .reason = on_reason,
    .goaway = on_goaway,
    .open = on_open,
    .accept = on_accept,
    .refuse = on_refuse,
    .send = on_send,
    .send_message = on_send_message,
    .queued = on_queued,
    .consume = on_consume,
    .urge = on_urge,
    .finish = on_finish,
    .reset = on_reset,
};

/* ---- The wire ------------------------------------------------------------------ */

static void on_inspect(struct dbr_quic *quic, struct dbr_quic_header *header,
                       debros_bytes datagram, const struct dbr_endpoint *from,
                       dbr_time now)
{
    struct dbr_quic_first first;
    *header =
        dbr_quic_inspect(&first, DBR_CONTAINER_OF(quic, struct dbr_quic_transport, quic),
                         datagram, from, now);
}

static bool on_write(struct dbr_session *session, struct dbr_quic_batch *batch,
                     uint8_t out[DBR_QUIC_BATCH_MAX], dbr_time now)
{
    return dbr_quic_write(conn_at(session, now), batch, out);
}

static bool on_is_closed(struct dbr_session *session)
{
    return conn_of(session)->is_closed;
}

static struct dbr_endpoint on_remote(struct dbr_session *session)
{
    return conn_of(session)->remote;
}

static dbr_time on_received_at(struct dbr_session *session)
{
    return conn_of(session)->received_at;
}

static debros_bytes on_spare_id(struct dbr_session *session)
{
    const ngtcp2_cid *id = &conn_of(session)->spare_id;
    return dbr_bytes(id->data, id->datalen);
}

static size_t on_memory(struct dbr_session *session)
{
    const struct dbr_quic_session *q = conn_of(session);
    return q->unacked + (q->heap > HEAP_IDLE ? q->heap - HEAP_IDLE : 0);
}

void dbr_quic_transport_init(struct dbr_quic_transport *transport,
                             const struct dbr_quic_tls *tls,
                             const struct dbr_keypair *identity)
{
    transport->quic = (struct dbr_quic){.session_ops = &session_ops,
                                        .inspect = on_inspect,
                                        .answer = dbr_quic_answer,
                                        .recv = on_recv_from,
                                        .write = on_write,
                                        .is_closed = on_is_closed,
                                        .remote = on_remote,
                                        .received_at = on_received_at,
                                        .spare_id = on_spare_id,
                                        .memory = on_memory};
    transport->tls = *tls;
    transport->reserve.used = transport->reserve.n_blocks = 0;
    dbr_hmac_sha256(transport->secret, dbr_bytes_str("libdebros QUIC ids and tokens"),
                    identity->secret_key);
}
