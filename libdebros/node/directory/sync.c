#include "directory/sync.h"

#include <stdio.h>

#include "base/alloc.h"
#include "base/check.h"
#include "cluster/groups.h"
#include "directory/questions.h"
#include "frame/frame.h"
#include "frame/request_kind.h"
#include "group/group.h"

/* A join only gives rights. So it ends well also if a group is late. */
#define JOIN_MS 2000
#define WINDOW  32 /* groups that one change asks at a time: each may need a dial */

static void end(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    struct dbr_sync sync = *op->sync;
    dbr_assert(sync.n_open == 0);
    dbr_sql_reply_destroy(sync.groups);
    dbr_free(op->sync);
    op->sync = NULL;
    op->deadline = sync.deadline;
    if (sync.is_late && op->kind == DBR_OPERATION_REQUEST) {
        char group[24] = "a group";
        if (sync.late_group != 0) {
            (void)snprintf(group, sizeof(group), "group %u", sync.late_group);
        }
        dbr_sql_reply_fail(
            sync.reply, DEBROS_ETIMEDOUT,
            sync.reply->status != 0
                ? "this command has changed nothing, and %s has not confirmed earlier "
                  "changes in time: repeat it when `debros group list` shows a majority"
                : "%s has not confirmed the change in time, and takes it when it has a "
                  "majority: see `debros group list`, and repeat the command to wait "
                  "for that",
            group);
        sync.reply->reason = DEBROS_REASON_OUTCOME_UNKNOWN;
    }
    sync.then(core, op, sync.reply, now);
}

static void note_late(struct dbr_operation *op, uint32_t group)
{
    op->sync->late_group = op->sync->is_late ? op->sync->late_group : group;
    op->sync->is_late = true;
}

static void ask_more(struct dbr_core *core, struct dbr_operation *op, dbr_time now);

static void copied(struct dbr_core *core, const struct dbr_operation *question,
                   struct dbr_sql_reply *reply, dbr_time now)
{
    struct dbr_operation *op = dbr_operation_find(core, question->id);
    bool is_good = dbr_question_rows(reply) != NULL;
    dbr_sql_reply_destroy(reply);
    if (op != NULL && !is_good) {
        note_late(op, question->group);
    }
    if (op != NULL) {
        dbr_assert(op->sync != NULL && op->sync->n_open > 0);
        op->sync->n_open--;
        ask_more(core, op, now);
    }
}

static dbr_time deadline_of(const struct dbr_operation *op, dbr_time now)
{
    return op->kind == DBR_OPERATION_REQUEST ? op->sync->deadline
                                             : dbr_time_add(now, JOIN_MS);
}

static void ask_group(struct dbr_core *core, struct dbr_operation *op,
                      const debros_value *row, dbr_time now)
{
    const struct dbr_sql_read read = {.statement.sql = "SELECT 1",
                                      .level = DEBROS_WEAK,
                                      .group = (uint32_t)row[0].as.integer,
                                      .min_copied = (uint64_t)row[1].as.integer};
    struct dbr_operation *question =
        dbr_question_ask(core, read, op->token, deadline_of(op, now), copied, now);
    if (question == NULL) {
        note_late(op, read.group);
        return;
    }
    question->group = read.group;
    dbr_assert(op->sync->n_open < WINDOW);
    op->sync->n_open++;
}

/* After a late group it asks no further one: they copy by themselves. */
static void ask_more(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    struct dbr_sync *sync = op->sync;
    while (!sync->is_late && sync->n_open < WINDOW &&
           sync->n_asked < sync->groups->results->n_rows) {
        ask_group(core, op, &sync->groups->results->cells[2 * sync->n_asked++], now);
    }
    if (sync->n_open == 0) {
        end(core, op, now);
    }
}

static void ask_groups(struct dbr_core *core, const struct dbr_operation *question,
                       struct dbr_sql_reply *reply, dbr_time now)
{
    struct dbr_operation *op = dbr_operation_find(core, question->id);
    const debros_result *rows = dbr_question_rows(reply);
    if (op == NULL) {
        dbr_sql_reply_destroy(reply);
        return;
    }
    dbr_assert(op->sync != NULL && op->sync->groups == NULL);
    op->sync->groups = reply;
    if (rows == NULL || rows->n_columns != 2) {
        note_late(op, 0);
    }
    ask_more(core, op, now);
}

/* NULL: no group copies what it changes. */
static const char *scope_of(const struct dbr_operation *op,
                            const struct dbr_sql_reply *reply)
{
    if (op->kind == DBR_OPERATION_JOIN) {
        return reply->status == 0 ? DBR_ALL_NAMESPACES : NULL;
    }
    if (op->kind != DBR_OPERATION_REQUEST || op->row == NULL || !op->row->is_copied ||
        (reply->status != 0 && reply->status != DEBROS_ECONFLICT)) {
        return NULL;
    }
    if (op->request->type == DBR_REQUEST_NS_SET &&
        strcmp(op->request->target, DBR_ALL_NAMESPACES) == 0) {
        return NULL; /* only placement reads these settings */
    }
    return op->request->roster != NULL ? DBR_ALL_NAMESPACES : op->request->target;
}

bool dbr_sync_begin(struct dbr_core *core, struct dbr_operation *op,
                    struct dbr_sql_reply *reply, dbr_sync_cb then, dbr_time now)
{
    const char *scope = scope_of(op, reply);
    if (scope == NULL) {
        return false;
    }
    const debros_value ns = dbr_sql_text(scope);
    const struct dbr_sql_read read = {.statement = {dbr_groups_concerned, &ns, 1}};
    dbr_assert(op->sync == NULL);
    op->sync = dbr_calloc(1, sizeof(*op->sync));
    if (op->sync == NULL) {
        dbr_sql_reply_fail(reply, DEBROS_ENOMEM, "out of memory");
        return false;
    }
    *op->sync = (struct dbr_sync){.reply = reply, .then = then, .deadline = op->deadline};
    op->state = DBR_OPERATION_RUNNING;
    op->deadline = DBR_TIME_NEVER; /* its questions have it, and tell who was late */
    if (dbr_question_ask(core, read, op->token, deadline_of(op, now), ask_groups, now) ==
        NULL) {
        note_late(op, 0);
        end(core, op, now);
    }
    return true;
}
