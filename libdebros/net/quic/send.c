/* From the queues of the streams to batches of datagrams.
 *
 * ngtcp2 would pace each packet to the nanosecond, but our timers have milliseconds. So
 * its pacing is not used. Each millisecond allows some bytes instead, at twice the rate
 * of the congestion window; with a round trip below that, the window is the only
 * limit.
 *
 * ngtcp2.h asks for calls of ngtcp2_conn_update_pkt_tx_time(). In 0.12 and 1.x, they only
 * start its pacing. test/net/quic/network_test.c checks the installed version. */
#include "quic/internal.h"

#define PARTS_MAX     8
#define BURST_MIN     16384u /* bytes in a millisecond */
#define BURST_MAX     (1u << 30)
#define URGENT_EXTRA  (1u << 20) /* more unacknowledged bytes for urgent streams */
#define BLACK_HOLE_MS 1000u      /* without an acknowledgement, datagrams become small */
#define SMALL_MS      60000u     /* for this time */

/* Streams get their ids in the order in which they were opened. */
static void open_waiting(struct dbr_quic_session *q)
{
    ngtcp2_conn *conn = q->handshake.conn;
    while (!dbr_list_is_empty(&q->waiting) && q->err == 0 &&
           ngtcp2_conn_get_streams_bidi_left(conn) > 0) {
        struct dbr_quic_stream *s = DBR_LIST_ENTRY(dbr_list_pop_front(&q->waiting),
                                                   struct dbr_quic_stream, in_ready);
        int result = ngtcp2_conn_open_bidi_stream(conn, &s->wire_id, s);
        s->is_on_wire = result == 0;
        dbr_quic_check(q, result);
        dbr_quic_stream_schedule(q, s);
    }
}

static void pace(struct dbr_quic_session *q)
{
    ngtcp2_conn_info info;
    if (dbr_list_is_empty(&q->ready)) {
        return;
    }
    ngtcp2_conn_get_conn_info(q->handshake.conn, &info);
    uint64_t burst = 2 * info.cwnd * NGTCP2_MILLISECONDS / (info.smoothed_rtt + 1);
    burst = burst < BURST_MIN ? BURST_MIN : burst > BURST_MAX ? BURST_MAX : burst;
    if (info.min_rtt < NGTCP2_MILLISECONDS) {
        q->allowance = BURST_MAX;
    } else if (q->now > q->paced_at) { /* a timer can be late by a millisecond */
        q->allowance = (int64_t)(q->now - q->paced_at > 1 ? 2 * burst : burst);
    }
    q->paced_at = q->now;
}

/* The stream for the next frame, or NULL. */
static struct dbr_quic_stream *pick(const struct dbr_quic_session *q)
{
    if (dbr_list_is_empty(&q->ready)) {
        return NULL;
    }
    struct dbr_quic_stream *s =
        DBR_LIST_ENTRY(q->ready.next, struct dbr_quic_stream, in_ready);
    bool may_send = s->is_urgent ? q->unacked < DBR_QUIC_UNACKED_MAX + URGENT_EXTRA
                                 : q->unacked < DBR_QUIC_UNACKED_MAX && q->allowance > 0;
    return may_send ? s : NULL;
}

/* Adds a frame of `s` to the packet in `out`. Returns the size of the complete datagram;
 * 0; NGTCP2_ERR_WRITE_MORE if there is room left; or an error of ngtcp2. */
static ngtcp2_ssize write_stream(struct dbr_quic_session *q, struct dbr_quic_stream *s,
                                 uint8_t *out, size_t size)
{
    ngtcp2_vec parts[PARTS_MAX];
    size_t n_parts = PARTS_MAX;
    size_t len = dbr_quic_queue_peek(&s->queue, parts, &n_parts, size);
    bool has_fin = s->wants_fin && len == s->queue.unsent;
    ngtcp2_ssize taken = -1;
    dbr_assert(len > 0 || has_fin);
    ngtcp2_ssize result = ngtcp2_conn_writev_stream(
        q->handshake.conn, NULL, NULL, out, size, &taken,
        NGTCP2_WRITE_STREAM_FLAG_MORE | (has_fin ? NGTCP2_WRITE_STREAM_FLAG_FIN : 0),
        s->wire_id, parts, n_parts, q->ts);
    if (taken >= 0) {
        dbr_quic_stream_sent(q, s, (size_t)taken, has_fin && (size_t)taken == len);
    }
    if (result == NGTCP2_ERR_STREAM_DATA_BLOCKED) {
        dbr_list_remove(&s->in_ready); /* until the peer extends its window */
        return NGTCP2_ERR_WRITE_MORE;
    }
    if (result == NGTCP2_ERR_STREAM_SHUT_WR) {
        dbr_quic_stream_stop(q, s);
        return NGTCP2_ERR_WRITE_MORE;
    }
    return result;
}

/* Until the packet is complete, ngtcp2 allows no other call. */
static size_t write_datagram(struct dbr_quic_session *q, uint8_t *out, size_t size)
{
    ngtcp2_ssize result = NGTCP2_ERR_WRITE_MORE;
    while (result == NGTCP2_ERR_WRITE_MORE) {
        struct dbr_quic_stream *s = pick(q);
        result = s != NULL ? write_stream(q, s, out, size)
                           : ngtcp2_conn_write_pkt(q->handshake.conn, NULL, NULL, out,
                                                   size, q->ts);
    }
    if (result < 0) {
        dbr_quic_check(q, (int)result);
        q->is_closed = true; /* a part of a packet may be left in ngtcp2 */
        return 0;
    }
    if (q->is_early && q->is_complete) {
        q->is_early = !dbr_quic_has_handshake_packet(dbr_bytes(out, (size_t)result));
    }
    q->allowance -= result;
    return (size_t)result;
}

/* ngtcp2 finds out how large a datagram can be, but not that the path has changed. */
static size_t datagram_room(struct dbr_quic_session *q)
{
    if (q->unacked == 0) {
        q->progress_at = q->now;
    } else if (q->now - q->progress_at >= BLACK_HOLE_MS) {
        q->small_until = dbr_time_add(q->now, SMALL_MS);
    }
    return q->is_secured && q->now >= q->small_until ? DBR_QUIC_DATAGRAM_MAX
                                                     : DBR_QUIC_DATAGRAM_MIN;
}

static void write_batch(struct dbr_quic_session *q, struct dbr_quic_batch *batch,
                        uint8_t *out)
{
    size_t len = write_datagram(q, out, datagram_room(q));
    batch->len = batch->segment = len;
    /* A probe for a larger size goes alone, because the system may refuse its batch. */
    if (len < DBR_QUIC_DATAGRAM_MIN ||
        len > ngtcp2_conn_get_path_max_tx_udp_payload_size(q->handshake.conn)) {
        return;
    }
    while (len == batch->segment && batch->len + len <= DBR_QUIC_BATCH_MAX &&
           q->err == 0) {
        len = write_datagram(q, out + batch->len, batch->segment);
        batch->len += len;
    }
}

_Static_assert(DBR_QUIC_BATCH_MAX / DBR_QUIC_DATAGRAM_MIN <= DBR_QUIC_SEGMENTS_MAX,
               "a batch of the smallest full datagrams has too many");

static bool has_to_close(const struct dbr_quic_session *q)
{
    bool is_idle = q->unsent == 0 && q->unacked == 0 && dbr_list_is_empty(&q->ready);
    return q->err != 0 || q->now >= q->goaway_until || (q->is_leaving && is_idle);
}

static void write_close(struct dbr_quic_session *q, struct dbr_quic_batch *batch,
                        uint8_t *out)
{
    ngtcp2_ccerr error = {.type = NGTCP2_CCERR_TYPE_TRANSPORT,
                          .error_code = q->close_code};
    ngtcp2_ssize len = ngtcp2_conn_write_connection_close(
        q->handshake.conn, NULL, NULL, out, DBR_QUIC_DATAGRAM_MIN, &error, q->ts);
    batch->len = batch->segment = len > 0 ? (size_t)len : 0;
    q->is_closed = true;
}

bool dbr_quic_write(struct dbr_quic_session *q, struct dbr_quic_batch *batch,
                    uint8_t *out)
{
    *batch = (struct dbr_quic_batch){.to = q->remote};
    if (q->is_leaving) {
        q->goaway_until =
            dbr_time_min(q->goaway_until, dbr_time_add(q->now, DBR_QUIC_GOAWAY_MS));
    }
    if (!q->is_closed && !has_to_close(q)) {
        open_waiting(q);
        pace(q);
        write_batch(q, batch, out);
    }
    if (batch->len == 0 && !q->is_closed && has_to_close(q)) {
        write_close(q, batch, out);
    }
    q->has_written = q->has_written || batch->len > 0;
    return batch->len > 0;
}

dbr_time dbr_quic_write_deadline(const struct dbr_quic_session *q)
{
    bool is_paced = q->allowance <= 0 && !dbr_list_is_empty(&q->ready);
    return dbr_time_min(q->goaway_until, is_paced ? q->paced_at + 1 : DBR_TIME_NEVER);
}
