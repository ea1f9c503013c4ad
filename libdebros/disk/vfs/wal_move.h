/* Work on the files of one database that another thread does, while the applier goes on
 * appending to the WAL. The applier plans a move, any thread runs its steps, and then the
 * applier finishes it. Each step opens the files for itself.
 *
 * A database has at most one move of the kinds PAGES and TIDY. Meanwhile the applier must
 * not run a checkpoint of SQLite on it, nor close its last connection. */
#ifndef DBR_VFS_WAL_MOVE_H
#define DBR_VFS_WAL_MOVE_H

#include "vfs/wal_append.h"

struct dbr_vfs;
struct vfs_node;

enum dbr_wal_move_kind {
    DBR_WAL_WRITE, /* writes the pages that wait in memory to the WAL */
    DBR_WAL_FLUSH, /* does the same, and flushes the WAL */
    DBR_WAL_PAGES, /* flushes the WAL, copies its pages to the database, flushes that */
    DBR_WAL_TIDY   /* writes the header of an empty WAL, and cuts the unused end */
};

/* So many choices DBR_WAL_OLD pass over the pages of a database that is never idle. */
#define DBR_WAL_OLD_LOOKS 3u

enum dbr_wal_choice {
    /* A FLUSH for */
    DBR_WAL_ALL,       /* each WAL that is not durable */
    DBR_WAL_UNFLUSHED, /* those whose pages wait in memory, or were written by a step */
    /* A WRITE for */
    DBR_WAL_WAITING, /* those whose pages wait in memory */
    DBR_WAL_OLD      /* of these, those without a commit since the last such choice, and
                        those whose pages have waited for long */
};

struct dbr_wal_move {
    enum dbr_wal_move_kind kind;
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

/* Applier thread. From now on, only moves cut the WALs that begin anew. */
void dbr_wal_moves_enable(struct dbr_vfs *vfs);
/* `state` is the present one, and has frames to move. */
void dbr_wal_move_pages(struct dbr_wal_move *move, struct dbr_wal *wal,
                        const struct dbr_wal_state *state);
/* The file keeps its frames, and `keep_bytes`. */
void dbr_wal_move_tidy(struct dbr_wal_move *move, struct dbr_wal *wal,
                       uint64_t keep_bytes);
/* A TIDY that gives back all room of a dropped stage: leftovers.h. */
void dbr_wal_move_leftovers(struct dbr_wal_move *move, struct dbr_wal *wal);
/* A FLUSH or a WRITE for these WALs of the applier. They need no finish, and the caller
 * frees the array. 0 or ENOMEM. */
int dbr_wal_move_flushes(struct dbr_wal_move **out, size_t *n, struct dbr_vfs *vfs,
                         enum dbr_wal_choice which);

/* Any thread. Does a part of the work, with about `n_pages`, and sets `is_done` with the
 * last one. After an error no step must follow. A shortage has lost nothing. EIO: the
 * files must not be trusted any more. EBUSY: they need a repair first (checks.h). */
int dbr_wal_move_step(struct dbr_wal_move *move, size_t n_pages);
/* Whether a later move can do what a step with this error could not. */
bool dbr_wal_move_is_put_off(int err);
const char *dbr_wal_move_path(const struct dbr_wal_move *move); /* of its database */
/* Whether a step of this FLUSH or WRITE has work. */
bool dbr_wal_move_needs_flush(const struct dbr_wal_move *move);

/* Applier thread, also if the move is not done. Its files learn what has changed. */
void dbr_wal_move_finish(struct dbr_wal_move *move);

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
bool dbr_wal_exclude_moves(struct dbr_wal *wal);
void dbr_wal_admit_moves(struct dbr_wal *wal);

#endif
