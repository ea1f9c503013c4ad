/* The room behind the committed ends of a database and of its WAL, for pages/stage.h. It
 * has its own descriptors, so another thread than the applier's can use it. Functions
 * return 0 or DEBROS_E*.
 *
 * A page above `floor` is in no frame of the WAL, and no reader has a state with it. So
 * it can go straight to the database file. All others need a frame. */
#ifndef DBR_VFS_TAIL_H
#define DBR_VFS_TAIL_H

#include "vfs/vfs_file.h"

#define DBR_TAIL_SYNC_BYTES (32u << 20) /* one large flush would delay those of the log */

struct dbr_tail {
    struct vfs_side side;
    struct vfs_file database;
    struct vfs_file file;
    struct dbr_wal wal;
    uint64_t commit; /* the newest one of the database */
    bool is_begun;   /* the fields below are set */
    uint32_t floor;
    struct dbr_wal_end base; /* the frames go on from here */
    uint64_t database_size;  /* of the files before */
    uint64_t file_size;
    uint64_t room;     /* bytes by which they may grow before the next look */
    uint64_t unsynced; /* bytes */
};

/* `wal` is the applier's. This touches no file. After an error, close it. */
int dbr_tail_open(struct dbr_tail *tail, const struct dbr_wal *wal);
/* The files stay as they are. */
void dbr_tail_close(struct dbr_tail *tail);
/* Ends the checkpoints (wal_checkpoint.h), and makes the committed `n_pages` durable. */
int dbr_tail_begin(struct dbr_tail *tail, uint32_t n_pages);
/* The same for a tail that an earlier process has written. */
int dbr_tail_find(struct dbr_tail *tail, uint32_t floor);
/* The files get their old sizes again: leftovers.h. */
void dbr_tail_cut(struct dbr_tail *tail);
int dbr_tail_sync(struct dbr_tail *tail);

/* A `place` counts the frames behind the committed ones, from 1. */

/* Adds the checksum of the page, and the head of the frame, which goes on from `sum`.
 * `n_pages`: it has the mark of the commit. */
void dbr_tail_make_frame(const struct dbr_tail *tail, uint8_t frame[VFS_FRAME],
                         uint32_t number, uint32_t n_pages, uint32_t sum[2]);
/* Only the head. */
void dbr_tail_make_head(const struct dbr_tail *tail, uint8_t frame[VFS_FRAME],
                        uint32_t number, uint32_t n_pages, uint32_t sum[2]);
/* The first `len` bytes of a frame. */
int dbr_tail_write_frame(struct dbr_tail *tail, uint32_t place, const uint8_t *frame,
                         size_t len);
/* It fills the gap before the page with empty pages, from the page `from` on. NULL: this
 * page is empty too. */
int dbr_tail_write_page(struct dbr_tail *tail, uint32_t from, uint32_t number,
                        const uint8_t *page);

/* Any number of threads may read. ENOTFOUND: the page is missing or damaged. */
int dbr_tail_read_frame(struct dbr_tail *tail, uint32_t place, uint8_t frame[VFS_FRAME],
                        uint32_t *number);
int dbr_tail_read_page(struct dbr_tail *tail, uint32_t number, uint8_t *out);
int dbr_tail_read_committed(struct dbr_tail *tail, uint32_t number, uint8_t *out);
/* The database file has this page, perhaps from an earlier process. */
int dbr_tail_expect(struct dbr_tail *tail, uint32_t number, const uint8_t *page);
/* What the committed page must have, also if it is damaged; 0: not known. */
uint32_t dbr_tail_checksum(struct dbr_tail *tail, uint32_t number);

/* Puts a frame into the index of the WAL, behind the end that readers see. Places must
 * come in their order. */
int dbr_tail_index(struct dbr_tail *tail, uint32_t place, uint32_t number,
                   const uint8_t frame[VFS_FRAME]);

/* Applier thread: */

/* Appends a frame behind `end`, which it moves on. It may take the last room. */
int dbr_tail_append(struct dbr_tail *tail, struct dbr_wal_end *end,
                    uint8_t frame[VFS_FRAME], uint32_t number, uint32_t n_pages);
/* Flushes the WAL. Then the applier's `wal` has a transaction up to `end`, which needs
 * only dbr_wal_show(). */
int dbr_tail_commit(struct dbr_tail *tail, struct dbr_wal *wal,
                    const struct dbr_wal_end *end);

#endif
