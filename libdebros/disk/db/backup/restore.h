/* The pages of a backup become those of a namespace, in one transaction.
 *
 * The file is changed first: it loses its label and its keys, and gets the namespace's
 * own tables. So the namespace keeps its index, its requests and its keys, and it still
 * has the table of an unfinished restore. The keys of the backup come afterwards as
 * ordinary puts, because they need new versions, and watches must see them. */
#ifndef DBR_DB_BACKUP_RESTORE_H
#define DBR_DB_BACKUP_RESTORE_H

#include <stdbool.h>
#include <stdint.h>

struct dbr_db;

struct dbr_restore {
    const char *path;  /* a temporary file. SQLite must be able to trust its pages */
    int64_t filled_by; /* stale.h */
    uint64_t max_size; /* bytes; 0: there is no limit */
};

/* `db` is an applier's connection without a transaction. It stops like a statement of a
 * user. Afterwards the file is of no use, and the connection must be opened anew.
 *
 * Returns SQLite's code. SQLITE_MISMATCH: nothing has changed, because the file does not
 * fit or cannot be used, or because the namespace does not wait for a restore. */
int dbr_restore_run(struct dbr_db *db, const struct dbr_restore *from);

#endif
