/* Writes a database's WAL without SQLite: appends the pages of a transaction, then moves
 * the WAL index on, so that readers see them. It follows SQLite's file formats "The
 * Write-Ahead Log" and "WAL-mode File Format", with the page checksums of page.h. The
 * index lives on the heap (vfs_lock.c), and SQLite's readers and checkpoints use it as if
 * a connection of SQLite's had written it. The frames of a staged change have their own
 * writer, tail.h.
 *
 * One thread at a time. Between dbr_wal_begin() and dbr_wal_show() or dbr_wal_drop() it
 * holds the WAL's write lock. A crash before the last frame is on the disk leaves the
 * state before. */
#ifndef DBR_VFS_WAL_APPEND_H
#define DBR_VFS_WAL_APPEND_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct vfs_file;

#define DBR_WAL_TOGETHER 16u         /* frames of one write */
#define DBR_WAL_KEPT     (64u << 20) /* bytes of a WAL that begins anew */

/* SQLite's WalIndexHdr, in the machine's order of bytes. */
struct dbr_wal_end {
    uint32_t version;
    uint32_t unused;
    uint32_t change; /* counts transactions */
    uint8_t is_init;
    uint8_t big_endian; /* how the frames are summed up */
    uint16_t page_size;
    uint32_t last; /* frame; 0: the WAL is empty */
    uint32_t n_pages;
    uint32_t frame_sum[2];
    uint8_t salt[8];
    uint32_t sum[2]; /* of this header */
};

struct dbr_wal {
    /* As a connection in WAL mode has them open, which has read the database. */
    struct vfs_file *database;
    struct vfs_file *file;
    bool is_begun;
    struct dbr_wal_end end; /* of the transaction under way */
    uint8_t *frames;        /* room for DBR_WAL_TOGETHER; NULL: that of the applier */
    size_t n_frames;        /* that wait for their write, with these pages */
    uint32_t pages[DBR_WAL_TOGETHER];
};

/* Begins a transaction, and the WAL anew where all of it is in the database and nobody
 * reads it. No page may be dirty (wal_dirty.h). DEBROS_E*, as of the next two. */
int dbr_wal_begin(struct dbr_wal *wal);
/* *data: room for the page's DBR_PAGE_SIZE bytes, until the next call. */
int dbr_wal_add(struct dbr_wal *wal, uint32_t page, uint8_t **data);
/* Writes the pages so far. From then on, a copy of wal->end is all that
 * dbr_wal_resume() needs. */
int dbr_wal_flush(struct dbr_wal *wal);
/* Goes on with a transaction that was dropped. EIO: the WAL has changed since. */
int dbr_wal_resume(struct dbr_wal *wal, const struct dbr_wal_end *end);
/* All pages were added, at least one. `n_pages`: of the database. */
int dbr_wal_write(struct dbr_wal *wal, uint32_t n_pages);
/* After dbr_wal_write(): readers see the transaction. */
void dbr_wal_show(struct dbr_wal *wal);
/* Ends the transaction without a trace. Harmless when none has begun. */
void dbr_wal_drop(struct dbr_wal *wal);

/* Bytes of a page as it is committed. SQLite's code. */
int dbr_wal_read(struct dbr_wal *wal, void *out, uint32_t page, size_t from, size_t len);
/* Pages of the database, as committed. SQLite's code. */
int dbr_wal_count_pages(struct dbr_wal *wal, uint32_t *out);
/* Cuts what is behind the last commit, if it has `min_bytes`. SQLite's code. */
int dbr_wal_cut_tail(struct dbr_wal *wal, uint64_t min_bytes);
/* The WAL's frames, as committed. */
uint32_t dbr_wal_count_frames(struct dbr_wal *wal);

/* ---- For tail.h ---- */

/* The newest committed frame of the page; 0: none. */
uint32_t dbr_wal_find_frame(struct dbr_wal *wal, uint32_t page);
uint32_t dbr_wal_find_older(struct dbr_wal *wal, uint32_t page, uint32_t frame);
/* For a frame behind the committed ones. 0 or ENOMEM. */
int dbr_wal_index_frame(struct dbr_wal *wal, uint32_t frame, uint32_t page);

/* ---- For wal_checkpoint.h ---- */

/* Numbers of frames: backfilled <= safe <= last. */
struct dbr_wal_state {
    uint32_t backfilled; /* the database has these */
    uint32_t safe;       /* no reader needs an older state */
    uint32_t last;
    uint32_t n_pages;     /* of the database, after the last frame */
    uint64_t spare_bytes; /* of the file, behind the frames */
    bool has_readers;
};

/* Applier thread, between transactions: */

void dbr_wal_look(struct dbr_wal *wal, struct dbr_wal_state *out);
/* The WAL becomes empty, if all of it is backfilled and nobody reads it. It writes no
 * file. */
bool dbr_wal_forget(struct dbr_wal *wal);
/* Whether an earlier version has left it: see DBR_VFS_HAS_OLD_WAL. */
bool dbr_wal_is_old(struct dbr_wal *wal);
/* Whether the file has no frames at all, also no old ones. */
bool dbr_wal_is_cut(const struct dbr_wal *wal);

/* A step of a checkpoint, with its own `wal` and files: */

/* The page in a committed frame. */
uint32_t dbr_wal_page_of(struct dbr_wal *wal, uint32_t frame);
/* The database has the frames up to this one, and is durable. */
void dbr_wal_set_backfilled(struct dbr_wal *wal, uint32_t frame);
/* The write lock. False: the applier has kept it for seconds. */
bool dbr_wal_lock_aside(struct dbr_wal *wal);
void dbr_wal_unlock_aside(struct dbr_wal *wal);
/* With this lock. An empty WAL gets its next header, so that the next transaction need
 * not wait for this flush. DEBROS_E*. */
int dbr_wal_prepare_head(struct dbr_wal *wal);

#endif
