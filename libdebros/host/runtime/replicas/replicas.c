#include "runtime/replicas/replicas.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/detail.h"
#include "frame/groups.h"
#include "group/status.h"
#include "runtime/node.h"
#include "runtime/replicas/runs.h"
#include "sql/route/moving.h"
#include "sql/sql.h"
#include "store/usage.h"

/* ---- Places ---------------------------------------------------------------------- */

static struct dbr_replica_workers *find_open(debros_node *node, uint64_t number)
{
    for (size_t i = 1; i < dbr_workers_count(node); i++) {
        struct dbr_replica_workers *replica = dbr_workers_at(node, i);
        if (replica->number == number) {
            return replica;
        }
    }
    return NULL;
}

/* A place stays until the node ends, with its threads and its counters. NULL: memory or
 * threads are short. */
static struct dbr_replica_workers *take_place(debros_node *node)
{
    struct dbr_workers *workers = &node->workers;
    struct dbr_replica_workers *replica = find_open(node, 0);
    if (replica == NULL) {
        size_t n = atomic_load(&workers->n_others);
        dbr_assert(n < DBR_COUNT(workers->others));
        struct dbr_other_replica *other = dbr_calloc(1, sizeof(*other));
        if (other == NULL) {
            return NULL;
        }
        replica = &other->workers;
        dbr_gauges_init(&other->gauges);
        dbr_workers_init_replica(replica, node, &other->gauges);
        replica->place = n + 1;
        workers->others[n] = other;
        atomic_store(&workers->n_others, n + 1);
    }
    return dbr_workers_start_replica(replica) == 0 ? replica : NULL;
}

static struct dbr_replica_storage *storage_of(struct dbr_replica_workers *replica)
{
    return &DBR_CONTAINER_OF(replica, struct dbr_other_replica, workers)->storage;
}

static void fill_place(struct dbr_replica_workers *replica,
                       const struct dbr_replica_job *job)
{
    replica->number = job->number;
    replica->log = storage_of(replica)->log;
    replica->store = storage_of(replica)->store;
    atomic_store(&replica->group, job->group);
}

/* No other thread has a job of it. */
static void empty_place(struct dbr_replica_workers *replica)
{
    atomic_store(&replica->group, 0);
    replica->number = 0;
    replica->log = NULL;
    replica->store = NULL;
    atomic_store(&replica->is_closing, false);
    atomic_store(&replica->log_short_of, 0);
    atomic_store(&replica->apply_short_of, 0);
    dbr_gauges_end_waits(replica->gauges);
}

void dbr_host_replicas_look(debros_node *node)
{
    uint32_t readable = 0;
    for (size_t i = 1; i < dbr_workers_count(node); i++) {
        const struct dbr_replica_workers *replica = dbr_workers_at(node, i);
        const struct dbr_group *group =
            replica->store != NULL && !atomic_load(&replica->is_closing)
                ? dbr_groups_find(node->core, atomic_load(&replica->group))
                : NULL;
        bool serves = group != NULL &&
                      dbr_sql_has_true_replica(dbr_group_sql_view(group)) &&
                      !dbr_moving_is_behind(dbr_group_sql_view(group));
        readable |= serves ? 1U << i : 0;
    }
    node->workers.readable = readable;
}

/* ---- The thread ------------------------------------------------------------------ */

static void run(void *data, struct dbr_worker *worker, size_t thread, void *job)
{
    debros_node *node = data;
    struct dbr_replica_workers *replica = node->workers.folder.replica;
    struct dbr_replica_storage closed = {0};
    struct dbr_replica_storage *storage = replica != NULL ? storage_of(replica) : &closed;
    struct dbr_store_config config = node->store_config;
    (void)worker;
    (void)thread;
    config.neighbor = node->store;
    config.seed = dbr_rng_u64(&node->rng);
    dbr_replica_storage_run(storage, job, &config);
    if (storage->store != NULL) {
        dbr_store_note_usage(storage->store);
    }
}

static void done(void *data, void *job)
{
    debros_node *node = data;
    struct dbr_replica_workers *replica = node->workers.folder.replica;
    bool is_open = replica != NULL && storage_of(replica)->store != NULL;
    node->workers.folder.replica = NULL;
    if (node->phase == DBR_PHASE_CLOSING) {
        dbr_replica_job_destroy(job);
        return;
    }
    if (is_open) {
        fill_place(replica, job);
    }
    dbr_core_job_done(node->core, DBR_JOB_REPLICA, job, dbr_node_now(node));
    if (is_open) {
        dbr_log_forget_state(replica->log);
    }
}

int dbr_host_replicas_start(debros_node *node)
{
    const struct dbr_worker_config config = {.name = "debros-groups",
                                             .n_threads = 1,
                                             .n_later = 1,
                                             .link_offset =
                                                 offsetof(struct dbr_replica_job, next),
                                             .run = run,
                                             .done = done,
                                             .data = node};
    return dbr_worker_create(&node->workers.worker[DBR_JOB_REPLICA], node->loop, &config);
}

/* ---- Jobs ------------------------------------------------------------------------ */

static void refuse(debros_node *node, struct dbr_replica_job *job)
{
    job->status = dbr_detail_set(&job->detail, DEBROS_ENOMEM,
                                 "no memory or no thread for a replica of group %u",
                                 (unsigned)job->group);
    done(node, job);
}

void dbr_host_replicas_add(debros_node *node, struct dbr_replica_job *job)
{
    struct dbr_workers *workers = &node->workers;
    struct dbr_worker *worker = workers->worker[DBR_JOB_REPLICA];
    bool opens = job->type == DBR_REPLICA_CREATE || job->type == DBR_REPLICA_OPEN;
    if (node->phase == DBR_PHASE_CLOSING) {
        dbr_replica_job_destroy(job);
        return;
    }
    /* An open replica has had this thread, so its job is never refused. */
    if (dbr_worker_start(worker) != 0) {
        refuse(node, job);
        return;
    }
    struct dbr_replica_workers *replica =
        opens ? take_place(node) : find_open(node, job->number);
    if (opens && replica == NULL) {
        refuse(node, job);
        return;
    }
    if (!opens && replica != NULL) {
        atomic_store(&replica->is_closing, true);
        dbr_host_replicas_look(node);
        dbr_local_reads_close_one(&node->local_reads, replica->place);
    }
    workers->folder.job = job;
    workers->folder.replica = replica;
}

void dbr_host_replicas_hand_over(debros_node *node)
{
    struct dbr_workers *workers = &node->workers;
    struct dbr_replica_workers *replica = workers->folder.replica;
    struct dbr_chain jobs;
    if (workers->folder.job == NULL || (replica != NULL && replica->n_jobs > 0)) {
        return;
    }
    if (replica != NULL) {
        empty_place(replica);
    }
    dbr_chain_init(&jobs, offsetof(struct dbr_replica_job, next));
    dbr_chain_push(&jobs, workers->folder.job);
    workers->folder.job = NULL;
    dbr_worker_add(workers->worker[DBR_JOB_REPLICA], &jobs);
}

static void close_storage(debros_node *node, struct dbr_other_replica *other)
{
    const struct dbr_replica_workers *replica = &other->workers;
    bool is_replaced = replica->number != 0 && dbr_log_is_replaced(replica->log);
    dbr_replica_storage_close(&other->storage);
    if (replica->number != 0) {
        dbr_replica_runs_count(node->fs, atomic_load(&replica->group), replica->number,
                               is_replaced);
    }
}

void dbr_host_replicas_close(debros_node *node)
{
    struct dbr_workers *workers = &node->workers;
    size_t n = atomic_exchange(&workers->n_others, 0);
    dbr_replica_job_destroy(workers->folder.job);
    workers->folder.job = NULL;
    for (size_t i = 0; i < n; i++) {
        close_storage(node, workers->others[i]);
        dbr_gauges_finish(&workers->others[i]->gauges);
        dbr_free(workers->others[i]);
    }
}
