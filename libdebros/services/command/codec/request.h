/* Frames that carry a request: sql.proto's Frame, Transaction and Query. A member reads
 * one for each request, and protobuf-c takes several times as long. dbr_sql_frame_exec()
 * and dbr_sql_frame_query() are here too. They write the same bytes as protobuf-c. */
#ifndef DBR_COMMAND_CODEC_REQUEST_H
#define DBR_COMMAND_CODEC_REQUEST_H

#include "command/codec.h"

/* Like dbr_sql_frame_decode(), for a frame without an answer. */
int dbr_sql_request_decode(struct dbr_sql_frame *out, struct dbr_arena *arena,
                           debros_bytes frame);

#endif
