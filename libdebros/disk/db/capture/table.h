/* A captured table, and its rows as the preupdate hook shows them. We repair what the
 * hook gets wrong in some version of SQLite, or refuse the table in all versions: any
 * member can become the leader. Functions return SQLite's codes. */
#ifndef DBR_DB_CAPTURE_TABLE_H
#define DBR_DB_CAPTURE_TABLE_H

#include <sqlite3.h>

#include "base/arena.h"
#include "db/capture/event.h"

/* A system's SQLite can lack the hook. Then we refuse each table. */
#ifdef SQLITE_ENABLE_PREUPDATE_HOOK
#define DBR_HAS_PREUPDATE_HOOK true
#else
#define DBR_HAS_PREUPDATE_HOOK                  false
#define sqlite3_preupdate_hook(sql, hook, data) (hook)
#define sqlite3_preupdate_old(sql, i, out)      SQLITE_MISUSE
#define sqlite3_preupdate_new(sql, i, out)      SQLITE_MISUSE
#endif

struct dbr_db;

struct dbr_captured_column {
    bool is_real;
    bool has_default;
};

struct dbr_captured {
    struct dbr_arena arena;
    const char *name;
    const char *create;  /* its statement; "": there is no such table now */
    const char *refusal; /* why it cannot be captured; or NULL */
    const char *rowid;   /* a name for it that no column has; NULL: WITHOUT ROWID */
    struct dbr_captured_column *columns; /* those that are stored */
    size_t n_columns;
    struct dbr_row_field *fields; /* the same, and then the rowid if no column is a key */
    size_t n_fields;
    sqlite3_stmt *select; /* one row; NULL: it was not needed yet */
};

/* What the hook is called with. */
struct dbr_captured_change {
    int op;
    sqlite3_int64 rowids[DBR_ROW_SIDES];
};

/* Prepares a statement of ours. It frees `text`, which may be NULL for lack of memory. */
int dbr_captured_prepare(sqlite3_stmt **out, struct dbr_db *db, char *text);

/* It needs dbr_streams_load(). */
int dbr_captured_create(struct dbr_captured **out, struct dbr_db *db, const char *name,
                        const char *create);
void dbr_captured_destroy(struct dbr_captured *table); /* NULL is allowed */
#define DBR_CAPTURED_OLD_ROW                                                             \
    "this SQLite hides the default of a column that is newer than a copied row: add "    \
    "WHERE 1 to the SELECT"
/* In the hook: appends the event. SQLITE_MISMATCH: see DBR_CAPTURED_OLD_ROW. */
int dbr_captured_encode(struct dbr_buf *out, struct dbr_captured *table,
                        struct dbr_db *db, const struct dbr_captured_change *change);
int dbr_captured_has_rowid(bool *out, struct dbr_captured *table, struct dbr_db *db,
                           sqlite3_int64 rowid);

#endif
