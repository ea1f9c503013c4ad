/* Row changes become messages of streams. The preupdate hook notes the events of a
 * statement in vfs/scratch.h. When it has ended and its rows stay, they are appended in
 * the same transaction. So they share each later commit, rollback and replay.
 *
 * Only a leader's connection with a captured table has the hook, because it makes DELETE
 * without WHERE visit each row. Functions return SQLite's codes. */
#ifndef DBR_DB_CAPTURE_CAPTURE_H
#define DBR_DB_CAPTURE_CAPTURE_H

#include <stddef.h>

struct dbr_db;
struct sqlite3_stmt;

/* `why` stays empty if the table can be captured. It needs dbr_streams_load(). */
int dbr_capture_check(struct dbr_db *db, const char *table, char *why, size_t size);

/* Before a user's statement is prepared. */
int dbr_capture_load(struct dbr_db *db);
/* Before its first step. */
int dbr_capture_begin(struct dbr_db *db, struct sqlite3_stmt *stmt);
/* It has ended with `result`, and was reset. If it has changed the schema,
 * dbr_db_clear_cache() comes first. After an error, rows lack their events: the caller
 * rolls the transaction back. SQLITE_MISMATCH: `why` says which table is refused. */
int dbr_capture_end(struct dbr_db *db, int result, char *why, size_t size);
/* VACUUM can give other rowids to a table without a key. Its readers get `schema`. */
int dbr_capture_after_vacuum(struct dbr_db *db);
void dbr_capture_close(struct dbr_db *db);

#endif
