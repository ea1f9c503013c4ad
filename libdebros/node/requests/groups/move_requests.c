#include "requests/groups/move_requests.h"

#include <stdio.h>

#include "cluster/groups.h"
#include "cluster/moves/ns_move.h"
#include "directory/questions.h"
#include "frame/frame.h"
#include "frame/operations.h"
#include "frame/request.h"
#include "membership/membership.h"

#define FIRST_LOOK_MS 10  /* the pauses between two looks grow by this, */
#define LOOK_MS       250 /* up to this */

#define GOES_ON                                                                          \
    "the move has not ended in time, and goes on: repeat the command to wait for it, "   \
    "and see `debros group list`"

/* request->index is the target, and request->step counts the looks. */
static void look(struct dbr_core *core, struct dbr_operation *op, dbr_time now);

/* ---- Waiting ----------------------------------------------------------------------- */

static void time_out(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    op->request->reason = DEBROS_REASON_OUTCOME_UNKNOWN;
    dbr_operation_done(core, op, DEBROS_ETIMEDOUT, GOES_ON, now);
}

/* request->number keeps the deadline during a pause. */
static void end_pause(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    op->expire = NULL;
    op->deadline = op->request->number;
    if (op->deadline <= now) {
        time_out(core, op, now);
    } else {
        look(core, op, now);
    }
}

static void pause_looks(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    struct dbr_request *r = op->request;
    r->step += r->step < LOOK_MS / FIRST_LOOK_MS;
    r->number = op->deadline;
    op->expire = end_pause;
    dbr_operation_set_deadline(
        core, op, dbr_time_min(op->deadline, dbr_time_add(now, FIRST_LOOK_MS * r->step)));
}

static void tell_group(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    const debros_value target = dbr_sql_integer(op->request->index);
    op->then = dbr_operation_sql_done;
    dbr_operation_query(core, op, DBR_SQL_SYSTEM_NAMESPACE,
                        (debros_statement){"SELECT 'ns::group', ?1", &target, 1}, now);
}

static void tell_failure(struct dbr_core *core, struct dbr_operation *op,
                         const struct dbr_ns_move *move, dbr_time now)
{
    char text[DBR_NS_MOVE_NOTE_SIZE + 64];
    (void)snprintf(text, sizeof(text),
                   "the move was canceled, and nothing has changed: %s", move->note);
    op->has_committed = false;
    op->request->reason = move->status == DEBROS_ENOSPC ? DEBROS_REASON_DISK_FULL : 0;
    dbr_operation_done(core, op, move->status < 0 ? move->status : DEBROS_ESTATE, text,
                       now);
}

static void take_move(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    struct dbr_sql_reply *reply = op->request->sql;
    const debros_result *rows = dbr_question_rows(reply);
    struct dbr_ns_move move;
    if (rows != NULL && rows->n_rows == 0) {
        dbr_operation_done(core, op, DEBROS_ESTATE,
                           "the move has ended long ago: `debros ns show` has the group",
                           now);
    } else if (rows == NULL || !dbr_ns_move_read(&move, &reply->arena, rows, 0) ||
               move.state < DBR_NS_MOVE_SWITCHED) {
        pause_looks(core, op, now);
    } else if (move.state == DBR_NS_MOVE_CANCELED) {
        tell_failure(core, op, &move, now);
    } else {
        tell_group(core, op, now);
    }
}

static void look(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    const debros_value target = dbr_sql_integer(op->request->index);
    op->has_committed = true;
    op->then = take_move;
    dbr_operation_query(core, op, DBR_SQL_SYSTEM_NAMESPACE,
                        (debros_statement){dbr_ns_move_query, &target, 1}, now);
}

/* ---- The beginning ----------------------------------------------------------------- */

/* request->index has the number of the statement that has made the target. */
static void planned(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    struct dbr_request *r = op->request;
    if (r->sql->status != 0 || r->index >= r->sql->n_results) {
        dbr_operation_sql_done(core, op, now);
        return;
    }
    r->index = (uint64_t)r->sql->results[r->index].last_insert_id;
    pause_looks(core, op, now);
}

/* The target of the one move that has `n` of the names. 0: there is none. */
static uint64_t target_of(const debros_result *rows, size_t n)
{
    bool is_found = rows->n_rows == 1 && rows->n_columns == 2 &&
                    rows->cells[0].type == DEBROS_INTEGER &&
                    rows->cells[1].as.integer == (int64_t)n;
    return is_found ? (uint64_t)rows->cells[0].as.integer : 0;
}

static void plan(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    struct dbr_request *r = op->request;
    const debros_result *rows = dbr_question_rows(r->sql);
    struct dbr_commands commands;
    if (rows == NULL) {
        dbr_operation_sql_done(core, op, now);
        return;
    }
    r->index = target_of(rows, dbr_ns_move_count_names(r->subject));
    if (r->index != 0) {
        look(core, op, now);
        return;
    }
    dbr_operation_commands(&commands, op, DBR_ALL_NAMESPACES);
    r->index =
        dbr_ns_move_plan(&commands, r->subject,
                         dbr_groups_max(&core->membership->members, core->config.voters));
    op->then = planned;
    (void)dbr_operation_propose(core, op, &commands, now);
}

static void find_move(struct dbr_core *core, struct dbr_operation *op, const char *names,
                      dbr_time now)
{
    const debros_value list = dbr_sql_text(names);
    dbr_operation_query(core, op, DBR_SQL_SYSTEM_NAMESPACE,
                        (debros_statement){dbr_ns_move_of_names, &list, 1}, now);
}

void dbr_move_request_run(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    const char *names = op->request->subject;
    if (strlen(names) > (size_t)DBR_NS_MOVE_NAMES_MAX * (DBR_SQL_MAX_NAME + 1) ||
        dbr_ns_move_count_names(names) - 1 >= DBR_NS_MOVE_NAMES_MAX) {
        dbr_operation_done(core, op, DEBROS_EINVAL, "a move takes 1 to 256 namespaces",
                           now);
        return;
    }
    op->then = plan;
    find_move(core, op, names, now);
}

/* ---- Cancel ------------------------------------------------------------------------ */

static void cancel(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    const debros_result *rows = dbr_question_rows(op->request->sql);
    struct dbr_commands commands;
    if (rows == NULL) {
        dbr_operation_sql_done(core, op, now);
    } else if (target_of(rows, 1) == 0) {
        dbr_operation_done(core, op, DEBROS_ESTATE,
                           "this namespace does not move: `debros ns show` has its group",
                           now);
    } else {
        dbr_operation_commands(&commands, op, DBR_ALL_NAMESPACES);
        dbr_ns_move_cancel(&commands, (uint32_t)target_of(rows, 1), DEBROS_ECANCELED,
                           "an admin has asked for that");
        (void)dbr_operation_propose(core, op, &commands, now);
    }
}

void dbr_move_request_cancel(struct dbr_core *core, struct dbr_operation *op,
                             dbr_time now)
{
    op->then = cancel;
    find_move(core, op, op->request->target, now);
}
