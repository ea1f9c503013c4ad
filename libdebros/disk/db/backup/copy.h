/* One database on its way into a file of its own, some pages at a time, while others
 * write: SQLite's backup of what a read transaction sees. */
#ifndef DBR_DB_BACKUP_COPY_H
#define DBR_DB_BACKUP_COPY_H

#include "db/db.h"
#include "vfs/page.h"

#define DBR_COPY_STEP (64u * 4096) /* bytes of one step, or fewer */

struct dbr_copy {
    sqlite3 *to;
    sqlite3_backup *backup;
    uint64_t unsynced;
};

/* Opens a file as SQLite does, without a journal: one that is not finished is nothing. */
int dbr_copy_open_file(sqlite3 **out, const struct dbr_vfs *vfs, const char *path);
/* Begins, in the place of what was at `path`. SQLite's code, as of the next two. */
int dbr_copy_begin(struct dbr_copy *copy, struct dbr_vfs *vfs, struct dbr_fs *fs,
                   const char *path, const struct dbr_db *from);
/* SQLITE_OK: there is more; SQLITE_DONE: that was all, and the file is closed. At most
 * `sync_bytes` wait for the disk: a long run would make the log's flushes wait. */
int dbr_copy_step(struct dbr_copy *copy, struct dbr_db *from, uint64_t sync_bytes);
void dbr_copy_finish(struct dbr_copy *copy); /* harmless twice */
/* After the last step: SQLite has changed some bytes of the first page, and the copy is
 * to be equal. DEBROS_E*. */
int dbr_copy_mend(struct dbr_fs *fs, const char *path,
                  const uint8_t first[DBR_PAGE_SIZE]);

#endif
