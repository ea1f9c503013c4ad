#include "directory/directory_part.h"

#include "base/check.h"
#include "frame/frame.h"
#include "directory/copies.h"
#include "directory/forwarders.h"
#include "directory/group_limits.h"
#include "directory/move_founder.h"
#include "directory/move_list.h"
#include "directory/move_steps.h"
#include "directory/loads.h"
#include "directory/own_replicas.h"
#include "directory/questions.h"
#include "directory/state.h"
#include "group/group.h"
#include "group/status.h"
#include "membership/membership.h"

#define LOOK_MS    500  /* between two looks, if no event asks for one */
#define DOUBT_MS   200  /* between two reads that only a doubt asks for */
#define REFRESH_MS 5000 /* between two reads of a member without a replica of group 0 */

void dbr_directory_part_destroy(struct dbr_core *core)
{
    dbr_reports_finish(core);
    dbr_copies_finish(core);
    dbr_move_list_finish(core);
    dbr_placement_finish(&core->directory->placer.placement);
    dbr_directory_finish(&core->directory->table);
}

/* ---- Reading ----------------------------------------------------------------------- */

bool dbr_directory_part_take(struct dbr_core *core, const debros_result *rows,
                             uint64_t index, dbr_time now)
{
    struct dbr_directory_state *state = core->directory;
    if (index < state->index || dbr_directory_take(&state->table, rows) != 0) {
        return false;
    }
    state->index = index;
    state->look_at = now;
    dbr_membership_keep(core, now);
    dbr_forwarders_wake(core);
    return true;
}

static void take(struct dbr_core *core, const struct dbr_operation *op,
                 struct dbr_sql_reply *reply, dbr_time now)
{
    struct dbr_directory_state *state = core->directory;
    const debros_result *rows = dbr_question_rows(reply);
    (void)op;
    dbr_assert(state->is_reading);
    state->is_reading = false;
    /* The access table may be from the leader. Then nothing else tells when the own
     * replica has come as far. */
    if (rows == NULL || !dbr_directory_part_take(core, rows, reply->index, now) ||
        reply->index < state->access_index) {
        state->is_doubted = true;
    }
    dbr_sql_reply_destroy(reply);
}

static void read_table(struct dbr_core *core, dbr_time now)
{
    struct dbr_directory_state *state = core->directory;
    const debros_value counts = dbr_sql_integer(0);
    /* A replica that is behind a peer's request may not have the tables yet. */
    bool is_local = dbr_group_has_replica(core->group) && core->access->has_groups;
    const struct dbr_sql_read read = {.statement = {dbr_directory_query, &counts, 1},
                                      .level =
                                          is_local ? DEBROS_NONE : DEBROS_LINEARIZABLE};
    dbr_assert(!state->is_reading);
    state->access_index = core->access->index;
    state->read_at = now;
    state->is_reading =
        dbr_question_ask(core, read, 0, dbr_time_add(now, DBR_INTERNAL_TIMEOUT_MS), take,
                         now) != NULL;
    state->is_doubted = !state->is_reading;
}

static dbr_time read_deadline(const struct dbr_core *core)
{
    const struct dbr_directory_state *state = core->directory;
    if (state->is_reading || core->membership->is_fed) {
        return DBR_TIME_NEVER;
    }
    if (state->access_index != core->access->index) {
        return 0;
    }
    return state->is_doubted ? dbr_time_add(state->read_at, DOUBT_MS) : DBR_TIME_NEVER;
}

/* ---- Time -------------------------------------------------------------------------- */

dbr_time dbr_directory_part_deadline(const struct dbr_core *core)
{
    const struct dbr_directory_state *state = core->directory;
    if (core->is_stopping || (!core->access->has_groups && state->forwarders == NULL)) {
        return DBR_TIME_NEVER;
    }
    return dbr_time_min(dbr_time_min(state->look_at, dbr_move_founder_deadline(core)),
                        read_deadline(core));
}

void dbr_directory_part_expire(struct dbr_core *core, dbr_time now)
{
    struct dbr_directory_state *state = core->directory;
    if (dbr_directory_part_deadline(core) > now) {
        return;
    }
    if (core->membership->is_fed) {
        state->read_at = now;
        state->is_doubted = false;
    } else if (!dbr_group_has_replica(core->group) &&
               dbr_time_add(state->read_at, REFRESH_MS) <= now) {
        state->is_doubted = true;
    }
    if (dbr_time_min(state->look_at, dbr_move_founder_deadline(core)) <= now) {
        dbr_move_list_look(core, now);
        dbr_own_replicas_look(core, now);
        dbr_move_founder_look(core, now);
    }
    if (state->look_at <= now) {
        state->look_at = dbr_time_add(now, LOOK_MS);
        dbr_reports_look(core, now);
        dbr_copies_look(core, now);
        dbr_group_limits_look(core, now);
        dbr_own_disk_look(core, now);
        dbr_loads_count_groups(core);
        dbr_placer_place(core, now);
        dbr_move_steps_look(core, now);
    }
    if (read_deadline(core) <= now) {
        read_table(core, now);
    }
}
