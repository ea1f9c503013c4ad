#include "requests/partitions/fan_out.h"

#include "access/partitions.h"
#include "base/alloc.h"
#include "base/check.h"
#include "base/outcome.h"
#include "frame/frame.h"
#include "frame/operations.h"
#include "frame/request.h"
#include "sql/router.h"

/* Requests that are still on their way end by themselves, and find no fan. */
static void destroy(struct dbr_core *core, struct dbr_operation *op)
{
    struct dbr_fan *fan = op->work;
    (void)core;
    for (uint32_t i = 0; i < fan->count; i++) {
        dbr_sql_reply_destroy(fan->parts[i].reply);
    }
    op->deadline = fan->deadline;
    op->work = NULL;
    op->finish = NULL;
    dbr_sql_reply_destroy(fan->failure);
    dbr_arena_finish(&fan->arena);
    dbr_free(fan);
}

struct dbr_fan *dbr_fan_create(struct dbr_core *core, struct dbr_operation *op,
                               const char *parent, uint32_t count, dbr_fan_done done,
                               dbr_time now)
{
    struct dbr_fan *fan = dbr_calloc(1, sizeof(*fan) + count * sizeof(*fan->parts));
    dbr_assert(op->work == NULL && dbr_partitions_are_valid(count));
    if (fan == NULL) {
        done(core, op, NULL, now);
        return NULL;
    }
    dbr_arena_init(&fan->arena, 0);
    fan->parent = parent;
    fan->count = count;
    fan->window = DBR_FAN_WINDOW;
    fan->done = done;
    fan->deadline = op->deadline;
    op->deadline = DBR_TIME_NEVER; /* its requests have it, and tell who was late */
    op->state = DBR_OPERATION_RUNNING;
    op->work = fan;
    op->finish = destroy;
    return fan;
}

void dbr_fan_end(struct dbr_core *core, struct dbr_operation *op,
                 struct dbr_sql_reply *reply, dbr_time now)
{
    const struct dbr_fan *fan = op->work;
    dbr_fan_done done = fan->done;
    destroy(core, op);
    done(core, op, reply, now);
}

static struct dbr_sql_reply *failure(int err, const char *detail)
{
    struct dbr_sql_reply *reply = dbr_sql_reply_create();
    if (reply != NULL) {
        dbr_sql_reply_fail(reply, err, "%s", detail);
    }
    return reply;
}

void dbr_fan_fail(struct dbr_core *core, struct dbr_operation *op, int err,
                  const char *detail, dbr_time now)
{
    dbr_fan_end(core, op, failure(err, detail), now);
}

/* ---- A round ----------------------------------------------------------------------- */

static bool is_refusal(const struct dbr_sql_reply *reply)
{
    return reply != NULL && dbr_outcome_is_refused(reply->status, reply->reason);
}

/* Takes the reply. Writes go on, so that none of them runs after the request has ended.
 */
static void note_failure(struct dbr_core *core, struct dbr_fan *fan,
                         struct dbr_sql_reply *reply, dbr_time now)
{
    if (fan->has_failed) {
        fan->may_have_written |= fan->writes && !is_refusal(reply);
        dbr_sql_reply_destroy(reply);
        return;
    }
    fan->has_failed = true;
    fan->failure = reply;
    for (uint32_t i = 0; !fan->writes && i < fan->count; i++) {
        if (fan->parts[i].token != 0) {
            dbr_router_cancel(core->router, fan->parts[i].token, now);
        }
    }
}

static int send(struct dbr_core *core, const struct dbr_operation *op, uint32_t number,
                uint64_t token, dbr_time now)
{
    const struct dbr_fan *fan = op->work;
    const struct dbr_fan_part *part = &fan->parts[number];
    char name[DBR_PARTITION_NAME_SIZE];
    dbr_partition_name(name, dbr_bytes_str(fan->parent), number);
    const struct dbr_caller caller =
        fan->is_internal ? (struct dbr_caller){0} : op->caller;
    if (fan->writes) {
        const struct dbr_sql_transaction write = {.caller = caller,
                                                  .ns = name,
                                                  .group = part->group,
                                                  .partitions = fan->count,
                                                  .statements = &part->statement,
                                                  .n_statements = 1};
        return fan->is_internal
                   ? dbr_router_exec_in(core->router, token, &write, fan->deadline, now)
                   : dbr_router_exec_for(core->router, token, &write, fan->deadline, now);
    }
    const struct dbr_sql_read read = {.caller = caller,
                                      .ns = name,
                                      .partitions = fan->count,
                                      .statement = part->statement,
                                      .level = fan->level,
                                      .may_be_near = dbr_sql_level_is_local(fan->level),
                                      .freshness_ms = op->request->freshness_ms};
    return dbr_router_query(core->router, token, &read, fan->is_internal, fan->deadline,
                            now);
}

static void answered(struct dbr_core *core, const struct dbr_operation *question,
                     struct dbr_sql_reply *reply, dbr_time now);

static void ask(struct dbr_core *core, struct dbr_operation *op, uint32_t number,
                dbr_time now)
{
    struct dbr_fan *fan = op->work;
    struct dbr_operation *question =
        dbr_operation_create(core, DBR_OPERATION_PARTITION, DBR_TIME_NEVER);
    int err =
        question != NULL ? send(core, op, number, question->token, now) : DEBROS_ENOMEM;
    if (question == NULL || err != 0) {
        dbr_operation_destroy(core, question);
        note_failure(core, fan, failure(err, DBR_OPERATION_TOO_MANY), now);
        return;
    }
    question->id = op->token;
    question->partitions = number;
    question->answered = answered;
    fan->parts[number].token = question->token;
    fan->parts[number].sent = fan->window > 1 ? fan->parts[number].statement.sql : NULL;
    fan->parts[number].statement.sql = NULL;
    fan->n_open++;
    core->n_fanned_out++;
}

static bool has_room(const struct dbr_core *core, const struct dbr_fan *fan)
{
    return fan->n_open == 0 ||
           (fan->n_open < fan->window && core->n_fanned_out < DBR_FANNED_MAX);
}

static void end_with_failure(struct dbr_core *core, struct dbr_operation *op,
                             dbr_time now)
{
    struct dbr_fan *fan = op->work;
    struct dbr_sql_reply *reply = fan->failure;
    /* One partition's reason must not say that all have written, or that none has. */
    if (reply != NULL && fan->may_have_written) {
        bool is_true_for_all = reply->status == DEBROS_ETIMEDOUT &&
                               reply->reason == DEBROS_REASON_NO_MAJORITY;
        dbr_sql_reply_fail(reply, reply->status,
                           "%s; other partitions may have done their part",
                           reply->detail);
        reply->reason =
            is_true_for_all ? DEBROS_REASON_NO_MAJORITY : DEBROS_REASON_OUTCOME_UNKNOWN;
    } else if (reply != NULL && fan->writes && dbr_outcome_is_applied(reply->reason)) {
        reply->reason = DEBROS_REASON_OUTCOME_UNKNOWN;
    }
    fan->failure = NULL;
    dbr_fan_end(core, op, reply, now);
}

static void go_on(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    struct dbr_fan *fan = op->work;
    while (!fan->has_failed && fan->next < fan->count && has_room(core, fan)) {
        uint32_t number = fan->next++;
        if (fan->parts[number].statement.sql != NULL) {
            ask(core, op, number, now);
        }
    }
    if (fan->n_open == 0 && fan->has_failed) {
        end_with_failure(core, op, now);
    } else if (fan->n_open == 0) {
        fan->then(core, op, now);
    }
}

static void answered(struct dbr_core *core, const struct dbr_operation *question,
                     struct dbr_sql_reply *reply, dbr_time now)
{
    struct dbr_operation *op = dbr_operation_find(core, question->id);
    core->n_fanned_out--;
    if (op == NULL) {
        dbr_sql_reply_destroy(reply);
        return;
    }
    struct dbr_fan *fan = op->work;
    struct dbr_fan_part *part = &fan->parts[question->partitions];
    part->token = 0;
    fan->n_open--;
    if (reply != NULL && reply->status == 0) {
        dbr_sql_reply_destroy(part->reply);
        part->reply = reply;
        fan->may_have_written |= fan->writes;
    } else if (reply != NULL && reply->reason == DEBROS_REASON_QUOTA &&
               part->sent != NULL) {
        dbr_sql_reply_destroy(reply);
        part->statement.sql = part->sent;
        fan->next = 0;
        fan->window = fan->window > 1 ? fan->window / 2 : 1;
    } else {
        note_failure(core, fan, reply, now);
    }
    go_on(core, op, now);
}

void dbr_fan_run(struct dbr_core *core, struct dbr_operation *op, dbr_fan_step then,
                 dbr_time now)
{
    struct dbr_fan *fan = op->work;
    dbr_assert(fan->n_open == 0);
    if (now >= fan->deadline) {
        dbr_fan_fail(core, op, DEBROS_ETIMEDOUT, "the partitions did not answer in time",
                     now);
        return;
    }
    fan->then = then;
    fan->next = 0;
    go_on(core, op, now);
}
