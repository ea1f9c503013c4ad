/* What all kinds of jobs share: the way to a worker and back, and the measurements that
 * decide whether the node thread runs a job itself. */
#include "base/check.h"
#include "runtime/node.h"
#include "runtime/workers/workers.h"

#define MEASURE_MAX_US 1000000 /* longer times are counted as this value */

struct dbr_replica_workers *dbr_workers_of(debros_node *node, uint32_t group)
{
    size_t place = 0;
    while (atomic_load(&dbr_workers_at(node, place)->group) != group) {
        place++;
        dbr_assert(place < dbr_workers_count(node));
    }
    return dbr_workers_at(node, place);
}

void dbr_workers_measure(_Atomic uint32_t *average, uint64_t begin)
{
    int64_t took = (int64_t)(dbr_loop_now_us() - begin);
    int64_t before = atomic_load_explicit(average, memory_order_relaxed);
    took = took < MEASURE_MAX_US ? took : MEASURE_MAX_US;
    int64_t now = before + (took - before) / 8;
    atomic_store_explicit(average, (uint32_t)now, memory_order_relaxed);
}

bool dbr_workers_is_short(_Atomic uint32_t *average)
{
    return atomic_load_explicit(average, memory_order_relaxed) <= DBR_WORKERS_INLINE_US;
}

size_t dbr_workers_inline_limit(const debros_node *node, size_t usual)
{
    bool is_lone =
        node->phase == DBR_PHASE_RUNNING && dbr_core_sql_pending(node->core) == 1;
    return is_lone ? DBR_WORKERS_LONE_BYTES : usual;
}

void dbr_workers_done(debros_node *node, enum dbr_job_kind kind, void *jobs)
{
    struct dbr_chain chain = {.head = jobs, .offset = node->workers.queue[kind].offset};
    void *job;
    while ((job = dbr_chain_pop(&chain)) != NULL) {
        dbr_workers_of(node, dbr_job_group(kind, job))->n_jobs--;
        if (node->phase == DBR_PHASE_CLOSING) {
            dbr_job_destroy(kind, job);
        } else {
            dbr_core_job_done(node->core, kind, job, dbr_node_now(node));
        }
    }
}

void dbr_workers_give(debros_node *node, enum dbr_job_kind kind)
{
    struct dbr_chain *jobs = &node->workers.queue[kind];
    if (jobs->head != NULL && kind == DBR_JOB_QUERY) {
        dbr_readers_add(node->workers.readers, jobs);
    } else if (jobs->head != NULL) {
        dbr_worker_add(node->workers.worker[kind], jobs);
    }
}

void dbr_workers_give_own(struct dbr_replica_workers *replica, enum dbr_job_kind kind)
{
    if (replica->queue[kind].head == NULL) {
        return;
    }
    if (kind == DBR_JOB_LOG) {
        replica->node->workers.flushing |= 1U << replica->place;
    }
    dbr_worker_add(replica->worker[kind], &replica->queue[kind]);
}
