/* Between sql.proto's generated structs and ours, for entries of the log.
 * Builders return NULL, readers ENOMEM, when the arena has no memory. */
#ifndef DBR_COMMAND_CODEC_PB_H
#define DBR_COMMAND_CODEC_PB_H

#include "base/arena.h"
#include "base/bytes.h"
#include "command/types.h"
#include "sql.pb-c.h"

DbrPb__Transaction *dbr_sql_pb_transaction(struct dbr_arena *arena,
                                           const struct dbr_sql_transaction *transaction);

/* Unpacks; unlike dbr_proto_unpack() it tells ENOMEM from EPROTO: an entry that one
 * replica calls malformed must be malformed for all. */
int dbr_sql_pb_unpack(void **out, const ProtobufCMessageDescriptor *type,
                      struct dbr_arena *arena, debros_bytes bytes);
/* Of an entry. Errors are those of a strict dbr_sql_statement_decode(). */
int dbr_sql_pb_read_transaction(struct dbr_sql_transaction *out, struct dbr_arena *arena,
                                const DbrPb__Transaction *message);
/* A text without NUL, at most `max` bytes. */
int dbr_sql_pb_read_text(const char **out, struct dbr_arena *arena,
                         ProtobufCBinaryData bytes, size_t max);

#endif
