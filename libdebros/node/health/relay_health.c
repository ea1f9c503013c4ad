#include "health/relay_health.h"

#include "cluster/server_id.h"
#include "command/types.h"
#include "frame/frame.h"
#include "group/status.h"
#include "membership/group_view.h"
#include "membership/membership.h"
#include "swarm/swarm.h"

static bool votes(const struct dbr_core *core, const struct dbr_consensus_status *status,
                  const struct dbr_peer_id *peer)
{
    const struct dbr_server *server = dbr_group_find(status, dbr_server_id(peer));
    return dbr_group_is_in_group(core->group)
               ? server != NULL && server->role == DBR_SERVER_VOTER
               : dbr_group_knows_voter(core, peer);
}

static bool is_direct(const struct dbr_core *core,
                      const struct dbr_consensus_status *status,
                      const struct dbr_member *member)
{
    const struct dbr_peer_id *peer = &member->peer;
    return member->marks.reach == DBR_REACH_DIRECT && !member->is_client &&
           (dbr_agent_relays(dbr_group_peer_agent(core->group, peer)) ||
            (dbr_swarm_is_connected(core->swarm, peer) && votes(core, status, peer)));
}

bool dbr_relay_health_is_direct(const struct dbr_core *core,
                                const struct dbr_peer_id *peer)
{
    const struct dbr_member *member = dbr_members_find(&core->membership->members, peer);
    struct dbr_consensus_status status;
    dbr_group_raft_status(core->group, &status);
    return member != NULL && is_direct(core, &status, member);
}

struct dbr_relay_health dbr_relay_health(const struct dbr_core *core)
{
    const struct dbr_members *members = &core->membership->members;
    struct dbr_relay_health out = {0};
    struct dbr_consensus_status status;
    dbr_group_raft_status(core->group, &status);
    for (size_t i = 0; i < members->n; i++) {
        const struct dbr_member *member = &members->items[i];
        if (member->marks.reach != DBR_REACH_DIRECT) {
            out.n_relayed++;
            out.n_relayed_voters += votes(core, &status, &member->peer);
        } else if (is_direct(core, &status, member)) {
            out.n_direct++;
            out.direct = member->peer;
        }
    }
    return out;
}
