#include "membership/group_view.h"

#include "access/access.h"
#include "frame/frame.h"
#include "frame/group_table.h"
#include "group/status.h"
#include "membership/learner.h"
#include "membership/membership.h"
#include "membership/removed_voters.h"
#include "swarm/swarm.h"

#define UNLISTED_MS 5000 /* for so long others may not know a new member */

bool dbr_group_knows_voter(const struct dbr_core *core, const struct dbr_peer_id *peer)
{
    for (size_t i = 0; i < core->learner->n_voters; i++) {
        if (dbr_peer_id_equal(&core->learner->voters[i], peer)) {
            return true;
        }
    }
    return false;
}

bool dbr_group_is_unlisted(const struct dbr_core *core)
{
    dbr_time since = core->learner->unlisted_at;
    return core->groups->commons.is_removed ||
           dbr_removed_voters_has(core, &core->self) ||
           (since != 0 && dbr_time_add(since, UNLISTED_MS) <= core->now);
}

bool dbr_group_is_cut_off(const struct dbr_core *core)
{
    return core->config.mode == DBR_CORE_MEMBER && dbr_group_is_unlisted(core) &&
           !dbr_group_leads(core->group);
}

bool dbr_group_is_surely_cut_off(const struct dbr_core *core)
{
    if (!dbr_group_is_cut_off(core)) {
        return false;
    }
    bool by_table =
        core->groups->commons.is_removed || dbr_removed_voters_has(core, &core->self);
    return (by_table && !dbr_group_is_replaying(core)) ||
           (core->learner->unlisted_at != 0 && core->learner->was_unlisted);
}

bool dbr_group_find_leader(const struct dbr_core *core, struct dbr_peer_id *peer)
{
    struct dbr_consensus_status status;
    dbr_group_raft_status(core->group, &status);
    const char *address = status.leader_address;
    if (!dbr_group_is_in_group(core->group) ||
        dbr_peer_id_parse(peer, address, strlen(address)) != 0) {
        *peer = core->learner->leader;
    }
    return !dbr_peer_id_is_none(peer) && dbr_swarm_is_connected(core->swarm, peer);
}

bool dbr_group_reaches_leader(const struct dbr_core *core)
{
    struct dbr_peer_id leader;
    return !dbr_group_is_unlisted(core) &&
           (dbr_group_leads(core->group) || dbr_group_find_leader(core, &leader));
}

/* The applier of a replica delivers each new table with its entry. */
bool dbr_group_has_roles_of(const struct dbr_core *core, uint64_t index)
{
    bool is_applied =
        dbr_group_has_replica(core->group) && dbr_group_applied(core->group) >= index;
    return core->access->is_current && (core->access->index >= index || is_applied);
}

bool dbr_group_is_replaying(const struct dbr_core *core)
{
    struct dbr_consensus_status status;
    dbr_group_raft_status(core->group, &status);
    uint64_t end = core->membership->start_index;
    end = end < status.last_index ? end : status.last_index;
    return dbr_group_has_replica(core->group) &&
           !dbr_members_are_as_new(core, &status, end);
}
