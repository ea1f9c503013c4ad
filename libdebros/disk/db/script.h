/* What scripts of tools have around their statements: BEGIN and COMMIT, savepoints, and
 * settings by PRAGMA. SQLite's own parser finds them, for the authorizer asks here. Since
 * all statements of a request are one transaction, BEGIN and COMMIT are a savepoint in
 * it, and a setting holds for that transaction.
 *
 * Tables such as _load_qwertzui_1 hold rows for others that are not there yet: their
 * foreign keys count once they have their own names. */
#ifndef DBR_DB_SCRIPT_H
#define DBR_DB_SCRIPT_H

#include <stdbool.h>

#include "foreign_keys.h"
#include "orphans.h"

struct dbr_db;
struct dbr_sql_transaction;

/* While a namespace has this table, a backup comes back into it, piece by piece. Rows
 * that came with foreign keys off are looked at when it goes. */
#define DBR_SCRIPT_RESTORING "restore_is_not_finished"
#define DBR_SCRIPT_BEGIN_RESTORE_WITH(more)                                              \
    "CREATE TABLE " DBR_SCRIPT_RESTORING "(since TEXT DEFAULT CURRENT_TIMESTAMP" more ")"
#define DBR_SCRIPT_BEGIN_RESTORE DBR_SCRIPT_BEGIN_RESTORE_WITH("")

/* What a prepared text turned out to be, other than a statement for SQLite to run. */
enum dbr_script_word {
    DBR_SCRIPT_NONE,
    DBR_SCRIPT_BEGIN,
    DBR_SCRIPT_COMMIT,
    DBR_SCRIPT_ROLLBACK,
    DBR_SCRIPT_FOREIGN_KEYS,
    DBR_SCRIPT_REMEMBER, /* the same for later requests: see foreign_keys.h */
    DBR_SCRIPT_DEFER_FOREIGN_KEYS,
    DBR_SCRIPT_LEGACY_ALTER_TABLE,
    DBR_SCRIPT_CASE_SENSITIVE_LIKE
};

/* PRAGMA foreign_keys. SQLite ignores it inside a transaction, and tools rely on that for
 * ON. OFF counts anywhere: a script cannot say it before its request has begun. */
enum dbr_script_keys {
    DBR_KEYS_ON,
    DBR_KEYS_HELD,     /* off, and ON has no effect; OFF from the script's next COMMIT */
    DBR_KEYS_OFF,      /* ON works, but not between BEGIN and COMMIT */
    DBR_KEYS_IN_BEGIN, /* HELD, and they were on at BEGIN: after ON, */
    DBR_KEYS_ENDING    /* they are on again from COMMIT */
};

/* A connection's, for the transaction that it runs. */
struct dbr_script {
    bool is_known;             /* the entry's level has scripts; readers always do */
    bool is_one;               /* the transaction has several statements */
    enum dbr_script_word word; /* of the text that was prepared last, */
    bool is_on;                /* and the value of that setting */
    bool is_loading;           /* all of it is rows for tables _load_ */
    enum dbr_script_keys keys;
    bool asked_for_keys; /* the last statement has read PRAGMA foreign_keys */
    bool ignored_on;     /* a PRAGMA foreign_keys = ON had no effect */
    bool defers;
    bool has_begun;
    bool is_case_sensitive; /* LIKE: see like.h */
    bool has_temp;  /* it may have temporary objects: see temp.h */
    bool is_step;   /* of a rebuild without a transaction: a parent may be missing */
    struct dbr_foreign_keys marks;
    struct dbr_orphans orphans;
};

/* For the authorizer: SQLITE_OK, SQLITE_IGNORE (nothing is left to be done by SQLite), or
 * SQLITE_DENY: the caller says why. */
int dbr_script_pragma(struct dbr_db *db, const char *name, const char *value);
int dbr_script_transaction(struct dbr_db *db, const char *word);
int dbr_script_savepoint(struct dbr_db *db, const char *word, const char *name);
/* The names of the tables of a load, for GLOB. */
const char *dbr_script_loading_names(const struct dbr_db *db);
/* Rows that were loaded get their own table's name: nobody has looked yet. */
void dbr_script_alter(struct dbr_db *db, const char *table);
/* Whether the PRAGMA changes the file, or turns a check off. */
bool dbr_script_has_effect(const char *name, const char *value);
/* Whether anything but settings without effect follows the first statement. */
bool dbr_script_does_more(const char *sql);
/* A setting that holds for one transaction. */
bool dbr_script_switches(const struct dbr_db *db, const char *name);
/* A setting that is read, with the same answer on each replica. */
bool dbr_script_tells(const struct dbr_db *db, const char *name);

/* Foreign keys may be switched off in it: nobody else's rows may be in the same
 * transaction of SQLite's, whose count of open references ends with it. */
bool dbr_script_is_alone(const struct dbr_sql_transaction *transaction);
/* Before the first statement, and behind the last, also of a transaction that failed. */
void dbr_script_begin(struct dbr_db *db, const struct dbr_sql_transaction *transaction);
void dbr_script_end(struct dbr_db *db);
/* Does what the last text says. SQLite's code; *wrong is why it cannot be, or NULL. */
int dbr_script_do(struct dbr_db *db, const char **wrong);
/* Behind each statement. */
void dbr_script_note(struct dbr_db *db, const char *sql);
/* Behind the last statement: what is wrong with the whole goes to `words`, "" if nothing,
 * and to `reason` as a code of SQLite. Returns SQLite's code. */
int dbr_script_check(struct dbr_db *db, int *reason, char *words, int size);

#endif
