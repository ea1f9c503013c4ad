/* What the files of the VFS share: vfs.c (the folder and the clock), vfs_file.c (an open
 * file), vfs_lock.c (locks and shared memory), vfs_page.c (databases), vfs_wal.c,
 * vfs_dirty.c, vfs_io.c, scratch.c, spill.c, wal_append.c, wal_checkpoint.c and
 * wal_dirty.c. */
#ifndef DBR_VFS_INTERNAL_H
#define DBR_VFS_INTERNAL_H

#include "os/mutex.h"
#include "vfs/checks.h"
#include "vfs/vfs_file.h"

#define VFS_CHUNKS_KEPT 8u

struct vfs_leftover;

struct dbr_vfs {
    struct dbr_fs *fs;
    struct dbr_vfs_clock clock;
    struct dbr_mutex lock;
    struct dbr_mutex frozen_lock; /* frozen.c */
    struct vfs_node *nodes;
    struct dbr_checks *checks;
    atomic_bool has_new_damage;
    _Atomic size_t n_cached_checksums;
    sqlite3_vfs applier;
    sqlite3_vfs overlay; /* zName is NULL until it is registered */
    sqlite3_vfs reader;
    struct vfs_side applier_side;
    struct vfs_side reader_side;
    char applier_name[48];
    char overlay_name[48];
    char reader_name[48];
    _Atomic uint64_t n_temporary; /* their names */
    _Atomic uint64_t kept_free;
    struct vfs_spill_sum *spills;      /* spill.c; guarded by the mutex */
    _Atomic uint64_t kept_from_writes; /* these two: dbr_spill_set_room() */
    _Atomic uint64_t small_spill;
    struct dbr_vfs_memory *memory; /* `own_memory`, or that of the node's first VFS */
    struct dbr_vfs_memory own_memory;
    struct dbr_dirty_pool dirty;
    bool has_checkpoint_thread; /* wal_checkpoint.h; set before other threads come */
    /* leftovers.c */
    uint64_t piece_bytes;                     /* 0: no limit */
    atomic_bool has_leftovers;                /* in a database or a WAL */
    _Atomic(struct vfs_leftover *) leftovers; /* files; changed with the mutex */
    /* the applier thread's */
    struct dbr_vfs_thread state;
    struct vfs_file *files; /* open through its connections */
    int64_t build;                    /* see dbr_vfs_build() */
    uint8_t *frames;                  /* wal_append.c: on their way to a WAL */
    uint8_t *chunks[VFS_CHUNKS_KEPT]; /* scratch.c: free ones */
    size_t n_chunks;
    char damage[DBR_VFS_DAMAGE]; /* guarded by the mutex */
};

/* vfs_thread.c */
/* That of the applier, unless this thread has entered. */
struct dbr_vfs_thread *dbr_vfs_state(struct dbr_vfs *vfs);

/* vfs_io.c */
void dbr_vfs_set_size(struct vfs_file *file, uint64_t size);
int dbr_vfs_write_bytes(struct vfs_file *file, const void *data, size_t len,
                        uint64_t offset);

/* vfs_file.c */
/* The folder too, once: before a checkpoint changes the database, its WAL must be sure
 * to be found. DEBROS_E*. */
int dbr_vfs_sync_file(struct vfs_file *file);
/* A sync has failed with `err`: writes the dirty bytes again. `err`, or EIO. */
int dbr_vfs_sync_failed(struct vfs_file *file, int err);

/* vfs_page.c. Of the database: written with their checksums, in whole pages. DEBROS_E*.
 */
int dbr_vfs_write_page(struct vfs_file *file, const void *data, size_t len,
                       uint64_t offset);
/* Makes the file `end` bytes long, with empty pages. */
int dbr_vfs_fill(struct vfs_file *file, uint64_t end);

/* checks.c. Whether `page` is what the frame holds; it gets its checksum. */
bool dbr_vfs_is_frame(struct vfs_frame known, uint8_t page[DBR_PAGE_SIZE]);

/* vfs_wal.c. DEBROS_E*. */
/* The applier has opened a WAL that an earlier process may have left. */
int dbr_vfs_renew_wal(struct vfs_file *file);
int dbr_vfs_write_wal(struct vfs_file *file, const void *data, size_t len,
                      uint64_t offset);
int dbr_vfs_write_head(struct vfs_file *file);
/* SQLite has read a frame with its head. */
int dbr_vfs_recover_frame(struct vfs_file *file, const uint8_t *frame, uint64_t offset);

/* What the frame `at` holds, counted from 0: readers are not served anything else.
 * `frame` has its head, and its page has its checksum. */
int dbr_vfs_remember_frame(struct vfs_file *file, const uint8_t *frame, size_t at);
/* SQLite's sum of a WAL, of `len` bytes, a multiple of 8. */
void dbr_vfs_add_to_sum(uint32_t sum[2], const uint8_t *data, size_t len);
void dbr_vfs_put_be32(uint8_t *out, uint32_t value);

/* wal_append.c, for wal_dirty.c */
/* The header of the index; zeros if there is none. */
struct dbr_wal_end dbr_wal_read_end(struct dbr_wal *wal);
/* The write lock. False: another thread has kept it for seconds. */
bool dbr_wal_lock(struct dbr_wal *wal);
void dbr_wal_unlock(struct dbr_wal *wal);
/* With this lock: dbr_wal_begin() without the write of the dirty pages. */
int dbr_wal_begin_locked(struct dbr_wal *wal, bool may_begin_anew);
/* With this lock: the index gets the new frames, and keeps the size of the database. */
void dbr_wal_show_frames(struct dbr_wal *wal);
/* Without it: the index gets a commit without frames. False: it cannot now. */
bool dbr_wal_show_size(struct dbr_wal *wal, uint32_t n_pages, uint32_t *n_before);

/* vfs_dirty.c. A read of SQLite from a database or its WAL. False: the file has these
 * bytes. Otherwise `out` has them, or *wal_offset is not 0: the place of their page in
 * the WAL. */
bool dbr_vfs_read_dirty(struct vfs_file *file, void *out, size_t len, uint64_t offset,
                        uint64_t *wal_offset);

/* vfs_lock.c */
bool dbr_vfs_is_staged(const struct vfs_file *database); /* dbr_vfs_staged_path() */
int dbr_vfs_node_acquire(struct vfs_file *file);
void dbr_vfs_node_release(struct vfs_file *file);
int dbr_vfs_lock(sqlite3_file *base, int level);
/* `file` has been closed: where the applier has the database open once more, that
 * connection keeps other programs out from now on. */
void dbr_vfs_pass_hold(const struct vfs_file *file);
int dbr_vfs_unlock(sqlite3_file *base, int level);
int dbr_vfs_check_reserved(sqlite3_file *base, int *out);
int dbr_vfs_shm_map(sqlite3_file *base, int region, int size, int extend,
                    void volatile **out);
int dbr_vfs_shm_lock(sqlite3_file *base, int offset, int count, int flags);
void dbr_vfs_shm_barrier(sqlite3_file *base);
int dbr_vfs_shm_unmap(sqlite3_file *base, int remove);

#endif
