/* Our own writes between the statements of a user. changes(), total_changes() and
 * last_insert_rowid() do not show them.
 *
 * SQLite has no call that sets changes(), and none that tells whether it has undone a
 * failed statement. A virtual table that stores nothing can do both: SQLite counts the
 * rows that go into it, and tells it of each rollback. */
#ifndef DBR_DB_QUIET_H
#define DBR_DB_QUIET_H

#include <stdbool.h>
#include <stdint.h>

struct dbr_db;

struct dbr_quiet {
    int64_t changes;
    int64_t total_changes;
    int64_t last_rowid;
};

/* That virtual table, of one connection. */
struct dbr_quiet_sink {
    bool is_added;
    bool is_in_transaction;
    bool was_undone;
    int savepoint; /* of the watched statement; -1: it has none */
    int64_t rows_left;
};

/* Around our writes, in a transaction. No statement may be running. SQLite's code. */
struct dbr_quiet dbr_quiet_begin(struct dbr_db *db);
int dbr_quiet_end(struct dbr_db *db, const struct dbr_quiet *quiet);

/* Before a statement that writes. SQLite's code. */
int dbr_quiet_watch(struct dbr_db *db);
/* It has failed. False: the rows that it has written until then stay. */
bool dbr_quiet_was_undone(const struct dbr_db *db);

#endif
