#include "membership/group_peers.h"

#include "cluster/directory.h"
#include "frame/frame.h"
#include "frame/groups.h"
#include "frame/protocols.h"
#include "group/status.h"
#include "membership/membership.h"
#include "membership/tenants.h"
#include "swarm/swarm.h"

bool dbr_group_peers_has(const struct dbr_group_peers *group_peers,
                         const struct dbr_peer_id *peer)
{
    for (size_t i = 0; i < group_peers->n; i++) {
        if (dbr_peer_id_equal(&group_peers->peers[i], peer)) {
            return true;
        }
    }
    return false;
}

static void add(struct dbr_group_peers *out, const struct dbr_core *core,
                const struct dbr_peer_id *peer)
{
    if (out->n < DBR_GROUP_PEERS_MAX && !dbr_peer_id_equal(peer, &core->self) &&
        !dbr_group_peers_has(out, peer)) {
        out->peers[out->n++] = *peer;
    }
}

static bool is_listed(const struct dbr_core *core, const struct dbr_peer_id *peer)
{
    const struct dbr_member *member = dbr_members_find(&core->membership->members, peer);
    return member != NULL && !member->is_client;
}

static void add_assignments(struct dbr_group_peers *out, const struct dbr_core *core)
{
    const struct dbr_directory *table = core->membership->directory;
    bool has_group_0 = table->n_assignments > 0 && dbr_group_has_replica(core->group);
    for (size_t i = 0; i < table->n_assignments; i++) {
        const struct dbr_assignment *assignment = &table->assignments[i];
        if (!dbr_assignment_is_live(assignment)) {
            continue;
        }
        bool is_removed = !is_listed(core, &assignment->peer);
        out->has_removed = out->has_removed || is_removed;
        if ((is_removed && has_group_0) ||
            dbr_groups_find(core, assignment->group) != NULL) {
            add(out, core, &assignment->peer);
        }
    }
}

/* Without a leader of group 0, the log of a group can be newer than the tables here. */
static bool may_be_newer(const struct dbr_core *core, uint64_t replica)
{
    const struct dbr_directory *table = core->membership->directory;
    struct dbr_consensus_status status;
    dbr_group_raft_status(core->group, &status);
    bool has_leader = dbr_group_has_replica(core->group) ? status.leader != 0
                                                         : core->membership->is_fed;
    return table->n_assignments == 0 ||
           (!has_leader && replica > table->assignments[table->n_assignments - 1].number);
}

static void add_servers(struct dbr_group_peers *out, const struct dbr_core *core,
                        const struct dbr_group *group)
{
    struct dbr_consensus_status status;
    dbr_group_raft_status(group, &status);
    for (size_t i = 0; i < status.n_servers; i++) {
        const char *address = status.servers[i].address;
        struct dbr_peer_id peer;
        if (dbr_peer_id_parse(&peer, address, strlen(address)) == 0 &&
            (is_listed(core, &peer) || may_be_newer(core, status.servers[i].id))) {
            add(out, core, &peer);
        }
    }
}

void dbr_group_peers_list(struct dbr_group_peers *out, const struct dbr_core *core)
{
    out->n = 0;
    out->has_removed = false;
    for (size_t i = 0; i < dbr_introductions_count(core); i++) {
        add(out, core, &core->membership->introductions.peers[i]);
    }
    for (const struct dbr_group *group = dbr_groups_next(core, core->group);
         group != NULL; group = dbr_groups_next(core, group)) {
        add_servers(out, core, group);
    }
    add_assignments(out, core);
    for (size_t i = 0; i < core->membership->removed_voters.n; i++) {
        add(out, core, &core->membership->removed_voters.items[i].peer);
    }
}

void dbr_group_peers_keep(struct dbr_core *core,
                          const struct dbr_group_peers *group_peers, dbr_time now)
{
    core->membership->has_removed = group_peers->has_removed;
    for (size_t i = 0; i < group_peers->n; i++) {
        const struct dbr_peer_id *peer = &group_peers->peers[i];
        dbr_swarm_set_class(core->swarm, peer, DBR_PEER_MEMBER, now);
        dbr_swarm_keep(core->swarm, peer, true, now);
        if (dbr_tenants_only_leaves(core, peer)) {
            dbr_swarm_reset_all(core->swarm, peer, DBR_PROTOCOL_PUBSUB, now);
        }
    }
}
