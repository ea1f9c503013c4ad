/* The bytes that a stream sends. ngtcp2 does not copy them, so they stay at their address
 * until the peer has acknowledged them. A zeroed queue is empty. */
#ifndef DBR_QUIC_QUEUE_H
#define DBR_QUIC_QUEUE_H

#include "quic/compat.h"

struct dbr_quic_chunk;

struct dbr_quic_queue {
    struct dbr_quic_chunk *first;
    struct dbr_quic_chunk *sending; /* it has the next byte to send, or is the last */
    struct dbr_quic_chunk *last;
    size_t acked_in_first;
    size_t sent_in_sending;
    size_t unacked; /* sent, and not acknowledged */
    size_t unsent;
};

void dbr_quic_queue_finish(struct dbr_quic_queue *queue);
/* Adds both parts. False: there is no memory, and nothing was added. */
bool dbr_quic_queue_add(struct dbr_quic_queue *queue, debros_bytes head,
                        debros_bytes rest);
/* The next unsent bytes: at least `wanted`, if *n parts have as many. Returns their size,
 * and the number of parts in *n. */
size_t dbr_quic_queue_peek(const struct dbr_quic_queue *queue, ngtcp2_vec *parts,
                           size_t *n, size_t wanted);
void dbr_quic_queue_sent(struct dbr_quic_queue *queue, size_t len);
void dbr_quic_queue_acked(struct dbr_quic_queue *queue, size_t len);
void dbr_quic_queue_drop_unsent(struct dbr_quic_queue *queue);

#endif
