/* What a full-text index needs if another SQLite may have filled it (spellings.h). */
#ifndef DBR_DB_REINDEX_SEARCH_DRIFT_H
#define DBR_DB_REINDEX_SEARCH_DRIFT_H

#include <sqlite3.h>
#include <stdbool.h>

/* For sqlite3_mprintf(), with the name twice. With VALUES, SQLite would not undo a
 * rebuild that fails. */
#define DBR_SEARCH_REBUILD "INSERT INTO \"%w\"(\"%w\") SELECT 'rebuild'"

/* Whether the statement makes a virtual table of full-text search. */
bool dbr_search_is_made_by(const char *create);
/* Reads the table. *out: a statement that changes only the spellings in the index, for
 * sqlite3_free(); NULL if it needs none. SQLite's code; SQLITE_CONSTRAINT: it needs one,
 * but only the application knows its texts. */
int dbr_search_plan_refill(char **out, sqlite3 *sql, const char *table,
                           const char *create);

#endif
