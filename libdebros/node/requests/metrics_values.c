#include "requests/metrics_values.h"

#include "core/frame.h"
#include "core/groups.h"
#include "group/quorum.h"
#include "messaging/pubsub_link.h"

static void collect_group(struct dbr_metrics_values *out, const struct dbr_group *group,
                          dbr_time now)
{
    struct dbr_replica_status replica;
    uint32_t reachable;
    uint32_t voters;
    dbr_group_raft_status(group, &out->raft);
    dbr_group_replica_status(group, &replica);
    dbr_quorum_count(group, &reachable, &voters, now);
    out->group = *dbr_group_stats(group);
    out->staging = *dbr_group_staging_stats(group);
    out->is_leader = out->raft.role == DBR_CONSENSUS_LEADER;
    /* A member outside the group hears no leader and no voter, so no alert should see a
     * 0 for it. */
    bool is_in_group = dbr_group_is_in_group(group);
    out->has_leader = is_in_group ? out->is_leader || out->raft.leader != 0 : UINT64_MAX;
    out->voters = is_in_group ? voters : UINT64_MAX;
    out->voters_reachable = is_in_group ? reachable : UINT64_MAX;
    /* Committed entries after our last one have not changed any database. */
    out->applied_index =
        replica.applied >= replica.handed_over ? out->raft.commit_index : replica.applied;
    out->wal_size = replica.disk->wal;
}

static void collect_requests(struct dbr_metrics_values *out, const struct dbr_core *core)
{
    const struct dbr_sql *sql = dbr_group_sql_view(core->group);
    out->node = *core->stats;
    out->sql = *dbr_sql_stats(sql);
    dbr_request_stats_merge(&out->node.requests, &out->sql.clients);
    dbr_request_stats_merge(&out->node.requests, &out->host.requests);
    out->pending = dbr_core_stats_pending(core) + dbr_sql_stats_pending(sql);
}

void dbr_metrics_values_collect(struct dbr_metrics_values *out,
                                const struct dbr_core *core, const struct dbr_host *host,
                                const struct dbr_caller *caller, dbr_time now)
{
    const struct dbr_pubsub *pubsub = core->pubsub->machine;
    out->core = core;
    out->disk_free = host->disk_free;
    if (host->metrics != NULL) {
        out->host = *host->metrics;
    }
    collect_group(out, core->group, now);
    dbr_groups_count_transfers(core, &out->group, &out->staging);
    collect_requests(out, core);
    out->connections = dbr_swarm_connected_count(core->swarm);
    dbr_swarm_get_stats(core->swarm, &out->swarm);
    if (pubsub != NULL) {
        out->pubsub = *dbr_pubsub_stats(pubsub);
        out->subscriptions = dbr_pubsub_count_subscriptions(pubsub);
    }
    /* The files of a former replica are old. With groups, the host leaves them out. */
    size_t n_sizes = dbr_group_has_replica(core->group) || core->access->has_groups
                         ? out->host.n_namespaces
                         : 0;
    dbr_metrics_namespaces_choose(&out->namespaces, core->access, caller,
                                  out->host.namespaces, n_sizes);
}
