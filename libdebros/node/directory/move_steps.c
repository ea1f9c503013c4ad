#include "directory/move_steps.h"

#include "base/alloc.h"
#include "base/check.h"
#include "command/command.h"
#include "directory/move_list.h"
#include "directory/placer.h"
#include "directory/questions.h"
#include "directory/state.h"
#include "frame/frame.h"
#include "group/group.h"
#include "membership/membership.h"
#include "sql/router.h"

#define AGAIN_MS 200  /* after a step that has failed */
#define WAKE_MS  1000 /* for the target, which also copies without a question */

static void committed(struct dbr_core *core, const struct dbr_operation *op,
                      struct dbr_sql_reply *reply, dbr_time now)
{
    struct dbr_move_work *work = dbr_move_list_work(core, (uint32_t)op->id);
    if (work != NULL) {
        bool is_done = reply != NULL && reply->status == 0;
        work->is_stepping = false;
        work->step_index = is_done ? reply->index : work->step_index;
        work->step_at = is_done ? now : dbr_time_add(now, AGAIN_MS);
        core->directory->look_at = now;
    }
    dbr_sql_reply_destroy(reply);
}

/* ENOTFOUND: another leader has finished the work. */
static void answered(struct dbr_core *core, const struct dbr_operation *op,
                     struct dbr_sql_reply *reply, dbr_time now)
{
    struct dbr_move_work *work = dbr_move_list_work(core, (uint32_t)op->id);
    bool is_done = reply != NULL && (reply->status == 0 ||
                                     (reply->status == DEBROS_ENOTFOUND && work != NULL &&
                                      work->then.erased > work->memory.erased));
    if (work != NULL && work->is_stepping) {
        work->is_stepping = false;
        work->memory = is_done ? work->then : work->memory;
        work->step_at = is_done ? now : dbr_time_add(now, AGAIN_MS);
        core->directory->look_at = now;
    }
    dbr_sql_reply_destroy(reply);
}

static bool ask_for_copy(struct dbr_core *core, const struct dbr_mover_step *step,
                         uint32_t target, dbr_time now)
{
    bool only_wakes = step->type == DBR_MOVER_WAKE;
    const struct dbr_sql_read read = {.statement.sql = "SELECT 1",
                                      .level =
                                          only_wakes ? DEBROS_WEAK : DEBROS_LINEARIZABLE,
                                      .group = step->group,
                                      .min_copied = step->changed};
    uint32_t ms = only_wakes ? WAKE_MS : DBR_INTERNAL_TIMEOUT_MS;
    return dbr_question_ask(core, read, target, dbr_time_add(now, ms), answered, now) !=
           NULL;
}

/* For group 0 it must not be routed: the name belongs to the target. */
static bool erase(struct dbr_core *core, const struct dbr_mover_step *step,
                  uint32_t target, dbr_time now)
{
    static const debros_statement statement = {.sql = DBR_COMMAND(DBR_CMD_ERASE)};
    const struct dbr_sql_transaction transaction = {.ns = step->name,
                                                    .group = step->group,
                                                    .statements = &statement,
                                                    .n_statements = 1};
    dbr_time deadline = dbr_time_add(now, DBR_INTERNAL_TIMEOUT_MS);
    struct dbr_operation *op =
        dbr_operation_create(core, DBR_OPERATION_DIRECTORY, DBR_TIME_NEVER);
    if (op == NULL) {
        return false;
    }
    op->id = target;
    op->answered = answered;
    int err =
        step->group == 0
            ? dbr_sql_exec(dbr_group_sql(core->group), op->token, step->name, &statement,
                           1, NULL, DBR_SQL_OF_NODE, deadline, now)
            : dbr_router_exec_in(core->router, op->token, &transaction, deadline, now);
    if (err != 0) {
        dbr_operation_destroy(core, op);
    }
    return err == 0;
}

static void make_step(struct dbr_core *core, const struct dbr_mover_view *view,
                      const struct dbr_ns_move *move, struct dbr_move_work *work,
                      dbr_time now)
{
    struct dbr_mover_step step;
    struct dbr_commands commands;
    struct dbr_arena arena;
    dbr_arena_init(&arena, 0);
    dbr_commands_init(&commands, &arena);
    dbr_mover_next(&step, &commands, view, move, &work->memory, now);
    dbr_assert(!work->is_stepping && work->target == move->target);
    work->then = step.then;
    if (step.type == DBR_MOVER_COMMIT) {
        work->is_stepping =
            dbr_question_propose(core, &commands, move->target, committed, now);
    } else if (step.type == DBR_MOVER_WAKE || step.type == DBR_MOVER_SYNC) {
        work->is_stepping = ask_for_copy(core, &step, move->target, now);
    } else if (step.type == DBR_MOVER_ERASE) {
        work->is_stepping = erase(core, &step, move->target, now);
    }
    dbr_arena_finish(&arena);
}

/* Writes wait for a founder, so the end of its connection would come too late. */
static size_t list_places(struct dbr_place *places, const struct dbr_core *core,
                          dbr_time now)
{
    const struct dbr_directory *table = &core->directory->table;
    size_t n = dbr_placer_list(places, core);
    for (size_t i = 0; i < table->n_assignments; i++) {
        const struct dbr_peer_id *peer = &table->assignments[i].peer;
        bool is_silent = dbr_assignment_is_live(&table->assignments[i]) &&
                         dbr_reports_is_silent(core, peer, now);
        for (size_t k = 0; is_silent && k < n; k++) {
            places[k].is_online &= !dbr_peer_id_equal(&places[k].peer, peer);
        }
    }
    return n;
}

void dbr_move_steps_look(struct dbr_core *core, dbr_time now)
{
    const struct dbr_directory_state *state = core->directory;
    const struct dbr_move_list *list = state->moves;
    if (list == NULL || list->n == 0 || list->directory_index != state->index ||
        !dbr_placer_may_decide(core)) {
        return;
    }
    struct dbr_place *places =
        dbr_calloc(core->membership->members.n + 1, sizeof(*places));
    if (places == NULL) {
        return;
    }
    const struct dbr_mover_view view = {.directory = &state->table,
                                        .moves = list->moves,
                                        .n_moves = list->n,
                                        .places = places,
                                        .n_places = list_places(places, core, now),
                                        .voters = core->config.voters};
    for (size_t i = 0; i < list->n; i++) {
        struct dbr_move_work *work = dbr_move_list_work(core, list->moves[i].target);
        if (!work->is_stepping && work->step_at <= now &&
            work->step_index <= list->index) {
            make_step(core, &view, &list->moves[i], work, now);
        }
    }
    dbr_free(places);
}
