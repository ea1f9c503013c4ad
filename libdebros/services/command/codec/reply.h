/* Frames that carry an answer: sql.proto's Frame, Reply, Result and Value, to the byte as
 * protobuf-c writes them. Its generic way takes several times as long, which counts where
 * a result has a million values. */
#ifndef DBR_COMMAND_CODEC_REPLY_H
#define DBR_COMMAND_CODEC_REPLY_H

#include "base/buf.h"
#include "command/types.h"

/* Bytes of the frame for the id 0. */
size_t dbr_sql_reply_size(const struct dbr_sql_reply *reply);
void dbr_sql_reply_encode(struct dbr_buf *out, uint64_t id,
                          const struct dbr_sql_reply *reply);
/* 1: the frame has an answer, *out, which is the receiver's; 0: it has something else;
 * EPROTO malformed or beyond a limit; ENOMEM. */
int dbr_sql_reply_decode(struct dbr_sql_reply **out, uint64_t *id, debros_bytes frame);

#endif
