/* The tasks of the checkpoint thread:
 *
 *   - a *WAL checkpoint* copies the pages of one WAL to its database (wal_plan.h);
 *   - a write-back appends dirty pages to the WALs (write_back.h);
 *   - the *store checkpoint* flushes all WALs and writes db/checkpoint, so that the log
 *     can forget entries (checkpoint.h).
 *
 * They take turns step by step, so a large one does not keep the others waiting. The
 * thread also frees large temporary files (vfs/leftovers.h). */
#ifndef DBR_STORE_CHECKPOINT_BACKGROUND_H
#define DBR_STORE_CHECKPOINT_BACKGROUND_H

#include "base/list.h"
#include "command/job.h"
#include "os/mutex.h"
#include "vfs/wal_checkpoint.h"

struct dbr_namespace;
struct dbr_store;

struct dbr_background_task {
    struct dbr_list link;
    struct dbr_namespace *ns; /* NULL: the store checkpoint, or a write-back */
    struct dbr_wal_checkpoint wal;
    int status;
};

struct dbr_background {
    struct dbr_mutex lock;
    struct dbr_cond changed;
    /* Guarded by the lock. */
    struct dbr_list waiting;
    struct dbr_list done;
    const struct dbr_background_task *running;
    atomic_bool is_writing; /* dbr_background_add_write() has not ended */
    /* The applier's. */
    bool has_news; /* no job has told yet that there is new work */
};

void dbr_background_init(struct dbr_background *background);
/* All threads have left. */
void dbr_background_finish(struct dbr_store *store);

/* Applier thread: */

/* Takes `task`, and sets ns->wal.task. */
void dbr_background_add(struct dbr_store *store, struct dbr_namespace *ns,
                        struct dbr_background_task *task);
/* Plans the checkpoint of all that is applied. A CHECKPOINT_STEP job tells its end. 0 or
 * ENOMEM. */
int dbr_background_add_store_checkpoint(struct dbr_store *store, debros_detail *detail);
/* Plans the write of dirty pages, unless there are none, or memory is short. */
void dbr_background_add_write(struct dbr_store *store, enum dbr_wal_choice which);
/* Finishes the next WAL checkpoint that has ended, and returns its namespace; NULL: there
 * is none. *status is that of the task. */
struct dbr_namespace *dbr_background_take_done(struct dbr_store *store, int *status,
                                               debros_detail *detail);
/* If `ns` has a task, the applier runs the rest of it. A shortage only ends it. */
int dbr_background_complete(struct dbr_store *store, struct dbr_namespace *ns,
                            debros_detail *detail);
/* This database is durable, and is about to be closed. */
void dbr_background_forget_flushes(struct dbr_store *store, const struct vfs_node *node);
/* Waits for the step that runs, and drops all tasks. The store checkpoint fails with
 * EBUSY. */
void dbr_background_cancel(struct dbr_store *store);

#endif
