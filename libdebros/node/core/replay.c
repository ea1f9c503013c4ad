#include "core/replay.h"

#include "consensus/log_op.h"
#include "core/frame.h"
#include "group/status.h"

uint64_t dbr_core_replay_end(const struct dbr_core *core,
                             const struct dbr_log_state *state)
{
    struct dbr_consensus_status status;
    dbr_group_raft_status(core->group, &status);
    size_t n = status.role == DBR_CONSENSUS_LEADER ? state->n_entries : 0;
    while (n > 0 && state->entries[n - 1].type != DBR_ENTRY_COMMAND) {
        n--;
    }
    return n > 0 ? state->first_index + n - 1 : 0;
}

bool dbr_core_has_applied(const struct dbr_core *core, uint64_t index)
{
    return dbr_group_applied(core->group) >= index;
}
