/* Behind DEBROS_STRICT_NAMES, a name in double quotes is never a text.
 *
 * SQLite's own switch is for a whole connection. It would also break the views and
 * triggers that have such texts, and each change of it expires all prepared statements.
 * But SQLite never takes a name in backticks for a text. So a copy of the statement with
 * backticks is prepared first, and its error counts. The original runs, because its text
 * gives the names of result columns, and tools parse it when it is in the schema. */
#ifndef DBR_DB_REWRITE_STRICT_NAMES_H
#define DBR_DB_REWRITE_STRICT_NAMES_H

#include "base/buf.h"

struct dbr_db;

/* Returns SQLite's code. SQLite looks at the names of a view or trigger only when it is
 * used, so these are stored with backticks: then *sql becomes the text in `copy`. The
 * caller finishes `copy`. */
int dbr_strict_names_check(struct dbr_db *db, const char **sql, struct dbr_buf *copy);

#endif
