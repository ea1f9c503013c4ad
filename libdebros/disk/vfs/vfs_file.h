/* The open files of the VFS, for code that works on pages below SQLite. */
#ifndef DBR_VFS_VFS_FILE_H
#define DBR_VFS_VFS_FILE_H

#include <sqlite3.h>
#include <stdatomic.h>

#include "files/path.h"
#include "os/mutex.h"
#include "vfs/dirty.h"
#include "vfs/page.h"
#include "vfs/spill.h"
#include "vfs/temp_sums.h"
#include "vfs/vfs.h"
#include "vfs/wal_append.h"

/* The VFS only keeps pointers to these, for pages/. */
struct dbr_incoming;
struct dbr_proposal;
struct dbr_stage;
struct dbr_checks;
struct frozen_file;
struct leader;

struct vfs_file;

/* What a frame of the WAL holds. */
struct vfs_frame {
    uint32_t page; /* 0: not known */
    uint32_t checksum;
};

/* One database file, whoever has it open. Guarded by the vfs' mutex. */
struct vfs_node {
    struct vfs_node *next;
    char path[DBR_PATH_MAX];
    struct dbr_vfs *vfs;
    struct dbr_checks *checks; /* may be NULL */
    size_t refs;
    /* locks of the file */
    size_t n_shared;
    const struct vfs_file *reserved;
    const struct vfs_file *pending; /* also while it is exclusive */
    /* shared memory */
    size_t shm_refs;
    void **regions;
    size_t n_regions;
    unsigned shm_shared[SQLITE_SHM_NLOCK];
    const struct vfs_file *shm_exclusive[SQLITE_SHM_NLOCK];
    struct vfs_frame *frames;
    size_t n_frames;
    bool has_old_wal; /* with pages without checksums, as earlier versions left them */
    /* frozen.h */
    struct frozen_file *frozen; /* guarded by the vfs' `frozen_lock` */
    _Atomic uint64_t frozen_database_end;
    _Atomic uint64_t frozen_wal_end;
    /* wal_checkpoint.h */
    struct dbr_mutex checkpointing; /* held during a step */
    _Atomic uint64_t n_flushed;     /* 1 + the newest durable commit; 0: no flush yet */
    atomic_bool is_broken;          /* a step has failed with EIO */
    atomic_bool is_locked_aside;    /* a step has the write lock */
    _Atomic uint64_t n_tails;       /* tail.h: each one ends earlier checkpoints */
    atomic_bool had_no_tail;        /* the database file was as long as its page 1 says */
    /* leftovers.h */
    atomic_bool has_leftovers; /* no TIDY is planned for them yet */
    atomic_bool has_dropped_pages;
    _Atomic uint64_t dropped_from; /* if so: where they begin in the database file */
    struct dbr_mutex cutting;      /* held while they are cut */
    /* wal_dirty.h */
    struct dbr_dirty dirty;
    atomic_bool has_new_frames; /* see dbr_wal_catch_up() */
    atomic_bool is_unflushed;   /* a step has written frames, and has not flushed them */
    /* changed with the WAL's write lock */
    atomic_bool has_tail; /* frames behind the last commit may be needed: see resume */
    bool has_head;        /* the file has the durable header of `next_end`, */
    uint8_t head_for[8];  /* while the header of the index has this salt */
    struct dbr_wal_end next_end;
    /* the applier thread's */
    bool may_stay_dirty;
    uint64_t n_dirtied;  /* pages */
    uint64_t idle_since; /* the newest commit at the last look for idle databases */
    uint64_t oldest;     /* a commit whose pages are dirty */
    unsigned n_looks;    /* for so many of these looks */
    struct dbr_proposal *proposals; /* the newest first */
    struct dbr_incoming *incoming;  /* pages/incoming.h; NULL: nothing */
    struct dbr_stage *stage;        /* pages/stage.h; NULL: none */
    uint64_t stage_at;    /* from this entry on it lies below the proposals; 0: nowhere */
    uint32_t stage_pages; /* if so: of the database with it */
    bool has_sum;
    uint64_t sum; /* of what is committed: pages/page_sum.h */
};

struct vfs_side {
    struct dbr_vfs *vfs;
    bool applier;
    _Atomic int last_error;          /* DEBROS_E* */
    _Atomic uint64_t temporary_size; /* of its open files */
};

/* TEMPORARY: without a name, never synced, none of the databases' files. */
enum vfs_kind { VFS_OTHER, VFS_DATABASE, VFS_WAL, VFS_TEMPORARY };

/* SQLite's file format, "The Write-Ahead Log". */
#define VFS_WAL_HEAD   32u
#define VFS_FRAME_HEAD 24u
#define VFS_FRAME      (VFS_FRAME_HEAD + DBR_PAGE_SIZE)

/* Where the page of a frame begins. Frames count from 1. */
static inline uint64_t dbr_vfs_frame_offset(uint32_t frame)
{
    return VFS_WAL_HEAD + (uint64_t)frame * VFS_FRAME - DBR_PAGE_SIZE;
}

struct vfs_frame dbr_vfs_frame(struct vfs_node *node, uint32_t frame);

struct vfs_file {
    sqlite3_file base;
    struct vfs_side *side;
    struct dbr_file *file;
    enum vfs_kind kind;
    struct vfs_node *node; /* the database's, its WAL's too */
    struct vfs_file *next;
    struct vfs_file *partner; /* the WAL of the same connection, or its database */
    char path[DBR_PATH_MAX];
    uint64_t size;
    int lock; /* SQLITE_LOCK_* */
    bool shm;
    uint16_t shm_shared; /* slots held */
    uint16_t shm_exclusive;
    bool dirty; /* written since the last sync, or perhaps by a process that died */
    uint64_t dirty_from; /* where; UINT64_MAX: nowhere */
    uint64_t dirty_to;
    bool fresh;      /* its folder's entry may not be durable */
    bool is_metered; /* a temporary file that counts for a statement: see meter.h */
    struct dbr_temp_sums sums; /* a temporary one's */
    /* a metered one's */
    bool is_subjournal;      /* SQLite's journal of savepoints */
    uint64_t spilled;        /* bytes of it that are counted */
    struct dbr_spill *spill; /* where; NULL: there are none */
    /* a WAL's; places of frames, 0: none */
    bool head_waits; /* for its page: one write for both */
    uint64_t head_at;
    uint8_t head[VFS_FRAME_HEAD];
    uint64_t read_at; /* the last that was read whole */
    uint64_t sum_at;  /* the one that goes on from `sum` */
    uint32_t sum[2];
    /* a database's */
    bool is_held; /* other programs cannot use the database */
    struct dbr_dirty_reader reader;
    /* pages/leader_file.c's, which need nothing else of the above */
    struct leader *leader;
    /* a database's, also of pages/leader_file.c */
    struct dbr_vfs_progress progress;
};

static inline int dbr_vfs_progress(const struct vfs_file *file)
{
    return file->progress.call == NULL ? SQLITE_OK
                                       : file->progress.call(file->progress.data);
}

/* SQLite's xOpen. */
int dbr_vfs_open_file(sqlite3_vfs *base, const char *name, sqlite3_file *out, int flags,
                      int *out_flags);
/* The database at `path`, or its WAL, as the applier has opened it last. NULL: none. */
struct vfs_file *dbr_vfs_find_file(const struct dbr_vfs *vfs, enum vfs_kind kind,
                                   const char *path);
/* Whether no other connection has this database open. */
bool dbr_vfs_is_only_connection(struct vfs_file *database);
struct dbr_fs *dbr_vfs_fs(const struct dbr_vfs *vfs);
/* While this file exists, the database has pages behind its ends (tail.h). Then SQLite
 * makes no checkpoint when it opens or closes the database. */
void dbr_vfs_staged_path(char out[DBR_PATH_MAX], const char *database);
/* SQLite's code for `err`. Notes the applier's errors: they tell a failing disk from a
 * failing statement. */
int dbr_vfs_failure(struct vfs_side *side, int err, int code);

/* Applier thread. The first call registers a further VFS: that of the applier, but with
 * xOpen, xAccess and xDelete of `files`. Returns its name. */
const char *dbr_vfs_overlay(struct dbr_vfs *vfs, const sqlite3_vfs *files);

#endif
