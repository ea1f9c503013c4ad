/* The threads of the stores. Each replica has one that writes its log, and one that
 * applies entries. All share the others: one reads logs, a few answer queries, run long
 * writes and make checkpoints, one does bulk work, and one writes the peer cache. While
 * the core's effects are carried out, jobs are collected here. Then they go to their
 * workers together, so that all writes of one turn share one sync. */
#ifndef DBR_RUNTIME_WORKERS_WORKERS_H
#define DBR_RUNTIME_WORKERS_WORKERS_H

#include <stdatomic.h>

#include "base/clock.h"
#include "command/job.h"
#include "consensus/log_op.h"
#include "dht/job.h"
#include "driver/worker.h"
#include "frame/jobs.h"
#include "frame/replicas.h"
#include "runtime/health.h"
#include "runtime/replicas/storage.h"
#include "runtime/workers/readers.h"
#include "transfer/job.h"

/* Pause before a job that lacked a resource is tried again. If the last attempt took
 * longer, the pause is as long as the attempt. */
#define DBR_WORKERS_RETRY_MS     500u
#define DBR_WORKERS_RETRY_MAX_MS 30000u
#define DBR_WORKERS_MAX_MERGE    64u /* apply jobs that are merged into one */
/* When the node thread flushes the log itself, two thread switches are saved, but nothing
 * else can run meanwhile. So it does this only on disks whose flushes take less than this
 * on average. The same limit holds for applying entries and for queries. */
#define DBR_WORKERS_INLINE_US    400u
#define DBR_WORKERS_INLINE_BYTES 1024u /* limit for the entries that are flushed */
#define DBR_WORKERS_QUICK_BYTES  4096u /* limit for the entries that are applied */
/* Both limits for a request that is alone: no other request waits for the node thread. */
#define DBR_WORKERS_LONE_BYTES (64u << 10)
/* The node thread flushes only after so many small batches have found the log's
 * thread idle. With more work, the threads run in parallel, and a node thread that waits
 * for the disk would slow them down. */
#define DBR_WORKERS_CALM 16u
/* A batch that is only larger takes so many from this count, which goes up to twice the
 * limit: small writes too split a page now and then. */
#define DBR_WORKERS_LARGE_COSTS 4u
/* The steps of a transaction wait for each other, so a second thread only delays them.
 * So do entries that keep the applier busy: for so many jobs after a step, the node
 * thread applies them too, however busy the log is. */
#define DBR_WORKERS_NEAR_STEP 4u
#define DBR_WORKERS_FEW_QUERIES 3u /* take less time than to wake a reader */

/* Entries whose result nobody on this node waits for, as on followers, are collected for
 * this time and applied together: a transaction of SQLite takes longer than the work of
 * most entries. */
#define DBR_WORKERS_GATHER_MS    2u
#define DBR_WORKERS_GATHER_BYTES (64u << 10)

/* Threads for the long writes of all groups. Those above DBR_LANE_WRITERS start when they
 * are needed. */
#define DBR_WORKERS_WRITERS 16u

/* The kinds of jobs that each replica has its own thread for: LOG and APPLY. */
#define DBR_WORKERS_OWN_KINDS (DBR_JOB_APPLY + 1)

#define DBR_WORKERS_MODULE "store" /* module name in the log */

/* A place for one replica: its log, its store and its own threads. */
struct dbr_replica_workers {
    debros_node *node;
    size_t place;           /* see dbr_workers_at() */
    _Atomic uint32_t group; /* above place 0, 0 means that the place is empty */
    atomic_bool is_closing; /* its jobs come back without having run */
    struct dbr_log *log;
    struct dbr_store *store;
    struct dbr_gauges *gauges;
    struct dbr_worker *worker[DBR_WORKERS_OWN_KINDS];
    struct dbr_chain queue[DBR_WORKERS_OWN_KINDS];
    /* Used only by the node thread. */
    uint64_t number; /* of the replica; 0: none, or that of group 0 */
    size_t n_jobs;   /* of all kinds, that are not back in the core */
    uint32_t calm;
    uint32_t near_step;    /* counts down from DBR_WORKERS_NEAR_STEP */
    dbr_time gather_until; /* 0: the applier's queue is handed over at once */
    size_t gathered;       /* bytes in that queue */
    /* Moving averages of the time: for any flush, and for small batches of entries. */
    _Atomic uint32_t flush_us;
    _Atomic uint32_t apply_us;
    /* The resource that the log or the applier waits for (base/exhaustion.h); 0: none. */
    atomic_int log_short_of;
    atomic_int apply_short_of;
    /* Why the log must not be used any more. The detail is written before the status. */
    atomic_int log_status;
    debros_detail log_detail;
};

struct dbr_other_replica {
    struct dbr_replica_workers workers;
    struct dbr_replica_storage storage;
    struct dbr_gauges gauges;
};

/* Each other kind of job has a worker, except queries: they have `readers`. */
struct dbr_workers {
    struct dbr_replica_workers first; /* of group 0 */
    struct dbr_other_replica *others[DBR_REPLICAS_MAX - 1];
    atomic_size_t n_others;
    struct dbr_readers *readers;
    struct dbr_worker *worker[DBR_JOB_KINDS];
    struct dbr_chain queue[DBR_JOB_KINDS]; /* jobs that were collected for each worker */
    _Atomic uint32_t query_us;             /* the moving average of any query */
    /* Used only by the node thread. These three have a bit for each place. */
    uint32_t queued;   /* it may have jobs in its own queues */
    uint32_t flushing; /* its log may be at its thread */
    uint32_t readable; /* above place 0: its store may answer local reads */
    struct {
        struct dbr_replica_job *job;         /* that waits for the other jobs */
        struct dbr_replica_workers *replica; /* until the job is back; may be NULL */
    } folder;                                /* see replicas.h */
};

/* Node thread; the store is open. Errors: ENOMEM; the caller must call dbr_workers_stop()
 * even then. */
int dbr_workers_start(debros_node *node);
void dbr_workers_init_replica(struct dbr_replica_workers *replica, debros_node *node,
                              struct dbr_gauges *gauges);
/* Starts its threads, unless they run. Errors: ENOMEM; it may be called again. */
int dbr_workers_start_replica(struct dbr_replica_workers *replica);
/* For all kinds but DBR_JOB_REPLICA. */
void dbr_workers_add(debros_node *node, enum dbr_job_kind kind, void *job);
/* Passes the collected jobs to the threads, except those that dbr_workers_run_inline()
 * will run. */
void dbr_workers_hand_over(debros_node *node);
/* Whether the thread of a log is busy. Entries that arrive meanwhile share the next
 * flush. */
bool dbr_workers_are_flushing(debros_node *node);
/* When dbr_workers_run_inline() must be called, even if no event occurs. */
dbr_time dbr_workers_deadline(debros_node *node);
/* Call it after the sockets have been served. It runs small jobs on the node thread when
 * no other job is before them: a few short queries, the flush of a small batch of the
 * log, the application of a small batch of entries. Larger jobs go to their threads.
 * All replicas share one budget, and with several of them no log is flushed here: a slow
 * flush would delay all groups. True: the core was told that a job is done. */
bool dbr_workers_run_inline(debros_node *node);
/* Passes on the core's last jobs, or drops them when a failed start has not created all
 * workers. */
void dbr_workers_close(debros_node *node);
/* Call it when the loop has ended. Writes the entries that wait for the log, ends the
 * threads and frees the jobs that have not come back. */
void dbr_workers_stop(debros_node *node);
/* Merges consecutive ENTRIES jobs at the head of `jobs` into the first one. Returns the
 * last job that was merged. Later dbr_workers_split() gives all of them the same
 * outputs. */
struct dbr_apply_job *dbr_workers_merge(struct dbr_apply_job *jobs);
void dbr_workers_split(struct dbr_apply_job *first, struct dbr_apply_job *last);

/* ---- workers/jobs.c ---- */

/* Any thread that has a job of this group. */
struct dbr_replica_workers *dbr_workers_of(debros_node *node, uint32_t group);
/* Returns finished jobs to the core, or frees them when the node is closing. */
void dbr_workers_done(debros_node *node, enum dbr_job_kind kind, void *jobs);
/* Passes a queue to its worker. */
void dbr_workers_give(debros_node *node, enum dbr_job_kind kind);
void dbr_workers_give_own(struct dbr_replica_workers *replica, enum dbr_job_kind kind);
/* measure adds the time since `begin` to a moving average; is_short returns whether the
 * average is short enough for the node thread. */
void dbr_workers_measure(_Atomic uint32_t *average, uint64_t begin);
bool dbr_workers_is_short(_Atomic uint32_t *average);
/* Returns `usual`, or DBR_WORKERS_LONE_BYTES. */
size_t dbr_workers_inline_limit(const debros_node *node, size_t usual);

/* ---- workers/log.c and workers/apply.c, for workers.c ---- */

/* Reports that a job was added to the applier's queue. */
void dbr_worker_apply_gather(struct dbr_replica_workers *replica,
                             const struct dbr_apply_job *job);
void dbr_worker_log_run(void *data, struct dbr_worker *worker, size_t thread, void *jobs);
void dbr_worker_log_done(void *data, void *jobs);
void dbr_worker_apply_run(void *data, struct dbr_worker *worker, size_t thread,
                          void *jobs);
void dbr_worker_apply_done(void *data, void *jobs);
/* The `calm` of a replica after one more batch for its log. */
uint32_t dbr_worker_log_calm(uint32_t calm, bool is_small, bool is_thread_idle);
/* True: the job is done and the core was told. */
bool dbr_worker_log_inline(struct dbr_replica_workers *replica, bool may_flush);
bool dbr_worker_apply_inline(struct dbr_replica_workers *replica, bool has_time);

#endif
