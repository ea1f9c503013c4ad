/* Messages of registered protocols, sent and received: a uvarint length and a body. */
#include "base/logger.h"
#include "base/reader.h"
#include "internal.h"
#include "stream.h"

/* ---- Out ------------------------------------------------------------------- */

static void clear_buffer(struct dbr_buf *buf, size_t *pos)
{
    *pos = 0;
    if (buf->cap > DBR_STREAM_KEEP_SIZE) {
        dbr_buf_finish(buf);
        dbr_buf_init(buf);
    } else {
        dbr_buf_clear(buf);
    }
}

/* Bytes that wait here and in the session. */
static size_t waiting(const struct dbr_stream *stream)
{
    return stream->out.len - stream->out_pos +
           dbr_session_queued(stream->conn->session, stream->raw);
}

static bool pump_all(struct dbr_swarm *swarm, struct dbr_stream *stream)
{
    struct dbr_session *session = stream->conn->session;
    if (dbr_migration_holds_bytes(stream->migration)) {
        return true;
    }
    while (stream->out_pos < stream->out.len) {
        size_t left = stream->out.len - stream->out_pos;
        size_t len = left < DBR_STREAM_CHUNK ? left : DBR_STREAM_CHUNK;
        int err = dbr_session_send(session, stream->raw,
                                   dbr_bytes(stream->out.data + stream->out_pos, len));
        if (err == DEBROS_EBUSY) {
            return true;
        }
        if (err != 0) {
            return false;
        }
        stream->out_pos += len;
        stream->moved_at = swarm->now;
    }
    clear_buffer(&stream->out, &stream->out_pos);
    if (stream->finish_asked && !stream->finish_told &&
        !dbr_migration_is_running(stream->migration)) {
        stream->finish_told = true;
        dbr_session_finish(session, stream->raw);
    }
    return true;
}

bool dbr_stream_pump(struct dbr_swarm *swarm, struct dbr_stream *stream)
{
    bool whole = pump_all(swarm, stream);
    dbr_stream_account(swarm, stream);
    return whole;
}

static int choke(struct dbr_stream *stream)
{
    stream->conn->n_choked += stream->choked ? 0 : 1;
    stream->choked = true;
    return DEBROS_EBUSY;
}

/* A large message becomes the buffer of an idle stream, so that it is not copied. Its
 * length goes to the session first. False: nothing has happened. */
static bool adopt(struct dbr_stream *stream, struct dbr_buf *message)
{
    struct dbr_buf length = {0};
    if (message->len <= DBR_STREAM_KEEP_SIZE ||
        dbr_migration_holds_bytes(stream->migration)) {
        return false;
    }
    dbr_buf_uvarint(&length, message->len);
    bool is_sent =
        !length.failed && dbr_session_send(stream->conn->session, stream->raw,
                                           dbr_bytes(length.data, length.len)) == 0;
    dbr_buf_finish(&length);
    if (is_sent) {
        dbr_buf_finish(&stream->out);
        stream->out = dbr_buf_take(message);
        stream->out_pos = 0;
    }
    return is_sent;
}

/* Keeps a message that the session cannot take at once. False: out of memory. */
static bool keep(struct dbr_stream *stream, debros_bytes message, struct dbr_buf *owner)
{
    if (stream->out_pos > DBR_STREAM_CHUNK) {
        dbr_buf_consume(&stream->out, stream->out_pos);
        stream->out_pos = 0;
    }
    if (owner != NULL && adopt(stream, owner)) {
        return true;
    }
    if (dbr_buf_reserve(&stream->out, dbr_uvarint_size(message.len) + message.len) ==
        NULL) {
        stream->out.failed = false; /* the messages in it are complete */
        return false;
    }
    dbr_buf_uvarint(&stream->out, message.len);
    dbr_buf_add(&stream->out, message.data, message.len);
    return true;
}

int dbr_stream_send(struct dbr_swarm *swarm, struct dbr_stream *stream,
                    debros_bytes message, struct dbr_buf *owner)
{
    const struct dbr_swarm_protocol *protocol = &swarm->protocols[stream->protocol];
    size_t size = dbr_uvarint_size(message.len) + message.len;
    if (stream->finish_asked) {
        return DEBROS_ENOTFOUND;
    }
    if (message.len > protocol->max_message) {
        return DEBROS_ELIMIT;
    }
    size_t before = waiting(stream);
    /* One message is always accepted, whatever the size of the queue. */
    if (before > 0 && before + size > protocol->send_queue) {
        return choke(stream);
    }
    uint64_t *met = dbr_stream_met_limit(swarm, stream, size);
    if (met != NULL) {
        (*met)++;
        return choke(stream);
    }
    if (before == 0) {
        stream->moved_at = swarm->now;
        stream->sending = (struct dbr_stream_backlog){.since = swarm->now};
        stream->unmoved = 0;
    }
    if (stream->conn->n_relay_streams[0] + stream->conn->n_relay_streams[1] > 0) {
        /* Heartbeats must not wait for a frame of each circuit. */
        dbr_session_urge(stream->conn->session, stream->raw);
    }
    int err = DEBROS_EBUSY;
    if (stream->out_pos == stream->out.len && size <= DBR_STREAM_CHUNK &&
        !dbr_migration_holds_bytes(stream->migration)) {
        err = dbr_session_send_message(stream->conn->session, stream->raw, message);
    }
    if (err == 0) {
        stream->moved_at = swarm->now;
    } else if (err == DEBROS_ENOMEM ||
               !keep(stream, message, before == 0 ? owner : NULL)) {
        return DEBROS_ENOMEM;
    }
    stream->owes = false;
    stream->unmoved += size;
    stream->conn->asked_at = dbr_time_min(stream->conn->asked_at, swarm->now);
    dbr_conn_touch(swarm, stream->conn);
    if (err != 0 && !dbr_stream_pump(swarm, stream)) {
        dbr_stream_abort(swarm, stream, DEBROS_ECANCELED);
        return DEBROS_ENOTFOUND;
    }
    return 0;
}

/* A connection keeps the order of its bytes, and so the answer to a later ping is a
 * receipt. It is needed: a socket that is closed with unread input loses its output.
 * QUIC keeps no order between streams, but it closes only after its own receipts. */
bool dbr_stream_flush(struct dbr_swarm *swarm, struct dbr_stream *stream)
{
    if (dbr_migration_is_running(stream->migration) ||
        (stream->flush_ping == 0 && waiting(stream) > 0)) {
        return false;
    }
    if (stream->flush_ping == 0) {
        stream->flush_ping = stream->conn->pinger.n_started + 1;
    }
    return dbr_ping_await(swarm, stream->conn, stream->flush_ping);
}

void dbr_stream_finish(struct dbr_swarm *swarm, struct dbr_stream *stream)
{
    stream->finish_asked = true;
    dbr_conn_touch(swarm, stream->conn);
    if (!dbr_stream_pump(swarm, stream)) {
        dbr_stream_abort(swarm, stream, DEBROS_ECANCELED);
    }
}

void dbr_stream_check_writable(struct dbr_swarm *swarm, struct dbr_stream *stream)
{
    if (stream->choked &&
        waiting(stream) <= swarm->protocols[stream->protocol].send_queue / 2 &&
        dbr_stream_met_limit(swarm, stream, SIZE_MAX) == NULL) {
        stream->choked = false;
        stream->conn->n_choked--;
        dbr_pending_event_push(&swarm->pending_events, &stream->writable);
    }
}

void dbr_stream_check_unread(struct dbr_swarm *swarm, struct dbr_stream *stream)
{
    char text[DBR_PEER_ID_TEXT_SIZE];
    if (stream->kind != DBR_STREAM_MESSAGES || waiting(stream) <= swarm->limits.unread ||
        swarm->now - stream->moved_at < swarm->limits.stall_ms) {
        return;
    }
    swarm->stats.unread++;
    dbr_peer_id_text(&stream->peer, text);
    dbr_log_peer(
        swarm->logger, DEBROS_LOG_WARN, DBR_SWARM_MODULE, text,
        "stream of %s to %s reset: the peer does not read, and %zu bytes wait for it",
        swarm->protocols[stream->protocol].id, text, waiting(stream));
    dbr_stream_abort(swarm, stream, DEBROS_ELIMIT);
}

/* ---- In -------------------------------------------------------------------- */

static int next_frame(const struct dbr_swarm *swarm, const struct dbr_stream *stream,
                      debros_bytes *body, size_t *used)
{
    return dbr_frame_decode(
        dbr_bytes(stream->in.data + stream->in_pos, stream->in.len - stream->in_pos),
        swarm->protocols[stream->protocol].max_message, body, used);
}

static void bad_frame(struct dbr_swarm *swarm, struct dbr_stream *stream, int err)
{
    char text[DBR_PEER_ID_TEXT_SIZE];
    if (stream->conn == NULL) {
        return; /* CLOSED is already pending */
    }
    swarm->stats.bad_frames++;
    dbr_peer_id_text(&stream->peer, text);
    dbr_log_peer(
        swarm->logger, DEBROS_LOG_WARN, DBR_SWARM_MODULE, text,
        "stream of %s from %s reset: %s", swarm->protocols[stream->protocol].id, text,
        err == DEBROS_ELIMIT ? "its message is above the limit" : "malformed frame");
    dbr_stream_abort(swarm, stream, err);
}

bool dbr_stream_take_message(struct dbr_swarm *swarm, struct dbr_stream *stream,
                             debros_bytes *message)
{
    debros_bytes following;
    size_t used;
    if (next_frame(swarm, stream, message, &used) <= 0) {
        return false;
    }
    stream->in_pos += used;
    stream->owes = stream->inbound;
    dbr_stream_account(swarm, stream);
    int err = next_frame(swarm, stream, &following, &used);
    if (err > 0) {
        dbr_pending_event_push_front(&swarm->pending_events, &stream->message);
    } else if (err < 0) {
        bad_frame(swarm, stream, err);
    }
    return true;
}

static int add_input(const struct dbr_swarm *swarm, struct dbr_stream *stream,
                     debros_bytes data)
{
    const struct dbr_swarm_protocol *protocol = &swarm->protocols[stream->protocol];
    int err = 0;
    if (protocol->splits) {
        err = dbr_splitter_parse(&stream->splitter, &stream->in, data,
                                 protocol->max_message);
    } else {
        dbr_buf_add(&stream->in, data.data, data.len);
    }
    return stream->in.failed ? DEBROS_ENOMEM : err;
}

/* The length of a message is checked as soon as it has arrived, and the buffer grows only
 * by bytes that have arrived. */
void dbr_stream_message_data(struct dbr_swarm *swarm, struct dbr_stream *stream,
                             debros_bytes data)
{
    debros_bytes body;
    size_t used;
    stream->receiving.moved_at = swarm->now;
    if (stream->in_pos == stream->in.len) {
        stream->receiving.since = swarm->now;
        clear_buffer(&stream->in, &stream->in_pos);
    } else if (stream->in_pos > 0) {
        dbr_buf_consume(&stream->in, stream->in_pos);
        stream->in_pos = 0;
    }
    int err = add_input(swarm, stream, data);
    dbr_stream_account(swarm, stream);
    err = err != 0 ? err : next_frame(swarm, stream, &body, &used);
    uint64_t *met = err == 0 ? dbr_stream_met_limit_in(swarm, stream) : NULL;
    if (met != NULL) {
        (*met)++;
        err = DEBROS_ELIMIT;
    }
    if (err > 0) {
        dbr_pending_event_push(&swarm->pending_events, &stream->message);
    } else if (err < 0) {
        bad_frame(swarm, stream, err);
    }
}

void dbr_stream_message_end(struct dbr_swarm *swarm, struct dbr_stream *stream)
{
    if (stream->migration == DBR_MIGRATION_UNSURE && stream->finish_told) {
        /* The peer may have taken our end for a step of the migration, and hold back
         * bytes. */
        dbr_stream_abort(swarm, stream, DEBROS_ECANCELED);
        return;
    }
    if (stream->in_pos < stream->in.len || !dbr_splitter_is_idle(&stream->splitter)) {
        bad_frame(swarm, stream, DEBROS_EPROTO);
        return;
    }
    dbr_pending_event_push(&swarm->pending_events, &stream->finished);
}

/* ---- Both ------------------------------------------------------------------ */

static dbr_time progress_of(const struct dbr_stream_backlog *backlog, dbr_time now)
{
    return now - backlog->since >= DBR_STREAM_BACKLOG_MS ? backlog->moved_at : 0;
}

dbr_time dbr_stream_progress_at(const struct dbr_swarm *swarm, struct dbr_stream *stream)
{
    size_t left = waiting(stream);
    if (left < stream->unmoved) {
        stream->unmoved = left;
        stream->sending.moved_at = swarm->now;
    }
    dbr_time out = left > 0 ? progress_of(&stream->sending, swarm->now) : 0;
    dbr_time in =
        stream->in_pos < stream->in.len ? progress_of(&stream->receiving, swarm->now) : 0;
    dbr_time at = out > in ? out : in;
    /* It outlasts the backlog, whose last window is still on the way. */
    stream->progress_at = at > stream->progress_at ? at : stream->progress_at;
    return stream->progress_at;
}
