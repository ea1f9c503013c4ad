/* Decides whether debros_sql_run() sends a statement as a query or as a write.
 *
 * SQLite decides it on the member that prepares the query (sqlite3_stmt_readonly). A
 * client cannot do this, because it has no schema. But if every write were a query first,
 * it would take two round trips, overtake other writes, and fail on a replica that does
 * not have its table yet. So a statement that cannot be a read in the grammar of SQLite
 * is sent as a write at once. */
#ifndef DBR_COMMAND_WRITES_H
#define DBR_COMMAND_WRITES_H

#include <stdbool.h>

#include "command/token.h"

/* See debros_sql_is_write(). */
bool dbr_sql_is_write(const char *sql);
/* Whether the statement that begins with the word PRAGMA writes to the database. */
bool dbr_pragma_stores_number(struct dbr_sql_token pragma);

#endif
