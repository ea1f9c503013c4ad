#include "sessions/streams/steps.h"

#include <stdio.h>

#include "frame/frame.h"
#include "frame/request.h"
#include "sessions/streams/message.h"
#include "sessions/watch.h"
#include "sql/read/watch.h"
#include "sql/router.h"

#define PAUSE_MS      10U
#define DOUBLINGS_MAX 8U
#define WAKES_MAX     8U /* of one answer: more than a stream has */

void dbr_stream_steps_init(struct dbr_stream_steps *steps, const struct dbr_operation *op,
                           uint64_t id, uint64_t timeout_ms, dbr_operation_cb answered)
{
    *steps = (struct dbr_stream_steps){
        .answered = answered, .id = id, .caller = op->caller, .timeout_ms = timeout_ms};
    (void)snprintf(steps->ns, sizeof(steps->ns), "%s", op->request->ns);
    (void)snprintf(steps->stream, sizeof(steps->stream), "%s",
                   op->request->streams->stream);
}

/* Sends `read`, or else `write`. */
static int begin(struct dbr_core *core, struct dbr_stream_steps *steps,
                 const struct dbr_sql_read *read, const struct dbr_sql_transaction *write,
                 uint64_t wait_ms, dbr_time now)
{
    struct dbr_operation *op =
        dbr_operation_create(core, DBR_OPERATION_STREAM_STEP, DBR_TIME_NEVER);
    if (op == NULL) {
        return DEBROS_ENOMEM;
    }
    dbr_time deadline = dbr_time_add(dbr_time_add(now, wait_ms), steps->timeout_ms);
    int err = read != NULL
                  ? dbr_router_query(core->router, op->token, read, false, deadline, now)
                  : dbr_router_exec_for(core->router, op->token, write, deadline, now);
    if (err != 0) {
        dbr_operation_destroy(core, op);
        return err;
    }
    op->id = steps->id;
    op->answered = steps->answered;
    steps->token = op->token;
    steps->is_waiting = wait_ms != 0;
    return 0;
}

int dbr_stream_steps_read(struct dbr_core *core, struct dbr_stream_steps *steps,
                          debros_statement statement, enum debros_level level,
                          dbr_time now)
{
    const struct dbr_sql_read read = {.ns = steps->ns,
                                      .caller = steps->caller,
                                      .statement = statement,
                                      .level = level,
                                      .min_index = steps->index,
                                      .min_log = steps->index != 0 ? steps->log : 0};
    return begin(core, steps, &read, NULL, 0, now);
}

int dbr_stream_steps_write(struct dbr_core *core, struct dbr_stream_steps *steps,
                           debros_statement statement, struct dbr_lease_scope scope,
                           dbr_time now)
{
    const struct dbr_sql_transaction write = {.ns = steps->ns,
                                              .caller = steps->caller,
                                              .statements = &statement,
                                              .n_statements = 1,
                                              .scope = scope};
    return begin(core, steps, NULL, &write, 0, now);
}

int dbr_stream_steps_wait(struct dbr_core *core, struct dbr_stream_steps *steps,
                          enum dbr_wake_kind kind, dbr_time until, dbr_time now)
{
    char text[DBR_WAKE_KEY_SIZE];
    uint8_t version[DBR_MOMENT_SIZE];
    debros_bytes key = dbr_wake_key(text, steps->stream, DBR_WAKE_READERS);
    debros_bytes after = dbr_moment_write(dbr_moment_after(steps->index), version);
    uint64_t wait_ms =
        dbr_time_min(until > now ? until - now : 1, dbr_watch_wait_ms(core, steps->ns));
    unsigned flags = DBR_WATCH_WAKES | (kind == DBR_WAKE_READERS ? DBR_WATCH_EXACT : 0);
    const debros_value params[DBR_WATCH_PARAMS] = {
        dbr_sql_blob(key.data, key.len), dbr_sql_integer(flags),
        dbr_sql_blob(after.data, after.len), dbr_sql_integer(WAKES_MAX),
        dbr_sql_integer(wait_ms)};
    const struct dbr_sql_read read = {
        .ns = steps->ns,
        .caller = steps->caller,
        .statement = {DBR_COMMAND(DBR_CMD_KV_WATCH), params, DBR_WATCH_PARAMS},
        .level = DEBROS_NONE};
    return begin(core, steps, &read, NULL, wait_ms, now);
}

/* The entry up to which a watch has seen wakes, or may have missed some; 0: none. */
static uint64_t index_of_wake(const struct dbr_sql_reply *reply)
{
    const debros_result *rows = dbr_stream_result(reply, 1, DBR_WATCH_COLUMNS);
    struct dbr_moment at;
    if (rows == NULL) {
        return 0;
    }
    const debros_value *last = &rows->cells[(rows->n_rows - 1) * rows->n_columns];
    bool has_news = rows->n_rows > 1 || dbr_cell_number(&last[1]) != 0;
    if (!has_news || !dbr_moment_read(&at, dbr_cell_bytes(&last[2]))) {
        return 0;
    }
    return at.index + (at.deletion != 0); /* a wake counts from the entry before it */
}

int dbr_stream_steps_end(struct dbr_stream_steps *steps,
                         const struct dbr_sql_reply *reply)
{
    int err = reply != NULL ? reply->status : DEBROS_ENOMEM;
    uint64_t index = 0;
    bool is_elsewhere = err == 0 && reply->log != 0 && reply->log != steps->log;
    if (is_elsewhere && steps->is_waiting && steps->log != 0) {
        err = DEBROS_ESTATE; /* that replica may be behind, and answer so at once again */
    } else if (err == 0 && steps->is_waiting) {
        index = index_of_wake(reply);
    } else if (is_elsewhere) {
        steps->log = reply->log;
        index = steps->index = reply->index;
    } else if (err == 0) {
        index = reply->index;
    }
    steps->index = index == 0 || index > steps->index ? index : steps->index;
    steps->token = 0;
    return err;
}

void dbr_stream_steps_cancel(struct dbr_core *core, const struct dbr_stream_steps *steps)
{
    if (steps->token != 0) {
        dbr_router_cancel(core->router, steps->token, core->now);
    }
}

dbr_time dbr_stream_steps_pause(struct dbr_stream_steps *steps, dbr_time now)
{
    uint32_t ms = PAUSE_MS << steps->pauses;
    steps->pauses += steps->pauses < DOUBLINGS_MAX;
    return dbr_time_add(now, ms);
}

const debros_result *dbr_stream_result(const struct dbr_sql_reply *reply, size_t n_rows,
                                       size_t n_columns)
{
    const debros_result *rows = reply->results;
    bool fits = reply->n_results == 1 && rows->n_rows >= n_rows &&
                (rows->n_rows == 0 || rows->n_columns >= n_columns);
    return fits ? rows : NULL;
}
