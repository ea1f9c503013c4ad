#include "directory/group_limits.h"

#include "directory/state.h"
#include "frame/frame.h"
#include "frame/group_table.h"
#include "frame/groups.h"
#include "group/quorum.h"
#include "membership/clients.h"
#include "membership/event_log.h"
#include "membership/membership.h"

/* Only the leader of group 0 needs it, and only until the newest level is in use. */
static uint32_t level_of_members(const struct dbr_core *core)
{
    const struct dbr_directory *table = &core->directory->table;
    uint32_t used = core->access->feature_level;
    uint32_t common = DBR_FEATURE_KNOWN;
    if (dbr_level_includes(used, common) ||
        core->directory->index < core->access->index || !dbr_group_leads(core->group)) {
        return 0;
    }
    for (size_t i = 0; i < table->n_assignments; i++) {
        const struct dbr_assignment *assignment = &table->assignments[i];
        if (dbr_assignment_is_live(assignment)) {
            const char *agent = dbr_group_peer_agent(core->group, &assignment->peer);
            common = dbr_level_common(common, dbr_agent_level(agent));
        }
        if (dbr_level_includes(used, common)) {
            return used;
        }
    }
    return common;
}

static bool is_listed(const struct dbr_core *core, const struct dbr_peer_id *peer)
{
    return dbr_members_find(&core->membership->members, peer) != NULL;
}

/* The directory can have a member before the table of members is read again. */
static bool has_place_as_removed(const struct dbr_core *core, dbr_time now)
{
    const struct dbr_membership *m = core->membership;
    bool is_behind =
        m->index < core->directory->index && (m->is_looking || m->look_at <= now);
    return !is_behind && dbr_directory_has_peer(&core->directory->table, 0, &core->self);
}

static void hand_over(struct dbr_group *group, dbr_time now)
{
    uint64_t best = dbr_quorum_next_leader(group, now);
    if (best != 0) {
        (void)dbr_group_transfer(group, best, now);
    }
}

void dbr_group_limits_look(struct dbr_core *core, dbr_time now)
{
    struct dbr_group_commons *commons = &core->groups->commons;
    commons->level_of_members = level_of_members(core);
    bool was_removed = commons->is_removed;
    commons->is_removed = core->membership->is_known && !is_listed(core, &core->self) &&
                          (was_removed || has_place_as_removed(core, now));
    if (commons->is_removed != was_removed) {
        dbr_event_log_unlisted(core);
        dbr_clients_changed(core, now);
    }
    for (struct dbr_group *group = dbr_groups_next(core, core->group);
         group != NULL && (was_removed || commons->is_removed);
         group = dbr_groups_next(core, group)) {
        if (commons->is_removed != was_removed) {
            dbr_group_members_changed(group, now);
        }
        if (commons->is_removed && dbr_group_leads(group)) {
            hand_over(group, now);
        }
    }
}
