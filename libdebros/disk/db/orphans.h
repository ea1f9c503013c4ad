/* A transaction that has switched foreign keys off must leave no row whose parent is
 * missing. The search reads the tables that it has changed since, and their children. */
#ifndef DBR_DB_ORPHANS_H
#define DBR_DB_ORPHANS_H

#include <stdint.h>

#include "command/token.h"

#define DBR_ORPHANS_MAX_TABLES 64u /* after more changed ones, all are searched */

struct dbr_db;

/* Of the running transaction. */
struct dbr_orphans {
    bool are_possible; /* foreign keys were off, or deferred */
    bool are_allowed;  /* what changes now is not searched */
    bool watches_deferred;
    bool were_counted; /* before that */
    bool are_anywhere;
    bool alters_changed; /* the running ALTER TABLE is of one of `changed` */
    uint32_t n_changed;
    uint32_t changed[DBR_ORPHANS_MAX_TABLES]; /* hashes of names */
};

/* From now on, the authorizer tells which tables change. */
void dbr_orphans_watch(struct dbr_db *db);
/* The same, before PRAGMA defer_foreign_keys. Switched off, SQLite forgets which
 * references are open: 3.53 also those from before it was switched on. */
void dbr_orphans_watch_deferred(struct dbr_db *db);
/* Whether SQLite would refuse a commit, because of deferred keys. */
bool dbr_orphans_are_counted(struct dbr_db *db);
void dbr_orphans_see_write(struct dbr_orphans *orphans, const char *table);
void dbr_orphans_see_alter(struct dbr_orphans *orphans, const char *table);
/* After each statement. */
void dbr_orphans_note(struct dbr_orphans *orphans, const char *sql);
/* SQLite's code. `words` gets a message about the first orphan, or about SQLITE_ERROR. */
int dbr_orphans_find(struct dbr_db *db, char *words, int size);

/* The table of DROP TABLE, or the new name of RENAME TO. */
struct dbr_sql_token dbr_orphans_last_name(const char *sql);

#endif
