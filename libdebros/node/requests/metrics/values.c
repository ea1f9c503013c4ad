#include "requests/metrics/values.h"

#include "frame/frame.h"
#include "frame/groups.h"
#include "group/quorum.h"
#include "health/host.h"
#include "messaging/pubsub_link.h"

/* Adds the size of its WALs and its damage to `out`. */
static struct dbr_metrics_replica collect_replica(struct dbr_metrics_values *out,
                                                  const struct dbr_group *group,
                                                  dbr_time now)
{
    struct dbr_consensus_status raft;
    struct dbr_replica_status replica;
    uint32_t reachable;
    uint32_t voters;
    dbr_group_raft_status(group, &raft);
    dbr_group_replica_status(group, &replica);
    dbr_quorum_count(group, &reachable, &voters, now);
    out->wal_size += replica.disk->wal;
    out->damaged_pages += replica.damage->n_pages;
    out->damaged_databases += replica.damage->n_differing;
    bool leads = raft.role == DBR_CONSENSUS_LEADER;
    /* A member outside the group hears no leader and no voter, so no alert should see a
     * 0 for it. */
    bool is_in_group = dbr_group_is_in_group(group);
    return (struct dbr_metrics_replica){
        .group = dbr_group_id(group),
        .has_leader = is_in_group ? leads || raft.leader != 0 : UINT64_MAX,
        .is_leader = leads,
        .commit_index = raft.commit_index,
        /* Committed entries after our last one have not changed any database. */
        .applied_index =
            replica.applied >= replica.handed_over ? raft.commit_index : replica.applied,
        .leader_changes = dbr_group_stats(group)->leader_changes,
        .read_rounds = raft.read_rounds,
        .lease_reads = raft.lease_reads,
        .voters = is_in_group ? voters : UINT64_MAX,
        .voters_reachable = is_in_group ? reachable : UINT64_MAX};
}

static void collect_groups(struct dbr_metrics_values *out, const struct dbr_core *core,
                           dbr_time now)
{
    const struct dbr_metrics_replica first = collect_replica(out, core->group, now);
    dbr_group_raft_status(core->group, &out->raft);
    out->group = *dbr_group_stats(core->group);
    out->staging = *dbr_group_staging_stats(core->group);
    out->is_leader = first.is_leader;
    out->has_leader = first.has_leader;
    out->voters = first.voters;
    out->voters_reachable = first.voters_reachable;
    out->applied_index = first.applied_index;
    for (const struct dbr_group *group = dbr_groups_next(core, core->group);
         group != NULL; group = dbr_groups_next(core, group)) {
        out->replicas[out->n_replicas++] = collect_replica(out, group, now);
    }
    if (core->access->has_groups) {
        out->groups = dbr_group_health_count(core, now);
    }
}

static void collect_requests(struct dbr_metrics_values *out, const struct dbr_core *core)
{
    out->node = *core->stats;
    out->sql = *dbr_router_stats(core->router);
    dbr_request_stats_merge(&out->node.requests, &out->sql.clients);
    dbr_request_stats_merge(&out->node.requests, &out->host.requests);
    out->pending = dbr_core_stats_pending(core) + dbr_router_stats_pending(core->router);
}

void dbr_metrics_values_collect(struct dbr_metrics_values *out,
                                const struct dbr_core *core, const struct dbr_host *host,
                                const struct dbr_caller *caller, dbr_time now)
{
    const struct dbr_pubsub *pubsub = core->pubsub->machine;
    uint64_t archived_until = core->access->archived_until;
    out->archived_until = archived_until != 0 ? archived_until : UINT64_MAX;
    out->core = core;
    out->disk_free = host->disk_free;
    out->disk_reserve = host->disk_reserve;
    if (host->metrics != NULL) {
        out->host = *host->metrics;
    }
    collect_groups(out, core, now);
    dbr_groups_count_transfers(core, &out->group, &out->staging);
    collect_requests(out, core);
    out->connections = dbr_swarm_connected_count(core->swarm);
    dbr_swarm_get_stats(core->swarm, &out->swarm);
    if (pubsub != NULL) {
        out->pubsub = *dbr_pubsub_stats(pubsub);
        out->subscriptions = dbr_pubsub_count_subscriptions(pubsub);
    }
    dbr_metrics_namespaces_choose(&out->namespaces, core->access, caller,
                                  out->host.namespaces,
                                  dbr_metrics_count_usage(core, &out->host));
    dbr_lags_choose(&out->consumers, core, caller);
}

/* The files of a former replica are old. With groups, the host leaves them out. */
size_t dbr_metrics_count_usage(const struct dbr_core *core,
                               const struct dbr_host_metrics *host)
{
    bool is_current = dbr_group_has_replica(core->group) || core->access->has_groups;
    return is_current ? host->n_namespaces : 0;
}
