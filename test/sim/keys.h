/* Turns a request of a simulation into one for keys, as the API would make it. Keys are
 * texts of ASCII. The request keeps copies of them. */
#ifndef DBR_TEST_SIM_KEYS_H
#define DBR_TEST_SIM_KEYS_H

#include "base/check.h"
#include "world.h"

static inline debros_value keys_blob(struct sim_op *op, debros_bytes bytes)
{
    const void *copy = dbr_arena_memdup(&op->request.arena, bytes.data, bytes.len);
    dbr_assert(copy != NULL);
    return dbr_sql_blob(copy, bytes.len);
}

static inline struct sim_op *keys_command(struct sim_op *op, enum dbr_command_type type,
                                          const char *key, size_t n_params)
{
    op->params[0] = keys_blob(op, dbr_bytes_str(key));
    op->statements[0] = (debros_statement){DBR_COMMAND(type), op->params, n_params};
    return op;
}

static inline struct sim_op *keys_put(struct sim_op *op, const char *key,
                                      debros_bytes value)
{
    op->params[1] = keys_blob(op, value);
    return keys_command(op, DBR_CMD_KV_PUT, key, 2);
}

static inline debros_value keys_end_of(struct sim_op *op, const char *start)
{
    size_t len = strlen(start);
    uint8_t end[DBR_KV_KEY_MAX] = {0xfe};
    memcpy(end, start, len > 0 ? len + 1 : 0);
    len += len == 0;
    end[len - 1]++;
    return keys_blob(op, dbr_bytes(end, len));
}

/* With values. It gives one more row than `limit`, if there is one. */
static inline struct sim_op *keys_list(struct sim_op *op, const char *start,
                                       debros_bytes after, size_t limit)
{
    op->params[1] = keys_blob(op, after);
    op->params[2] = keys_end_of(op, start);
    op->params[3] = dbr_sql_integer(limit + 1);
    op->params[4] = dbr_sql_integer(1);
    return keys_command(op, DBR_CMD_KV_LIST, start, 5);
}

static inline struct sim_op *keys_clear(struct sim_op *op, const char *start,
                                        size_t limit)
{
    op->params[1] = keys_end_of(op, start);
    op->params[2] = dbr_sql_integer(limit);
    return keys_command(op, DBR_CMD_KV_CLEAR, start, 3);
}

/* `watch` is borrowed. */
static inline struct sim_op *keys_watch(struct sim_op *op, const debros_watch *watch,
                                        debros_feed feed)
{
    op->request.watch = watch;
    op->request.feed = feed;
    return keys_command(op, DBR_CMD_KV_GET, "a", 1);
}

/* The row `i` of the answer: key, value and version. */
static inline const debros_value *keys_row(const struct sim_op *op, size_t i)
{
    const debros_result *rows = op->request.sql->results;
    return i < rows->n_rows ? &rows->cells[i * rows->n_columns] : NULL;
}

#endif
