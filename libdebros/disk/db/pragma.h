/* Settings of a connection, for queries: each one runs on a connection that others use
 * too. What such a setting asks for holds anyway, or was a wish, so it gives what SQLite
 * gives and changes nothing. */
#ifndef DBR_DB_PRAGMA_H
#define DBR_DB_PRAGMA_H

#include <stdbool.h>

#include "command/token.h"

#define DBR_PRAGMA_SIZE 128

/* END: it is no PRAGMA. */
struct dbr_sql_token dbr_pragma_name(const char *sql);
/* The text to run in place of `sql`: written to `out`, or `sql` itself. */
const char *dbr_pragma_question(char out[DBR_PRAGMA_SIZE], const char *sql);
/* Whether `sql` reads the setting `name`, which is in capitals. */
bool dbr_pragma_asks(const char *sql, const char *name);
/* Then it only reads. SQLite takes PRAGMA journal_mode for a change, also without one. */
bool dbr_pragma_has_no_value(const char *sql);

#endif
