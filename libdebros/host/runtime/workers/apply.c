/* Applies log entries to the databases, on a separate thread or, when that is faster, on
 * the node thread. */
#include "base/exhaustion.h"
#include "command/tx.h"
#include "runtime/metrics.h"
#include "runtime/node.h"
#include "runtime/workers/workers.h"

/* ---- Jobs ------------------------------------------------------------------------ */

struct dbr_apply_job *dbr_workers_merge(struct dbr_apply_job *jobs)
{
    struct dbr_apply_job *last = jobs;
    struct dbr_apply_entry **end = &jobs->entries;
    for (size_t n = 1; n < DBR_WORKERS_MAX_MERGE && last->next != NULL; n++) {
        if (last->type != DBR_APPLY_ENTRIES || last->next->type != DBR_APPLY_ENTRIES) {
            break;
        }
        last = last->next;
        while (*end != NULL) {
            end = &(*end)->next;
        }
        *end = last->entries;
        last->entries = NULL;
    }
    return last;
}

void dbr_workers_split(struct dbr_apply_job *first, struct dbr_apply_job *last)
{
    for (struct dbr_apply_job *job = first; job != last;) {
        job = job->next;
        dbr_assert(first->type == DBR_APPLY_ENTRIES && job->type == DBR_APPLY_ENTRIES);
        dbr_assert(job->entries == NULL);
        job->status = first->status;
        job->detail = first->detail;
        job->report = first->report;
        /* The first job alone tells these, and owns the lists. */
        job->report.changes_from = 0;
        job->report.is_partial = job->report.needs_step = job->report.tells_full = false;
        job->report.full = NULL;
        job->report.ended_stages = NULL;
    }
}

/* Bytes of one job. */
static size_t count_bytes(const struct dbr_apply_job *job)
{
    size_t bytes = dbr_apply_job_is_write(job) ? job->write.batch.size : 0;
    for (const struct dbr_apply_entry *e = dbr_apply_job_entries(job); e != NULL;
         e = e->next) {
        bytes += e->data.len;
    }
    return bytes;
}

/* Whether all jobs have few entries with few bytes. */
static bool are_small_jobs(const struct dbr_apply_job *job, size_t limit)
{
    size_t bytes = 0;
    for (; job != NULL && bytes <= limit; job = job->next) {
        if (job->type != DBR_APPLY_ENTRIES && job->type != DBR_APPLY_EXECUTE) {
            return false;
        }
        bytes += count_bytes(job);
    }
    return bytes <= limit;
}

static bool is_wanted(const struct dbr_apply_job *job)
{
    const struct dbr_apply_entry *e = dbr_apply_job_entries(job);
    while (e != NULL && !e->wanted) {
        e = e->next;
    }
    return job->type != DBR_APPLY_ENTRIES || e != NULL;
}

/* Whether it is one call or the commit of an interactive transaction. */
static bool is_step(const struct dbr_apply_job *job)
{
    if (job->type != DBR_APPLY_EXECUTE || job->write.batch.entry.n_transactions != 1) {
        return false;
    }
    return dbr_tx_step_of(job->write.batch.entry.transactions->statements) != DBR_TX_NONE;
}

/* ---- The thread ------------------------------------------------------------------ */

static void apply_once(struct dbr_replica_workers *replica, struct dbr_apply_job *job)
{
    dbr_store_apply(replica->store, job);
    if (job->type == DBR_APPLY_ENTRIES || job->type == DBR_APPLY_RESTORE) {
        dbr_gauges_applied(replica->gauges, job->status, job->detail.text);
    }
}

/* A large statement may run for long before it finds that a resource is missing. So the
 * pause grows with that time, to leave the processor to others. */
static uint32_t pause_after(uint64_t took_us)
{
    uint64_t ms = took_us / 1000;
    return ms < DBR_WORKERS_RETRY_MS       ? DBR_WORKERS_RETRY_MS
           : ms < DBR_WORKERS_RETRY_MAX_MS ? (uint32_t)ms
                                           : DBR_WORKERS_RETRY_MAX_MS;
}

/* Repeats the job until no resource is missing; results of entries that were applied
 * stay. An entry is committed, so this member must not skip it while others apply it.
 * False: the node ends first, and the next start applies the entry. */
static bool apply_one(struct dbr_replica_workers *replica, struct dbr_worker *worker,
                      struct dbr_apply_job *job)
{
    /* The log will ask for a checkpoint again. */
    bool waits = job->type == DBR_APPLY_ENTRIES || job->type == DBR_APPLY_RESTORE;
    uint64_t begin = dbr_loop_now_us();
    apply_once(replica, job);
    while (waits && dbr_is_exhaustion(job->status)) {
        if (atomic_exchange(&replica->apply_short_of, job->status) != job->status) {
            dbr_log(&replica->node->logger, DEBROS_LOG_ERROR, DBR_WORKERS_MODULE,
                    job->status == DEBROS_ENOSPC
                        ? "%s: writes wait until there is room"
                        : "%s: writes wait, and the node tries again",
                    job->detail.text);
        }
        if (!dbr_worker_pause(worker, pause_after(dbr_loop_now_us() - begin)) ||
            atomic_load(&replica->is_closing)) {
            return false;
        }
        begin = dbr_loop_now_us();
        apply_once(replica, job);
    }
    int was_short_of = atomic_exchange(&replica->apply_short_of, 0);
    if (was_short_of != 0) {
        dbr_log(&replica->node->logger, DEBROS_LOG_WARN, DBR_WORKERS_MODULE,
                was_short_of == DEBROS_ENOSPC
                    ? "there is room for the databases in '%s' again"
                    : "the databases in '%s' can be written again",
                replica->node->fs->root);
    }
    return true;
}

void dbr_worker_apply_run(void *data, struct dbr_worker *worker, size_t thread,
                          void *jobs)
{
    struct dbr_replica_workers *replica = data;
    (void)thread;
    for (struct dbr_apply_job *job = jobs; job != NULL;) {
        uint64_t begin = dbr_loop_now_us();
        bool is_small = job->next == NULL && are_small_jobs(job, DBR_WORKERS_LONE_BYTES);
        struct dbr_apply_job *last = dbr_workers_merge(job);
        if (atomic_load(&replica->is_closing) || !apply_one(replica, worker, job)) {
            return;
        }
        dbr_host_metrics_applied(replica, job, begin);
        if (is_small) {
            dbr_workers_measure(&replica->apply_us, begin);
        }
        dbr_workers_split(job, last);
        job = last->next;
        if (job != NULL && !dbr_worker_pause(worker, 0)) {
            return; /* the rest is in the log, and the next start applies it */
        }
    }
}

void dbr_worker_apply_done(void *data, void *jobs)
{
    const struct dbr_replica_workers *replica = data;
    dbr_workers_done(replica->node, DBR_JOB_APPLY, jobs);
}

void dbr_worker_apply_gather(struct dbr_replica_workers *replica,
                             const struct dbr_apply_job *job)
{
    bool is_first = replica->queue[DBR_JOB_APPLY].head == job;
    replica->near_step = is_step(job) ? DBR_WORKERS_NEAR_STEP
                                      : replica->near_step - (replica->near_step > 0);
    replica->gathered = (is_first ? 0 : replica->gathered) + count_bytes(job);
    if (is_wanted(job) || replica->gathered > DBR_WORKERS_GATHER_BYTES) {
        replica->gather_until = 0;
    } else if (is_first) {
        replica->gather_until = dbr_time_add(dbr_loop_now(), DBR_WORKERS_GATHER_MS);
    }
}

/* ---- By the node thread ---------------------------------------------------------- */

/* True: waiting entries may wait for more. */
static bool gathers(const struct dbr_replica_workers *replica)
{
    return replica->gather_until > dbr_loop_now() &&
           replica->node->phase != DBR_PHASE_CLOSING;
}

/* Whether the node thread should run `job`, the first one of the queue. */
static bool is_mine(struct dbr_replica_workers *replica, const struct dbr_apply_job *job)
{
    if (!dbr_workers_is_short(&replica->apply_us)) {
        return false;
    }
    if (replica->near_step > 0 && (job->type == DBR_APPLY_ENTRIES || is_step(job))) {
        return are_small_jobs(job, DBR_WORKERS_LONE_BYTES);
    }
    /* Other work of two kinds shows a load, under which the threads run in parallel. */
    for (const struct dbr_apply_job *next = job->next; next != NULL; next = next->next) {
        if (next->type != job->type) {
            return false;
        }
    }
    size_t limit = dbr_workers_inline_limit(replica->node, DBR_WORKERS_QUICK_BYTES);
    return replica->calm >= DBR_WORKERS_CALM && are_small_jobs(job, limit);
}

/* Moves the first job, and those that were merged into it, to `done`. */
static bool run_first(struct dbr_replica_workers *replica, struct dbr_chain *done)
{
    struct dbr_chain *queue = &replica->queue[DBR_JOB_APPLY];
    struct dbr_apply_job *job = queue->head;
    uint64_t begin = dbr_loop_now_us();
    struct dbr_apply_job *last = dbr_workers_merge(job);
    bool is_done = dbr_store_apply_inline(replica->store, job);
    dbr_workers_measure(&replica->apply_us, begin);
    if (!is_done) {
        return false;
    }
    dbr_workers_split(job, last);
    dbr_host_metrics_applied(replica, job, begin);
    dbr_gauges_applied(replica->gauges, job->status, job->detail.text);
    while (done->tail != last) {
        dbr_chain_push(done, dbr_chain_pop(queue));
    }
    return true;
}

bool dbr_worker_apply_inline(struct dbr_replica_workers *replica, bool has_time)
{
    struct dbr_chain *queue = &replica->queue[DBR_JOB_APPLY];
    struct dbr_chain done;
    if (queue->head == NULL || gathers(replica)) {
        return false;
    }
    replica->gather_until = 0;
    dbr_chain_init(&done, queue->offset);
    bool goes_on = has_time && dbr_worker_is_idle(replica->worker[DBR_JOB_APPLY]);
    while (goes_on && queue->head != NULL) {
        goes_on = is_mine(replica, queue->head) && run_first(replica, &done);
    }
    dbr_workers_give_own(replica, DBR_JOB_APPLY);
    dbr_worker_apply_done(replica, done.head);
    return done.head != NULL;
}
