/* The sending side of a stream, and the lists that a stream can be in. */
#include "quic/internal.h"

void dbr_quic_stream_notify(struct dbr_quic_session *q, struct dbr_quic_stream *s)
{
    if (!s->is_forgotten && dbr_list_is_empty(&s->in_eventful)) {
        dbr_list_push_back(&q->eventful, &s->in_eventful);
    }
}

static bool has_output(const struct dbr_quic_stream *s)
{
    return s->is_on_wire && !s->is_stopped &&
           (s->queue.unsent > 0 || (s->wants_fin && !s->has_sent_fin));
}

void dbr_quic_stream_schedule(struct dbr_quic_session *q, struct dbr_quic_stream *s)
{
    if (has_output(s) && dbr_list_is_empty(&s->in_ready)) {
        /* Inserting behind the head of the list puts the stream first. */
        dbr_list_push_back(s->is_urgent ? q->ready.next : &q->ready, &s->in_ready);
    }
}

void dbr_quic_stream_linger(struct dbr_quic_session *q, struct dbr_quic_stream *s)
{
    if (s->wants_fin && !s->is_reset && !s->is_forgotten) {
        dbr_list_remove(&s->in_lingering);
        s->linger_until = dbr_time_add(q->now, q->limits.linger_ms);
        dbr_list_push_back(&q->lingering, &s->in_lingering);
    }
}

static bool fits(const struct dbr_quic_session *q, const struct dbr_quic_stream *s,
                 size_t len)
{
    size_t queued = s->queue.unsent - s->extra;
    return queued == 0 ||
           (queued <= q->limits.send_buffer && len <= q->limits.send_buffer - queued);
}

static void check_writable(struct dbr_quic_session *q, struct dbr_quic_stream *s)
{
    if (s->wanted > 0 && fits(q, s, s->wanted)) {
        s->wanted = 0;
        s->is_writable = true;
        dbr_quic_stream_notify(q, s);
    }
}

static int add(struct dbr_quic_session *q, struct dbr_quic_stream *s, debros_bytes head,
               debros_bytes rest)
{
    if (!dbr_quic_queue_add(&s->queue, head, rest)) {
        return DEBROS_ENOMEM;
    }
    q->unsent += head.len + rest.len;
    dbr_quic_stream_schedule(q, s);
    return 0;
}

int dbr_quic_stream_send(struct dbr_quic_session *q, struct dbr_quic_stream *s,
                         debros_bytes head, debros_bytes rest)
{
    size_t len = head.len + rest.len;
    if (s->is_reset || s->wants_fin) {
        return DEBROS_ENOTFOUND;
    }
    if (len == 0) {
        return 0;
    }
    if (s->is_stopped) {
        s->has_dropped = true;
        dbr_quic_stream_notify(q, s);
        return 0;
    }
    if (!fits(q, s, len)) {
        s->wanted = len;
        return DEBROS_EBUSY;
    }
    return add(q, s, head, rest);
}

int dbr_quic_stream_send_extra(struct dbr_quic_session *q, struct dbr_quic_stream *s,
                               debros_bytes data)
{
    dbr_assert(s->queue.unsent == s->extra); /* the negotiation comes first */
    if (s->is_stopped || s->has_sent_fin) {
        return 0; /* what the peer has sent can still be read */
    }
    int err = add(q, s, dbr_bytes(NULL, 0), data);
    s->extra = s->queue.unsent;
    return err;
}

void dbr_quic_stream_finish(struct dbr_quic_session *q, struct dbr_quic_stream *s)
{
    if (!s->wants_fin) {
        s->wants_fin = true;
        s->wanted = 0;
        dbr_quic_stream_schedule(q, s);
        dbr_quic_stream_linger(q, s);
        dbr_quic_stream_notify(q, s);
    }
}

void dbr_quic_stream_sent(struct dbr_quic_session *q, struct dbr_quic_stream *s,
                          size_t len, bool has_fin)
{
    dbr_quic_queue_sent(&s->queue, len);
    s->extra -= len < s->extra ? len : s->extra;
    q->unsent -= len;
    q->unacked += len;
    q->unacked_peak = q->unacked > q->unacked_peak ? q->unacked : q->unacked_peak;
    if (has_fin) {
        s->has_sent_fin = true;
        dbr_quic_stream_notify(q, s);
    }
    check_writable(q, s);
    dbr_quic_stream_linger(q, s);
    dbr_list_remove(&s->in_ready); /* the streams take turns */
    if (has_output(s)) {
        dbr_list_push_back(&q->ready, &s->in_ready);
    }
}

void dbr_quic_stream_stop(struct dbr_quic_session *q, struct dbr_quic_stream *s)
{
    s->is_stopped = true;
    s->has_dropped = s->has_dropped || s->queue.unsent > s->extra;
    q->unsent -= s->queue.unsent;
    s->extra = 0;
    dbr_quic_queue_drop_unsent(&s->queue);
    dbr_list_remove(&s->in_ready);
    check_writable(q, s);
    dbr_quic_stream_notify(q, s);
}
