#include "group/versions/old_replicas.h"

#include <string.h>

#include "cluster/members/members.h"
#include "command/feature_gates.h"
#include "consensus/consensus.h"
#include "group/internal.h"
#include "swarm/swarm.h"

static const char *own_build(const struct dbr_group *group)
{
    return group->config.agent != NULL ? strstr(group->config.agent, " sqlite/") : NULL;
}

bool dbr_group_is_old_member(const struct dbr_group *group,
                             const struct dbr_peer_id *peer)
{
    const struct dbr_members *members = group->config.members;
    const char *build = own_build(group);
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

/* It has said so itself. Its SQLite may be ours. */
static bool uses_any_index(const struct dbr_group *group, const struct dbr_peer_id *peer)
{
    struct dbr_peer_info info = {.agent = group->config.agent};
    return (dbr_peer_id_equal(peer, &group->config.self) ||
            dbr_swarm_peer_info(group->config.swarm, peer, &info)) &&
           info.agent != NULL && info.agent[0] != '\0' &&
           !dbr_agent_checks_indexes(info.agent);
}

static bool has_files(struct dbr_peer_id *out, const struct dbr_server *server)
{
    return server->role != DBR_SERVER_SPARE &&
           dbr_peer_id_parse(out, server->address, strlen(server->address)) == 0;
}

bool dbr_group_could_mislead(const struct dbr_group *group,
                             const struct dbr_consensus_status *status,
                             const struct dbr_peer_id *peer)
{
    bool is_old = dbr_group_is_old_member(group, peer);
    if (!is_old && (own_build(group) == NULL || !uses_any_index(group, peer))) {
        return false;
    }
    for (size_t i = 0; i < status->n_servers; i++) {
        struct dbr_peer_id holder;
        if (has_files(&holder, &status->servers[i]) && uses_any_index(group, &holder) &&
            (!is_old || dbr_group_is_old_member(group, &holder))) {
            return false;
        }
    }
    return true;
}

bool dbr_group_has_old_replica(const struct dbr_group *group,
                               const struct dbr_consensus_status *status)
{
    for (size_t i = 0; i < status->n_servers; i++) {
        struct dbr_peer_id peer;
        if (has_files(&peer, &status->servers[i]) &&
            dbr_group_is_old_member(group, &peer)) {
            return true;
        }
    }
    return false;
}
