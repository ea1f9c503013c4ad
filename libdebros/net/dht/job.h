/* Disk jobs for what this node knows of the network (the peer cache). They run on a
 * thread of their own, or in virtual time in a simulation, one at a time. Whoever creates
 * a job owns it again when it comes back. */
#ifndef DBR_DHT_JOB_H
#define DBR_DHT_JOB_H

#include "base/arena.h"
#include "base/buf.h"
#include "dht/records/row_changes.h"

enum dbr_peer_cache_table {
    DBR_PEER_CACHE_VALUES,
    DBR_PEER_CACHE_PROVIDERS,
    DBR_PEER_CACHE_TABLES
};

struct dbr_peer_cache_row {
    struct dbr_peer_cache_row *next;
    enum dbr_peer_cache_table table;
    struct dbr_dht_row row; /* its pointers point into the batch */
};

/* Changes in order. When the cache is read at the start, all entries are PUT. */
struct dbr_peer_cache_batch {
    struct dbr_arena arena;
    struct dbr_peer_cache_row *first;
    struct dbr_peer_cache_row *last;
    size_t n;
    size_t bytes;        /* total size of keys and values */
    /* encoded by swarm/peer_store/codec.h; empty: none */
    struct dbr_buf peer_store;
    struct dbr_buf tables; /* a message of cluster/tables.h; empty: none */
    /* After reading: the disk may have more rows than this, so all rows must be written
     * again. */
    bool is_partial;
};

void dbr_peer_cache_batch_finish(struct dbr_peer_cache_batch *batch); /* a zeroed batch is
                                                                         allowed */
/* Copies the row. Returns 0 or ENOMEM; then the batch is unchanged. */
int dbr_peer_cache_batch_add(struct dbr_peer_cache_batch *batch,
                             enum dbr_peer_cache_table table,
                             const struct dbr_dht_row *row);

struct dbr_peer_cache_job {
    struct dbr_peer_cache_job *next; /* for the executor's queue */
    struct dbr_peer_cache_batch changes;
    /* Outputs. */
    bool is_lost; /* the data of earlier jobs is lost: everything must be written again */
    int status;   /* ENOSPC, EIO, ENOMEM: nothing was written, and the job may be tried
                     again */
    debros_detail detail;
};

struct dbr_peer_cache_job *dbr_peer_cache_job_create(void);      /* NULL: out of memory */
void dbr_peer_cache_job_destroy(struct dbr_peer_cache_job *job); /* NULL is allowed */

#endif
