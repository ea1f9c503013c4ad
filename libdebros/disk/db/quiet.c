#include "db/quiet.h"

#include "base/alloc.h"
#include "db/db.h"

struct table {
    sqlite3_vtab base;
    struct dbr_quiet_sink *sink;
};

static struct dbr_quiet_sink *sink_of(sqlite3_vtab *table)
{
    return ((struct table *)table)->sink;
}

static int connect_table(sqlite3 *sql, void *data, int argc, const char *const *argv,
                         sqlite3_vtab **out, char **error)
{
    (void)argc;
    (void)argv;
    (void)error;
    int rc = sqlite3_declare_vtab(sql, "CREATE TABLE x(n)");
    struct table *table = rc == SQLITE_OK ? dbr_calloc(1, sizeof(*table)) : NULL;
    if (table == NULL) {
        return rc == SQLITE_OK ? SQLITE_NOMEM : rc;
    }
    table->sink = data;
    *out = &table->base;
    return SQLITE_OK;
}

static int disconnect_table(sqlite3_vtab *table)
{
    dbr_free(table);
    return SQLITE_OK;
}

/* ---- It has `rows_left` rows ------------------------------------------------------- */

static int plan(sqlite3_vtab *table, sqlite3_index_info *info)
{
    (void)table;
    info->estimatedCost = 1;
    return SQLITE_OK;
}

static int open_cursor(sqlite3_vtab *table, sqlite3_vtab_cursor **out)
{
    (void)table;
    *out = dbr_calloc(1, sizeof(**out));
    return *out != NULL ? SQLITE_OK : SQLITE_NOMEM;
}

static int close_cursor(sqlite3_vtab_cursor *cursor)
{
    dbr_free(cursor);
    return SQLITE_OK;
}

static int first_row(sqlite3_vtab_cursor *cursor, int number, const char *text, int argc,
                     sqlite3_value **argv)
{
    (void)cursor;
    (void)number;
    (void)text;
    (void)argc;
    (void)argv;
    return SQLITE_OK;
}

static int next_row(sqlite3_vtab_cursor *cursor)
{
    sink_of(cursor->pVtab)->rows_left--;
    return SQLITE_OK;
}

static int is_over(sqlite3_vtab_cursor *cursor)
{
    return sink_of(cursor->pVtab)->rows_left <= 0;
}

/* ---- It takes any row -------------------------------------------------------------- */

static int take_row(sqlite3_vtab *table, int argc, sqlite3_value **argv,
                    sqlite3_int64 *rowid)
{
    (void)table;
    (void)argc;
    (void)argv;
    *rowid = 0;
    return SQLITE_OK;
}

static int begin_transaction(sqlite3_vtab *table)
{
    sink_of(table)->is_in_transaction = true;
    return SQLITE_OK;
}

static int end_transaction(sqlite3_vtab *table)
{
    sink_of(table)->is_in_transaction = false;
    return SQLITE_OK;
}

/* The statements that a full-text index runs have higher numbers. */
static int begin_savepoint(sqlite3_vtab *table, int number)
{
    struct dbr_quiet_sink *sink = sink_of(table);
    sink->savepoint = sink->savepoint < 0 ? number : sink->savepoint;
    return SQLITE_OK;
}

static int roll_back_to(sqlite3_vtab *table, int number)
{
    struct dbr_quiet_sink *sink = sink_of(table);
    sink->was_undone = sink->was_undone || number <= sink->savepoint;
    return SQLITE_OK;
}

/* With only one table, SQLite would first copy the rows. */
static int add_tables(struct dbr_db *db)
{
    static const sqlite3_module module = {.iVersion = 2,
                                          .xConnect = connect_table,
                                          .xDisconnect = disconnect_table,
                                          .xBestIndex = plan,
                                          .xOpen = open_cursor,
                                          .xClose = close_cursor,
                                          .xFilter = first_row,
                                          .xNext = next_row,
                                          .xEof = is_over,
                                          .xUpdate = take_row,
                                          .xBegin = begin_transaction,
                                          .xCommit = end_transaction,
                                          .xRollback = end_transaction,
                                          .xSavepoint = begin_savepoint,
                                          .xRollbackTo = roll_back_to};
    int rc = sqlite3_create_module(db->sql, DBR_DB_INTERNAL "source", &module, &db->sink);
    if (rc == SQLITE_OK) {
        rc = sqlite3_create_module(db->sql, DBR_DB_INTERNAL "sink", &module, &db->sink);
    }
    db->sink.is_added = rc == SQLITE_OK;
    return rc;
}

/* ---- The counters ------------------------------------------------------------------ */

static int set_changes(struct dbr_db *db, int64_t n)
{
    int rc = db->sink.is_added ? SQLITE_OK : add_tables(db);
    db->sink.rows_left = n;
    return rc == SQLITE_OK ? dbr_builtin_run(db, DBR_BUILTIN_SINK) : rc;
}

struct dbr_quiet dbr_quiet_begin(struct dbr_db *db)
{
    int64_t total = sqlite3_total_changes64(db->sql);
    /* Until the transaction has changed a row, the count is that of another caller. */
    return (struct dbr_quiet){
        .changes = total == db->changes_base ? 0 : sqlite3_changes64(db->sql),
        .total_changes = total,
        .last_rowid = sqlite3_last_insert_rowid(db->sql)};
}

static void hide(struct dbr_db *db, const struct dbr_quiet *quiet)
{
    db->changes_base += sqlite3_total_changes64(db->sql) - quiet->total_changes;
    sqlite3_set_last_insert_rowid(db->sql, quiet->last_rowid);
}

int dbr_quiet_end(struct dbr_db *db, const struct dbr_quiet *quiet)
{
    bool differs = sqlite3_changes64(db->sql) != quiet->changes &&
                   sqlite3_get_autocommit(db->sql) == 0;
    int rc = differs ? set_changes(db, quiet->changes) : SQLITE_OK;
    hide(db, quiet);
    return rc;
}

int dbr_quiet_watch(struct dbr_db *db)
{
    int rc = SQLITE_OK;
    if (!db->sink.is_in_transaction) {
        struct dbr_quiet quiet = dbr_quiet_begin(db);
        rc = set_changes(db, quiet.changes);
        hide(db, &quiet);
    }
    db->sink.savepoint = -1;
    db->sink.was_undone = false;
    return rc;
}

bool dbr_quiet_was_undone(const struct dbr_db *db)
{
    return db->sink.was_undone || !db->sink.is_in_transaction;
}
