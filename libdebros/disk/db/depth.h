/* SQLite recurses over statements, views, triggers and some values, and its own limits
 * miss several forms. Two rules keep it within the stack of a thread (os/thread.h).
 *
 * Most recursions allocate at each level. The allocator ends these when they have taken
 * DBR_DEPTH_STACK (usage.h). The rest of the stack is for walks that allocate nothing.
 * These can take ten times as much for the same tree: in SQLite 3.53, a level of IS NULL
 * needs 48 bytes when views are expanded, and 480 when names are resolved.
 *
 * A parser can also build a deep tree in a loop. This file finds such texts before SQLite
 * sees them. */
#ifndef DBR_DB_DEPTH_H
#define DBR_DB_DEPTH_H

#include <sqlite3.h>
#include <stdbool.h>

#include "debros.h"

#define DBR_DEPTH_STACK       (2U << 20)
#define DBR_DEPTH_QUICK_STACK (128U << 10) /* then a thread of the store takes over */
#define DBR_DEPTH_EXPRESSION  1000         /* levels, as SQLite counts them */
#define DBR_DEPTH_MAX         10000U       /* levels, with those that it does not count */

/* Whether operators and brackets may be nested deeper than DBR_DEPTH_MAX. SQLite begins
 * to count anew at each COLLATE, BETWEEN, row value, window and subquery of FROM.
 * `counts_tables`: the allocator is not ours, so the tables of WITH count too. */
bool dbr_depth_is_passed_by_text(const char *sql, bool counts_tables);
/* Whether a parameter or string, taken as a query of FTS5 or as a path of JSON, has more
 * levels. Only for an SQLite that has no such limits. */
bool dbr_depth_is_passed_by_values(sqlite3 *sql, const debros_statement *statement);

/* The first read of a user's file. SQLite's code; SQLITE_TOOBIG: an object passes
 * DBR_DEPTH_MAX, and the connection can only be closed. */
int dbr_depth_load_schema(sqlite3 *sql);
/* For the file of a user, which has no usage.h. Returns step(data), or ELIMIT if that has
 * failed at DBR_DEPTH_STACK. */
int dbr_depth_guard(int (*step)(void *data), void *data, debros_detail *detail);

#endif
