/* The frames of /debros/rpc/1.0.0. The side that has opened the stream sends calls, and
 * the other side sends their replies, in any order. */
#ifndef DBR_REQUESTS_RPC_FRAME_H
#define DBR_REQUESTS_RPC_FRAME_H

#include "base/buf.h"
#include "base/bytes.h"

#define DBR_RPC_MESSAGE_MAX (17u << 20)
#define DBR_RPC_FRAME_MAX   (DBR_RPC_MESSAGE_MAX + 16)

enum dbr_rpc_type {
    DBR_RPC_CALL,
    DBR_RPC_REPLY,
    DBR_RPC_BUSY /* in place of a reply: the program has not got the call */
};

struct dbr_rpc_frame {
    enum dbr_rpc_type type;
    uint64_t number; /* of the call */
    debros_bytes message;
};

void dbr_rpc_frame_encode(struct dbr_buf *out, const struct dbr_rpc_frame *frame);
/* 0 or EPROTO. The message points into `bytes`. */
int dbr_rpc_frame_decode(struct dbr_rpc_frame *out, debros_bytes bytes);

#endif
