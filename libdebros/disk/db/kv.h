/* The key-value store: a table in the namespace's own file, which SQL cannot touch.
 * Each operation (command/command.h) has a statement here.
 *
 * Keys expire by the cluster's clock (sql/write/expiry.c), which entries name: a key's
 * row says when, an index has those that do. The leader's entries remove them. */
#ifndef DBR_DB_KV_H
#define DBR_DB_KV_H

#include <stdbool.h>
#include <stdint.h>

#include "debros.h"

struct dbr_db;
struct dbr_rows;

enum dbr_kv_table {
    DBR_KV_UNKNOWN,
    DBR_KV_PLAIN,   /* as 0.2 has made it */
    DBR_KV_EXPIRING /* with the deadlines */
};

/* Of one connection. */
struct dbr_kv {
    bool is_named;           /* the statement is one that a request has named */
    bool has_new_trigger;    /* that of changes.h is not committed yet */
    enum dbr_kv_table table; /* the applier's */
    uint64_t clock_ms;       /* the cluster's: of the entry, or about now; 0: unknown */
    uint64_t used_ms;        /* the newest that the present batch counts by */
    uint32_t given;          /* 1 + the version that the statement has given, without the
                                entry's index; 0: none. Remembered as its last id */
    /* As this connection has committed them. */
    uint64_t newest_ms; /* the newest that anything was counted by */
    uint64_t due_ms;    /* when the first key ends; 0: none does */
};

/* The statement behind a name; NULL: `text` is SQL. */
const char *dbr_kv_statement(const struct dbr_db *db, const char *text);
/* The name of the same for a reader of a table of 0.2; NULL: there is no other. */
const char *dbr_kv_plain(const char *name);
/* Notes whether `text` names one here: entries of a lower level know fewer, or none. */
void dbr_kv_begin(struct dbr_db *db, const char *text);
/* A named statement has run. If it stores one of its parameters, this notes the change
 * for watches, and gives `rows` the new version. `rows` may be NULL. False: out of
 * memory. */
bool dbr_kv_end(struct dbr_db *db, const debros_statement *statement, bool has_changed,
                struct dbr_rows *rows);
/* The applier's: makes the table, or gives it what it lacks. SQLite's code. */
int dbr_kv_make(struct dbr_db *db);

/* At open: what the file says of keys that expire. SQLite's code. */
int dbr_kv_open(struct dbr_db *db);
/* Before a batch commits: the clock goes with it. */
int dbr_kv_commit(struct dbr_db *db);

/* SQL functions debros_clock() and debros_left(deadline). SQLite's code. */
int dbr_kv_add_functions(struct dbr_db *db);

#endif
