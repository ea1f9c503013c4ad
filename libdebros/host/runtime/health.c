#include "runtime/health.h"

#include "base/detail.h"
#include "base/exhaustion.h"
#include "requests/metrics/metrics.h"
#include "runtime/disks.h"
#include "runtime/metrics.h"
#include "runtime/node.h"

void dbr_gauges_init(struct dbr_gauges *gauges)
{
    dbr_mutex_init(&gauges->lock);
}

void dbr_gauges_finish(struct dbr_gauges *gauges)
{
    dbr_mutex_finish(&gauges->lock);
}

void dbr_gauges_flush_begins(struct dbr_gauges *gauges)
{
    dbr_mutex_lock(&gauges->lock);
    gauges->flush_since_us = dbr_loop_now_us();
    dbr_mutex_unlock(&gauges->lock);
}

void dbr_gauges_flush_ended(struct dbr_gauges *gauges, int status)
{
    uint64_t now_us = dbr_loop_now_us();
    dbr_time now = dbr_loop_now();
    dbr_mutex_lock(&gauges->lock);
    if (status == 0) {
        dbr_window_add(&gauges->flush, now_us - gauges->flush_since_us, now);
        dbr_histogram_add(&gauges->flushes, now_us - gauges->flush_since_us);
        gauges->short_since = 0;
    } else if (dbr_is_exhaustion(status)) {
        gauges->short_since = gauges->short_since == 0 ? now : gauges->short_since;
        gauges->short_of = status;
    }
    gauges->flush_since_us = 0;
    dbr_mutex_unlock(&gauges->lock);
}

void dbr_gauges_applied(struct dbr_gauges *gauges, int status, const char *detail)
{
    dbr_mutex_lock(&gauges->lock);
    if (status == 0) {
        gauges->apply_since = 0;
    } else {
        dbr_time since = gauges->apply_since;
        gauges->apply_since = since != 0 ? since : dbr_loop_now();
        dbr_detail_set(&gauges->apply_detail, status, "%s", detail);
    }
    dbr_mutex_unlock(&gauges->lock);
}

void dbr_gauges_end_waits(struct dbr_gauges *gauges)
{
    dbr_mutex_lock(&gauges->lock);
    gauges->short_since = gauges->apply_since = 0;
    dbr_mutex_unlock(&gauges->lock);
}

static uint64_t larger(uint64_t a, uint64_t b)
{
    return a > b ? a : b;
}

/* At least 1, because 0 means that nothing waits. */
static uint64_t waited(dbr_time since, dbr_time now)
{
    return since == 0 ? 0 : now > since ? now - since : 1;
}

/* `host` keeps the worst values of all replicas. */
static void read_gauges(struct dbr_gauges *gauges, struct dbr_host *host,
                        debros_detail *apply_detail, dbr_time now)
{
    uint64_t now_us = dbr_loop_now_us();
    dbr_mutex_lock(&gauges->lock);
    uint64_t since = gauges->flush_since_us;
    host->flush_p99_us =
        larger(host->flush_p99_us, dbr_window_percentile(&gauges->flush, 99, now));
    host->flush_running_us =
        larger(host->flush_running_us, since != 0 && now_us > since ? now_us - since : 0);
    if (waited(gauges->short_since, now) >= host->log_waits_ms) {
        host->log_waits_ms = waited(gauges->short_since, now);
        host->log_short_of = gauges->short_of;
    }
    if (waited(gauges->apply_since, now) >= host->apply_waits_ms) {
        host->apply_waits_ms = waited(gauges->apply_since, now);
        *apply_detail = gauges->apply_detail;
    }
    dbr_mutex_unlock(&gauges->lock);
    host->apply_detail = apply_detail->text;
}

/* `host` gets the disk that is nearest to its reserve. */
static void measure_disks(debros_node *node, struct dbr_host *host)
{
    struct dbr_data_disk disks[DBR_DATA_DISKS_MAX];
    size_t n = node->fs == NULL
                   ? 0
                   : dbr_data_disks(disks, node->fs, node->config.c.disk_reserve);
    host->disk_free = UINT64_MAX;
    for (size_t i = 0; i < n; i++) {
        const struct dbr_data_disk *disk = &disks[i];
        if (i == 0 ||
            disk->space.free + host->disk_reserve < host->disk_free + disk->reserve) {
            host->disk_free = disk->space.free;
            host->disk_reserve = disk->reserve;
            host->disk_part = disk->part;
        }
    }
}

void dbr_health_measure(debros_node *node)
{
    struct dbr_host host = {.folder = node->fs != NULL ? node->fs->root : "",
                            .max_pending = node->config.c.max_pending};
    debros_detail apply_detail;
    debros_detail backup_detail;
    dbr_time now = dbr_node_now(node);
    host.lacks_memory_limit = node->store != NULL && !dbr_store_counts_memory();
    host.loop_lag_us = dbr_window_max(dbr_loop_lag(node->loop), now);
    read_gauges(&node->gauges, &host, &apply_detail, now);
    for (size_t i = 1; i < dbr_workers_count(node); i++) {
        read_gauges(dbr_workers_at(node, i)->gauges, &host, &apply_detail, now);
    }
    dbr_backup_schedule_measure(&node->backup_schedule, &host, &backup_detail, now);
    measure_disks(node, &host);
    dbr_mutex_lock(&node->completion.lock);
    host.pending = (uint32_t)node->completion.pending;
    dbr_mutex_unlock(&node->completion.lock);
    if (node->store != NULL) {
        host.is_displaced = dbr_fs_is_displaced(node->fs);
        dbr_next_start_measure(node, &host, now);
        dbr_store_view_pools(host.pools, node->store, dbr_core_access(node->core));
    }
    if (dbr_metrics_are_wanted(node->core)) {
        dbr_host_metrics_measure(node, &host, now);
    } else {
        dbr_core_measured(node->core, &host, now);
    }
}
