/* Fills the indexes again that are stale for this build (stale.h). All functions return
 * SQLite's code. Those with `db` need a transaction of the applier. */
#ifndef DBR_DB_REINDEX_REINDEX_H
#define DBR_DB_REINDEX_REINDEX_H

#include <stdbool.h>
#include <stdint.h>

struct dbr_db;
struct sqlite3;

/* Whether no SQL may write before dbr_reindex(). It reads only the schema. */
int dbr_reindex_is_due(bool *out, struct dbr_db *db);
/* If it is due, its time grows with the tables. The indexes are then of this build,
 * or put off (old_replicas.h). */
int dbr_reindex(struct dbr_db *db);
/* Only notes that, because it was not due when the transaction began. */
int dbr_reindex_skip(struct dbr_db *db);
/* For a file that is to replace `db`. It fails if an index would be broken, or if an old
 * replica could misread one. */
int dbr_reindex_file(struct sqlite3 *sql, int64_t filled_by, const struct dbr_db *db);

#endif
