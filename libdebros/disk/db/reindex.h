/* An index on an expression holds what functions gave on the machine that led. Where a
 * machine with another SQLite or other mathematics leads, it would look for values that
 * are not there. So a database says who has filled its indexes, and the next leader makes
 * those anew that may hold something else. */
#ifndef DBR_DB_REINDEX_H
#define DBR_DB_REINDEX_H

#include <stdbool.h>

struct dbr_db;
struct sqlite3;

/* Within the first transaction of a connection whose pages the log carries. SQLite's
 * code. */
int dbr_reindex(struct dbr_db *db);
/* Whether that may have work, by what dbr_dedup_is_paged() has read. */
bool dbr_reindex_is_due(struct dbr_db *db);
/* For a file that another SQLite has filled. SQLite's code. */
int dbr_reindex_file(struct sqlite3 *sql);

#endif
