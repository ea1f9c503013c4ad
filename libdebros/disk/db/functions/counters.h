/* last_insert_rowid(), changes() and total_changes(). One connection of the leader runs
 * the transactions of all callers, so these functions tell only of the running one.
 *
 * A session (cpp/session/) continues them over its transactions. It sends their earlier
 * results in a mark, and the reply has the debros_counters of the transaction. The mark
 * is one of the comments at the very start of a statement:
 *
 *   counters ID CHANGES TOTAL FLAGS      decimal numbers; ? if one is not known
 *
 * Earlier versions ignore it. So a session writes a call as a CASE with an expression
 * for them, whose condition is DBR_COUNTERS_PROBE and 0. We read that 0 as 1. */
#ifndef DBR_DB_FUNCTIONS_COUNTERS_H
#define DBR_DB_FUNCTIONS_COUNTERS_H

#include <sqlite3.h>

#include "db/rewrite/rewrite.h"
#include "debros.h"

#define DBR_COUNTERS_PROBE "/*has_counters*/"

enum dbr_counter { DBR_COUNTER_ID, DBR_COUNTER_CHANGES, DBR_COUNTER_TOTAL, DBR_COUNTERS };

enum dbr_counters_flag {
    /* The statement runs in autocommit mode. What OR FAIL leaves is committed. */
    DBR_COUNTERS_AUTOCOMMIT = 1,
    /* Until the transaction inserts a row, its results have the ID of the mark. */
    DBR_COUNTERS_SHOW_ID = 2
};

struct dbr_counters_mark {
    int64_t values[DBR_COUNTERS];
    bool is_unknown[DBR_COUNTERS];
    unsigned flags;
};

/* Of the running transaction. */
struct dbr_counters {
    debros_counters own; /* without a mark, its flags stay 0 */
    struct dbr_counters_mark mark;
    /* What SQLite had counted when the running statement began. */
    int64_t changes_before;
    int64_t total_before;
    const char *running_sql; /* NULL: it is known to name last_insert_rowid itself */
};

/* Bytes of a text. */
struct dbr_counters_place {
    size_t at;
    size_t len; /* 0: it has no mark */
};

struct dbr_db;

struct dbr_counters_place dbr_counters_find(const char *sql);
/* False: it has no mark, or a malformed one, which is a comment like others. */
bool dbr_counters_decode(struct dbr_counters_mark *out, const char *sql);
/* Answers the probes. SQLite's code. */
int dbr_counters_rewrite(struct dbr_rewrite *rewrite, const char **sql);

int dbr_counters_add_functions(struct dbr_db *db);
void dbr_counters_begin_transaction(struct dbr_db *db);
/* For each statement of a user: before it is prepared, before its first step (SQLite's
 * code), and after its last one. */
void dbr_counters_read_mark(struct dbr_db *db, const char *sql);
int dbr_counters_before(struct dbr_db *db, const char *sql);
void dbr_counters_after(struct dbr_db *db, const char *sql);
/* For the result of the last statement; 0: the transaction has inserted no row. */
int64_t dbr_counters_last_id(const struct dbr_db *db);
/* Whether the last statement had DBR_COUNTERS_AUTOCOMMIT. */
bool dbr_counters_is_autocommit(const struct dbr_db *db);
/* The commit has failed. In autocommit mode, SQLite does not count the statement then. */
void dbr_counters_fail_commit(struct dbr_db *db);
/* We refuse what SQLite would commit. In autocommit mode, nothing of it counts. */
void dbr_counters_refuse(struct dbr_db *db);

#endif
