/* Decides when a WAL gets a checkpoint, and which thread makes it. A *unit* is
 * config.checkpoint_pages.
 *
 * The checkpoint thread copies each unit, while the applier goes on. A WAL can begin anew
 * only when all of it is backfilled. If the WAL has got no frames meanwhile, that is so.
 * This is usual, because the pages of most commits stay dirty (write_back.h). Otherwise
 * the WAL grows to four units, and then the applier copies the last few pages itself.
 *
 * The applier does all the work if the disk has little room, and if the writes of the
 * namespace are faster than its checkpoints. The second rule bounds the WAL. But a staged
 * change always goes to the thread: it may be huge, and its checkpoint needs no room. */
#ifndef DBR_STORE_CHECKPOINT_WAL_PLAN_H
#define DBR_STORE_CHECKPOINT_WAL_PLAN_H

#include <stdatomic.h>

#include "command/job.h"

/* While checkpoints follow each other, a WAL may grow by so many units, and by two times
 * its largest change. */
#define DBR_WAL_BEHIND_UNITS 32u

struct dbr_background_task;
struct dbr_namespace;
struct dbr_store;

/* Of a namespace. Numbers count frames. */
struct dbr_wal_plan {
    struct dbr_background_task *task; /* that the checkpoint thread has; NULL: none */
    uint32_t look_at;                 /* a WAL of this length needs dbr_wal_plan() */
    uint64_t look_at_dirtied;         /* or this count of dbr_wal_count_dirtied() */
    bool checkpoints_all;             /* after the write of the dirty pages */
    uint32_t seen;                    /* its length at the last call */
    uint32_t rest_at;                 /* the applier copies the last pages no earlier */
    uint32_t staged_end; /* of a staged change that keeps the file long; 0: none does */
    /* Of the checkpoints that have followed each other without a gap. */
    unsigned n_rounds;
    uint32_t base;
    uint32_t largest;
    uint64_t cut_at;     /* while this is `applied`, the file must become empty */
    atomic_bool is_long; /* readers keep it from beginning anew */
};

/* Applier thread; `ns` is not held. */

/* Whether the checkpoint thread may work for `ns` now. */
bool dbr_wal_plan_has_thread(const struct dbr_store *store,
                             const struct dbr_namespace *ns);
/* Whether dbr_wal_plan() has work, or a write could have to wait for a flush. */
bool dbr_wal_plan_is_due(const struct dbr_store *store, const struct dbr_namespace *ns);
/* Starts the next work on the WAL, if it has enough frames, or any with
 * `checkpoints_all`. A shortage only puts it off. */
int dbr_wal_plan(struct dbr_store *store, struct dbr_namespace *ns, bool checkpoints_all,
                 debros_detail *detail);
/* For all namespaces: starts the tasks that cut dropped stages (vfs/leftovers.h). */
void dbr_wal_plan_leftovers(struct dbr_store *store);
/* Whether a dropped stage still takes room. */
bool dbr_wal_plan_has_leftovers(const struct dbr_namespace *ns);
/* The applier itself gives this room back. */
void dbr_wal_plan_cut_leftovers(struct dbr_store *store, struct dbr_namespace *ns);
/* The job PLAN_WALS: finishes the tasks that have ended, and plans the next ones. */
void dbr_wal_plan_next(struct dbr_store *store, struct dbr_apply_job *job);

#endif
