/* The values of all metrics at one moment, collected from the parts of the node. */
#ifndef DBR_REQUESTS_METRICS_VALUES_H
#define DBR_REQUESTS_METRICS_VALUES_H

#include <stdint.h>

#include "consensus/consensus.h"
#include "directory/group_health.h"
#include "frame/replicas.h"
#include "frame/stats.h"
#include "group/status.h"
#include "pubsub/stats.h"
#include "requests/metrics/lags.h"
#include "requests/metrics/metrics.h"
#include "requests/metrics/namespaces.h"
#include "sql/activity/stats.h"
#include "swarm/swarm.h"

struct dbr_metrics_replica {
    uint32_t group;
    uint64_t has_leader;
    uint64_t is_leader;
    uint64_t commit_index;
    uint64_t applied_index;
    uint64_t leader_changes;
    uint64_t read_rounds;
    uint64_t lease_reads;
    uint64_t voters;
    uint64_t voters_reachable;
};

/* A number that is UINT64_MAX is not known, and has no sample. */
struct dbr_metrics_values {
    const struct dbr_core *core;
    const debros_health *health;
    struct dbr_consensus_status raft;
    uint64_t has_leader;
    uint64_t is_leader;
    uint64_t applied_index;
    uint64_t voters;
    uint64_t voters_reachable;
    uint64_t disk_free;
    uint64_t disk_reserve;
    uint64_t wal_size;
    uint64_t archived_until;
    uint64_t damaged_pages;
    uint64_t damaged_databases;
    uint64_t pending;
    uint64_t connections;
    uint64_t subscriptions;
    struct dbr_core_stats node; /* with the requests of `sql` and `host` */
    struct dbr_sql_stats sql;
    struct dbr_group_stats group;
    struct dbr_metrics_replica replicas[DBR_REPLICAS_MAX]; /* of the groups above 0 */
    size_t n_replicas;
    struct dbr_group_counts groups;
    struct dbr_staging_stats staging;
    struct dbr_pubsub_stats pubsub;
    struct dbr_swarm_stats swarm;
    struct dbr_host_metrics host;
    struct dbr_metrics_namespaces namespaces;
    struct dbr_lag_ranking consumers;
};

/* `out` is zeroed. It is valid until the next input of the core. */
void dbr_metrics_values_collect(struct dbr_metrics_values *out,
                                const struct dbr_core *core, const struct dbr_host *host,
                                const struct dbr_caller *caller, dbr_time now);
/* How many of host->namespaces count. */
size_t dbr_metrics_count_usage(const struct dbr_core *core,
                               const struct dbr_host_metrics *host);

#endif
