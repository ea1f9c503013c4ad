/* Makes batches of log operations durable, on a separate thread or, when that is faster,
 * on the node thread. */
#include "base/exhaustion.h"
#include "base/failpoint.h"
#include "runtime/node.h"
#include "runtime/workers/workers.h"

/* ---- The thread ------------------------------------------------------------------ */

/* Tries once and measures the time. */
static int write_once(struct dbr_replica_workers *replica, struct dbr_log_op *ops,
                      debros_detail *detail)
{
    DBR_FAILPOINT("api.worker_log.write_once");
    uint64_t begin = dbr_loop_now_us();
    dbr_gauges_flush_begins(replica->gauges);
    int err = dbr_store_write_log(replica->store, ops, detail);
    dbr_gauges_flush_ended(replica->gauges, err);
    dbr_workers_measure(&replica->flush_us, begin);
    return err;
}

static void log_failed(struct dbr_replica_workers *replica, int err,
                       const debros_detail *detail)
{
    replica->log_detail = *detail;
    atomic_store(&replica->log_status, err); /* the detail must not change any more */
}

/* Logs that a batch has to wait. */
static void tell_waits(const struct dbr_replica_workers *replica, int err)
{
    if (err == DEBROS_ENOSPC) {
        dbr_log(&replica->node->logger, DEBROS_LOG_ERROR, DBR_WORKERS_MODULE,
                "no space left in '%s': writes wait until there is room",
                replica->node->fs->root);
    } else {
        dbr_log(&replica->node->logger, DEBROS_LOG_ERROR, DBR_WORKERS_MODULE,
                "the log in '%s' cannot be written now: %s: writes wait",
                replica->node->fs->root, dbr_exhaustion_text(err));
    }
}

/* Repeats the batch until no resource is missing. Nothing is lost, and later batches
 * wait. False: the node or the replica ends first. */
static bool write_batch(struct dbr_replica_workers *replica, struct dbr_worker *worker,
                        struct dbr_log_op *ops)
{
    debros_detail detail = {.text = ""};
    int err;
    while (dbr_is_exhaustion(err = write_once(replica, ops, &detail))) {
        if (atomic_exchange(&replica->log_short_of, err) != err) {
            tell_waits(replica, err);
        }
        if (!dbr_worker_pause(worker, DBR_WORKERS_RETRY_MS) ||
            atomic_load(&replica->is_closing)) {
            return false;
        }
    }
    int was_short_of = atomic_exchange(&replica->log_short_of, 0);
    if (was_short_of != 0) {
        dbr_log(&replica->node->logger, DEBROS_LOG_WARN, DBR_WORKERS_MODULE,
                was_short_of == DEBROS_ENOSPC ? "there is room in '%s' again"
                                              : "the log in '%s' can be written again",
                replica->node->fs->root);
    }
    if (err != 0) {
        log_failed(replica, err, &detail);
    }
    return err == 0;
}

void dbr_worker_log_run(void *data, struct dbr_worker *worker, size_t thread, void *jobs)
{
    struct dbr_replica_workers *replica = data;
    (void)thread;
    /* At a stop, the batch before this one can have given up its wait. */
    if (atomic_load(&replica->log_status) == 0 && !atomic_load(&replica->is_closing) &&
        atomic_load(&replica->log_short_of) == 0) {
        (void)write_batch(replica, worker, jobs);
    }
}

void dbr_worker_log_done(void *data, void *jobs)
{
    struct dbr_replica_workers *replica = data;
    int err = atomic_load(&replica->log_status);
    if (err != 0) {
        dbr_node_fail(replica->node, err, debros_detail_reason(&replica->log_detail),
                      replica->log_detail.text);
        return;
    }
    if (replica->node->phase == DBR_PHASE_CLOSING) {
        return;
    }
    struct dbr_log_op *op = jobs; /* the core frees them; the last one has the result for
                                     all */
    for (replica->n_jobs--; op->next != NULL; replica->n_jobs--) {
        op = op->next;
    }
    dbr_core_job_done(replica->node->core, DBR_JOB_LOG, op, dbr_node_now(replica->node));
}

bool dbr_workers_are_flushing(debros_node *node)
{
    uint32_t *flushing = &node->workers.flushing;
    for (size_t i = 0; *flushing >> i != 0; i++) {
        if ((*flushing >> i & 1) != 0 &&
            dbr_worker_is_idle(dbr_workers_at(node, i)->worker[DBR_JOB_LOG])) {
            *flushing &= ~(1U << i);
        }
    }
    return *flushing != 0;
}

/* ---- By the node thread ---------------------------------------------------------- */

/* Changes of term and vote, and entries with few bytes. */
static bool are_small(const struct dbr_log_op *op, size_t limit)
{
    size_t bytes = 0;
    for (; op != NULL && bytes <= limit; op = op->next) {
        if (op->type == DBR_LOG_INSTALL || op->type == DBR_LOG_SNAPSHOT) {
            return false;
        }
        for (size_t i = 0; i < op->n_entries; i++) {
            bytes += op->entries[i].data.len;
        }
    }
    return bytes <= limit;
}

/* A call of the next transaction waits, and may be answered before this flush has ended:
 * see sql/write/trials.h. */
static bool has_early_call(const struct dbr_replica_workers *replica)
{
    const struct dbr_apply_job *job = replica->queue[DBR_JOB_APPLY].head;
    while (job != NULL && job->type != DBR_APPLY_EXECUTE) {
        job = job->next;
    }
    return job != NULL && job->write.n_requests > 0 && job->write.requests->wants_shadow;
}

uint32_t dbr_worker_log_calm(uint32_t calm, bool is_small, bool is_thread_idle)
{
    if (!is_thread_idle) {
        return 0;
    }
    if (is_small) {
        return calm + (calm < 2 * DBR_WORKERS_CALM);
    }
    return calm > DBR_WORKERS_LARGE_COSTS ? calm - DBR_WORKERS_LARGE_COSTS : 0;
}

bool dbr_worker_log_inline(struct dbr_replica_workers *replica, bool may_flush)
{
    struct dbr_chain *queue = &replica->queue[DBR_JOB_LOG];
    debros_detail detail = {.text = ""};
    if (queue->head == NULL) {
        return false;
    }
    size_t limit = dbr_workers_inline_limit(replica->node, DBR_WORKERS_INLINE_BYTES);
    bool is_small = are_small(queue->head, limit);
    bool is_idle = dbr_worker_is_idle(replica->worker[DBR_JOB_LOG]);
    replica->calm = dbr_worker_log_calm(replica->calm, is_small, is_idle);
    if (has_early_call(replica)) { /* without `flushing`, the loop polls for its calls */
        dbr_worker_add(replica->worker[DBR_JOB_LOG], queue);
        return false;
    }
    if (!may_flush || !is_small || replica->calm < DBR_WORKERS_CALM ||
        atomic_load(&replica->log_status) != 0 ||
        atomic_load(&replica->log_short_of) != 0 ||
        !dbr_workers_is_short(&replica->flush_us)) {
        dbr_workers_give_own(replica, DBR_JOB_LOG);
        return false;
    }
    int err = write_once(replica, queue->head, &detail);
    if (dbr_is_exhaustion(err)) {
        dbr_workers_give_own(replica, DBR_JOB_LOG); /* the thread tries again */
        return false;
    }
    if (err != 0) {
        log_failed(replica, err, &detail);
    }
    void *ops = queue->head;
    dbr_chain_init(queue, queue->offset);
    dbr_worker_log_done(replica, ops);
    return true;
}
