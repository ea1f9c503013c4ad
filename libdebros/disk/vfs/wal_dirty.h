/* Commits whose pages stay dirty (dirty.h), and their write to the WAL.
 *
 * Such a commit changes only the header of the WAL's index: its counter, so that readers
 * forget their caches, and the size of the database. A write appends all dirty pages
 * as one transaction. So the files always hold the state of one commit.
 *
 * A checkpoint of SQLite would take the size in the header for that of the files. So it
 * gets no lock while pages are dirty (vfs_lock.c), also not when the database is
 * closed. */
#ifndef DBR_VFS_WAL_DIRTY_H
#define DBR_VFS_WAL_DIRTY_H

#include "vfs/dirty.h"
#include "vfs/wal_append.h"

struct dbr_vfs;

struct dbr_dirty_pool *dbr_vfs_dirty_pool(struct dbr_vfs *vfs);

/* Any thread: */

bool dbr_wal_has_dirty(const struct dbr_wal *wal);
/* Bytes by which their write makes the file longer. For the thread of `wal`. */
uint64_t dbr_wal_owed_bytes(struct dbr_wal *wal);

/* Applier thread: */

/* From now on, this database may have dirty pages. */
void dbr_wal_allow_dirty(struct dbr_wal *wal);
/* Whether the pages of the next commit may stay dirty, if there is memory for them. */
bool dbr_wal_may_stay_dirty(struct dbr_wal *wal, uint32_t n_pages);
/* Takes `list`. Readers see it at once, and the database has `n_pages`. False: nothing
 * has changed, and the commit must go to the WAL. It does not wait for a write. */
bool dbr_wal_commit_dirty(struct dbr_wal *wal, struct dbr_version *list,
                          uint32_t n_pages);
/* How many pages the commits have brought so far. */
uint64_t dbr_wal_count_dirtied(const struct dbr_wal *wal);

/* The thread that has the connection: */

/* Writes the dirty pages, without a flush. After an error they are still dirty.
 * DEBROS_E*. */
int dbr_wal_write_dirty(struct dbr_wal *wal);
/* The file learns what other threads have written. True: dirty pages were written
 * since the last call. */
bool dbr_wal_catch_up(struct dbr_wal *wal);

/* A step of a checkpoint: the same write, unless the WAL has `commit` already. The WAL
 * does not begin anew here, because the applier reads it without a lock. */
int dbr_wal_write_dirty_aside(struct dbr_wal *wal, uint64_t commit);

#endif
