#include "sessions/streams/take.h"

#include "base/alloc.h"
#include "frame/frame.h"
#include "frame/request.h"
#include "sessions/streams/message.h"
#include "sessions/streams/steps.h"

enum step { STEP_LOOK, STEP_WAIT, STEP_TAKE, STEP_FETCH };

struct take {
    struct dbr_stream_steps steps;
    enum step step;
    dbr_time until;   /* the end of the whole wait */
    dbr_time ends_at; /* that, and the timeout */
    dbr_time due_at;  /* the end of the next STEP_WAIT */
    bool was_empty;   /* the last write has found nothing, and no wait has followed */
    bool is_doubted;  /* a look has not found the consumer, maybe at a deposed leader */
    uint64_t number;  /* random; its receipts have it */
    uint64_t count;
    uint64_t first_seq;
};

/* The leader looks, because its clock says what is due. */
static enum debros_level level_of(const struct take *take)
{
    if (take->step == STEP_FETCH) {
        return DEBROS_NONE;
    }
    return take->is_doubted ? DEBROS_LINEARIZABLE : DEBROS_WEAK;
}

static int send_step(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    struct take *take = op->work;
    const debros_streams *req = op->request->streams;
    if (take->step == STEP_WAIT) {
        return dbr_stream_steps_wait(core, &take->steps, DBR_WAKE_TAKERS, take->due_at,
                                     now);
    }
    if (take->step == STEP_TAKE) {
        take->number = dbr_rng_u64(core->rng) >> 1U;
        take->count = req->count != 0 ? req->count : 1;
    }
    const debros_value params[] = {dbr_sql_text(req->stream), dbr_sql_text(req->consumer),
                                   dbr_sql_integer(take->number),
                                   dbr_sql_integer(take->count),
                                   dbr_sql_integer(take->first_seq)};
    const debros_statement statements[] = {
        [STEP_LOOK] = {DBR_COMMAND(DBR_CMD_STREAM_LOOK), params, 2},
        [STEP_TAKE] = {DBR_COMMAND(DBR_CMD_STREAM_TAKE), params, 4},
        [STEP_FETCH] = {DBR_COMMAND(DBR_CMD_STREAM_TAKEN), params, 5}};
    if (take->step == STEP_TAKE) {
        return dbr_stream_steps_write(core, &take->steps, statements[STEP_TAKE],
                                      op->request->scope, now);
    }
    return dbr_stream_steps_read(core, &take->steps, statements[take->step],
                                 level_of(take), now);
}

static void begin(struct dbr_core *core, struct dbr_operation *op, enum step step,
                  dbr_time now)
{
    struct take *take = op->work;
    take->step = step;
    op->deadline = DBR_TIME_NEVER; /* the step has one */
    if (core->is_stopping && step != STEP_FETCH) {
        dbr_operation_done(core, op, DEBROS_ECANCELED, "the node stopped", now);
        return;
    }
    int err = send_step(core, op, now);
    if (err != 0) {
        dbr_operation_done(core, op, err, DBR_OPERATION_TOO_MANY, now);
    }
}

/* Begins `step`, unless the time is over. */
static void go_on(struct dbr_core *core, struct dbr_operation *op, enum step step,
                  dbr_time now)
{
    const struct take *take = op->work;
    if (now < take->until) {
        begin(core, op, step, now);
    } else {
        dbr_operation_done(core, op, 0, NULL, now);
    }
}

static void end_pause(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    begin(core, op, STEP_LOOK, now);
}

/* If a look sees work again that a write has not found, the next write comes later. */
static void looked(struct dbr_core *core, struct dbr_operation *op,
                   const debros_value *due_in, dbr_time now)
{
    struct take *take = op->work;
    dbr_time at = due_in->type == DEBROS_NULL
                      ? DBR_TIME_NEVER
                      : dbr_time_add(now, dbr_cell_number(due_in));
    if (at == now && !take->was_empty) {
        begin(core, op, STEP_TAKE, now);
        return;
    }
    if (at == now) {
        at = dbr_stream_steps_pause(&take->steps, now);
    } else if (take->was_empty) {
        take->steps.pauses = 0; /* another worker was faster */
    }
    take->was_empty = false;
    take->due_at = dbr_time_min(at, take->until);
    go_on(core, op, STEP_WAIT, now);
}

/* False: the request ends with `reply`. Only a look tells whether an error of a wait
 * lasts. */
static bool advance(struct dbr_core *core, struct dbr_operation *op,
                    struct dbr_sql_reply *reply, dbr_time now)
{
    struct take *take = op->work;
    int err = dbr_stream_steps_end(&take->steps, reply);
    if (take->step == STEP_WAIT && err != 0) {
        dbr_time at = dbr_stream_steps_pause(&take->steps, now);
        dbr_operation_set_deadline(core, op, dbr_time_min(at, take->until));
        return true;
    }
    take->is_doubted =
        take->step == STEP_LOOK && err == DEBROS_ENOTFOUND && !take->is_doubted;
    if (take->is_doubted) {
        begin(core, op, STEP_LOOK, now);
        return true;
    }
    if (err != 0) {
        return false;
    }
    const debros_result *result = dbr_stream_result(reply, take->step == STEP_LOOK, 1);
    if (result == NULL) {
        dbr_sql_reply_fail(reply, DEBROS_EPROTO, DBR_STREAM_MALFORMED);
        return false;
    }
    if (take->step == STEP_FETCH && result->n_rows > 0) {
        return false;
    }
    if (take->step == STEP_LOOK) {
        looked(core, op, result->cells, now);
    } else if (take->step == STEP_TAKE && result->rows_affected > 0) {
        take->count = (uint64_t)result->rows_affected;
        take->first_seq = (uint64_t)result->last_insert_id;
        begin(core, op, STEP_FETCH, now);
    } else if (take->step == STEP_TAKE && result->last_insert_id != 0) {
        if (now >= take->ends_at) {
            dbr_sql_reply_fail(reply, DEBROS_ETIMEDOUT,
                               "the time was used up for dead messages: take again");
            return false;
        }
        begin(core, op, STEP_TAKE, now);
    } else {
        take->was_empty = take->step == STEP_TAKE;
        go_on(core, op, STEP_LOOK, now);
    }
    return true;
}

static void answered(struct dbr_core *core, const struct dbr_operation *step,
                     struct dbr_sql_reply *reply, dbr_time now)
{
    struct dbr_operation *op = dbr_operation_find(core, step->id);
    if (op == NULL || advance(core, op, reply, now)) {
        dbr_sql_reply_destroy(reply);
    } else if (reply == NULL) {
        dbr_operation_done(core, op, DEBROS_ENOMEM, NULL, now);
    } else {
        op->request->sql = reply;
        dbr_operation_sql_done(core, op, now);
    }
}

static void finish(struct dbr_core *core, struct dbr_operation *op)
{
    struct take *take = op->work;
    dbr_stream_steps_cancel(core, &take->steps);
    dbr_free(take);
}

void dbr_stream_take_run(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    debros_msec wait_ms = op->request->streams->wait_ms;
    struct take *take = dbr_calloc(1, sizeof(*take));
    if (take == NULL) {
        dbr_operation_done(core, op, DEBROS_ENOMEM, NULL, now);
        return;
    }
    dbr_stream_steps_init(&take->steps, op, op->token,
                          op->deadline > now ? op->deadline - now : 0, answered);
    take->until = dbr_time_add(now, wait_ms);
    take->ends_at = dbr_time_add(op->deadline, wait_ms);
    op->work = take;
    op->finish = finish;
    op->expire = end_pause;
    op->state = DBR_OPERATION_RUNNING;
    begin(core, op, wait_ms != 0 ? STEP_LOOK : STEP_TAKE, now);
}

/* A later step may have taken messages, and ends with its own error. */
void dbr_stream_takes_refuse(struct dbr_core *core, int status, int reason,
                             const char *detail, dbr_time now)
{
    struct dbr_operation *op = NULL;
    struct dbr_operation *next = NULL;
    HASH_ITER(hh, core->operations->table, op, next)
    {
        const struct take *take = op->finish == finish ? op->work : NULL;
        if (take != NULL && (take->step == STEP_WAIT || take->step == STEP_LOOK)) {
            op->request->reason = reason;
            dbr_operation_done(core, op, status, detail, now);
        }
    }
}
