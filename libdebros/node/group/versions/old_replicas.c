#include "group/versions/old_replicas.h"

#include <string.h>

#include "cluster/members/members.h"
#include "command/feature_gates.h"
#include "consensus/consensus.h"
#include "group/internal.h"
#include "swarm/swarm.h"

bool dbr_group_is_old_member(const struct dbr_group *group,
                             const struct dbr_peer_id *peer)
{
    const struct dbr_members *members = group->config.members;
    const char *agent = group->config.agent;
    const char *build = agent != NULL ? strstr(agent, " sqlite/") : NULL;
    struct dbr_peer_info info;
    if (build == NULL || dbr_peer_id_equal(peer, &group->config.self)) {
        return false;
    }
    if (dbr_swarm_peer_info(group->config.swarm, peer, &info) && info.agent != NULL &&
        info.agent[0] != '\0') {
        return !dbr_agent_checks_indexes(info.agent) && strstr(info.agent, build) == NULL;
    }
    /* It has been away since this node started. Members have names from 0.9.6 on. */
    const struct dbr_member *member =
        members != NULL ? dbr_members_find(members, peer) : NULL;
    return member == NULL || member->marks.name[0] == '\0';
}

bool dbr_group_has_old_replica(const struct dbr_group *group,
                               const struct dbr_consensus_status *status)
{
    for (size_t i = 0; i < status->n_servers; i++) {
        const struct dbr_server *server = &status->servers[i];
        struct dbr_peer_id peer;
        if (server->role != DBR_SERVER_SPARE &&
            dbr_peer_id_parse(&peer, server->address, strlen(server->address)) == 0 &&
            dbr_group_is_old_member(group, &peer)) {
            return true;
        }
    }
    return false;
}
