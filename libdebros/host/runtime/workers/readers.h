/* The threads that answer queries. sql/read/lanes.h decides what they run. The node
 * thread calls all functions. */
#ifndef DBR_RUNTIME_WORKERS_READERS_H
#define DBR_RUNTIME_WORKERS_READERS_H

#include "base/clock.h"
#include "command/job.h"
#include "driver/chain.h"

/* So many threads start with the node. The others start when reads are paused. */
#define DBR_READERS_AT_START 4u

struct dbr_loop;
struct dbr_readers;

struct dbr_readers_config {
    /* Runs on the thread `reader` < DBR_READERS. */
    void (*run)(void *data, struct dbr_query_job *job, size_t reader);
    /* Runs on the node thread, and takes the jobs, which are linked by `next`. */
    void (*done)(void *data, void *jobs);
    void *data;
};

/* Errors: ENOMEM; the caller must destroy *out even then. */
int dbr_readers_create(struct dbr_readers **out, struct dbr_loop *loop,
                       const struct dbr_readers_config *config);
/* Call it when the loop has ended. Waits for the reads that run, and frees the jobs that
 * have not come back. NULL is allowed. */
void dbr_readers_destroy(struct dbr_readers *readers);
/* Takes all jobs of the chain. */
void dbr_readers_add(struct dbr_readers *readers, struct dbr_chain *jobs);
/* True when no job waits, runs or is on its way back. Until the next add, the caller may
 * use the connections of the threads. */
bool dbr_readers_are_idle(struct dbr_readers *readers);
/* When dbr_readers_expire() must pass on the next large result. Both allow NULL. */
dbr_time dbr_readers_deadline(const struct dbr_readers *readers);
/* True: `done` was called. */
bool dbr_readers_expire(struct dbr_readers *readers);

#endif
