/* The state of this node, for people and programs. Health, and the status that contains
 * it, needs measurements from outside the core. */
#include "requests/status.h"

#include "base/hash.h"
#include "consensus/consensus.h"
#include "directory/state.h"
#include "frame/effects.h"
#include "frame/frame.h"
#include "frame/groups.h"
#include "frame/operations.h"
#include "frame/replicas.h"
#include "frame/request.h"
#include "group/status.h"
#include "group/versions/sqlite_builds.h"
#include "health/health.h"
#include "membership/group_view.h"
#include "membership/hubs.h"
#include "membership/learner.h"
#include "membership/membership.h"
#include "messaging/pubsub_link.h"
#include "multi/base58.h"
#include "requests/dht_views.h"
#include "requests/metrics/metrics.h"
#include "requests/views.h"
#include "sql/router.h"
#include "swarm/swarm.h"

static enum debros_role role_in_group(const struct dbr_group *group,
                                      const struct dbr_consensus_status *status)
{
    const struct dbr_server *self = dbr_group_place(group, status);
    enum debros_role role = self == NULL                       ? DEBROS_ROLE_LEARNER
                            : self->role == DBR_SERVER_VOTER   ? DEBROS_ROLE_FOLLOWER
                            : self->role == DBR_SERVER_STANDBY ? DEBROS_ROLE_STANDBY
                                                               : DEBROS_ROLE_LEARNER;
    if (status->role == DBR_CONSENSUS_LEADER) {
        return DEBROS_ROLE_LEADER;
    }
    if (status->role == DBR_CONSENSUS_CANDIDATE && role == DEBROS_ROLE_FOLLOWER) {
        return DEBROS_ROLE_CANDIDATE;
    }
    return role;
}

static void count_places(const struct dbr_core *core,
                         const struct dbr_consensus_status *raft, debros_status *status)
{
    for (size_t i = 0; i < core->membership->members.n; i++) {
        status->members += !core->membership->members.items[i].is_client;
    }
    for (size_t i = 0; i < raft->n_servers; i++) {
        status->voters += raft->servers[i].role == DBR_SERVER_VOTER;
        status->standbys += raft->servers[i].role == DBR_SERVER_STANDBY;
    }
}

/* NULL: out of memory. */
static const char *hub_text(const struct dbr_core *core, struct dbr_arena *arena)
{
    const struct dbr_pubsub_link *link = core->pubsub;
    char text[DBR_PEER_ID_TEXT_SIZE];
    if (link->is_leaf && !dbr_pubsub_has_server(link->machine)) {
        return "";
    }
    return dbr_arena_strdup(
        arena, dbr_peer_id_text(link->is_leaf ? &link->hub : &core->self, text));
}

/* Committed entries after our last one have not changed any database. */
static uint64_t applied_index(const struct dbr_consensus_status *raft,
                              const struct dbr_replica_status *replica)
{
    return replica->applied >= replica->handed_over ? raft->commit_index
                                                    : replica->applied;
}

/* A removed member can still vote, but no leader takes its requests. */
static const char *leader_of(const struct dbr_core *core,
                             const struct dbr_consensus_status *raft)
{
    bool is_cut_off = dbr_group_is_unlisted(core) && raft->role != DBR_CONSENSUS_LEADER;
    return is_cut_off ? "" : raft->leader_address;
}

/* The sizes of the node are the sums over its replicas. False: out of memory. */
static bool add_replica(debros_status *status, debros_replica_status *out,
                        struct dbr_arena *arena, const struct dbr_core *core,
                        const struct dbr_group *group)
{
    struct dbr_consensus_status raft;
    struct dbr_replica_status replica;
    dbr_group_raft_status(group, &raft);
    dbr_group_replica_status(group, &replica);
    const char *leader = leader_of(core, &raft);
    *out = (debros_replica_status){.group = dbr_group_id(group),
                                   .role = role_in_group(group, &raft),
                                   .leader = dbr_arena_strdup(arena, leader),
                                   .term = raft.term,
                                   .commit_index = raft.commit_index,
                                   .applied_index = applied_index(&raft, &replica),
                                   .database_size = replica.database_size};
    status->database_size += replica.database_size;
    status->receiving_bytes += replica.snapshot.in_done;
    status->receiving_total += replica.snapshot.in_total;
    status->sending_bytes += replica.snapshot.out_done;
    status->sending_total += replica.snapshot.out_total;
    return out->leader != NULL;
}

/* A member without a replica of group 0 hears of its leader from others. False: out of
 * memory. */
static bool view_groups(const struct dbr_core *core, struct dbr_arena *arena,
                        debros_status *status)
{
    struct dbr_peer_id leader;
    char text[DBR_PEER_ID_TEXT_SIZE];
    debros_replica_status *all = dbr_arena_calloc(arena, DBR_REPLICAS_MAX, sizeof(*all));
    bool is_whole = all != NULL;
    status->groups = (uint32_t)core->directory->table.n_groups;
    status->replicas = all;
    for (const struct dbr_group *group = dbr_groups_next(core, core->group);
         group != NULL && is_whole; group = dbr_groups_next(core, group)) {
        is_whole = add_replica(status, &all[status->n_replicas++], arena, core, group);
    }
    if (!dbr_group_is_in_group(core->group) && !dbr_group_is_unlisted(core) &&
        dbr_group_find_leader(core, &leader)) {
        status->leader = dbr_arena_strdup(arena, dbr_peer_id_text(&leader, text));
    }
    return is_whole;
}

static int view(const struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    struct dbr_request *request = op->request;
    struct dbr_arena *arena = &request->arena;
    struct dbr_consensus_status raft;
    struct dbr_replica_status replica;
    char cluster[2 * DBR_CLUSTER_ID_SIZE + 1];
    char self[DBR_PEER_ID_TEXT_SIZE];
    debros_status *status = dbr_arena_calloc(arena, 1, sizeof(*status));
    if (status == NULL) {
        return DEBROS_ENOMEM;
    }
    dbr_group_raft_status(core->group, &raft);
    dbr_group_replica_status(core->group, &replica);
    dbr_hex_encode(cluster, dbr_core_cluster(core));
    status->node_id = dbr_arena_strdup(arena, dbr_peer_id_text(&core->self, self));
    status->cluster_id = dbr_arena_strdup(arena, cluster);
    status->leader = dbr_arena_strdup(arena, leader_of(core, &raft));
    status->role = role_in_group(core->group, &raft);
    status->term = raft.term;
    status->commit_index = raft.commit_index;
    status->applied_index = applied_index(&raft, &replica);
    status->peer_count = (uint32_t)dbr_swarm_connected_count(core->swarm);
    status->sqlite_version = dbr_sqlite_version_of(core->config.agent);
    status->database_size = replica.database_size;
    status->uptime_ms = now - core->started;
    status->receiving_bytes = replica.snapshot.in_done;
    status->receiving_total = replica.snapshot.in_total;
    status->sending_bytes = replica.snapshot.out_done;
    status->sending_total = replica.snapshot.out_total;
    status->health = request->health->state;
    status->known_peers = (uint32_t)dbr_view_count_peers(core);
    count_places(core, &raft, status);
    request->node_status = status;
    status->hubs = (uint32_t)dbr_hubs_count(core);
    status->hub = hub_text(core, arena);
    if (status->hub == NULL || !view_groups(core, arena, status) ||
        dbr_dht_view_status(core, arena, status) != 0 ||
        dbr_router_view_leases(status, arena, core->router, &op->caller, now) != 0) {
        return DEBROS_ENOMEM;
    }
    return status->node_id == NULL || status->cluster_id == NULL || status->leader == NULL
               ? DEBROS_ENOMEM
               : 0;
}

/* Health, and the status that contains it, needs measurements from outside the core. One
 * measurement answers all requests that wait. */
static void measure(struct dbr_core *core, struct dbr_operation *op)
{
    op->state = DBR_OPERATION_MEASURING;
    dbr_health_ask_host(core);
}

static void end_wait(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    (void)now;
    op->expire = NULL;
    dbr_operation_set_deadline(core, op, op->request->deadline);
    measure(core, op);
}

static dbr_time answer_due(const struct dbr_core *core, dbr_time now)
{
    uint64_t limit_ms =
        (uint64_t)core->config.election_ms * core->health->limits.contact_elections;
    return dbr_learner_answer_due(core, limit_ms, now);
}

/* Only the answers to its pings tell a learner that no voter hangs. So health waits for
 * them, but for at most half of its time. Probes use the status: it does not. */
void dbr_status_request_run(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    dbr_learner_ping(core, now);
    dbr_time due = answer_due(core, now);
    if (op->request->type == DBR_REQUEST_HEALTH && due != 0 && due >= now &&
        dbr_time_add(due, due - now) < op->deadline) {
        op->state = DBR_OPERATION_PINGING;
        op->expire = end_wait;
        dbr_operation_set_deadline(core, op, dbr_time_add(due, 1));
    } else {
        measure(core, op);
    }
}

void dbr_status_pinged(struct dbr_core *core, dbr_time now)
{
    if (answer_due(core, now) > now) {
        return;
    }
    for (struct dbr_operation *op = core->operations->table; op != NULL;
         op = op->hh.next) {
        if (op->state == DBR_OPERATION_PINGING) {
            end_wait(core, op, now);
        }
    }
}

void dbr_status_measured(struct dbr_core *core, const struct dbr_host *host, dbr_time now)
{
    struct dbr_operation *op;
    struct dbr_operation *tmp;
    core->health->is_measuring = false;
    dbr_metrics_measured(core, host, now);
    HASH_ITER(hh, core->operations->table, op, tmp)
    {
        if (op->state != DBR_OPERATION_MEASURING ||
            op->request->type == DBR_REQUEST_METRICS) {
            continue;
        }
        struct dbr_request *request = op->request;
        int err = dbr_health_view(core, request, &op->caller, host, now);
        if (err == 0 && request->type == DBR_REQUEST_STATUS) {
            err = view(core, op, now);
            request->health = NULL;
        }
        dbr_operation_done(core, op, err, NULL, now);
    }
}
