/* Builds the commands of key-value calls. */
#ifndef DBR_RUNTIME_CALLS_KV_STATEMENT_H
#define DBR_RUNTIME_CALLS_KV_STATEMENT_H

#include "base/arena.h"
#include "command/command.h"
#include "debros.h"

/* Which fields of debros_kv a call takes. */
enum dbr_kv_shape {
    DBR_KV_ONE_KEY,
    DBR_KV_EXISTS,
    DBR_KV_LIST,
    DBR_KV_CLEAR,
    DBR_KV_GET_MANY,
    DBR_KV_COMMIT
};

/* One function of the key-value store: see api/kv.c. */
struct dbr_kv_kind {
    enum dbr_kv_shape shape;
    enum dbr_command_type command;
    /* Other commands for these cases; 0: it is the same. */
    enum dbr_command_type with_ttl;
    enum dbr_command_type without_version;
    bool gives_value; /* its row has the value, which the members do not remember */
    int if_no_row;    /* the status if it finds or changes no row, and its text: */
    const char *why;
};

/* A delete with a version is two statements of a commit: a check, and then the delete. */
static inline size_t dbr_kv_count_statements(const debros_kv_op *op)
{
    return op->type == DEBROS_KV_DELETE && op->version.len != 0 ? 2 : 1;
}

/* For one key: returns why the operation is invalid, and the error; NULL: it is valid. */
const char *dbr_kv_check(const struct dbr_kv_kind *kind, const debros_kv_op *op,
                         int *err);

/* False: out of memory. The statements borrow from their arguments. */
bool dbr_kv_build(struct dbr_arena *arena, const struct dbr_kv_kind *kind,
                  const debros_kv_op *op, debros_statement *out);
bool dbr_kv_build_list(struct dbr_arena *arena, const debros_kv *req, size_t limit,
                       debros_statement *out);
bool dbr_kv_build_clear(struct dbr_arena *arena, const debros_kv *req, size_t limit,
                        debros_statement *out);
bool dbr_kv_build_get_many(struct dbr_arena *arena, const debros_kv_op *ops, size_t n,
                           debros_statement *out);
/* Returns one row without a value when the key exists, otherwise none. */
bool dbr_kv_build_exists(struct dbr_arena *arena, debros_bytes key,
                         debros_statement *out);

#endif
