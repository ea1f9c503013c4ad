#include "command/codec/statement.h"

#include "base/check.h"
#include "command/codec.h"
#include "command/codec/internal.h"

enum { SQL = 1, PARAMS };

static int split_raw(debros_statement *out, struct dbr_arena *arena, const char *text)
{
    debros_value *params = dbr_arena_calloc(arena, 1 + out->n_params, sizeof(*params));
    if (params == NULL) {
        return DEBROS_ENOMEM;
    }
    memcpy(params + 1, out->params, out->n_params * sizeof(*params));
    params[0] = dbr_sql_text(text + strlen(DBR_COMMAND(DBR_CMD_RAW)));
    *out = (debros_statement){DBR_COMMAND(DBR_CMD_RAW), params, 1 + out->n_params};
    return 0;
}

/* On the wire, the SQL of DBR_CMD_RAW is not a parameter: it follows the name. Returns
 * the number of such parameters, and *rest gets what follows the name. */
static size_t join_raw(debros_bytes *rest, const debros_statement *statement)
{
    bool is_raw = dbr_command_is(statement, DBR_CMD_RAW);
    dbr_assert(!is_raw ||
               (statement->n_params > 0 && statement->params->type == DEBROS_TEXT));
    *rest = is_raw ? statement->params->as.bytes : dbr_bytes(NULL, 0);
    return is_raw ? 1 : 0;
}

size_t dbr_sql_statement_size(const debros_statement *statement)
{
    debros_bytes rest;
    size_t first = join_raw(&rest, statement);
    size_t size = dbr_proto_nonempty_size(strlen(statement->sql) + rest.len);
    for (size_t i = first; i < statement->n_params; i++) {
        size += dbr_proto_bytes_size(value_size(&statement->params[i]));
    }
    return size;
}

static void put_before(uint8_t **at, debros_bytes bytes)
{
    if (bytes.len > 0) {
        *at -= bytes.len;
        memcpy(*at, bytes.data, bytes.len);
    }
}

void dbr_sql_statement_put(uint8_t **at, const debros_statement *statement)
{
    debros_bytes rest;
    size_t first = join_raw(&rest, statement);
    for (size_t i = statement->n_params; i > first; i--) {
        put_value(at, PARAMS, &statement->params[i - 1]);
    }
    const uint8_t *end = *at;
    put_before(at, rest);
    put_before(at, dbr_bytes_str(statement->sql));
    if (*at != end) {
        dbr_proto_put_length(at, SQL, end);
    }
}

debros_bytes dbr_sql_statement_encode(struct dbr_arena *arena,
                                      const debros_statement *statement)
{
    size_t size = dbr_sql_statement_size(statement);
    uint8_t *begin = dbr_arena_alloc(arena, size);
    if (begin == NULL) {
        return dbr_bytes(NULL, 0);
    }
    uint8_t *at = begin + size;
    dbr_sql_statement_put(&at, statement);
    return dbr_bytes(begin, size);
}

/* A name that this program does not know stays a text: the leader may know it. */
static int read_command(debros_statement *out, struct dbr_arena *arena, debros_bytes text)
{
    enum dbr_command_type type = dbr_command_named(text);
    if (type != DBR_CMD_SQL && type != DBR_CMD_RAW) {
        out->sql = DBR_COMMAND(type);
        return 0;
    }
    int err = read_text(&out->sql, arena, text, DBR_SQL_MAX_TEXT);
    return err == 0 && type == DBR_CMD_RAW ? split_raw(out, arena, out->sql) : err;
}

int dbr_sql_statement_decode(debros_statement *out, struct dbr_arena *arena,
                             debros_bytes message, bool is_strict)
{
    struct dbr_reader r;
    struct field f;
    size_t counts[FIELDS];
    debros_bytes text = {0};
    count(counts, message);
    if (counts[PARAMS] > DBR_SQL_MAX_PARAMS) {
        return DEBROS_EPROTO;
    }
    debros_value *param = dbr_arena_calloc(arena, counts[PARAMS], sizeof(*param));
    int err = param == NULL ? DEBROS_ENOMEM : 0;
    *out = (debros_statement){.params = param, .n_params = counts[PARAMS]};
    dbr_reader_init(&r, message);
    while (err == 0 && next_field(&r, &f)) {
        if (is(&f, PARAMS, DBR_PROTO_BYTES)) {
            err = read_value(param++, f.bytes);
        } else if (is(&f, SQL, DBR_PROTO_BYTES)) {
            text = f.bytes;
        } else {
            err = f.number <= PARAMS ? DEBROS_EPROTO : DEBROS_ESTATE;
        }
        err = err == DEBROS_ESTATE && !is_strict ? 0 : err;
    }
    if (err != 0) {
        return err;
    }
    return r.bad ? DEBROS_EPROTO : read_command(out, arena, text);
}
