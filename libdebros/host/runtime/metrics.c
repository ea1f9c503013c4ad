#include "runtime/metrics.h"

#include "frame/groups.h"
#include "group/status.h"
#include "os/process.h"
#include "requests/metrics/metrics.h"
#include "runtime/node.h"
#include "store/usage.h"

void dbr_host_metrics_applied(struct dbr_replica_workers *replica,
                              const struct dbr_apply_job *job, uint64_t begin_us)
{
    struct dbr_gauges *gauges = replica->gauges;
    uint64_t now_us = dbr_loop_now_us();
    if (job->type == DBR_APPLY_ENTRIES || job->type == DBR_APPLY_EXECUTE) {
        dbr_mutex_lock(&gauges->lock);
        dbr_histogram_add(&gauges->applies, now_us - begin_us);
        dbr_mutex_unlock(&gauges->lock);
    }
    if (now_us >= gauges->sizes_at_us && job->status == 0) {
        gauges->sizes_at_us = now_us + DBR_METRICS_SIZES_US;
        dbr_store_note_usage(replica->store);
    }
}

/* A replica can have old files: of a namespace that has moved, or from the time before it
 * lost its place. */
static void drop_old_sizes(struct dbr_buf *sizes, size_t from, const debros_node *node,
                           uint32_t id)
{
    const struct dbr_access *access = dbr_core_access(node->core);
    const struct dbr_group *group = dbr_groups_find(node->core, id);
    struct dbr_ns_usage *all = (void *)sizes->data;
    size_t n = from / sizeof(*all);
    if (!access->has_groups) {
        return;
    }
    bool serves = group != NULL && dbr_group_has_replica(group);
    for (size_t i = n; serves && i < sizes->len / sizeof(*all); i++) {
        if (dbr_access_group(access, dbr_bytes_str(all[i].ns)) == id) {
            all[n++] = all[i];
        }
    }
    sizes->len = n * sizeof(*all);
}

static void read_replica(struct dbr_host_metrics *out, struct dbr_buf *sizes,
                         struct dbr_replica_workers *replica)
{
    dbr_mutex_lock(&replica->gauges->lock);
    dbr_histogram_merge(&out->log_flush, &replica->gauges->flushes);
    dbr_histogram_merge(&out->apply, &replica->gauges->applies);
    dbr_mutex_unlock(&replica->gauges->lock);
    if (replica->store == NULL) {
        return;
    }
    if (dbr_worker_is_idle(replica->worker[DBR_JOB_APPLY])) {
        dbr_store_note_usage(replica->store);
    }
    dbr_store_list_usage(sizes, replica->store);
}

static void read_threads(struct dbr_host_metrics *out, debros_node *node)
{
    dbr_mutex_lock(&node->gauges.lock);
    out->requests = node->gauges.refused;
    dbr_mutex_unlock(&node->gauges.lock);
    dbr_mutex_lock(&node->completion.lock);
    out->dropped_messages = node->completion.feeds.dropped_messages;
    dbr_mutex_unlock(&node->completion.lock);
    out->loop_lag = *dbr_loop_lags(node->loop);
    dbr_local_reads_count(&out->requests, &node->local_reads);
}

/* The start time is computed from two clocks. It must not change, or alerts would take
 * this for a restart. */
static void read_process(struct dbr_process_usage *out, struct dbr_gauges *gauges)
{
    dbr_process_usage_read(out);
    if (gauges->process_start_us == 0 || gauges->process_start_us == UINT64_MAX) {
        gauges->process_start_us = out->start_us;
    }
    out->start_us = gauges->process_start_us;
}

void dbr_host_metrics_measure(debros_node *node, const struct dbr_host *host,
                              dbr_time now)
{
    struct dbr_host whole = *host;
    struct dbr_host_metrics metrics = {0};
    struct dbr_buf sizes = {0};
    for (size_t i = 0; i < dbr_workers_count(node); i++) {
        size_t from = sizes.len;
        read_replica(&metrics, &sizes, dbr_workers_at(node, i));
        drop_old_sizes(&sizes, from, node, atomic_load(&dbr_workers_at(node, i)->group));
    }
    metrics.namespaces = (const void *)sizes.data;
    metrics.n_namespaces = sizes.len / sizeof(*metrics.namespaces);
    read_threads(&metrics, node);
    read_process(&metrics.process, &node->gauges);
    whole.metrics = &metrics;
    dbr_core_measured(node->core, &whole, now);
    dbr_buf_finish(&sizes);
}
