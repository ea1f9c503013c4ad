/* The checkpoint of one WAL, or a part of it. Another thread makes it, while the applier
 * goes on appending to the WAL. The applier plans it, any thread runs its steps, and then
 * the applier finishes it. Each step opens the files for itself.
 *
 * A database has at most one of the kinds PAGES and TIDY. Meanwhile the applier must
 * not run a checkpoint of SQLite on it, nor close its last connection. */
#ifndef DBR_VFS_WAL_CHECKPOINT_H
#define DBR_VFS_WAL_CHECKPOINT_H

#include "vfs/wal_append.h"

struct dbr_vfs;
struct vfs_node;

enum dbr_wal_checkpoint_kind {
    DBR_WAL_WRITE, /* writes the dirty pages to the WAL */
    DBR_WAL_FLUSH, /* does the same, and flushes the WAL */
    DBR_WAL_PAGES, /* flushes the WAL, copies its pages to the database, flushes that */
    DBR_WAL_TIDY   /* writes the header of an empty WAL, and cuts the unused end */
};

/* So many choices DBR_WAL_OLD pass over the pages of a database that is never idle. */
#define DBR_WAL_OLD_LOOKS 3u

enum dbr_wal_choice {
    /* A FLUSH for */
    DBR_WAL_ALL,       /* each WAL that is not durable */
    DBR_WAL_UNFLUSHED, /* those with dirty pages, or with pages that a step wrote */
    /* A WRITE for */
    DBR_WAL_DIRTY, /* those with dirty pages */
    DBR_WAL_OLD    /* of these, those without a commit since the last such choice, and
                      those whose pages have been dirty for long */
};

struct dbr_wal_checkpoint {
    enum dbr_wal_checkpoint_kind kind;
    struct dbr_vfs *vfs;
    struct vfs_node *node;
    bool is_done;
    uint64_t commit;  /* the newest one that must become durable */
    uint64_t n_tails; /* of the node at the plan; after another one, it does no more */
    /* What may not be durable in the database, as in struct vfs_file. */
    uint64_t dirty_from;
    uint64_t dirty_to;
    uint64_t database_size; /* after the last step; 0: no step has written it */
    /* PAGES */
    uint32_t from; /* frames: those behind it, up to `to` */
    uint32_t to;
    uint32_t n_pages; /* of the database */
    bool is_whole;    /* `to` was the last frame: the database gets this size */
    uint64_t *list;   /* page << 32 | frame, sorted */
    size_t at;
    /* TIDY */
    uint64_t keep_bytes;
    bool is_for_leftovers;
};

/* Applier thread. From now on, only a TIDY cuts the WALs that begin anew. */
void dbr_wal_checkpoints_enable(struct dbr_vfs *vfs);
/* `state` is the present one, and has frames to backfill. */
void dbr_wal_checkpoint_pages(struct dbr_wal_checkpoint *cp, struct dbr_wal *wal,
                              const struct dbr_wal_state *state);
/* The file keeps its frames, and `keep_bytes`. */
void dbr_wal_checkpoint_tidy(struct dbr_wal_checkpoint *cp, struct dbr_wal *wal,
                             uint64_t keep_bytes);
/* A TIDY that gives back all room of a dropped stage: leftovers.h. */
void dbr_wal_checkpoint_leftovers(struct dbr_wal_checkpoint *cp, struct dbr_wal *wal);
/* A FLUSH or a WRITE for these WALs of the applier. They need no finish, and the caller
 * frees the array. 0 or ENOMEM. */
int dbr_wal_checkpoint_flushes(struct dbr_wal_checkpoint **out, size_t *n,
                               struct dbr_vfs *vfs, enum dbr_wal_choice which);

/* Any thread. Does a part of the work, with about `n_pages`, and sets `is_done` with the
 * last one. After an error no step must follow. A shortage has lost nothing. EIO: the
 * files must not be trusted any more. EBUSY: they need a repair first (checks.h). */
int dbr_wal_checkpoint_step(struct dbr_wal_checkpoint *cp, size_t n_pages);
/* Whether a later checkpoint can do what a step with this error could not. */
bool dbr_wal_checkpoint_is_put_off(int err);
/* The path of its database. */
const char *dbr_wal_checkpoint_path(const struct dbr_wal_checkpoint *cp);
/* Whether a step of this FLUSH or WRITE has work. */
bool dbr_wal_checkpoint_needs_flush(const struct dbr_wal_checkpoint *cp);

/* Applier thread, also if it is not done. Its files learn what has changed. */
void dbr_wal_checkpoint_finish(struct dbr_wal_checkpoint *cp);

/* The frames of a WAL that its database may lack. */
struct dbr_wal_frames {
    struct vfs_node *node;
    uint32_t first;
    uint32_t n;
    uint32_t *pages; /* of each one; the caller frees them */
};

/* Applier thread. A writer thread may have `wal`. 0 or ENOMEM. */
int dbr_wal_list_frames(struct dbr_wal_frames *out, const struct dbr_wal *wal);

/* Applier thread. No FLUSH runs on the WAL between these two calls. So it cannot miss the
 * error of a flush of the applier. False: a step has failed with EIO; then do not call
 * the second one. */
bool dbr_wal_exclude_checkpoints(struct dbr_wal *wal);
void dbr_wal_admit_checkpoints(struct dbr_wal *wal);

#endif
