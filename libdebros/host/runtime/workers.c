#include "runtime/workers.h"

#include "runtime/node.h"

/* ---- The readers ----------------------------------------------------------------- */

static void run_query(void *data, struct dbr_query_job *job, size_t reader)
{
    debros_node *node = data;
    uint64_t begin = dbr_loop_now_us();
    dbr_store_query(node->store, job, reader);
    dbr_workers_measure(&node->workers.query_us, begin);
}

static void query_done(void *data, void *jobs)
{
    dbr_workers_done(data, DBR_JOB_QUERY, jobs);
}

/* A single query waits for the node thread, which is faster than waking a reader. When
 * there are several, the readers answer some of them while the node thread sends
 * others. */
static void give_queries(debros_node *node)
{
    struct dbr_workers *workers = &node->workers;
    const struct dbr_query_job *job = workers->queue[DBR_JOB_QUERY].head;
    bool is_mine = job != NULL && job->next == NULL && node->phase != DBR_PHASE_CLOSING &&
                   dbr_workers_is_short(&workers->query_us) &&
                   dbr_readers_are_idle(workers->readers);
    if (!is_mine) {
        dbr_workers_give(node, DBR_JOB_QUERY);
    }
}

/* True: the query was answered. A long query goes to the readers. */
static bool query_inline(debros_node *node)
{
    struct dbr_workers *workers = &node->workers;
    struct dbr_chain *queue = &workers->queue[DBR_JOB_QUERY];
    struct dbr_query_job *job = queue->head;
    if (job == NULL) {
        return false;
    }
    uint64_t begin = dbr_loop_now_us();
    if (!dbr_store_query_quick(node->store, job)) {
        dbr_workers_give(node, DBR_JOB_QUERY);
        return false;
    }
    dbr_workers_measure(&workers->query_us, begin);
    dbr_chain_init(queue, queue->offset);
    query_done(node, job);
    return true;
}

/* ---- Long writes ------------------------------------------------------------------ */

static void run_write(void *data, struct dbr_worker *worker, size_t thread, void *jobs)
{
    debros_node *node = data;
    (void)worker;
    (void)thread;
    dbr_store_write_long(node->store, jobs);
}

static void write_done(void *data, void *jobs)
{
    dbr_workers_done(data, DBR_JOB_WRITER, jobs);
}

/* ---- Checkpoints ------------------------------------------------------------------ */

/* The core submits one job at a time. */
static void run_move(void *data, struct dbr_worker *worker, size_t thread, void *jobs)
{
    debros_node *node = data;
    (void)worker;
    (void)thread;
    dbr_store_move(node->store, jobs);
}

static void move_done(void *data, void *jobs)
{
    dbr_workers_done(data, DBR_JOB_CHECKPOINT, jobs);
}

/* ---- Bulk work of snapshots ------------------------------------------------------ */

static void run_bulk(void *data, struct dbr_worker *worker, size_t thread, void *jobs)
{
    debros_node *node = data;
    (void)thread;
    for (struct dbr_bulk_job *job = jobs; job != NULL; job = job->next) {
        dbr_store_bulk(node->store, job);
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
        dbr_log_read(node->log, read);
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
                     .n_threads = 1,
                     .link_offset = offsetof(struct dbr_log_op, next),
                     .run = dbr_worker_log_run,
                     .done = dbr_worker_log_done},
    [DBR_JOB_APPLY] = {.name = "debros-apply",
                       .n_threads = 1,
                       .link_offset = offsetof(struct dbr_apply_job, next),
                       .run = dbr_worker_apply_run,
                       .done = dbr_worker_apply_done},
    [DBR_JOB_QUERY] = {.link_offset = offsetof(struct dbr_query_job, next)},
    [DBR_JOB_WRITER] = {.name = "debros-write",
                        .n_threads = DBR_LANE_WRITERS,
                        .link_offset = offsetof(struct dbr_apply_job, next),
                        .run = run_write,
                        .done = write_done},
    [DBR_JOB_CHECKPOINT] = {.name = "debros-move",
                            .n_threads = 1,
                            .link_offset = offsetof(struct dbr_apply_job, next),
                            .run = run_move,
                            .done = move_done},
    [DBR_JOB_BULK] = {.name = "debros-bulk",
                      .n_threads = 1,
                      .link_offset = offsetof(struct dbr_bulk_job, next),
                      .run = run_bulk,
                      .done = bulk_done},
    [DBR_JOB_LOG_READ] = {.name = "debros-log-read",
                          .n_threads = 1,
                          .link_offset = offsetof(struct dbr_log_read, next),
                          .run = run_log_read,
                          .done = log_read_done},
    [DBR_JOB_PEER_CACHE] = {.name = "debros-network",
                            .n_threads = 1,
                            .link_offset = offsetof(struct dbr_peer_cache_job, next),
                            .run = run_network,
                            .done = network_done},
};

int dbr_workers_start(debros_node *node)
{
    struct dbr_workers *workers = &node->workers;
    struct dbr_readers_config readers = {
        .run = run_query, .done = query_done, .data = node};
    int err = dbr_readers_create(&workers->readers, node->loop, &readers);
    for (size_t i = 0; i < DBR_JOB_KINDS; i++) {
        dbr_chain_init(&workers->queue[i], kinds[i].link_offset);
    }
    for (size_t i = 0; i < DBR_JOB_KINDS && err == 0; i++) {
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
    dbr_chain_push(&node->workers.queue[kind], job);
    if (kind == DBR_JOB_APPLY) {
        dbr_worker_apply_gather(node, job);
    }
}

void dbr_workers_hand_over(debros_node *node)
{
    give_queries(node);
    for (int kind = DBR_JOB_QUERY + 1; kind < DBR_JOB_KINDS; kind++) {
        dbr_workers_give(node, (enum dbr_job_kind)kind);
    }
}

bool dbr_workers_run_inline(debros_node *node)
{
    /* Answers to queries do not wait for the disk. */
    if (query_inline(node)) {
        return true;
    }
    bool flushed = dbr_worker_log_inline(node);
    return dbr_worker_apply_inline(node) || flushed ||
           dbr_readers_expire(node->workers.readers);
}

dbr_time dbr_workers_deadline(const debros_node *node)
{
    dbr_time until = node->workers.gather_until;
    return dbr_time_min(until == 0 ? DBR_TIME_NEVER : until,
                        dbr_readers_deadline(node->workers.readers));
}

/* ---- The end --------------------------------------------------------------------- */

void dbr_workers_close(debros_node *node)
{
    struct dbr_workers *workers = &node->workers;
    if (workers->worker[DBR_JOB_PEER_CACHE] != NULL) {
        dbr_workers_hand_over(node);
        (void)dbr_workers_run_inline(node);
        return;
    }
    for (size_t i = 0; i < DBR_JOB_KINDS; i++) { /* after a failed start, or in a client,
                                                    workers are missing */
        void *job;
        while ((job = dbr_chain_pop(&workers->queue[i])) != NULL) {
            dbr_job_destroy((enum dbr_job_kind)i, job);
        }
    }
}

void dbr_workers_stop(debros_node *node)
{
    struct dbr_workers *workers = &node->workers;
    dbr_readers_destroy(workers->readers);
    workers->readers = NULL;
    for (size_t i = 0; i < DBR_JOB_KINDS; i++) {
        if (workers->worker[i] != NULL) {
            dbr_worker_stop(workers->worker[i], i == DBR_JOB_LOG);
        }
    }
    for (size_t i = 0; i < DBR_JOB_KINDS; i++) {
        void *job;
        while (workers->worker[i] != NULL &&
               (job = dbr_worker_take(workers->worker[i])) != NULL) {
            dbr_job_destroy((enum dbr_job_kind)i, job);
        }
        dbr_worker_free(workers->worker[i]);
        workers->worker[i] = NULL;
    }
}
