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

/* The seat has no replica here, and will never have one. */
static void report(struct dbr_core *core, const struct dbr_seat *seat, dbr_time now)
{
    struct dbr_directory_state *state = core->directory;
    const struct dbr_directory_group *group =
        dbr_directory_find(&state->table, seat->group);
    struct dbr_commands commands;
    struct dbr_arena arena;
    /* The seats of a group that is away cannot change: the operator must recover it. */
    bool can_change = group != NULL && !group->is_away;
    if (state->is_reporting || (!can_change && seat->state != DBR_SEAT_LEFT)) {
        return;
    }
    dbr_arena_init(&arena, 0);
    dbr_commands_init(&commands, &arena);
    if (seat->state == DBR_SEAT_LEFT) {
        dbr_groups_forget_seat(&commands, seat->number);
    } else {
        dbr_log(core->config.logger, DEBROS_LOG_WARN, "groups",
                "replica %" PRIu64 " of group %u is gone: this member asks for a new one",
                seat->number, seat->group);
        dbr_groups_begin(&commands, group->id, group->changed);
        dbr_groups_set_seat(&commands, seat->number, DBR_SEAT_LOST);
    }
    state->is_reporting = dbr_question_propose(core, &commands, 0, reported, now);
    dbr_arena_finish(&arena);
}

/* After a leap of group 0, the new group may get a namespace of a lost log. */
static int found(struct dbr_core *core, const struct dbr_seat *seat, dbr_time now)
{
    uint64_t home = core->directory->index;
    const struct dbr_replica_seed leap = {
        .index = dbr_leap_index(0, home, dbr_wall_clocks_best(core, now)), .names = ""};
    struct dbr_commands first;
    struct dbr_arena arena;
    dbr_arena_init(&arena, 0);
    dbr_commands_init(&first, &arena);
    dbr_copy_found(&first);
    int err = first.failed
                  ? DEBROS_ENOMEM
                  : dbr_replicas_seed(core, seat->group, seat->number, &first,
                                      dbr_leap_is_made(home) ? &leap : NULL, now);
    dbr_arena_finish(&arena);
    return err;
}

/* False: not now. Then no higher number may be created either. */
static bool create(struct dbr_core *core, const struct dbr_seat *seat, dbr_time now)
{
    const struct dbr_group *older = dbr_groups_find(core, seat->group);
    const struct dbr_directory_group *group =
        dbr_directory_find(&core->directory->table, seat->group);
    dbr_assert(seat->state < DBR_SEAT_LEAVING);
    if (older != NULL) { /* a member gets a new seat only when its last one has ended */
        dbr_replicas_stop(core, dbr_group_server(older), now);
    }
    if (seat->founds_heir) {
        dbr_replicas_stop(core, seat->heir_of, now);
        return dbr_replicas_inherit(core, seat->group, seat->number, seat->heir_of,
                                    core->directory->index, now) == 0;
    }
    if (seat->state == DBR_SEAT_FOUNDER && (group == NULL || group->is_seeded)) {
        return dbr_move_founder_create(core, seat, now); /* it must not begin empty */
    }
    int err = seat->state == DBR_SEAT_FOUNDER
                  ? found(core, seat, now)
                  : dbr_replicas_create(core, seat->group, seat->number, NULL, now);
    return err == 0;
}

/* A recovered group 0 may have rows that the groups have never seen. They count only when
 * their group has reported, and only for a folder of this group. */
static bool is_doubtful(const struct dbr_core *core, const struct dbr_seat *seat)
{
    const struct dbr_directory_group *group =
        dbr_directory_find(&core->directory->table, seat->group);
    const struct dbr_replica_info *info = NULL;
    for (size_t i = 0; (info = dbr_replicas_at(core, i)) != NULL; i++) {
        if (info->number == seat->number && info->group != seat->group) {
            return true;
        }
    }
    return group != NULL && group->is_away && !seat->founds_heir;
}

/* `made` can be lost with the folders. A replica that has voted must not begin again, and
 * nobody knows that of one from before a recovery. */
static bool is_new(const struct dbr_core *core, const struct dbr_seat *seat)
{
    const struct dbr_directory_group *group =
        dbr_directory_find(&core->directory->table, seat->group);
    bool has_voted = seat->is_old || (group != NULL && seat->number <= group->voted);
    bool lacks_data =
        seat->heir_of != 0 && dbr_replicas_state(core, seat->heir_of) == DBR_REPLICA_NONE;
    return dbr_seat_is_live(seat) && seat->number > dbr_replicas_made(core) &&
           !has_voted && !lacks_data;
}

void dbr_own_replicas_look(struct dbr_core *core, dbr_time now)
{
    const struct dbr_directory *table = &core->directory->table;
    bool may_create = true;
    for (size_t i = 0; i < table->n_seats; i++) {
        const struct dbr_seat *seat = &table->seats[i];
        if (!dbr_peer_id_equal(&seat->peer, &core->self) || is_doubtful(core, seat)) {
            continue;
        }
        enum dbr_replica_state state = dbr_replicas_state(core, seat->number);
        if (seat->state == DBR_SEAT_LEFT && state != DBR_REPLICA_NONE) {
            if (!dbr_move_founder_keeps(core, seat)) {
                dbr_replicas_delete(core, seat->number, now);
            }
        } else if (seat->state == DBR_SEAT_LOST) {
            dbr_replicas_stop(core, seat->number, now);
        } else if (is_new(core, seat) || dbr_move_founder_is_unborn(core, seat)) {
            may_create = may_create &&
                         (seat->state == DBR_SEAT_LEAVING || create(core, seat, now));
        } else if (state == DBR_REPLICA_NONE || state == DBR_REPLICA_STOPPED) {
            report(core, seat, now);
        }
    }
}
