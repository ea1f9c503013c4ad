/* The work of the checkpoint thread: moves of vfs/wal_move.h, which the applier has
 * planned (wal_plan.h), the write of pages that wait in memory (write_back.h), and the
 * checkpoint that lets the log forget entries. They take turns step by step, so a large
 * move does not keep the others waiting. The thread also frees large temporary files
 * (vfs/leftovers.h). */
#ifndef DBR_STORE_CHECKPOINT_BACKGROUND_H
#define DBR_STORE_CHECKPOINT_BACKGROUND_H

#include <pthread.h>

#include "base/list.h"
#include "command/job.h"
#include "vfs/wal_move.h"

struct dbr_namespace;
struct dbr_store;

struct dbr_move {
    struct dbr_list link;
    struct dbr_namespace *ns; /* NULL: it is the checkpoint, or the write */
    struct dbr_wal_move wal;
    int status;
};

struct dbr_moves {
    pthread_mutex_t lock;
    pthread_cond_t changed;
    /* Guarded by the lock. */
    struct dbr_list waiting;
    struct dbr_list done;
    const struct dbr_move *running;
    atomic_bool is_writing; /* dbr_moves_add_write() has not ended */
    /* The applier's. */
    bool has_news; /* no job has told yet that there is new work */
};

int dbr_moves_init(struct dbr_moves *moves);
/* All threads have left. */
void dbr_moves_finish(struct dbr_store *store);

/* Applier thread: */

/* Takes `move`, and sets ns->wal.move. */
void dbr_moves_add(struct dbr_store *store, struct dbr_namespace *ns,
                   struct dbr_move *move);
/* Plans the checkpoint of all that is applied. A MOVE job tells its end. 0 or ENOMEM. */
int dbr_moves_add_checkpoint(struct dbr_store *store, debros_detail *detail);
/* Plans the write of pages that wait, unless there are none, or memory is short. */
void dbr_moves_add_write(struct dbr_store *store, enum dbr_wal_choice which);
/* Finishes the next move that has ended, and returns its namespace; NULL: there is none.
 * *status is that of the move. */
struct dbr_namespace *dbr_moves_take_done(struct dbr_store *store, int *status,
                                          debros_detail *detail);
/* If `ns` has a move, the applier runs the rest of it. A shortage only ends it. */
int dbr_moves_complete(struct dbr_store *store, struct dbr_namespace *ns,
                       debros_detail *detail);
/* This database is durable, and is about to be closed. */
void dbr_moves_forget_flushes(struct dbr_store *store, const struct vfs_node *node);
/* Waits for the step that runs, and drops all moves. The checkpoint fails with EBUSY. */
void dbr_moves_cancel(struct dbr_store *store);

#endif
