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

static bool helps(const struct dbr_core *core, const struct dbr_consensus_status *status,
                  const struct dbr_peer_id *peer)
{
    return dbr_agent_relays(dbr_group_peer_agent(core->group, peer)) ||
           (dbr_swarm_is_connected(core->swarm, peer) && votes(core, status, peer));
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
        } else if (!member->is_client && helps(core, &status, &member->peer)) {
            out.n_direct++;
            out.direct = member->peer;
        }
    }
    return out;
}
