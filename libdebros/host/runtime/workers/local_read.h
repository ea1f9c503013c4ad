/* Short reads of the node's own databases, on the thread that asks. Through the node
 * thread such a read takes 40 us, most of it for threads that wake each other. */
#ifndef DBR_RUNTIME_WORKERS_LOCAL_READ_H
#define DBR_RUNTIME_WORKERS_LOCAL_READ_H

#include <stdatomic.h>

#include "command/request_stats.h"
#include "debros.h"
#include "os/mutex.h"

/* The store's connections for these reads. A caller that finds all of them in use asks
 * the node thread. */
#define DBR_LOCAL_READERS 2u

struct dbr_local_reads {
    struct dbr_mutex locks[DBR_LOCAL_READERS];
    struct dbr_histogram answered[DBR_LOCAL_READERS]; /* each under its lock */
    /* Set by the node thread: a bit for each place (workers.h) that may be read. */
    _Atomic uint32_t places;
};

void dbr_local_reads_init(struct dbr_local_reads *reads);
/* Node thread: allows these reads in `places`, and forbids them in the others. Forbidding
 * waits for the reads that are running. */
void dbr_local_reads_open(struct dbr_local_reads *reads, uint32_t places);
void dbr_local_reads_close_one(struct dbr_local_reads *reads, size_t place);
/* Adds the reads that were answered in this way. */
void dbr_local_reads_count(struct dbr_request_stats *out, struct dbr_local_reads *reads);
void dbr_local_reads_finish(struct dbr_local_reads *reads);

/* Any thread: answers the query of a request that has no callback. False: the node thread
 * has to answer it. */
bool dbr_local_read(debros_node *node, debros_sql *req,
                    const debros_statement *statement);

#endif
