/* sql.proto's Statement, to the byte as protobuf-c writes it. Its generic way takes
 * several times as long for each parameter. */
#ifndef DBR_COMMAND_CODEC_STATEMENT_H
#define DBR_COMMAND_CODEC_STATEMENT_H

#include "base/arena.h"
#include "base/bytes.h"

/* For base/proto_writer.h: the message without a tag and a length. */
size_t dbr_sql_statement_size(const debros_statement *statement);
void dbr_sql_statement_put(uint8_t **at, const debros_statement *statement);
/* The bytes are in the arena. `data` is NULL if there is no memory. */
debros_bytes dbr_sql_statement_encode(struct dbr_arena *arena,
                                      const debros_statement *statement);
/* Values borrow from the message. Returns 0, EPROTO or ENOMEM. An unknown field is
 * skipped; with `is_strict` it is ESTATE. */
int dbr_sql_statement_decode(debros_statement *out, struct dbr_arena *arena,
                             debros_bytes message, bool is_strict);

#endif
