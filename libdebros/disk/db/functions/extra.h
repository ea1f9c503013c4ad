/* SQL functions that no SQLite has, and that Django and SQLAlchemy add to it in Python:
 * regexp(), reverse(), md5(), sha1() to sha512(), and those of variance.h. */
#ifndef DBR_DB_FUNCTIONS_EXTRA_H
#define DBR_DB_FUNCTIONS_EXTRA_H

#include <sqlite3.h>
#include <stdbool.h>

#include "db/functions/regexp.h"

/* Adds or removes them, while no statement runs. For `progress`, see regexp.h.
 * SQLite's code. */
int dbr_extra_switch(sqlite3 *sql, const struct dbr_regexp_progress *progress,
                     bool is_on);
/* The name of one that this statement would store in the schema; NULL: none. SQLite does
 * not look at the functions of a trigger, a view, a default or an added column, so this
 * looks at the words. */
const char *dbr_extra_in_schema(const char *statement);

#endif
