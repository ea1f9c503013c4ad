/* LIKE and GLOB, with SQLite's results. Unlike SQLite's own, they can be stopped
 * (work.h), and they do not recurse. */
#ifndef DBR_DB_FUNCTIONS_WILDCARDS_H
#define DBR_DB_FUNCTIONS_WILDCARDS_H

#include <sqlite3.h>
#include <stdint.h>

#include "db/functions/work.h"

#define DBR_WILDCARDS_MAX_PATTERN 50000 /* bytes */

/* One of the two operators. SQLite's planner reads the first three bytes. */
struct dbr_wildcards {
    uint8_t many;
    uint8_t one;
    uint8_t set; /* 0: it has no sets, and ignores the case */
    bool skips_blobs;
    bool is_new; /* the planner does not know it yet */
    struct dbr_work *work;
};

/* Replaces SQLite's for good. `out` and `work` must live as long as the connection.
 * SQLite's code. */
int dbr_wildcards_add(struct dbr_wildcards out[2], sqlite3 *sql, struct dbr_work *work);
/* After that, before the first query. It can read the schema. SQLite's code. */
int dbr_wildcards_use_indexes(struct dbr_wildcards both[2], sqlite3 *sql);
/* Sets the result of `text GLOB pattern`. */
void dbr_wildcards_glob(sqlite3_context *context, struct dbr_work *work,
                        const char *pattern, const char *text);

#endif
