/* Frames that carry a request: sql.proto's Frame, Transaction and Query. A member reads
 * one for each request, and protobuf-c takes several times as long. dbr_sql_frame_exec()
 * is here too. It writes the same bytes as protobuf-c. */
#ifndef DBR_COMMAND_CODEC_REQUEST_H
#define DBR_COMMAND_CODEC_REQUEST_H

#include "command/codec.h"

/* Like dbr_sql_frame_decode(), for a frame without an answer. */
int dbr_sql_request_decode(struct dbr_sql_frame *out, struct dbr_arena *arena,
                           debros_bytes frame);

/* Of struct dbr_lease_scope, as one field of a frame. */
static inline uint64_t dbr_sql_two_tags(const uint32_t *tags)
{
    return tags[0] | (uint64_t)tags[1] << 32;
}

#endif
