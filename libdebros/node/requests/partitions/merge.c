#include "requests/partitions/merge.h"

#include "access/partitions.h"
#include "frame/operations.h"
#include "frame/request.h"
#include "requests/partitions/merge_range.h"
#include "requests/partitions/merged_rows.h"
#include "requests/partitions/partitions.h"

/* ---- get_many ---------------------------------------------------------------------- */

static void answer_keys(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    struct dbr_merged_rows rows;
    int err = dbr_merged_rows_init(&rows, op->work);
    struct dbr_sql_reply *reply = dbr_merged_rows_reply(&rows, op->work, rows.n, err);
    dbr_merged_rows_finish(&rows);
    dbr_fan_end(core, op, reply, now);
}

static void ask_for_keys(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    struct dbr_fan *fan = op->work;
    const debros_statement *many = op->request->statements;
    debros_value *keys[DBR_PARTITIONS_MAX] = {0};
    for (size_t i = 0; i < many->n_params && many->params[i].type == DEBROS_BLOB; i++) {
        uint32_t number = dbr_partition_of(many->params[i].as.bytes, fan->count);
        if (keys[number] == NULL) {
            keys[number] = dbr_arena_calloc(&fan->arena, many->n_params, sizeof(**keys));
        }
        if (keys[number] == NULL) {
            dbr_fan_end(core, op, NULL, now);
            return;
        }
        keys[number][i] = many->params[i];
        fan->parts[number].statement =
            (debros_statement){many->sql, keys[number], many->n_params};
    }
    dbr_fan_run(core, op, answer_keys, now);
}

/* ---- The start of a watch ---------------------------------------------------------- */

static void answer_indexes(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    const struct dbr_fan *fan = op->work;
    debros_value *cells = NULL;
    struct dbr_sql_reply *reply = dbr_merged_reply_create(&cells, fan->count, 2);
    for (uint32_t i = 0; reply != NULL && i < fan->count; i++) {
        *cells++ = dbr_sql_integer(fan->parts[i].reply->index);
        *cells++ = dbr_sql_integer(fan->parts[i].reply->log);
    }
    dbr_fan_end(core, op, reply, now);
}

static void ask_for_indexes(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    struct dbr_fan *fan = op->work;
    for (uint32_t i = 0; i < fan->count; i++) {
        fan->parts[i].statement = *op->request->statements;
    }
    dbr_fan_run(core, op, answer_indexes, now);
}

void dbr_merge_begin(struct dbr_core *core, struct dbr_operation *op, dbr_fan_done done,
                     dbr_time now)
{
    const struct dbr_request *request = op->request;
    struct dbr_fan *fan =
        dbr_fan_create(core, op, request->ns, op->partitions, done, now);
    if (fan == NULL) {
        return;
    }
    fan->level = request->type == DBR_REQUEST_EXEC ? DEBROS_LINEARIZABLE
                                                   : dbr_partitions_level(request);
    if (request->type == DBR_REQUEST_WATCH) {
        ask_for_indexes(core, op, now);
    } else if (dbr_command_is(request->statements, DBR_CMD_KV_MANY)) {
        ask_for_keys(core, op, now);
    } else {
        dbr_merge_range_begin(core, op, now);
    }
}
