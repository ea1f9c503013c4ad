/* Decides for each statement whether SQLite enforces foreign keys. The rule: who has
 * turned them off loses no child row. A transaction can do that itself (script.h). By
 * HTTP, an earlier request of the same key can have done it, at any node. So the database
 * remembers that, and the leader asks it.
 *
 * The gateway speaks through a comment before a statement. It has "debros:" and a mark:
 *
 *   remember         before PRAGMA foreign_keys = ON or OFF, alone in its request. The
 *                    OFF holds for DROP TABLE. A reader answers if nothing changes.
 *   remember_rqlite  the same, and the OFF holds for all that has the mark rqlite.
 *   rqlite           the rest of the transaction came by the routes of rqlite.
 *   rqlite_on        the same, after an ON in that request.
 *   keep             from any session: this DROP TABLE runs without foreign keys.
 *   orphans          from an admin's load: the commit does not search the later changes.
 *
 * Earlier versions ignore the comments, and refuse such an OFF. */
#ifndef DBR_DB_FOREIGN_KEYS_H
#define DBR_DB_FOREIGN_KEYS_H

#include <stdbool.h>

#define DBR_FOREIGN_KEYS_OFF_MS      3600000 /* an OFF is remembered at least so long */
#define DBR_FOREIGN_KEYS_RENEW_MS    10000   /* a repeated one is written only so often */
#define DBR_FOREIGN_KEYS_MAX_CALLERS 1024    /* that one namespace remembers */

struct dbr_db;

/* Of the running transaction, by its marks. */
struct dbr_foreign_keys {
    bool is_of_rqlite;
    bool is_off;
    bool remembers; /* the running statement has one of these two marks */
    bool remembers_for_rqlite;
};

/* Before each statement of a user. It may replace the text. SQLite's code. */
int dbr_foreign_keys_choose(struct dbr_db *db, const char **sql);
/* Runs a PRAGMA with `remembers`. SQLite's code; SQLITE_READONLY: only the leader can do
 * it; SQLITE_CONSTRAINT: there are too many callers. */
int dbr_foreign_keys_remember(struct dbr_db *db, bool is_on);

#endif
