/* Our own statements on a namespace's file: transactions and the tables _debros_*. */
#ifndef DBR_DB_BUILTIN_H
#define DBR_DB_BUILTIN_H

enum dbr_builtin {
    DBR_BUILTIN_BEGIN,
    DBR_BUILTIN_COMMIT,
    DBR_BUILTIN_ROLLBACK,
    DBR_BUILTIN_SAVEPOINT,
    DBR_BUILTIN_RELEASE,
    DBR_BUILTIN_ROLLBACK_TO,
    DBR_BUILTIN_META_GET,
    DBR_BUILTIN_META_SET,
    DBR_BUILTIN_PAGED_GET,
    DBR_BUILTIN_PAGED_SET,
    DBR_BUILTIN_PAGED_CLEAR,
    DBR_BUILTIN_FILLED_SET,
    DBR_BUILTIN_INDEX_MARKS,
    DBR_BUILTIN_KEYS_OFF,
    DBR_BUILTIN_SINK, /* quiet.h */
    DBR_BUILTIN_REQUEST_LAST,
    DBR_BUILTIN_REQUEST_NEXT_CLIENT,
    DBR_BUILTIN_REQUEST_FIND,
    DBR_BUILTIN_REQUEST_ADD,
    DBR_BUILTIN_REQUEST_GROW,
    DBR_BUILTIN_REQUEST_NEWEST,
    DBR_BUILTIN_REQUEST_OLDEST,
    DBR_BUILTIN_REQUEST_PRUNE,
    DBR_BUILTIN_FENCE_GET,
    DBR_BUILTIN_FENCE_SET,
    DBR_BUILTIN_FENCE_PRUNE,
    DBR_BUILTIN_FENCES_TO_KEEP,
    DBR_BUILTIN_ANSWER_CONFIRM,
    DBR_BUILTIN_ANSWER_ADD,
    DBR_BUILTIN_ANSWER_PRUNE,
    DBR_BUILTIN_ANSWER_FIND,
    DBR_BUILTIN_NAMESPACES,
    DBR_BUILTIN_OWN_NAMESPACES, /* without those of other groups */
    DBR_BUILTIN_FEATURE_LEVEL,  /* and the gap of the log */
    DBR_BUILTIN_SIZE_LIMITS,
    DBR_BUILTIN_IS_ERASING,
    DBR_BUILTIN_MOVING,
    DBR_BUILTIN_JOURNAL_LOOK,
    DBR_BUILTIN_JOURNAL_ACCESS,
    DBR_BUILTIN_JOURNAL_REGISTRY,
    DBR_BUILTIN_ACCESS,
    DBR_BUILTIN_SCHEMA_VERSION,
    DBR_BUILTIN_KV_CLOCK,
    DBR_BUILTIN_KV_DUE,
    DBR_BUILTIN_PAGES,
    DBR_BUILTIN_FREE_PAGES,
    DBR_BUILTIN_COUNT
};

struct dbr_db;
struct sqlite3_stmt;

/* Prepares on first use. SQLite's code. */
int dbr_builtin_get(struct dbr_db *db, enum dbr_builtin which, struct sqlite3_stmt **out);
/* Steps once with our rights: SQLITE_ROW, SQLITE_DONE or an error. */
int dbr_builtin_step(struct dbr_db *db, struct sqlite3_stmt *stmt);
/* A statement without parameters and rows, from beginning to end. */
int dbr_builtin_run(struct dbr_db *db, enum dbr_builtin which);
/* Several statements of ours at once, for schemas. */
int dbr_builtin_exec(struct dbr_db *db, const char *text);

#endif
