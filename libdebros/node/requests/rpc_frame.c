#include "requests/rpc_frame.h"

#include "base/reader.h"

void dbr_rpc_frame_encode(struct dbr_buf *out, const struct dbr_rpc_frame *frame)
{
    dbr_buf_u8(out, (uint8_t)frame->type);
    dbr_buf_le64(out, frame->number);
    dbr_buf_add(out, frame->message.data, frame->message.len);
}

int dbr_rpc_frame_decode(struct dbr_rpc_frame *out, debros_bytes bytes)
{
    struct dbr_reader reader;
    dbr_reader_init(&reader, bytes);
    uint8_t type = dbr_reader_u8(&reader);
    out->number = dbr_reader_le64(&reader);
    if (reader.bad || type > DBR_RPC_BUSY) {
        return DEBROS_EPROTO;
    }
    out->type = (enum dbr_rpc_type)type;
    out->message = dbr_reader_bytes(&reader, dbr_reader_left(&reader));
    return 0;
}
