/* Which indexes may hold other values if another build (build.h) has filled them.
 *
 * Versions of SQLite differ mainly where they convert between REAL and TEXT, and almost
 * each function and operator can do that. So only a few forms count as safe: a column
 * beside simple constants, and plain functions of TEXT columns. They also read some
 * defaults differently. Builds of the same version differ only in their mathematical
 * functions. */
#ifndef DBR_DB_REINDEX_INDEX_DRIFT_H
#define DBR_DB_REINDEX_INDEX_DRIFT_H

#include <sqlite3.h>
#include <stdbool.h>

struct dbr_index_text {
    const char *name;
    const char *create; /* "": the index of a constraint */
    const char *table;
    const char *create_table;
};

/* SQLite's code. */
int dbr_index_may_drift(bool *out, sqlite3 *sql, const struct dbr_index_text *index,
                        bool is_same_version);

#endif
