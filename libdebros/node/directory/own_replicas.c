#include "directory/own_replicas.h"

#include <inttypes.h>

#include "base/check.h"
#include "cluster/copy.h"
#include "cluster/groups.h"
#include "cluster/recovery/leap.h"
#include "directory/move_founder.h"
#include "directory/questions.h"
#include "directory/state.h"
#include "frame/frame.h"
#include "frame/groups.h"
#include "frame/replicas.h"
#include "group/status.h"
#include "membership/wall_clocks.h"

static void reported(struct dbr_core *core, const struct dbr_operation *op,
                     struct dbr_sql_reply *reply, dbr_time now)
{
    (void)op;
    (void)now;
    dbr_assert(core->directory->is_reporting);
    core->directory->is_reporting = false;
    dbr_sql_reply_destroy(reply);
}

/* The assignment has no replica here, and will never have one. */
static void report(struct dbr_core *core, const struct dbr_assignment *assignment,
                   dbr_time now)
{
    struct dbr_directory_state *state = core->directory;
    const struct dbr_directory_group *group =
        dbr_directory_find(&state->table, assignment->group);
    struct dbr_commands commands;
    struct dbr_arena arena;
    /* The assignments of a group that is away cannot change: the operator must recover
     * it. */
    bool can_change = group != NULL && !group->is_away;
    if (state->is_reporting ||
        (!can_change && assignment->state != DBR_ASSIGNMENT_LEFT)) {
        return;
    }
    dbr_arena_init(&arena, 0);
    dbr_commands_init(&commands, &arena);
    if (assignment->state == DBR_ASSIGNMENT_LEFT) {
        dbr_groups_forget_assignment(&commands, assignment->number);
    } else {
        dbr_log(core->config.logger, DEBROS_LOG_WARN, "groups",
                "replica %" PRIu64 " of group %u is gone: this member asks for a new one",
                assignment->number, assignment->group);
        dbr_groups_begin(&commands, group->id, group->changed);
        dbr_groups_set_assignment(&commands, assignment->number, DBR_ASSIGNMENT_LOST);
    }
    dbr_assert(dbr_peer_id_equal(&assignment->peer, &core->self));
    state->is_reporting = dbr_question_propose(core, &commands, 0, reported, now);
    dbr_arena_finish(&arena);
}

/* After a leap of group 0, the new group may get a namespace of a lost log. */
static int found(struct dbr_core *core, const struct dbr_assignment *assignment,
                 dbr_time now)
{
    uint64_t home = core->directory->index;
    const struct dbr_replica_seed leap = {
        .index = dbr_leap_index(0, home, dbr_wall_clocks_best(core, now)), .names = ""};
    struct dbr_commands first;
    struct dbr_arena arena;
    dbr_arena_init(&arena, 0);
    dbr_commands_init(&first, &arena);
    dbr_copy_found(&first, core->access->feature_level);
    int err = first.failed
                  ? DEBROS_ENOMEM
                  : dbr_replicas_seed(core, assignment->group, assignment->number, &first,
                                      dbr_leap_is_made(home) ? &leap : NULL, now);
    dbr_arena_finish(&arena);
    return err;
}

/* False: not now. Then no higher number may be created either. */
static bool create(struct dbr_core *core, const struct dbr_assignment *assignment,
                   dbr_time now)
{
    const struct dbr_group *older = dbr_groups_find(core, assignment->group);
    const struct dbr_directory_group *group =
        dbr_directory_find(&core->directory->table, assignment->group);
    dbr_assert(assignment->state < DBR_ASSIGNMENT_LEAVING);
    /* A member gets a new assignment only when its last one has ended. */
    if (older != NULL) {
        dbr_replicas_stop(core, dbr_group_server(older), now);
    }
    if (assignment->founds_successor) {
        dbr_replicas_stop(core, assignment->successor_of, now);
        return dbr_replicas_inherit(core, assignment->group, assignment->number,
                                    assignment->successor_of, core->directory->index,
                                    dbr_wall_clocks_best(core, core->now), now) == 0;
    }
    if (assignment->state == DBR_ASSIGNMENT_FOUNDER &&
        (group == NULL || group->is_seeded)) {
        /* it must not begin empty */
        return dbr_move_founder_create(core, assignment, now);
    }
    int err =
        assignment->state == DBR_ASSIGNMENT_FOUNDER
            ? found(core, assignment, now)
            : dbr_replicas_create(core, assignment->group, assignment->number, NULL, now);
    return err == 0;
}

/* A recovered group 0 may have rows that the groups have never seen. They count only when
 * their group has reported, and only for a folder of this group. */
static bool is_doubtful(const struct dbr_core *core,
                        const struct dbr_assignment *assignment)
{
    const struct dbr_directory_group *group =
        dbr_directory_find(&core->directory->table, assignment->group);
    const struct dbr_replica_info *info = NULL;
    for (size_t i = 0; (info = dbr_replicas_at(core, i)) != NULL; i++) {
        if (info->number == assignment->number && info->group != assignment->group) {
            return true;
        }
    }
    return group != NULL && group->is_away && !assignment->founds_successor;
}

/* `made` can be lost with the folders. A replica that has voted must not begin again, and
 * nobody knows that of one from before a recovery. */
static bool is_new(const struct dbr_core *core, const struct dbr_assignment *assignment)
{
    const struct dbr_directory_group *group =
        dbr_directory_find(&core->directory->table, assignment->group);
    bool has_voted =
        assignment->is_old || (group != NULL && assignment->number <= group->voted);
    bool lacks_data =
        assignment->successor_of != 0 &&
        dbr_replicas_state(core, assignment->successor_of) == DBR_REPLICA_NONE;
    return dbr_assignment_is_live(assignment) &&
           assignment->number > dbr_replicas_made(core) && !has_voted && !lacks_data;
}

void dbr_own_replicas_look(struct dbr_core *core, dbr_time now)
{
    const struct dbr_directory *table = &core->directory->table;
    bool may_create = true;
    for (size_t i = 0; i < table->n_assignments; i++) {
        const struct dbr_assignment *assignment = &table->assignments[i];
        if (!dbr_peer_id_equal(&assignment->peer, &core->self) ||
            is_doubtful(core, assignment)) {
            continue;
        }
        enum dbr_replica_state state = dbr_replicas_state(core, assignment->number);
        if (assignment->state == DBR_ASSIGNMENT_LEFT && state != DBR_REPLICA_NONE) {
            if (!dbr_move_founder_keeps(core, assignment)) {
                dbr_replicas_delete(core, assignment->number, now);
            }
        } else if (assignment->state == DBR_ASSIGNMENT_LOST) {
            dbr_replicas_stop(core, assignment->number, now);
        } else if (is_new(core, assignment) ||
                   dbr_move_founder_is_unborn(core, assignment)) {
            may_create = may_create && (assignment->state == DBR_ASSIGNMENT_LEAVING ||
                                        create(core, assignment, now));
        } else if (state == DBR_REPLICA_NONE || state == DBR_REPLICA_STOPPED) {
            report(core, assignment, now);
        }
    }
}
