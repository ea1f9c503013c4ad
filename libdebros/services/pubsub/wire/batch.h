/* Batches: small messages that follow each other on one topic share a frame (PubsubBatch
 * in pubsub.proto). No message waits for others: a batch has only what is in the ring
 * already. */
#ifndef DBR_PUBSUB_WIRE_BATCH_H
#define DBR_PUBSUB_WIRE_BATCH_H

#include "base/reader.h"
#include "pubsub/recent.h"

#define DBR_BATCH_REVISION 3u
#define DBR_BATCH_MIN      4u /* fewer messages are faster in frames of their own */
#define DBR_BATCH_SIZE                                                                   \
    32768u /* bytes of its messages in the ring                                          \
            */
/* A batch is padded to so many bytes for each message. Flow control counts bytes, and the
 * events of one read from a socket must fit into the queue of a subscription. */
#define DBR_BATCH_SHARE 48u

/* Returns how many messages go into the frame that begins with `first`. 1: no batch. */
uint32_t dbr_batch_count(const struct dbr_recent *recent,
                         const struct dbr_recent_message *first);
/* Appends the frame. Returns 0 or ENOMEM. */
int dbr_batch_encode(struct dbr_buf *out, const struct dbr_recent *recent,
                     const struct dbr_recent_message *first, uint32_t count);

struct dbr_batch_reader {
    struct dbr_pubsub_message message; /* borrows from the frame */
    struct dbr_reader rest;            /* without the padding */
    uint32_t left;                     /* messages behind `message`, */
    size_t payload_len;                /* and the bytes of their payloads */
};

/* Checks the whole batch and reads its first message. Returns 0 or EPROTO. */
int dbr_batch_open(struct dbr_batch_reader *out, const struct dbr_pubsub_frame *frame);
/* Reads the next message. False: there is none. */
bool dbr_batch_next(struct dbr_batch_reader *batch);

#endif
