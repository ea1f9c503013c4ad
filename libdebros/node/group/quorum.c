#include "group/quorum.h"

#include <string.h>

#include "cluster/members/members.h"
#include "consensus/consensus.h"
#include "consensus/lag.h"
#include "group/internal.h"
#include "group/raft_link.h"
#include "group/status.h"
#include "swarm/swarm.h"

/* Election timeouts without a leader; by then every voter has asked for votes. */
#define SILENT_ELECTIONS 3u

/* How long a voter may be silent. A leader hears every voter with each heartbeat, and
 * without a leader every voter is heard with each election. Other nodes hear only the
 * leader. A leader that has stepped down keeps its view until it knows another one. */
static uint64_t patience(const struct dbr_group *group,
                         const struct dbr_consensus_status *status, dbr_time now)
{
    uint64_t election_ms = group->config.election_ms;
    dbr_time lost_at =
        dbr_time_add(group->raft.leader_heard_at, SILENT_ELECTIONS * election_ms);
    if (status->role == DBR_CONSENSUS_LEADER) {
        return election_ms;
    }
    if (lost_at < now) {
        return SILENT_ELECTIONS * election_ms;
    }
    return group->raft.has_led && status->leader == 0 ? election_ms : DBR_TIME_NEVER;
}

/* A connection that is open but silent does not count. */
bool dbr_quorum_reaches(const struct dbr_group *group,
                        const struct dbr_consensus_status *status,
                        const struct dbr_server *server, dbr_time now)
{
    struct dbr_peer_id peer;
    if (server->id == group->server) {
        return true;
    }
    if (dbr_peer_id_parse(&peer, server->address, strlen(server->address)) != 0 ||
        !dbr_swarm_is_connected(group->config.swarm, &peer)) {
        return false;
    }
    return dbr_time_add(dbr_group_heard_at(group, server->id),
                        patience(group, status, now)) >= now;
}

bool dbr_quorum_is_current(const struct dbr_group *group,
                           const struct dbr_consensus_status *status, uint64_t server)
{
    uint64_t match = dbr_consensus_match_index(group->consensus, server);
    return server == group->server ||
           (match != 0 && match + DBR_VOTERS_LAG_MAX >= status->last_index &&
            !dbr_lag_needs_snapshot(group->consensus, server));
}

bool dbr_quorum_is_proven(const struct dbr_group *group,
                          const struct dbr_consensus_status *status,
                          const struct dbr_server *server, dbr_time now)
{
    uint64_t match = dbr_consensus_match_index(group->consensus, server->id);
    return server->id == group->server ||
           (dbr_quorum_reaches(group, status, server, now) &&
            dbr_quorum_is_current(group, status, server->id) &&
            match >= group->config.access->index &&
            !dbr_repair_is_worse(group, server->id));
}

bool dbr_quorum_may_lead(const struct dbr_group *group, const struct dbr_server *server)
{
    const struct dbr_members *members = group->config.members;
    struct dbr_peer_id peer;
    return server->role == DBR_SERVER_VOTER &&
           dbr_peer_id_parse(&peer, server->address, strlen(server->address)) == 0 &&
           (members == NULL || members->n == 0 ||
            dbr_members_find(members, &peer) != NULL);
}

uint64_t dbr_quorum_next_leader(const struct dbr_group *group, dbr_time now)
{
    struct dbr_consensus_status status;
    uint64_t best = 0;
    uint64_t most = 0;
    dbr_consensus_status(group->consensus, &status);
    for (size_t i = 0; i < status.n_servers; i++) {
        const struct dbr_server *server = &status.servers[i];
        uint64_t match = dbr_consensus_match_index(group->consensus, server->id);
        if (server->id != group->server && match > most &&
            dbr_quorum_may_lead(group, server) &&
            !dbr_consensus_room_of(group->consensus, server->id).is_denied &&
            dbr_quorum_reaches(group, &status, server, now)) {
            best = server->id;
            most = match;
        }
    }
    return best;
}

void dbr_quorum_count(const struct dbr_group *group, uint32_t *reachable,
                      uint32_t *voters, dbr_time now)
{
    struct dbr_consensus_status status;
    *reachable = *voters = 0;
    if (group->consensus == NULL || !dbr_group_is_in_group(group)) {
        return;
    }
    dbr_consensus_status(group->consensus, &status);
    for (size_t i = 0; i < status.n_servers; i++) {
        if (status.servers[i].role == DBR_SERVER_VOTER) {
            *voters += 1;
            *reachable += dbr_quorum_reaches(group, &status, &status.servers[i], now);
        }
    }
}

/* 0: all are committed. A follower's own commit index can be far behind. */
static uint64_t first_waiting(const struct dbr_group *group)
{
    struct dbr_consensus_status status;
    dbr_consensus_status(group->consensus, &status);
    uint64_t committed = status.commit_index > status.leader_commit
                             ? status.commit_index
                             : status.leader_commit;
    return committed < status.last_index ? committed + 1 : 0;
}

/* Entries are on a slow line to a voter, or this node would not hear of their commit. */
static bool is_network_slow(const struct dbr_group *group, dbr_time now)
{
    struct dbr_consensus_status status;
    dbr_consensus_status(group->consensus, &status);
    for (const struct dbr_raft_link *link = group->raft.links; link != NULL;
         link = link->hh.next) {
        const struct dbr_server *server = dbr_group_find(&status, link->server);
        if (link->is_congested && server != NULL && server->role == DBR_SERVER_VOTER) {
            return true;
        }
    }
    return status.role != DBR_CONSENSUS_LEADER &&
           dbr_time_add(group->raft.leader_heard_at, group->config.election_ms) < now;
}

void dbr_quorum_look(struct dbr_group *group, dbr_time now)
{
    uint64_t index = first_waiting(group);
    if (index != group->raft.waiting_index ||
        (index != 0 && is_network_slow(group, now))) {
        group->raft.waiting_index = index;
        group->raft.waits_since = now;
    }
    struct dbr_quorum_faults faults = dbr_quorum_faults(group, now);
    group->news.has_new_faults |= !dbr_quorum_faults_equal(faults, group->raft.faults);
    group->raft.faults = faults;
}

static bool is_stuck(const struct dbr_group *group, dbr_time now)
{
    return group->raft.waiting_index != 0 &&
           dbr_time_add(group->raft.waits_since, DBR_QUORUM_STUCK_MS) <= now &&
           first_waiting(group) == group->raft.waiting_index;
}

struct dbr_quorum_faults dbr_quorum_faults(const struct dbr_group *group, dbr_time now)
{
    if (group->consensus == NULL || !dbr_group_is_in_group(group)) {
        return (struct dbr_quorum_faults){0};
    }
    return (struct dbr_quorum_faults){
        .n_weak = dbr_consensus_lagging_voters(group->consensus),
        .is_stuck = is_stuck(group, now),
        .lacks_logs = dbr_consensus_lacks_logs(group->consensus)};
}

struct dbr_quorum_faults dbr_quorum_last_faults(const struct dbr_group *group)
{
    return dbr_group_is_in_group(group) ? group->raft.faults
                                        : (struct dbr_quorum_faults){0};
}
