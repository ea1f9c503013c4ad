/* instr(), replace() and the forms of trim() with a set, with SQLite's results. The first
 * two take linear time, and all can be stopped (work.h). */
#ifndef DBR_DB_FUNCTIONS_SUBSTRINGS_H
#define DBR_DB_FUNCTIONS_SUBSTRINGS_H

#include <sqlite3.h>

#include "db/functions/work.h"

/* Replaces SQLite's for good. `work` must live as long as the connection. SQLite's
 * code. */
int dbr_substrings_add(sqlite3 *sql, struct dbr_work *work);

#endif
