/* Workers: jobs that block run on separate threads, not on the loop's thread. A worker is
 * a first-in first-out queue of jobs. With one thread, the thread takes all waiting jobs
 * as one batch; with several threads, each takes one job. Finished jobs return to the
 * loop's thread. */
#ifndef DBR_DRIVER_WORKER_H
#define DBR_DRIVER_WORKER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "driver/chain.h"

struct dbr_loop;
struct dbr_worker;

#define DBR_WORKER_MAX_THREADS 32

struct dbr_worker_config {
    const char *name; /* thread name, at most 15 characters */
    size_t n_threads; /* with more than 1, a batch is one job */
    /* So many of them start only when a job finds no idle thread. If all do, call
     * dbr_worker_start() before the first job. */
    size_t n_later;
    bool has_small_stacks; /* see thread.h */
    size_t link_offset;    /* where a job has its pointer to the next job */
    /* Runs on thread number `thread` of the worker. It must not change the links between
     * the jobs. */
    void (*run)(void *data, struct dbr_worker *worker, size_t thread, void *jobs);
    /* Runs on the loop's thread, with jobs that are finished, in the order in which they
     * finished. The receiver frees them. */
    void (*done)(void *data, void *jobs);
    void *data;
};

/* Call it on the loop's thread, or before the loop runs. `config` is copied. Errors:
 * ENOMEM; then *out is NULL, or a worker without threads that still has to be freed. */
int dbr_worker_create(struct dbr_worker **out, struct dbr_loop *loop,
                      const struct dbr_worker_config *config);
/* Starts the first thread, unless it runs. Errors: ENOMEM; it may be called again. */
int dbr_worker_start(struct dbr_worker *worker);
/* Takes all jobs of the chain, as one batch if possible. Call it on the loop's thread. */
void dbr_worker_add(struct dbr_worker *worker, struct dbr_chain *jobs);
/* True when no job waits, runs or is on its way back. Until the next add, the caller may
 * use the data of the worker's threads. Call it on the loop's thread. */
bool dbr_worker_is_idle(struct dbr_worker *worker);
/* Sleeps; call it inside `run`. Returns false at once when the worker has to end. */
bool dbr_worker_pause(struct dbr_worker *worker, uint32_t ms);
/* Ends the threads: with `finish` after all waiting jobs, otherwise after the jobs that
 * run. Blocks until then. `done` is not called any more. A second call does nothing. */
void dbr_worker_stop(struct dbr_worker *worker, bool finish);
/* After stop: returns the next job that `done` has not received, whether it ran or not,
 * or NULL. */
void *dbr_worker_take(struct dbr_worker *worker);
/* Call it after stop, when no job is left to take and the loop has ended. NULL is
 * allowed. */
void dbr_worker_free(struct dbr_worker *worker);

#endif
