/* The committed pages of some databases at one moment, without a copy and without a read
 * transaction. Each page stays where it is, in the WAL or in the database. Checkpoints go
 * on. Before a write destroys a page, it saves the page in tmp/, if it is still needed.
 *
 * A write never fails because of this. If a needed page cannot be saved, the frozen state
 * ends. */
#ifndef DBR_VFS_FROZEN_H
#define DBR_VFS_FROZEN_H

#include "vfs/page.h"

struct dbr_checks;
struct dbr_frozen;
struct dbr_vfs;
struct dbr_wal_frames;
struct vfs_file;

struct dbr_frozen_config {
    size_t n_files;
    uint64_t max_saved; /* bytes */
    /* Any thread calls it, with the lock. */
    bool (*is_needed)(void *data, size_t file, uint32_t page);
    void *data;
};

/* Applier thread. 0 or ENOMEM. */
int dbr_frozen_create(struct dbr_frozen **out, struct dbr_vfs *vfs,
                      const struct dbr_frozen_config *config);
/* Adds the next file. It has no dirty page. 0 or ENOMEM. */
int dbr_frozen_add(struct dbr_frozen *frozen, const struct dbr_wal_frames *frames,
                   uint32_t n_pages);

/* The same for a database that is closed, and whose file has all its pages. */
int dbr_frozen_add_parked(struct dbr_frozen *frozen, struct dbr_checks *checks,
                          uint32_t n_pages);
/* Before a database with an empty WAL is closed: its frozen states go on without it. */
void dbr_frozen_park(struct dbr_checks *checks);
/* It is open again, and has not been written yet. */
void dbr_frozen_unpark(struct dbr_checks *checks);

/* Any thread: */

/* Before the databases are closed: all later calls return ECANCELED. */
void dbr_frozen_cancel(struct dbr_frozen *frozen);
/* The disk is full: it ends with ENOSPC if it has saved pages. */
void dbr_frozen_give_room(struct dbr_frozen *frozen);
void dbr_frozen_destroy(struct dbr_frozen *frozen); /* NULL is allowed */
/* 0, or why it has ended: ELIMIT for `max_saved`, ENOSPC, ENOMEM, EIO, ECANCELED. */
int dbr_frozen_status(struct dbr_frozen *frozen);
/* The page with its checksum. ENOTFOUND: it is lost, or the state has ended. EIO: it is
 * damaged. */
int dbr_frozen_read(struct dbr_frozen *frozen, size_t file, uint32_t page,
                    uint8_t out[DBR_PAGE_SIZE]);

/* For changes of what `is_needed` says. Writes to the databases wait meanwhile. */
void dbr_frozen_lock(struct dbr_frozen *frozen);
void dbr_frozen_unlock(struct dbr_frozen *frozen);
/* With the lock: the first page behind `after` that was not needed when a write destroyed
 * it; 0: there is none. */
uint32_t dbr_frozen_next_lost(const struct dbr_frozen *frozen, size_t file,
                              uint32_t after);

/* ---- For the VFS ---- */

/* Each change of a database goes through these, and each write of a WAL's header. */
int dbr_frozen_write(struct vfs_file *file, const void *data, size_t len,
                     uint64_t offset);
int dbr_frozen_truncate(struct vfs_file *file, uint64_t size);

#endif
