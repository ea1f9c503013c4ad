#include "store/write/shadow_rowids.h"

#include <stdio.h>

#include "db/rewrite/new_rowids.h"

#define TEXT_SIZE 320

static void new_rowid(sqlite3_context *context, int argc, sqlite3_value **argv)
{
    (void)argc;
    (void)argv;
    struct dbr_shadow_rowids *left = sqlite3_user_data(context);
    if (left->may_skip && left->n_rows > 0) {
        sqlite3_result_int64(context, left->last - --left->n_rows);
    }
}

int dbr_shadow_rowids_add_function(struct dbr_db *shadow, struct dbr_shadow_rowids *left)
{
    return sqlite3_create_function(shadow->sql, DBR_NEW_ROWID, 0,
                                   SQLITE_UTF8 | SQLITE_DIRECTONLY, left, new_rowid, NULL,
                                   NULL);
}

/* It is the cache's. NULL: the table has no rowids, for example. */
static sqlite3_stmt *select_from(struct dbr_db *db, const char *what, debros_bytes table,
                                 const char *where)
{
    char text[TEXT_SIZE];
    sqlite3_stmt *stmt = NULL;
    bool more = false;
    int len = snprintf(text, sizeof(text), "SELECT %s FROM %.*s %s", what, (int)table.len,
                       (const char *)table.data, where);
    return len < TEXT_SIZE && dbr_db_prepare(db, text, &stmt, &more) == SQLITE_OK ? stmt
                                                                                  : NULL;
}

/* -1: it has failed. */
static int64_t read_number(sqlite3_stmt *stmt)
{
    if (stmt == NULL) {
        return -1;
    }
    (void)sqlite3_stmt_status(stmt, SQLITE_STMTSTATUS_VM_STEP, 1);
    int64_t number =
        sqlite3_step(stmt) == SQLITE_ROW ? sqlite3_column_int64(stmt, 0) : -1;
    (void)sqlite3_reset(stmt);
    return number;
}

static bool may_skip_to(int64_t first, struct dbr_db *shadow, struct dbr_db *trial,
                        debros_bytes table)
{
    int64_t top = read_number(select_from(shadow, "max(_rowid_)", table, ""));
    if (top < 0 || first - 1 <= top || first - 1 - top > DBR_SHADOW_SKIP_MAX) {
        return false;
    }
    sqlite3_stmt *stmt =
        select_from(trial, "count(*)", table, "WHERE _rowid_ > ? AND _rowid_ < ?");
    if (stmt == NULL) {
        return false;
    }
    (void)sqlite3_bind_int64(stmt, 1, top);
    (void)sqlite3_bind_int64(stmt, 2, first);
    /* A virtual table may read all its rows. */
    dbr_quick_begin(trial, (struct dbr_quick_deadline){0});
    int64_t n_between = read_number(stmt);
    trial->stopped = false;
    dbr_quick_end(trial);
    return n_between == first - 1 - top;
}

const char *dbr_shadow_rowids_text(struct dbr_rewrite *rewrite,
                                   struct dbr_shadow_rowids *rowids,
                                   struct dbr_db *shadow, struct dbr_db *trial,
                                   const char *sql)
{
    struct dbr_insert insert;
    const char *text = sql;
    if (rowids->n_rows == 0 || rowids->last <= rowids->n_rows ||
        !dbr_insert_parse(&insert, sql) || insert.n_rows != (size_t)rowids->n_rows) {
        return sql;
    }
    rowids->may_skip = rowids->may_skip || may_skip_to(rowids->last - rowids->n_rows + 1,
                                                       shadow, trial, insert.table);
    sqlite3_stmt *names =
        rowids->may_skip ? select_from(shadow, "_rowid_, *", insert.table, "") : NULL;
    return names != NULL && dbr_insert_rewrite(rewrite, &text, &insert, names) ? text
                                                                               : sql;
}
