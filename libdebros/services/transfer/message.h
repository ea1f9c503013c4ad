/* The messages of /debros/snapshot/1.0.0; transfer.proto describes them. */
#ifndef DBR_TRANSFER_MESSAGE_H
#define DBR_TRANSFER_MESSAGE_H

#include "base/buf.h"
#include "base/bytes.h"
#include "transfer/descriptor.h"

#define DBR_TRANSFER_CHUNK   (256u << 10)                 /* bytes of one chunk, at
                                                             most */
#define DBR_TRANSFER_MESSAGE (DBR_TRANSFER_CHUNK + 1024u) /* bytes of one message, at
                                                             most */
#define DBR_TRANSFER_WINDOW_MAX 64u /* chunks that a receiver asks for ahead */

enum dbr_transfer_type {
    DBR_TRANSFER_FETCH,
    DBR_TRANSFER_CHUNK_OF,
    DBR_TRANSFER_GONE,
    DBR_TRANSFER_DAMAGED,
    DBR_TRANSFER_WANT,
    DBR_TRANSFER_PLAN,
    DBR_TRANSFER_NAMED
};

struct dbr_transfer_message {
    enum dbr_transfer_type type;
    uint8_t id[DBR_SNAPSHOT_ID_SIZE];
    uint64_t offset;   /* FETCH, CHUNK_OF, WANT, PLAN */
    uint32_t length;   /* FETCH: 1 to DBR_TRANSFER_CHUNK */
    debros_bytes data; /* CHUNK_OF, WANT, PLAN, NAMED; borrowed */
    bool takes_more;   /* CHUNK_OF: the receiver may grow its window */
};

/* Appends the message. Returns 0 or ENOMEM. */
int dbr_transfer_encode(struct dbr_buf *out, const struct dbr_transfer_message *message);
/* Returns 0 or EPROTO. `data` points into `bytes`. */
int dbr_transfer_decode(struct dbr_transfer_message *out, debros_bytes bytes);

#endif
