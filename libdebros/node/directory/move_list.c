#include "directory/move_list.h"

#include "base/alloc.h"
#include "base/check.h"
#include "directory/questions.h"
#include "directory/state.h"
#include "frame/frame.h"
#include "group/group.h"
#include "group/status.h"

const struct dbr_ns_move *dbr_move_list_find(const struct dbr_core *core, uint32_t target)
{
    const struct dbr_move_list *list = core->directory->moves;
    for (size_t i = 0; list != NULL && i < list->n; i++) {
        if (list->moves[i].target == target) {
            return &list->moves[i];
        }
    }
    return NULL;
}

struct dbr_move_work *dbr_move_list_work(const struct dbr_core *core, uint32_t target)
{
    struct dbr_move_list *list = core->directory->moves;
    for (size_t i = 0; list != NULL && i < DBR_NS_MOVES_MAX; i++) {
        if (list->work[i].target == target) {
            return &list->work[i];
        }
    }
    return NULL;
}

static void match_work(struct dbr_core *core)
{
    struct dbr_move_list *list = core->directory->moves;
    for (size_t i = 0; i < DBR_NS_MOVES_MAX; i++) {
        if (dbr_move_list_find(core, list->work[i].target) == NULL) {
            list->work[i] = (struct dbr_move_work){0};
        }
    }
    for (size_t i = 0; i < list->n; i++) {
        if (dbr_move_list_work(core, list->moves[i].target) == NULL) {
            struct dbr_move_work *unused = dbr_move_list_work(core, 0);
            dbr_assert(unused != NULL && !unused->is_stepping && !unused->is_asking);
            unused->target = list->moves[i].target;
        }
    }
}

static void clear(struct dbr_move_list *list)
{
    dbr_arena_finish(&list->arena);
    dbr_arena_init(&list->arena, 0);
    list->n = 0;
}

/* A row that cannot be read is left out until the next look. */
static void take(struct dbr_core *core, const struct dbr_operation *op,
                 struct dbr_sql_reply *reply, dbr_time now)
{
    struct dbr_move_list *list = core->directory->moves;
    const debros_result *rows = dbr_question_rows(reply);
    dbr_assert(list->is_reading);
    list->is_reading = false;
    if (rows != NULL && reply->index >= list->index) {
        clear(list);
        for (size_t i = 0; i < rows->n_rows && list->n < DBR_NS_MOVES_MAX; i++) {
            list->n += dbr_ns_move_read(&list->moves[list->n], &list->arena, rows, i);
        }
        match_work(core);
        list->index = reply->index;
        if (list->n == rows->n_rows) {
            list->directory_index = op->id;
            core->directory->look_at = now;
        }
    }
    dbr_sql_reply_destroy(reply);
}

static bool has_part(const struct dbr_core *core)
{
    const struct dbr_directory *table = &core->directory->table;
    for (size_t i = 0; i < table->n_groups; i++) {
        if (table->groups[i].is_seeded &&
            dbr_directory_has_peer(table, table->groups[i].id, &core->self)) {
            return true;
        }
    }
    return dbr_group_leads(core->group);
}

void dbr_move_list_look(struct dbr_core *core, dbr_time now)
{
    struct dbr_directory_state *state = core->directory;
    const debros_value all = dbr_sql_integer(0);
    if (!core->access->has_moves || !has_part(core)) {
        if (state->moves != NULL && state->moves->n > 0) {
            clear(state->moves);
            match_work(core);
            state->moves->directory_index = 0;
        }
        return;
    }
    if (state->moves == NULL) {
        state->moves = dbr_calloc(1, sizeof(*state->moves));
        if (state->moves == NULL) {
            return;
        }
        dbr_arena_init(&state->moves->arena, 0);
        state->moves->look_at = DBR_TIME_NEVER;
    }
    if (state->moves->is_reading || state->moves->directory_index == state->index) {
        return;
    }
    const struct dbr_sql_read read = {
        .statement = {dbr_ns_move_query, &all, 1},
        .level = dbr_group_has_replica(core->group) ? DEBROS_NONE : DEBROS_LINEARIZABLE};
    state->moves->is_reading =
        dbr_question_ask(core, read, state->index,
                         dbr_time_add(now, DBR_INTERNAL_TIMEOUT_MS), take, now) != NULL;
}

void dbr_move_list_finish(struct dbr_core *core)
{
    if (core->directory->moves != NULL) {
        dbr_arena_finish(&core->directory->moves->arena);
        dbr_free(core->directory->moves);
    }
}
