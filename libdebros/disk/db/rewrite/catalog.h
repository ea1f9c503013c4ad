/* The lists of a database's objects, without the tables _debros_* and those of streams.
 * Tools take each table that they find for one of the application.
 *
 * The file stays as it is, because earlier versions work with the same pages. SQLite has
 * no hook that hides a row of sqlite_schema. So a statement that reads such a list gets a
 * virtual table in its place, which skips our rows. */
#ifndef DBR_DB_REWRITE_CATALOG_H
#define DBR_DB_REWRITE_CATALOG_H

#include <sqlite3.h>

#include "db/rewrite/rewrite.h"

/* Makes the statement *text read the virtual tables, and adds them to the connection if
 * *has_tables is false. SQLite's code. */
int dbr_catalog_rewrite(struct dbr_rewrite *rewrite, const char **text, sqlite3 *sql,
                        bool *has_tables);
/* Gives a result column the name that it has in the original statement. */
void dbr_catalog_restore_name(char *name);

#endif
