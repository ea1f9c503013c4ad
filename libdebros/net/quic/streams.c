/* The life of streams, and their receiving side: QUIC as the muxer of a negotiator.
 *
 * The window of a stream returns when the owner consumes. The window of the connection
 * returns when the owner polls, so a stream that is not consumed stops no other.
 *
 * STOP_SENDING alone is no reset: go-libp2p sends it with each normal close, and the data
 * of that peer still counts. */
#include "base/alloc.h"
#include "conn/window.h"
#include "quic/internal.h"

static struct dbr_quic_stream *add(struct dbr_quic_session *q, bool is_ours)
{
    struct dbr_quic_stream *s = dbr_calloc(1, sizeof(*s));
    struct dbr_quic_stream *other;
    if (s == NULL) {
        return NULL;
    }
    do { /* the ids of QUIC have 62 bits, and ours start again */
        s->id = ++q->last_id;
        HASH_FIND(hh, q->streams, &s->id, sizeof(s->id), other);
    } while (other != NULL || s->id == 0);
    HASH_ADD(hh, q->streams, id, sizeof(s->id), s);
    if (!dbr_hash_added(s)) {
        dbr_free(s);
        return NULL;
    }
    s->wire_id = -1;
    s->is_ours = is_ours;
    s->window = q->limits.window;
    s->tuned_at = q->now;
    dbr_list_push_back(&q->all, &s->in_all);
    dbr_list_init(&s->in_eventful);
    dbr_list_init(&s->in_ready);
    dbr_list_init(&s->in_lingering);
    q->n_ours += is_ours;
    return s;
}

static void destroy(struct dbr_quic_stream *s)
{
    dbr_list_remove(&s->in_all);
    dbr_quic_queue_finish(&s->queue);
    dbr_buf_finish(&s->in);
    dbr_free(s);
}

static void release_if_done(struct dbr_quic_session *q, struct dbr_quic_stream *s)
{
    if (s->is_forgotten && !s->is_on_wire) {
        q->n_forgotten--;
        destroy(s);
    }
}

static void drop_unacked(struct dbr_quic_session *q, struct dbr_quic_stream *s)
{
    q->unacked -= s->queue.unacked;
    dbr_quic_queue_finish(&s->queue);
}

/* ngtcp2 0.12 as a peer does not answer RESET_STREAM for a stream that it has never seen,
 * and then the stream would stay here forever. So only STOP_SENDING is sent until
 * then. */
static void send_reset(struct dbr_quic_session *q, struct dbr_quic_stream *s)
{
    if (!s->is_on_wire || !s->is_known || q->err != 0) {
        return;
    }
    int result = ngtcp2_conn_shutdown_stream_write(q->handshake.conn, 0, s->wire_id, 0);
    if (dbr_quic_check(q, result) == 0 && !DBR_NGTCP2_IS_OLD) {
        drop_unacked(q, s); /* 0.12 sends lost bytes again, also now */
    }
}

static void note_known(struct dbr_quic_session *q, struct dbr_quic_stream *s)
{
    if (!s->is_known) {
        s->is_known = true;
        if (s->is_forgotten && s->is_reset) {
            send_reset(q, s);
        }
    }
}

static void mark_reset(struct dbr_quic_session *q, struct dbr_quic_stream *s)
{
    s->is_reset = true;
    dbr_list_remove(&s->in_lingering);
    dbr_quic_stream_stop(q, s);
}

/* ---- Callbacks of ngtcp2 ------------------------------------------------------- */

static int on_wire_open(ngtcp2_conn *conn, int64_t wire_id, void *user_data)
{
    struct dbr_quic_session *q = dbr_quic_session_of(user_data);
    struct dbr_quic_stream *s = add(q, false);
    if (s == NULL) {
        dbr_quic_fail_memory(q);
        return NGTCP2_ERR_CALLBACK_FAILURE;
    }
    s->wire_id = wire_id;
    s->is_on_wire = s->is_known = s->is_new = true;
    dbr_quic_stream_notify(q, s);
    return ngtcp2_conn_set_stream_user_data(conn, wire_id, s);
}

static int on_wire_data(ngtcp2_conn *conn, uint32_t flags, int64_t wire_id,
                        uint64_t offset, const uint8_t *data, size_t len, void *user_data,
                        void *stream)
{
    struct dbr_quic_session *q = dbr_quic_session_of(user_data);
    struct dbr_quic_stream *s = stream;
    (void)wire_id;
    (void)offset;
    note_known(q, s);
    if (s->is_forgotten || s->is_reset) {
        ngtcp2_conn_extend_max_offset(conn, len);
        return 0;
    }
    dbr_buf_add(&s->in, data, len);
    if (s->in.failed) {
        dbr_quic_fail_memory(q);
        return NGTCP2_ERR_CALLBACK_FAILURE;
    }
    s->has_fin = (flags & NGTCP2_STREAM_DATA_FLAG_FIN) != 0 || s->has_fin;
    dbr_quic_stream_linger(q, s);
    dbr_quic_stream_notify(q, s);
    return 0;
}

static int on_wire_acked(ngtcp2_conn *conn, int64_t wire_id, uint64_t offset,
                         uint64_t len, void *user_data, void *stream)
{
    struct dbr_quic_session *q = dbr_quic_session_of(user_data);
    struct dbr_quic_stream *s = stream;
    (void)conn;
    (void)wire_id;
    (void)offset;
    if (s->queue.unacked > 0) { /* else they were dropped */
        dbr_quic_queue_acked(&s->queue, (size_t)len);
        q->unacked -= (size_t)len;
    }
    q->progress_at = q->now;
    note_known(q, s);
    return 0;
}

static int on_wire_window(ngtcp2_conn *conn, int64_t wire_id, uint64_t max_data,
                          void *user_data, void *stream)
{
    (void)conn;
    (void)wire_id;
    (void)max_data;
    dbr_quic_stream_schedule(dbr_quic_session_of(user_data), stream);
    return 0;
}

static int on_wire_reset(ngtcp2_conn *conn, int64_t wire_id, uint64_t final_size,
                         uint64_t code, void *user_data, void *stream)
{
    struct dbr_quic_session *q = dbr_quic_session_of(user_data);
    struct dbr_quic_stream *s = stream;
    (void)conn;
    (void)wire_id;
    (void)final_size;
    (void)code;
    if (s != NULL) { /* NULL: this is the first frame of the stream */
        note_known(q, s);
        if (!s->is_forgotten) {
            mark_reset(q, s);
        }
    }
    return 0;
}

static int on_wire_close(ngtcp2_conn *conn, uint32_t flags, int64_t wire_id,
                         uint64_t code, void *user_data, void *stream)
{
    struct dbr_quic_session *q = dbr_quic_session_of(user_data);
    struct dbr_quic_stream *s = stream;
    (void)conn;
    (void)flags;
    (void)wire_id;
    (void)code;
    s->is_on_wire = false;
    dbr_quic_stream_stop(q, s);
    drop_unacked(q, s);
    release_if_done(q, s);
    return 0;
}

void dbr_quic_streams_add_callbacks(ngtcp2_callbacks *callbacks)
{
    callbacks->stream_open = on_wire_open;
    callbacks->recv_stream_data = on_wire_data;
    callbacks->acked_stream_data_offset = on_wire_acked;
    callbacks->extend_max_stream_data = on_wire_window;
    callbacks->stream_reset = on_wire_reset;
    callbacks->stream_close = on_wire_close;
}

/* ---- The muxer ----------------------------------------------------------------- */

/* False: `s` has no event. */
static bool next_event(struct dbr_quic_stream *s, enum dbr_session_event_type *type)
{
    if (s->is_new) {
        s->is_new = false;
        *type = DBR_SESSION_INCOMING;
    } else if (s->in.len > 0) {
        *type = DBR_SESSION_DATA;
    } else if (s->has_fin && !s->has_told_fin) {
        s->has_told_fin = true;
        *type = DBR_SESSION_FINISHED;
    } else if (s->has_fin && s->wants_fin && !s->has_dropped &&
               (s->has_sent_fin || (s->is_stopped && !s->is_reset))) {
        *type = DBR_SESSION_CLOSED;
    } else if (s->is_reset || (s->has_fin && (s->has_dropped || !s->is_on_wire))) {
        s->is_reset = true;
        *type = DBR_SESSION_RESET;
    } else if (s->is_writable) {
        s->is_writable = false;
        *type = DBR_SESSION_WRITABLE;
    } else {
        return false;
    }
    return true;
}

static bool on_poll(void *muxer, struct dbr_muxer_event *event)
{
    struct dbr_quic_session *q = muxer;
    dbr_buf_finish(&q->polled);
    while (!dbr_list_is_empty(&q->eventful)) {
        struct dbr_quic_stream *s =
            DBR_LIST_ENTRY(q->eventful.next, struct dbr_quic_stream, in_eventful);
        enum dbr_session_event_type type;
        if (!next_event(s, &type)) {
            dbr_list_remove(&s->in_eventful);
            continue;
        }
        if (type == DBR_SESSION_DATA) {
            q->polled = dbr_buf_take(&s->in);
            s->held += q->polled.len;
            ngtcp2_conn_extend_max_offset(q->handshake.conn, q->polled.len);
        }
        *event = (struct dbr_muxer_event){type, s->id, s,
                                          dbr_bytes(q->polled.data, q->polled.len)};
        return true;
    }
    return false;
}

static void **on_user(void *stream)
{
    return &((struct dbr_quic_stream *)stream)->user;
}

/* The stream waits until the peer allows one more: its limit returns a round trip after
 * the end of a stream. */
static int on_open(void *muxer, void **stream, uint32_t *id, dbr_time now)
{
    struct dbr_quic_session *q = muxer;
    (void)now;
    if (q->is_leaving || q->n_ours >= q->limits.streams_out) {
        return DEBROS_ELIMIT;
    }
    struct dbr_quic_stream *s = add(q, true);
    if (s == NULL) {
        return DEBROS_ENOMEM;
    }
    dbr_list_push_back(&q->waiting, &s->in_ready);
    *stream = s;
    *id = s->id;
    return 0;
}

static int on_send_extra(void *muxer, void *stream, debros_bytes data)
{
    return dbr_quic_stream_send_extra(muxer, stream, data);
}

/* Returns the bytes by which the window of `s` grows. */
static uint32_t tune(struct dbr_quic_session *q, struct dbr_quic_stream *s)
{
    ngtcp2_conn_info info;
    ngtcp2_conn_get_conn_info(q->handshake.conn, &info);
    uint32_t grow =
        dbr_window_growth(s->window, q->limits.window_max, q->now - s->tuned_at,
                          (uint32_t)(info.min_rtt / NGTCP2_MILLISECONDS) + 1);
    s->consumed = 0;
    s->tuned_at = q->now;
    if (grow > DBR_QUIC_WINDOW_BUDGET - q->grown) {
        return 0;
    }
    s->window += grow;
    q->grown += grow;
    if (q->grown > q->grown_peak) {
        ngtcp2_conn_extend_max_offset(q->handshake.conn, q->grown - q->grown_peak);
        q->grown_peak = q->grown;
    }
    return grow;
}

static void on_consume(void *muxer, void *stream, size_t len)
{
    struct dbr_quic_session *q = muxer;
    struct dbr_quic_stream *s = stream;
    dbr_assert(len <= s->held);
    s->held -= len;
    s->consumed += len;
    if (s->is_on_wire && !s->has_fin && !s->is_reset && q->err == 0) {
        len += s->consumed >= s->window / 2 ? tune(q, s) : 0;
        dbr_quic_check(
            q, ngtcp2_conn_extend_max_stream_offset(q->handshake.conn, s->wire_id, len));
    }
}

static void on_forget(void *muxer, void *stream)
{
    struct dbr_quic_session *q = muxer;
    struct dbr_quic_stream *s = stream;
    s->is_forgotten = true;
    dbr_quic_stream_stop(q, s);
    if (s->is_reset && s->is_on_wire && q->err == 0) {
        dbr_quic_check(
            q, ngtcp2_conn_shutdown_stream_read(q->handshake.conn, 0, s->wire_id, 0));
        send_reset(q, s);
    }
    /* Not only when ngtcp2 closes the stream: 1.11 never does, if data that was out of
     * order at a reset was the last of the peer. */
    ngtcp2_conn_extend_max_streams_bidi(q->handshake.conn, s->is_ours ? 0 : 1);
    ngtcp2_conn_extend_max_offset(q->handshake.conn, s->in.len);
    dbr_buf_finish(&s->in);
    dbr_list_remove(&s->in_eventful);
    dbr_list_remove(&s->in_lingering);
    HASH_DELETE(hh, q->streams, s);
    q->grown -= s->window - q->limits.window;
    q->n_ours -= s->is_ours;
    if (++q->n_forgotten > DBR_QUIC_FORGOTTEN_MAX) {
        dbr_quic_fail(q, DEBROS_ELIMIT, NGTCP2_INTERNAL_ERROR,
                      "the peer has not confirmed the end of %u streams", q->n_forgotten);
    }
    release_if_done(q, s);
}

static void on_reset(void *muxer, void *stream)
{
    ((struct dbr_quic_stream *)stream)->is_reset = true;
    on_forget(muxer, stream);
}

const struct dbr_muxer_ops dbr_quic_muxer_ops = {
    .poll = on_poll,
    .user = on_user,
    .open = on_open,
    .send_extra = on_send_extra,
    .consume = on_consume,
    .reset = on_reset,
    .forget = on_forget,
};

/* ---- Time and life ------------------------------------------------------------- */

static struct dbr_quic_stream *longest_lingering(const struct dbr_quic_session *q)
{
    return DBR_LIST_ENTRY(q->lingering.next, struct dbr_quic_stream, in_lingering);
}

dbr_time dbr_quic_streams_deadline(const struct dbr_quic_session *q)
{
    return dbr_time_min(dbr_negotiator_deadline(&q->negotiator),
                        dbr_list_is_empty(&q->lingering)
                            ? DBR_TIME_NEVER
                            : longest_lingering(q)->linger_until);
}

void dbr_quic_streams_expire(struct dbr_quic_session *q)
{
    if (dbr_negotiator_expire(&q->negotiator, q->now) != 0) {
        dbr_quic_fail_memory(q);
    }
    while (!dbr_list_is_empty(&q->lingering) &&
           longest_lingering(q)->linger_until <= q->now) {
        mark_reset(q, longest_lingering(q));
    }
}

void dbr_quic_streams_init(struct dbr_quic_session *q)
{
    dbr_negotiator_init(&q->negotiator, &q->limits);
    dbr_list_init(&q->all);
    dbr_list_init(&q->eventful);
    dbr_list_init(&q->waiting);
    dbr_list_init(&q->ready);
    dbr_list_init(&q->lingering);
}

void dbr_quic_streams_finish(struct dbr_quic_session *q)
{
    struct dbr_list *item;
    struct dbr_list *tmp;
    dbr_negotiator_finish(&q->negotiator);
    HASH_CLEAR(hh, q->streams);
    DBR_LIST_FOREACH(item, tmp, &q->all)
    {
        destroy(DBR_LIST_ENTRY(item, struct dbr_quic_stream, in_all));
    }
    dbr_buf_finish(&q->polled);
}
