/* The receiver's side of a snapshot by ranges. The applier chooses one of three ways for
 * each file, and the bulk thread does the work. */
#ifndef DBR_SNAPSHOT_RECEIVE_PAGES_H
#define DBR_SNAPSHOT_RECEIVE_PAGES_H

#include <stdatomic.h>

#include "snapshot/snapshot_store.h"
#include "transfer/descriptor.h"

enum dbr_snapshot_way {
    DBR_SNAPSHOT_WHOLE, /* all pages go to a new file, which replaces the database */
    DBR_SNAPSHOT_SAME,  /* the database is equal already */
    DBR_SNAPSHOT_STAGED /* the pages that have changed go to a stage of the database */
};

struct dbr_snapshot_target {
    enum dbr_snapshot_way way;
    uint64_t since; /* the database is at this entry; 0: all pages must come */
    /* The bulk thread's. */
    bool must_be_whole; /* a stage has failed, or would be too large */
    bool is_resumed;    /* its file was here already, so a crash may have torn it */
    bool is_wanted;     /* the last want names it */
    bool is_whole;      /* all its pages have come, */
    bool is_durable;    /* and are checked and synced */
    uint32_t last;      /* page that has come */
    uint32_t n_left;    /* pages of the plan that have not */
};

/* The applier changes it only while no bulk job of the receiver runs, but for `is_valid`.
 */
struct dbr_snapshot_targets {
    struct dbr_descriptor descriptor;
    struct dbr_snapshot_target *files;
    atomic_bool is_valid;   /* the databases are as they were when the ways were chosen */
    atomic_bool is_durable; /* all files are */
};

/* The id of the stages of a snapshot. No leader has the term 0. */
static inline struct dbr_stage_id dbr_snapshot_stage_id(const struct dbr_descriptor *d)
{
    return (struct dbr_stage_id){.number = d->index};
}

/* Applier thread. */
struct dbr_snapshot_targets *dbr_snapshot_targets(struct dbr_snapshot_store *store);
/* Begins another snapshot, with the way WHOLE for all files. It keeps
 * `must_be_whole`, and the files that are the same in both. 0, EPROTO or ENOMEM. */
int dbr_snapshot_targets_begin(struct dbr_snapshot_store *store, debros_bytes descriptor);
/* A snapshot is installed. */
void dbr_snapshot_targets_end(struct dbr_snapshot_store *store);

/* Bulk thread: WANT, ROOM, WRITE_PAGES and PREPARE. */
void dbr_snapshot_receive_pages(struct dbr_snapshot_store *store,
                                struct dbr_bulk_job *job);
/* Bulk thread: closes the open file. */
void dbr_snapshot_receive_pages_pause(struct dbr_snapshot_store *store);
/* All threads have left. The files stay. */
void dbr_snapshot_receive_pages_finish(struct dbr_snapshot_store *store);

#endif
