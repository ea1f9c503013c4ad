/* The old SQLite is the system's libsqlite3.so.0. Versions before 0.6 ran the statements
 * of the log with it, and only the same library is sure to compute the same rows.
 *
 * A connection belongs to one library, and its user need not know to which. The handles
 * of the old one have their lowest bit set, and sqlite_calls.h sends each call to the
 * library of its handle. Within a callback of the old one, all calls go there. Memory and
 * strings always come from our own SQLite. */
#ifndef DBR_VFS_OLD_SQLITE_H
#define DBR_VFS_OLD_SQLITE_H

#include <sqlite3.h>
#include <stdbool.h>

#define DBR_OPEN_OLD_SQLITE 0x40000000 /* a flag of sqlite3_open_v2(), after the load */

/* The first call loads it, for the life of the process. It gets `allocator` unless the
 * program has loaded it too. False: it is missing, or it is our own SQLite. */
bool dbr_old_sqlite_load(const sqlite3_mem_methods *allocator);
/* After that: what to do because it is missing, or NULL. */
const char *dbr_old_sqlite_error(void);

bool dbr_sqlite_is_old(const void *handle);
/* Like sqlite3_libversion_number(). `handle` may be NULL. */
int dbr_sqlite_version(const void *handle);
/* Whether it is of the old SQLite, and that has not got `allocator`. */
bool dbr_sqlite_is_shared(const void *handle);
/* Like sqlite3_compileoption_used(). */
bool dbr_sqlite_has_option(const void *handle, const char *name);
/* In a method of the table. SQLite frees this copy itself. */
void dbr_sqlite_set_table_error(sqlite3_vtab *table, const char *text);

#endif
