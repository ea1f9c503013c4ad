#include "runtime/workers/workers.h"

#include "runtime/node.h"

static struct dbr_store *store_of(void *node, uint32_t group)
{
    return dbr_workers_of(node, group)->store;
}

/* ---- The readers ----------------------------------------------------------------- */

static void run_query(void *data, struct dbr_query_job *job, size_t reader)
{
    debros_node *node = data;
    uint64_t begin = dbr_loop_now_us();
    dbr_store_query(store_of(node, job->group), job, reader);
    dbr_workers_measure(&node->workers.query_us, begin);
}

static void query_done(void *data, void *jobs)
{
    dbr_workers_done(data, DBR_JOB_QUERY, jobs);
}

static bool are_few(const struct dbr_query_job *job)
{
    for (size_t n = 0; n < DBR_WORKERS_FEW_QUERIES && job != NULL; n++) {
        job = job->next;
    }
    return job == NULL;
}

/* A few queries wait for the node thread, which is faster than waking a reader. When
 * there are more, the readers answer some of them while the node thread sends others. */
static void give_queries(debros_node *node)
{
    struct dbr_workers *workers = &node->workers;
    const struct dbr_query_job *job = workers->queue[DBR_JOB_QUERY].head;
    bool is_mine = job != NULL && are_few(job) && node->phase != DBR_PHASE_CLOSING &&
                   dbr_workers_is_short(&workers->query_us) &&
                   dbr_readers_are_idle(workers->readers);
    if (!is_mine) {
        dbr_workers_give(node, DBR_JOB_QUERY);
    }
}

/* True: a query was answered. A long one goes to the readers, with those behind it. */
static bool query_inline(debros_node *node)
{
    struct dbr_workers *workers = &node->workers;
    struct dbr_chain *queue = &workers->queue[DBR_JOB_QUERY];
    struct dbr_chain done;
    dbr_chain_init(&done, queue->offset);
    while (queue->head != NULL && dbr_workers_is_short(&workers->query_us)) {
        struct dbr_query_job *job = queue->head;
        uint64_t begin = dbr_loop_now_us();
        bool is_done = dbr_store_query_quick(store_of(node, job->group), job);
        if (is_done || dbr_loop_now_us() - begin > DBR_WORKERS_INLINE_US) {
            dbr_workers_measure(&workers->query_us, begin);
        }
        if (!is_done) {
            break;
        }
        dbr_chain_push(&done, dbr_chain_pop(queue));
    }
    dbr_workers_give(node, DBR_JOB_QUERY);
    query_done(node, done.head);
    return done.head != NULL;
}

/* ---- Long writes ------------------------------------------------------------------ */

static void run_write(void *data, struct dbr_worker *worker, size_t thread, void *jobs)
{
    struct dbr_apply_job *job = jobs;
    (void)worker;
    (void)thread;
    dbr_store_write_long(store_of(data, job->group), job);
}

static void write_done(void *data, void *jobs)
{
    dbr_workers_done(data, DBR_JOB_WRITER, jobs);
}

/* ---- Checkpoints ------------------------------------------------------------------ */

/* Each group submits one job at a time. */
static void run_checkpoint_step(void *data, struct dbr_worker *worker, size_t thread,
                                void *jobs)
{
    struct dbr_apply_job *job = jobs;
    (void)worker;
    (void)thread;
    dbr_store_checkpoint_step(store_of(data, job->group), job);
}

static void checkpoint_step_done(void *data, void *jobs)
{
    dbr_workers_done(data, DBR_JOB_CHECKPOINT, jobs);
}

/* ---- Bulk work of snapshots ------------------------------------------------------ */

static void run_bulk(void *data, struct dbr_worker *worker, size_t thread, void *jobs)
{
    debros_node *node = data;
    (void)thread;
    for (struct dbr_bulk_job *job = jobs; job != NULL; job = job->next) {
        dbr_store_bulk(store_of(node, job->group), job);
        if (job->next != NULL && !dbr_worker_pause(worker, 0)) {
            return; /* the next start continues with the received files */
        }
    }
}

static void bulk_done(void *data, void *jobs)
{
    dbr_workers_done(data, DBR_JOB_BULK, jobs);
}

/* ---- Entries that memory does not have ------------------------------------------- */

static void run_log_read(void *data, struct dbr_worker *worker, size_t thread, void *jobs)
{
    debros_node *node = data;
    (void)worker;
    (void)thread;
    for (struct dbr_log_read *read = jobs; read != NULL; read = read->next) {
        dbr_log_read(dbr_workers_of(node, read->group)->log, read);
    }
}

static void log_read_done(void *data, void *jobs)
{
    dbr_workers_done(data, DBR_JOB_LOG_READ, jobs);
}

/* ---- What is known of the network ------------------------------------------------ */

/* The core submits one job at a time. */
static void run_network(void *data, struct dbr_worker *worker, size_t thread, void *jobs)
{
    debros_node *node = data;
    (void)worker;
    (void)thread;
    dbr_peer_cache_db_write(&node->peer_cache, jobs);
}

static void network_done(void *data, void *jobs)
{
    dbr_workers_done(data, DBR_JOB_PEER_CACHE, jobs);
}

/* ---- All of them ----------------------------------------------------------------- */

static const struct dbr_worker_config kinds[DBR_JOB_KINDS] = {
    [DBR_JOB_LOG] = {.name = "debros-log",
                     .has_small_stacks = true,
                     .n_threads = 1,
                     .n_later = 1,
                     .link_offset = offsetof(struct dbr_log_op, next),
                     .run = dbr_worker_log_run,
                     .done = dbr_worker_log_done},
    [DBR_JOB_APPLY] = {.name = "debros-apply",
                       .n_threads = 1,
                       .n_later = 1,
                       .link_offset = offsetof(struct dbr_apply_job, next),
                       .run = dbr_worker_apply_run,
                       .done = dbr_worker_apply_done},
    [DBR_JOB_QUERY] = {.link_offset = offsetof(struct dbr_query_job, next)},
    [DBR_JOB_WRITER] = {.name = "debros-write",
                        .n_threads = DBR_WORKERS_WRITERS,
                        .n_later = DBR_WORKERS_WRITERS - 1,
                        .link_offset = offsetof(struct dbr_apply_job, next),
                        .run = run_write,
                        .done = write_done},
    [DBR_JOB_CHECKPOINT] = {.name = "debros-move",
                            .has_small_stacks = true,
                            .n_threads = DBR_REPLICAS_MAX,
                            .n_later = DBR_REPLICAS_MAX - 1,
                            .link_offset = offsetof(struct dbr_apply_job, next),
                            .run = run_checkpoint_step,
                            .done = checkpoint_step_done},
    [DBR_JOB_BULK] = {.name = "debros-bulk",
                      .n_threads = 1,
                      .link_offset = offsetof(struct dbr_bulk_job, next),
                      .run = run_bulk,
                      .done = bulk_done},
    [DBR_JOB_LOG_READ] = {.name = "debros-log-read",
                          .has_small_stacks = true,
                          .n_threads = 1,
                          .link_offset = offsetof(struct dbr_log_read, next),
                          .run = run_log_read,
                          .done = log_read_done},
    [DBR_JOB_PEER_CACHE] = {.name = "debros-network",
                            .has_small_stacks = true,
                            .n_threads = 1,
                            .link_offset = offsetof(struct dbr_peer_cache_job, next),
                            .run = run_network,
                            .done = network_done},
};

void dbr_workers_init_replica(struct dbr_replica_workers *replica, debros_node *node,
                              struct dbr_gauges *gauges)
{
    replica->node = node;
    replica->gauges = gauges;
    for (size_t i = 0; i < DBR_WORKERS_OWN_KINDS; i++) {
        dbr_chain_init(&replica->queue[i], kinds[i].link_offset);
    }
}

int dbr_workers_start_replica(struct dbr_replica_workers *replica)
{
    int err = 0;
    for (size_t i = 0; i < DBR_WORKERS_OWN_KINDS && err == 0; i++) {
        struct dbr_worker_config config = kinds[i];
        config.data = replica;
        if (replica->worker[i] == NULL) {
            err = dbr_worker_create(&replica->worker[i], replica->node->loop, &config);
        }
        err = err != 0 ? err : dbr_worker_start(replica->worker[i]);
    }
    return err;
}

int dbr_workers_start(debros_node *node)
{
    struct dbr_workers *workers = &node->workers;
    struct dbr_readers_config readers = {
        .run = run_query, .done = query_done, .data = node};
    dbr_workers_init_replica(&workers->first, node, &node->gauges);
    workers->first.log = node->log;
    workers->first.store = node->store;
    for (size_t i = 0; i < DBR_JOB_KINDS; i++) {
        dbr_chain_init(&workers->queue[i], kinds[i].link_offset);
    }
    int err = dbr_readers_create(&workers->readers, node->loop, &readers);
    err = err != 0 ? err : dbr_workers_start_replica(&workers->first);
    for (size_t i = DBR_WORKERS_OWN_KINDS; i < DBR_JOB_KINDS && err == 0; i++) {
        struct dbr_worker_config config = kinds[i];
        config.data = node;
        if (config.run != NULL) {
            err = dbr_worker_create(&workers->worker[i], node->loop, &config);
        }
    }
    return err;
}

/* ---- Jobs ------------------------------------------------------------------------ */

void dbr_workers_add(debros_node *node, enum dbr_job_kind kind, void *job)
{
    struct dbr_replica_workers *replica = dbr_workers_of(node, dbr_job_group(kind, job));
    replica->n_jobs++;
    if (kind >= DBR_WORKERS_OWN_KINDS) {
        dbr_chain_push(&node->workers.queue[kind], job);
        return;
    }
    dbr_chain_push(&replica->queue[kind], job);
    node->workers.queued |= 1U << replica->place;
    if (kind == DBR_JOB_APPLY) {
        dbr_worker_apply_gather(replica, job);
    }
}

void dbr_workers_hand_over(debros_node *node)
{
    give_queries(node);
    for (int kind = DBR_JOB_QUERY + 1; kind < DBR_JOB_KINDS; kind++) {
        dbr_workers_give(node, (enum dbr_job_kind)kind);
    }
}

static bool has_several_replicas(debros_node *node)
{
    size_t place = dbr_workers_count(node) - 1;
    while (place > 0 && dbr_workers_at(node, place)->store == NULL) {
        place--;
    }
    return place > 0;
}

/* The logs come first, so that their threads work while entries are applied here. */
static bool replicas_inline(debros_node *node)
{
    struct dbr_workers *workers = &node->workers;
    bool is_alone = !has_several_replicas(node);
    bool is_done = false;
    for (size_t i = 0; workers->queued >> i != 0; i++) {
        is_done = dbr_worker_log_inline(dbr_workers_at(node, i), is_alone) || is_done;
    }
    uint64_t end_us = is_alone ? 0 : dbr_loop_now_us() + DBR_WORKERS_INLINE_US;
    for (size_t i = 0; workers->queued >> i != 0; i++) {
        struct dbr_replica_workers *replica = dbr_workers_at(node, i);
        if (replica->queue[DBR_JOB_APPLY].head != NULL) {
            bool has_time = is_alone || dbr_loop_now_us() < end_us;
            is_done = dbr_worker_apply_inline(replica, has_time) || is_done;
        }
        if (replica->queue[DBR_JOB_APPLY].head == NULL) {
            workers->queued &= ~(1U << i);
        }
    }
    return is_done;
}

bool dbr_workers_run_inline(debros_node *node)
{
    /* Answers to queries do not wait for the disk. */
    return query_inline(node) || (node->workers.queued != 0 && replicas_inline(node)) ||
           dbr_readers_expire(node->workers.readers);
}

dbr_time dbr_workers_deadline(debros_node *node)
{
    dbr_time at = dbr_readers_deadline(node->workers.readers);
    for (size_t i = 0; node->workers.queued >> i != 0; i++) {
        dbr_time until = dbr_workers_at(node, i)->gather_until;
        at = dbr_time_min(at, until == 0 ? DBR_TIME_NEVER : until);
    }
    return at;
}

/* ---- The end --------------------------------------------------------------------- */

static void drop_queues(struct dbr_chain *queues, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        void *job;
        while ((job = dbr_chain_pop(&queues[i])) != NULL) {
            dbr_job_destroy((enum dbr_job_kind)i, job);
        }
    }
}

void dbr_workers_close(debros_node *node)
{
    struct dbr_workers *workers = &node->workers;
    if (workers->worker[DBR_JOB_REPLICA] != NULL) { /* it is the last one */
        dbr_workers_hand_over(node);
        (void)dbr_workers_run_inline(node);
        return;
    }
    /* After a failed start, or in a client, workers are missing. */
    drop_queues(workers->queue, DBR_JOB_KINDS);
    drop_queues(workers->first.queue, DBR_WORKERS_OWN_KINDS);
}

static void stop_all(struct dbr_worker **workers, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        if (workers[i] != NULL) {
            dbr_worker_stop(workers[i], i == DBR_JOB_LOG);
        }
    }
}

static void free_all(struct dbr_worker **workers, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        void *job;
        while (workers[i] != NULL && (job = dbr_worker_take(workers[i])) != NULL) {
            dbr_job_destroy((enum dbr_job_kind)i, job);
        }
        dbr_worker_free(workers[i]);
        workers[i] = NULL;
    }
}

void dbr_workers_stop(debros_node *node)
{
    struct dbr_workers *workers = &node->workers;
    dbr_readers_destroy(workers->readers);
    workers->readers = NULL;
    for (size_t i = 0; i < dbr_workers_count(node); i++) {
        stop_all(dbr_workers_at(node, i)->worker, DBR_WORKERS_OWN_KINDS);
    }
    stop_all(workers->worker, DBR_JOB_KINDS);
    for (size_t i = 0; i < dbr_workers_count(node); i++) {
        free_all(dbr_workers_at(node, i)->worker, DBR_WORKERS_OWN_KINDS);
    }
    free_all(workers->worker, DBR_JOB_KINDS);
}
