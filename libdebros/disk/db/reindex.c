#include "reindex.h"

#include <sqlite3.h>

#include "build.h"
#include "db.h"
#include "dedup.h"

/* Indexes with expressions or a WHERE, and those of tables with generated columns. That
 * of the keys computes nothing. */
static const char changing[] =
    "SELECT printf('REINDEX main.\"%w\"', s.name) FROM main.sqlite_schema s "
    "WHERE s.type = 'index' AND s.tbl_name <> '_debros_kv' AND ("
    "EXISTS (SELECT 1 FROM pragma_index_xinfo(s.name) WHERE cid = -2) OR "
    "EXISTS (SELECT 1 FROM pragma_index_list(s.tbl_name) WHERE name = s.name AND "
    "partial) "
    "OR EXISTS (SELECT 1 FROM pragma_table_xinfo(s.tbl_name) WHERE hidden IN (2, 3)))";

static int make_anew(sqlite3 *sql, bool may_skip)
{
    sqlite3_stmt *stmt = NULL;
    int rc = sqlite3_prepare_v2(sql, changing, -1, &stmt, NULL);
    while (rc == SQLITE_OK && (rc = sqlite3_step(stmt)) == SQLITE_ROW) {
        const char *text = (const char *)sqlite3_column_text(stmt, 0);
        rc = text == NULL ? SQLITE_NOMEM : sqlite3_exec(sql, text, NULL, NULL, NULL);
        /* Two rows may be the same now, for a UNIQUE index: it stays as it is. */
        bool is_refused = (rc & 0xff) == SQLITE_CONSTRAINT || rc == SQLITE_ERROR;
        rc = is_refused && may_skip ? SQLITE_OK : rc;
    }
    (void)sqlite3_finalize(stmt);
    return rc == SQLITE_DONE ? SQLITE_OK : rc;
}

int dbr_reindex(struct dbr_db *db)
{
    bool is_same = true;
    int rc = dbr_dedup_is_filled_by(db, dbr_db_build_number(db->vfs), &is_same);
    if (rc != SQLITE_OK || is_same) {
        return rc;
    }
    db->trusted = true;
    rc = make_anew(db->sql, true);
    db->trusted = false;
    return rc == SQLITE_OK ? dbr_dedup_set_filled_by(db, dbr_db_build_number(db->vfs))
                           : rc;
}

bool dbr_reindex_is_due(struct dbr_db *db)
{
    int64_t filled_by = db->dedup->filled_by;
    if (filled_by == 0 || filled_by == dbr_db_build_number(db->vfs)) {
        return false;
    }
    sqlite3_stmt *stmt = NULL;
    db->trusted = true;
    bool has_none = sqlite3_prepare_v2(db->sql, changing, -1, &stmt, NULL) == SQLITE_OK &&
                    sqlite3_step(stmt) == SQLITE_DONE;
    (void)sqlite3_finalize(stmt);
    db->trusted = false;
    return !has_none;
}

int dbr_reindex_file(sqlite3 *sql)
{
    return make_anew(sql, false);
}
