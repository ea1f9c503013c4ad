/* Statements on the node thread, for which all other requests wait. It begins only those
 * whose last run was short. It stops one at the first look of the progress handler, at
 * one of these limits, or when SQLite's page cache overflows. Then `stopped` of the
 * connection is set, and another thread runs the request again. */
#ifndef DBR_DB_STATEMENTS_QUICK_H
#define DBR_DB_STATEMENTS_QUICK_H

#include <sqlite3.h>
#include <stdbool.h>
#include <stdint.h>

#define DBR_QUICK_STEPS 4000u /* of all statements of a request */
/* A few steps take long if their values are large, so allocated bytes count too. SQLite
 * takes 64 KiB for the journal of a statement, and 86 KiB for a temporary table. */
#define DBR_QUICK_BYTES           (256 << 10)
#define DBR_QUICK_SLOW_CALL_BYTES (64 << 10) /* with a function that cannot be stopped */
#define DBR_QUICK_MS              5          /* then it reads no further page */
#define DBR_QUICK_PAUSE           64u        /* runs: see dbr_quick_steps() */

struct dbr_db;

struct dbr_quick_deadline {
    int64_t (*now_ms)(void *data); /* NULL: there is none */
    void *data;
    int64_t at_ms;
};

/* What a connection had done when a statement began. */
struct dbr_quick_start {
    int64_t allocated;
    uint32_t pages_read;
    uint32_t pages_written;
};

/* The steps of the last run of `text`. 0: the node thread must not begin it.
 * `is_trial`: a stop would cost its client a replay. So the statement must have no slow
 * function, and no stop within its last DBR_QUICK_PAUSE runs. */
uint32_t dbr_quick_steps(struct dbr_db *db, const char *text, bool is_trial);
/* Whether its last run had too many steps. */
bool dbr_quick_was_slow(struct dbr_db *db, const char *text);

/* Around the statements of a request. */
void dbr_quick_begin(struct dbr_db *db, struct dbr_quick_deadline deadline);
void dbr_quick_end(struct dbr_db *db);
bool dbr_quick_is_late(const struct dbr_db *db);

/* Whether a run of so many steps has taken too much for the node thread. */
bool dbr_quick_was_long(const struct dbr_db *db, uint32_t steps,
                        struct dbr_quick_start start);
/* Around each run of the current statement, on any thread. */
struct dbr_quick_start dbr_quick_before_run(const struct dbr_db *db);
void dbr_quick_after_run(struct dbr_db *db, sqlite3_stmt *stmt,
                         struct dbr_quick_start start);

#endif
