#include "quic/queue.h"

#include <string.h>

#include "base/alloc.h"
#include "base/check.h"

#define CHUNK_MIN   1000u  /* the C library has such blocks at hand */
#define CHUNK_GROWN 32768u /* for small sends, chunks double up to this size */

struct dbr_quic_chunk {
    struct dbr_quic_chunk *next;
    size_t len;
    size_t cap;
    uint8_t bytes[];
};

static size_t least(size_t a, size_t b)
{
    return a < b ? a : b;
}

static void free_chunks(struct dbr_quic_chunk *chunk)
{
    while (chunk != NULL) {
        struct dbr_quic_chunk *next = chunk->next;
        dbr_free(chunk);
        chunk = next;
    }
}

void dbr_quic_queue_finish(struct dbr_quic_queue *queue)
{
    free_chunks(queue->first);
    *queue = (struct dbr_quic_queue){0};
}

static bool add_chunk(struct dbr_quic_queue *queue, size_t needed)
{
    size_t cap =
        queue->last == NULL ? CHUNK_MIN : least(2 * queue->last->cap, CHUNK_GROWN);
    cap = cap > needed ? cap : needed;
    struct dbr_quic_chunk *chunk = dbr_malloc(sizeof(*chunk) + cap);
    if (chunk == NULL) {
        return false;
    }
    *chunk = (struct dbr_quic_chunk){.cap = cap};
    if (queue->last == NULL) {
        queue->first = queue->sending = chunk;
    } else {
        queue->last->next = chunk;
    }
    queue->last = chunk;
    return true;
}

/* Fills `chunk`, and then the one after it. */
static void copy(struct dbr_quic_chunk *chunk, debros_bytes data)
{
    for (size_t at = 0; chunk != NULL && at < data.len; chunk = chunk->next) {
        size_t n = least(data.len - at, chunk->cap - chunk->len);
        memcpy(chunk->bytes + chunk->len, data.data + at, n);
        chunk->len += n;
        at += n;
    }
}

bool dbr_quic_queue_add(struct dbr_quic_queue *queue, debros_bytes head,
                        debros_bytes rest)
{
    struct dbr_quic_chunk *last = queue->last;
    size_t room = last == NULL ? 0 : last->cap - last->len;
    size_t len = head.len + rest.len;
    if (len > room && !add_chunk(queue, len - room)) {
        return false;
    }
    copy(last == NULL ? queue->last : last, head);
    copy(last == NULL ? queue->last : last, rest);
    queue->unsent += len;
    dbr_quic_queue_sent(queue, 0); /* `sending` may be full and sent */
    return true;
}

size_t dbr_quic_queue_peek(const struct dbr_quic_queue *queue, ngtcp2_vec *parts,
                           size_t *n, size_t wanted)
{
    struct dbr_quic_chunk *chunk = queue->sending;
    size_t at = queue->sent_in_sending;
    size_t len = 0;
    size_t i = 0;
    for (; i < *n && len < least(wanted, queue->unsent); i++) {
        parts[i] = (ngtcp2_vec){chunk->bytes + at, chunk->len - at};
        len += parts[i].len;
        chunk = chunk->next;
        at = 0;
    }
    *n = i;
    return len;
}

void dbr_quic_queue_sent(struct dbr_quic_queue *queue, size_t len)
{
    dbr_assert(len <= queue->unsent);
    queue->unsent -= len;
    queue->unacked += len;
    queue->sent_in_sending += len;
    while (queue->sending != queue->last &&
           queue->sent_in_sending >= queue->sending->len) {
        queue->sent_in_sending -= queue->sending->len;
        queue->sending = queue->sending->next;
    }
}

void dbr_quic_queue_acked(struct dbr_quic_queue *queue, size_t len)
{
    dbr_assert(len <= queue->unacked);
    queue->unacked -= len;
    queue->acked_in_first += len;
    if (queue->unacked == 0 && queue->unsent == 0) {
        dbr_quic_queue_finish(queue); /* an idle stream keeps no memory */
    }
    while (queue->first != queue->sending && queue->acked_in_first >= queue->first->len) {
        struct dbr_quic_chunk *done = queue->first;
        queue->acked_in_first -= done->len;
        queue->first = done->next;
        dbr_free(done);
    }
}

void dbr_quic_queue_drop_unsent(struct dbr_quic_queue *queue)
{
    if (queue->unacked == 0) {
        dbr_quic_queue_finish(queue);
        return;
    }
    free_chunks(queue->sending->next);
    queue->sending->next = NULL;
    queue->sending->len = queue->sent_in_sending;
    queue->last = queue->sending;
    queue->unsent = 0;
}
