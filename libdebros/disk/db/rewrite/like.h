/* PRAGMA case_sensitive_like.
 *
 * SQLite's own setting replaces like() for a whole connection, which others use too. It
 * would also change what goes into an index with LIKE, and what a CHECK accepts. So the
 * statement changes instead: `a LIKE b` becomes `a GLOB debros_glob(b)`, and this
 * function makes a pattern of GLOB. Triggers keep their meaning too: they can guard rows
 * against this caller. */
#ifndef DBR_DB_REWRITE_LIKE_H
#define DBR_DB_REWRITE_LIKE_H

#include <sqlite3.h>

#include "db/functions/work.h"
#include "db/rewrite/rewrite.h"

#define DBR_LIKE_MAX_DEPTH 32u /* of a LIKE within the pattern of another one */
/* For sqlite3_prepare_v3(): the views of the statement follow it (sqlite/changes.sed). */
#define DBR_LIKE_IN_VIEWS 8u

/* Makes each LIKE of *sql case-sensitive. SQLite's code; SQLITE_TOOBIG: too deep. */
int dbr_like_rewrite(struct dbr_rewrite *rewrite, const char **sql);
/* Adds or removes the functions that such a statement calls. SQLite's code. */
int dbr_like_switch(sqlite3 *sql, struct dbr_work *work, bool is_on);

#endif
