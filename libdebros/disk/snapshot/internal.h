/* What taking, receiving and installing a snapshot share. */
#ifndef DBR_SNAPSHOT_INTERNAL_H
#define DBR_SNAPSHOT_INTERNAL_H

#include <stdatomic.h>

#include "base/alloc.h"
#include "os/mutex.h"
#include "snapshot/receive_pages.h"
#include "snapshot/snapshot_file.h"
#include "snapshot/snapshot_store.h"
#include "snapshot/whole_file.h"

#define DBR_SNAPSHOT_INSTALLS_MAX 4U
#define DBR_SNAPSHOT_BUFFER       (256U << 10) /* bytes read at once to be hashed */

struct dbr_snapshot_store {
    struct dbr_fs *fs;
    struct dbr_snapshot_store_config config;
    struct dbr_mutex lock;
    struct dbr_cond changed; /* `copying` has become false */
    struct dbr_snapshot_targets targets;
    uint64_t least_saved;    /* bytes that each view may save */
    atomic_uint n_doublings; /* of what a view may save */
    /* Bulk thread: the subject of the view that has caused the last doubling. */
    char outgrown[DBR_SQL_MAX_NAME + 1];
    atomic_bool doubts_sums; /* a receiver has found a wrong one */
    /* guarded by lock */
    struct dbr_snapshot_view *views;
    struct dbr_snapshot_take *takes;
    bool copying; /* the bulk thread uses one of them */
    struct dbr_snapshot_install {
        uint64_t index; /* 0: free */
        uint8_t id[DBR_SNAPSHOT_ID_SIZE];
    } installs[DBR_SNAPSHOT_INSTALLS_MAX]; /* that are noted and wait for their swap */
    /* the bulk thread's */
    struct dbr_snapshot_receive *receive; /* NULL: none is under way */
    struct dbr_whole_file whole;          /* receive_pages.c: the open one */
    bool has_failed;                      /* its jobs fail until the next WANT */
    uint8_t *buffer;                      /* NULL until it is needed */
};

/* Bulk thread: DBR_SNAPSHOT_BUFFER bytes. NULL: out of memory. */
static inline uint8_t *dbr_snapshot_buffer(struct dbr_snapshot_store *store)
{
    if (store->buffer == NULL) {
        store->buffer = dbr_malloc(DBR_SNAPSHOT_BUFFER);
    }
    return store->buffer;
}

#endif
