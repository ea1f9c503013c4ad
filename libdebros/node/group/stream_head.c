#include "group/stream_head.h"

#include "base/check.h"
#include "base/reader.h"

void dbr_stream_head_encode(struct dbr_buf *out, const struct dbr_stream_head *head)
{
    dbr_assert(head->cluster.len == DBR_STREAM_HEAD_CLUSTER);
    dbr_buf_add(out, head->cluster.data, head->cluster.len);
    dbr_buf_le64(out, head->group);
    dbr_buf_le64(out, head->from);
    dbr_buf_le64(out, head->to);
}

bool dbr_stream_head_decode(struct dbr_stream_head *out, debros_bytes message)
{
    struct dbr_reader r;
    dbr_reader_init(&r, message);
    out->cluster = dbr_reader_bytes(&r, DBR_STREAM_HEAD_CLUSTER);
    uint64_t group = dbr_reader_le64(&r);
    out->group = (uint32_t)group;
    out->from = dbr_reader_le64(&r);
    out->to = dbr_reader_le64(&r);
    return !r.bad && dbr_reader_left(&r) == 0 && group != 0 && group <= UINT32_MAX &&
           out->from != 0 && out->to != 0 && out->from != out->to;
}
