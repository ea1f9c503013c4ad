/* A full-text index has the words that one SQLite has found. Another one finds the same,
 * but for two kinds of values: a REAL with more than 15 digits, whose text can round the
 * other way, and a text with a zero byte, at which the tokenizer trigram used to stop. */
#ifndef DBR_DB_REINDEX_SEARCH_DRIFT_H
#define DBR_DB_REINDEX_SEARCH_DRIFT_H

#include <sqlite3.h>
#include <stdbool.h>

/* For sqlite3_mprintf(), with the name twice. With VALUES, SQLite would not undo a
 * rebuild that fails. */
#define DBR_SEARCH_REBUILD "INSERT INTO \"%w\"(\"%w\") SELECT 'rebuild'"

/* Whether the statement makes a virtual table of full-text search. */
bool dbr_search_is_made_by(const char *create);
/* Reads the table. *out: it has such a value, and its command `rebuild` would index the
 * same rows that it has now. SQLite's code. */
int dbr_search_needs_rebuild(bool *out, sqlite3 *sql, const char *table,
                             const char *create);

#endif
