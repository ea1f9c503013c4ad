/* The peer cache: rows of the DHT, and the peer store, on their way to the disk and back.
 * The DHT tables remember which rows have changed. So even with a slow disk, at most one
 * job waits here. */
#ifndef DBR_DISCOVERY_PEER_CACHE_H
#define DBR_DISCOVERY_PEER_CACHE_H

#include <stdbool.h>
#include <stdint.h>

#include "base/clock.h"
#include "dht/job.h"

enum {
    DBR_PEER_CACHE_GATHER_MS = 1000, /* from a change, or the last job, to the next job */
    DBR_PEER_CACHE_RETRY_MS = 30000, /* after a failure */
    DBR_PEER_CACHE_PEER_STORE_FIRST_MS =
        30000,                             /* from the start to the first check of the
                                              peer store */
    DBR_PEER_CACHE_PEER_STORE_MS = 300000, /* between two checks; it is written if it has
                                              changed, */
    DBR_PEER_CACHE_PEER_STORE_OLD_MS = 3600000, /* or after this time in any case */
    DBR_PEER_CACHE_BATCH_ROWS = 1024,           /* of one job */
    DBR_PEER_CACHE_BATCH_BYTES = 1024 * 1024    /* size of its rows; the last row can
                                                   exceed it */
};

struct dbr_peer_cache {
    bool is_kept;                /* somebody executes the jobs */
    struct dbr_peer_cache_job *job; /* a failed job, to be tried again; NULL: none */
    bool is_writing;             /* the executor has a job */
    bool has_failed;             /* and this was logged */
    bool has_given_up;           /* when the node stopped */
    dbr_time at;                 /* the next job; NEVER: no row has changed */
    dbr_time peer_store_at;      /* the next check of the peer store */
    dbr_time peer_store_given;   /* when it was last written, */
    uint64_t peer_store_changes; /* and dbr_swarm_peer_store_changes() at that time */
    bool peer_store_is_lost;     /* the disk has none, or an old one */
    struct dbr_buf tables;       /* that wait for the next job */
    bool tables_are_lost;        /* the disk has none: their owner gives them again */
};

struct dbr_core;

/* The content from the disk, which is checked again. */
void dbr_peer_cache_start(struct dbr_core *core, const struct dbr_peer_cache_batch *found,
                          dbr_time now);
/* Takes `tables` (directory/tables_follower.h), and writes them soon. */
void dbr_peer_cache_save_tables(struct dbr_core *core, struct dbr_buf *tables,
                                dbr_time now);
bool dbr_peer_cache_pump(struct dbr_core *core, dbr_time now);
void dbr_peer_cache_done(struct dbr_core *core, struct dbr_peer_cache_job *job,
                         dbr_time now);
dbr_time dbr_peer_cache_deadline(const struct dbr_core *core);
/* The node stops: writes all changes at once, and the peer store. */
void dbr_peer_cache_stop(struct dbr_core *core, dbr_time now);
/* Everything is written, or cannot be written. */
bool dbr_peer_cache_is_saved(const struct dbr_core *core);
void dbr_peer_cache_finish(struct dbr_core *core);

#endif
