#include "runtime/calls/kv_statement.h"

#include <string.h>

#include "base/check.h"
#include "command/check.h"

static debros_value blob(debros_bytes bytes)
{
    return (debros_value){.type = DEBROS_BLOB, .as.bytes = bytes};
}

static debros_value number(int64_t n)
{
    return (debros_value){.type = DEBROS_INTEGER, .as.integer = n};
}

static bool set(struct dbr_arena *arena, debros_statement *out,
                enum dbr_command_type type, const debros_value *params, size_t n)
{
    *out = (debros_statement){DBR_COMMAND(type),
                              dbr_arena_memdup(arena, params, n * sizeof(*params)), n};
    return out->params != NULL;
}

/* ---- One key ----------------------------------------------------------------------- */

/* Without a time to live, a write uses a command that every version knows. */
static enum dbr_command_type choose(const struct dbr_kv_kind *kind,
                                    const debros_kv_op *op)
{
    if (op->ttl_ms != 0 && kind->with_ttl != 0) {
        return kind->with_ttl;
    }
    return op->version.len == 0 && kind->without_version != 0 ? kind->without_version
                                                              : kind->command;
}

static debros_value value_of(const debros_kv_op *op, enum dbr_param param,
                             bool may_be_null)
{
    static const debros_value none = {.type = DEBROS_NULL};
    switch (param) {
    case DBR_PARAM_KEY:
        return blob(op->key);
    case DBR_PARAM_VALUE:
        return blob(op->value);
    case DBR_PARAM_VERSION:
        return may_be_null && op->version.len == 0 ? none : blob(op->version);
    case DBR_PARAM_TTL:
        return may_be_null && op->ttl_ms == 0 ? none : number((int64_t)op->ttl_ms);
    case DBR_PARAM_NUMBER:
        return number(op->delta);
    default:
        dbr_unreachable();
    }
}

/* Returns how many parameters the command has. */
static size_t fill(debros_value params[DBR_COMMAND_PARAMS], enum dbr_command_type type,
                   const debros_kv_op *op)
{
    const struct dbr_command *command = &dbr_commands[type];
    size_t n = 0;
    dbr_assert(dbr_command_is_kv(type));
    for (; n < DBR_COMMAND_PARAMS && command->params[n] != DBR_PARAM_NONE; n++) {
        params[n] = value_of(op, command->params[n], command->may_be_null >> n & 1);
    }
    return n;
}

const char *dbr_kv_check(const struct dbr_kv_kind *kind, const debros_kv_op *op, int *err)
{
    debros_value params[DBR_COMMAND_PARAMS];
    enum dbr_command_type type = choose(kind, op);
    if ((op->key.len > 0 && op->key.data == NULL) ||
        (op->value.len > 0 && op->value.data == NULL)) {
        *err = DEBROS_EINVAL;
        return "a key or value has a length, but its data is NULL";
    }
    debros_statement statement = {DBR_COMMAND(type), params, fill(params, type, op)};
    return dbr_command_check(&statement, err);
}

bool dbr_kv_build(struct dbr_arena *arena, const struct dbr_kv_kind *kind,
                  const debros_kv_op *op, debros_statement *out)
{
    debros_value params[DBR_COMMAND_PARAMS];
    enum dbr_command_type type = choose(kind, op);
    return set(arena, out, type, params, fill(params, type, op));
}

/* ---- Several keys ------------------------------------------------------------------ */

/* Returns the first key after all keys with this prefix, or a key longer than allowed
 * when there is none. NULL data: out of memory. */
static debros_bytes end_of(struct dbr_arena *arena, debros_bytes prefix)
{
    uint8_t *end = dbr_arena_alloc(arena, DBR_KV_KEY_MAX + 1);
    size_t len = prefix.len;
    if (end == NULL) {
        return dbr_bytes(NULL, 0);
    }
    memset(end, 0xff, DBR_KV_KEY_MAX + 1);
    if (len > 0) {
        memcpy(end, prefix.data, len);
    }
    while (len > 0 && end[len - 1] == 0xff) {
        len--;
    }
    if (len == 0) {
        return dbr_bytes(end, DBR_KV_KEY_MAX + 1);
    }
    end[len - 1]++;
    return dbr_bytes(end, len);
}

bool dbr_kv_build_list(struct dbr_arena *arena, const debros_kv *req, size_t limit,
                       debros_statement *out)
{
    debros_bytes end = end_of(arena, req->key);
    const debros_value params[] = {blob(req->key), blob(req->after), blob(end),
                                   number((int64_t)limit + 1), number(req->with_values)};
    return end.data != NULL &&
           set(arena, out, DBR_CMD_KV_LIST, params, DBR_COUNT(params));
}

bool dbr_kv_build_clear(struct dbr_arena *arena, const debros_kv *req, size_t limit,
                        debros_statement *out)
{
    debros_bytes end = end_of(arena, req->key);
    const debros_value params[] = {blob(req->key), blob(end), number((int64_t)limit)};
    return end.data != NULL &&
           set(arena, out, DBR_CMD_KV_CLEAR, params, DBR_COUNT(params));
}

/* Lists the keys from this one up to the next possible key. */
bool dbr_kv_build_exists(struct dbr_arena *arena, debros_bytes key, debros_statement *out)
{
    uint8_t *next = dbr_arena_calloc(arena, key.len + 1, 1);
    if (next == NULL) {
        return false;
    }
    memcpy(next, key.data, key.len);
    const debros_value params[] = {blob(key), blob(dbr_bytes(NULL, 0)),
                                   blob(dbr_bytes(next, key.len + 1)), number(1),
                                   number(0)};
    return set(arena, out, DBR_CMD_KV_LIST, params, DBR_COUNT(params));
}

bool dbr_kv_build_get_many(struct dbr_arena *arena, const debros_kv_op *ops, size_t n,
                           debros_statement *out)
{
    debros_value params[DBR_KV_MANY] = {{.type = DEBROS_NULL}};
    dbr_assert(n <= DBR_KV_MANY);
    for (size_t i = 0; i < n; i++) {
        params[i] = blob(ops[i].key);
    }
    return set(arena, out, DBR_CMD_KV_MANY, params, DBR_KV_MANY);
}
