#include "core/replay.h"

#include "consensus/log_op.h"
#include "frame/frame.h"
#include "frame/group_table.h"
#include "frame/replicas.h"
#include "group/status.h"

uint64_t dbr_replay_end(const struct dbr_group *group, const struct dbr_log_state *state)
{
    struct dbr_consensus_status status;
    dbr_group_raft_status(group, &status);
    size_t n = status.role == DBR_CONSENSUS_LEADER ? state->n_entries : 0;
    while (n > 0 && state->entries[n - 1].type != DBR_ENTRY_COMMAND) {
        n--;
    }
    return n > 0 ? state->first_index + n - 1 : 0;
}

uint64_t dbr_core_replay_end(const struct dbr_core *core,
                             const struct dbr_log_state *state)
{
    return dbr_replay_end(core->group, state);
}

bool dbr_core_has_applied(const struct dbr_core *core, uint64_t index)
{
    return dbr_group_applied(core->group) >= index;
}

bool dbr_core_are_replicas_ready(const struct dbr_core *core)
{
    const struct dbr_replica_info *info = NULL;
    for (size_t i = 0; (info = dbr_replicas_at(core, i)) != NULL; i++) {
        const struct dbr_group_slot *slot = dbr_groups_slot(core, info->group);
        if (info->state == DBR_REPLICA_STARTING ||
            (info->state == DBR_REPLICA_RUNNING &&
             (dbr_group_may_lack_system(slot->group) ||
              dbr_group_applied(slot->group) < slot->replay_end))) {
            return false;
        }
    }
    return !dbr_group_may_lack_system(core->group);
}
