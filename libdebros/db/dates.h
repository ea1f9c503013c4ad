/* SQL's date functions in statements that write. SQLite's own answer 'localtime' and
 * 'utc' from the machine's time zone, which replicas need not share: these refuse them
 * and ask a connection of their own, with the entry's time, for everything else.
 *
 * SQLite's own, in turn, know whether they are asked for an index, and refuse the present
 * time there. So they answer calls without modifiers wherever an index has a date. */
#ifndef DBR_DB_DATES_H
#define DBR_DB_DATES_H

#include <sqlite3.h>
#include <stdint.h>

#include "schema_dates.h"

/* Puts them in place of SQLite's on a new connection; `vfs` names the one that tells the
 * time. While *proposes is not 0, one machine alone runs the statement (proposals.h):
 * then its time zone will do. SQLite's code; they go with the connection, for SQLite's
 * own do not come back. */
int dbr_dates_add(sqlite3 *sql, const char *vfs, enum dbr_dates_mode mode,
                  const uint64_t *proposes);

struct dbr_db;
struct dbr_sql_transaction;

/* The functions that a transaction needs by `feature_level`: for the schema as it is, and
 * for what its statements bring. SQLite's code. */
int dbr_dates_needed(struct dbr_db *db, uint32_t feature_level,
                     const struct dbr_sql_transaction *transaction,
                     enum dbr_dates_mode *out);
/* Why a statement may not change the schema; NULL: it may, as far as dates go. */
const char *dbr_dates_refusal(const struct dbr_db *db, const char *sql);

#endif
