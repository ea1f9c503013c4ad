#include "swarm/relay/stream.h"

#include "base/reader.h"
#include "swarm/internal.h"

/* The source opens HOP, and the target accepts STOP. */
static bool is_at_end(const struct dbr_stream *stream)
{
    return stream->relay.is_ours == (stream->relay.protocol == DBR_RELAY_HOP);
}

bool dbr_relay_may_carry(const struct dbr_swarm *swarm, const struct dbr_conn *conn)
{
    return swarm->relays && !dbr_conn_is_circuit(conn) &&
           conn->peer->cls == DBR_PEER_MEMBER;
}

static struct dbr_stream *create(struct dbr_swarm *swarm, struct dbr_conn *conn,
                                 uint32_t raw, enum dbr_relay_protocol protocol,
                                 bool is_ours)
{
    struct dbr_stream *stream =
        conn->n_relay_streams[is_ours] < DBR_RELAY_STREAMS_MAX
            ? dbr_stream_create(swarm, conn, raw, DBR_STREAM_RELAY, 0)
            : NULL;
    dbr_conn_touch(swarm, conn);
    if (stream == NULL) {
        dbr_session_reset(conn->session, raw);
        return NULL;
    }
    stream->relay = (struct dbr_relay_stream){.protocol = protocol, .is_ours = is_ours};
    dbr_list_init(&stream->relay.in_relay);
    conn->n_relay_streams[is_ours]++;
    conn->n_messages++;
    return stream;
}

/* False: the stream is gone. */
static bool send(struct dbr_swarm *swarm, struct dbr_stream *stream,
                 const struct dbr_relay_message *message)
{
    struct dbr_buf out = {0};
    dbr_relay_message_encode(&out, stream->relay.protocol, message);
    int err = out.failed ? DEBROS_ENOMEM
                         : dbr_session_send_message(stream->conn->session, stream->raw,
                                                    dbr_bytes(out.data, out.len));
    dbr_buf_finish(&out);
    dbr_conn_touch(swarm, stream->conn);
    if (err != 0) {
        dbr_stream_abort(swarm, stream, err);
    }
    return err == 0;
}

struct dbr_stream *dbr_relay_stream_open(struct dbr_swarm *swarm, struct dbr_conn *conn,
                                         enum dbr_relay_protocol protocol,
                                         const struct dbr_peer_id *peer)
{
    struct dbr_relay_message connect = {.type = DBR_RELAY_CONNECT, .peer = *peer};
    const char *id = protocol == DBR_RELAY_HOP ? DBR_RELAY_HOP_ID : DBR_RELAY_STOP_ID;
    uint32_t raw;
    if (conn->n_relay_streams[true] >= DBR_RELAY_STREAMS_MAX ||
        dbr_session_open(conn->session, &raw, dbr_bytes_str(id), swarm->now) != 0) {
        return NULL;
    }
    if (protocol == DBR_RELAY_STOP) {
        connect.seen_at = dbr_conn_of(dbr_peers_find(&swarm->peers, peer))->remote;
    }
    struct dbr_stream *stream = create(swarm, conn, raw, protocol, true);
    return stream != NULL && send(swarm, stream, &connect) ? stream : NULL;
}

bool dbr_relay_stream_incoming(struct dbr_swarm *swarm, struct dbr_conn *conn,
                               const struct dbr_session_event *event)
{
    bool is_hop = dbr_bytes_equal(event->protocol, dbr_bytes_str(DBR_RELAY_HOP_ID));
    bool is_stop = dbr_bytes_equal(event->protocol, dbr_bytes_str(DBR_RELAY_STOP_ID));
    if ((!is_hop && !is_stop) || !dbr_relay_may_carry(swarm, conn)) {
        return false;
    }
    if (create(swarm, conn, event->stream, is_hop ? DBR_RELAY_HOP : DBR_RELAY_STOP,
               false) != NULL) {
        dbr_session_accept(conn->session, event->stream);
    }
    return true;
}

bool dbr_relay_stream_answer(struct dbr_swarm *swarm, struct dbr_stream *stream,
                             uint32_t status)
{
    struct dbr_relay_message answer = {.type = DBR_RELAY_STATUS, .status = status};
    if (status == DBR_RELAY_OK && !is_at_end(stream)) {
        answer.peer = stream->other->peer;
        answer.seen_at = stream->other->conn->remote;
    }
    if (!send(swarm, stream, &answer)) {
        return false;
    }
    stream->relay.phase = status == DBR_RELAY_OK ? DBR_RELAY_OPEN : DBR_RELAY_OVER;
    if (status != DBR_RELAY_OK) {
        dbr_session_finish(stream->conn->session, stream->raw);
    }
    return true;
}

/* ---- In -------------------------------------------------------------------- */

/* False: the stream is gone. */
static bool take_message(struct dbr_swarm *swarm, struct dbr_stream *stream,
                         debros_bytes body)
{
    struct dbr_relay_message message;
    int err = dbr_relay_message_decode(&message, stream->relay.protocol, body);
    dbr_buf_finish(&stream->in);
    if (stream->relay.is_ours) {
        uint32_t status = err == 0 && message.type == DBR_RELAY_STATUS
                              ? message.status
                              : DBR_RELAY_MALFORMED_MESSAGE;
        return is_at_end(stream)
                   ? dbr_circuit_answered(swarm, stream, status, &message.seen_at)
                   : dbr_relay_answered(swarm, stream, status);
    }
    if (err != 0 || message.type != DBR_RELAY_CONNECT) {
        return dbr_relay_stream_answer(swarm, stream,
                                       err != 0 ? DBR_RELAY_MALFORMED_MESSAGE
                                       : message.type == DBR_RELAY_RESERVE
                                           ? DBR_RELAY_RESERVATION_REFUSED
                                           : DBR_RELAY_UNEXPECTED_MESSAGE);
    }
    return is_at_end(stream)
               ? dbr_circuit_accept(swarm, stream, &message.peer, &message.seen_at)
               : dbr_relay_connect(swarm, stream, &message.peer);
}

/* Removes the bytes of the message from `data`. False: the stream is gone. */
static bool read_message(struct dbr_swarm *swarm, struct dbr_stream *stream,
                         debros_bytes *data)
{
    size_t before = stream->in.len;
    debros_bytes body;
    size_t used = 0;
    dbr_buf_add(&stream->in, data->data, data->len);
    int found = stream->in.failed
                    ? DEBROS_ENOMEM
                    : dbr_frame_decode(dbr_bytes(stream->in.data, stream->in.len),
                                       DBR_RELAY_MESSAGE_MAX, &body, &used);
    if (found < 0) {
        swarm->stats.bad_frames += found != DEBROS_ENOMEM;
        dbr_stream_abort(swarm, stream, found);
        return false;
    }
    size_t taken = found == 0 ? data->len : used - before;
    *data = dbr_bytes(data->data + taken, data->len - taken);
    dbr_session_consume(stream->conn->session, stream->raw, taken);
    return found == 0 || take_message(swarm, stream, body);
}

static void take_data(struct dbr_swarm *swarm, struct dbr_stream *stream,
                      debros_bytes data)
{
    if ((stream->relay.phase == DBR_RELAY_READING &&
         !read_message(swarm, stream, &data)) ||
        data.len == 0) {
        return;
    }
    if (stream->relay.phase == DBR_RELAY_WAITING) {
        dbr_stream_abort(swarm, stream, DEBROS_EPROTO); /* there is no circuit yet */
    } else if (stream->relay.phase == DBR_RELAY_OVER) {
        dbr_session_consume(stream->conn->session, stream->raw, data.len);
    } else if (is_at_end(stream)) {
        dbr_circuit_recv(swarm, stream, data);
    } else {
        dbr_relay_forward(swarm, stream, data);
    }
}

void dbr_relay_stream_event(struct dbr_swarm *swarm, struct dbr_stream *stream,
                            const struct dbr_session_event *event)
{
    bool is_relayed = stream->relay.phase == DBR_RELAY_OPEN && !is_at_end(stream);
    switch (event->type) {
    case DBR_SESSION_DATA:
        take_data(swarm, stream, event->data);
        break;
    case DBR_SESSION_WRITABLE:
        if (is_relayed) {
            dbr_relay_pump(swarm, stream);
        } else if (stream->relay.circuit != NULL) {
            dbr_conn_touch(swarm, stream->relay.circuit);
        }
        break;
    case DBR_SESSION_FINISHED:
        if (is_relayed) {
            stream->other->finish_asked = true;
            dbr_relay_pump(swarm, stream->other);
        } else if (stream->relay.phase != DBR_RELAY_OVER) {
            dbr_stream_abort(swarm, stream, 0);
        }
        break;
    case DBR_SESSION_OPENED:
        stream->confirmed = true;
        break;
    default: /* the session has removed it */
        dbr_stream_drop(swarm, stream, 0);
        break;
    }
}

/* ---- The end --------------------------------------------------------------- */

void dbr_relay_stream_unlink(struct dbr_swarm *swarm, struct dbr_stream *stream)
{
    stream->conn->n_relay_streams[stream->relay.is_ours]--;
    stream->conn->n_messages--;
    if (is_at_end(stream)) {
        dbr_circuit_lost(swarm, stream);
    } else {
        dbr_relay_lost(swarm, stream);
    }
}

void dbr_relay_expel(struct dbr_swarm *swarm, struct dbr_peer *peer)
{
    dbr_relay_search_cancel(swarm, peer);
    for (struct dbr_conn *conn = swarm->conns; conn != NULL; conn = conn->hh.next) {
        struct dbr_stream *stream;
        struct dbr_stream *tmp;
        if (dbr_conn_is_circuit(conn) && dbr_peer_id_equal(&conn->expected, &peer->id)) {
            dbr_conn_end(swarm, conn, DBR_CONN_DEAD, DEBROS_EACCES,
                         "the peer is no member any more");
        } else if (conn->peer == peer) {
            HASH_ITER(in_conn, conn->streams, stream, tmp)
            {
                if (stream->kind == DBR_STREAM_RELAY) {
                    dbr_stream_abort(swarm, stream, DEBROS_EACCES);
                }
            }
        }
    }
}
