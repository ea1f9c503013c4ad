#include "db/reindex/reindex.h"

#include "db/db.h"
#include "db/dedup/dedup.h"
#include "db/reindex/search_drift.h"

/* Takes `text`. */
static int run(sqlite3 *sql, char *text)
{
    int rc = text != NULL ? sqlite3_exec(sql, text, NULL, NULL, NULL) : SQLITE_NOMEM;
    sqlite3_free(text);
    return rc;
}

static int fill(sqlite3 *sql, const struct dbr_stale_index *index)
{
    const char *name = index->name;
    if (index->search == NULL) {
        return run(sql, sqlite3_mprintf("REINDEX main.\"%w\"", name));
    }
    bool is_needed = false;
    int rc = dbr_search_needs_rebuild(&is_needed, sql, name, index->search);
    return is_needed ? run(sql, sqlite3_mprintf(DBR_SEARCH_REBUILD, name, name)) : rc;
}

/* Two rows may be the same now for a UNIQUE index, or a function may refuse a value. */
static int fill_or_break(sqlite3 *sql, const struct dbr_stale_index *index)
{
    static const char note[] =
        "INSERT INTO main._debros_meta SELECT " DBR_STALE_BROKEN_ROW
        ", 3, " DBR_STALE_NAME " FROM (SELECT %Q AS name) s WHERE 1 "
        "ON CONFLICT DO UPDATE SET applied = applied || excluded.applied";
    int rc = fill(sql, index);
    bool is_refused = (rc & 0xff) == SQLITE_CONSTRAINT || (rc & 0xff) == SQLITE_ERROR ||
                      rc == SQLITE_TOOBIG;
    return is_refused ? run(sql, sqlite3_mprintf(note, index->name)) : rc;
}

int dbr_reindex_is_due(bool *out, struct dbr_db *db)
{
    bool is_own = false;
    int rc = dbr_dedup_is_filled_by(db, db->build, &is_own);
    rc = rc == SQLITE_OK && !is_own ? dbr_stale_load(db) : rc;
    *out = rc == SQLITE_OK && !is_own && dbr_stale_has_any(db);
    return rc;
}

int dbr_reindex_skip(struct dbr_db *db)
{
    bool is_own = false;
    int rc = dbr_dedup_is_filled_by(db, db->build, &is_own);
    if (rc != SQLITE_OK || is_own || dbr_db_is_unreadable(db)) {
        return rc;
    }
    db->stale.is_known = false;
    return dbr_dedup_set_filled_by(db, db->build);
}

int dbr_reindex(struct dbr_db *db)
{
    static const char forget[] =
        "DELETE FROM main._debros_meta WHERE id = " DBR_STALE_BROKEN_ROW;
    bool is_due = false;
    int rc = dbr_reindex_is_due(&is_due, db);
    if (is_due) {
        rc = dbr_builtin_exec(db, forget);
        db->trusted = true;
        for (const struct dbr_stale_index *i = db->stale.list;
             rc == SQLITE_OK && i != NULL; i = i->next) {
            rc = fill_or_break(db->sql, i);
        }
        db->trusted = false;
    }
    return rc == SQLITE_OK ? dbr_reindex_skip(db) : rc;
}

int dbr_reindex_file(sqlite3 *sql, int64_t filled_by, int64_t build)
{
    struct dbr_stale stale = {.filled_by = filled_by};
    int rc = dbr_stale_list(&stale, sql, build, "");
    for (const struct dbr_stale_index *i = stale.list; rc == SQLITE_OK && i != NULL;
         i = i->next) {
        rc = fill(sql, i);
    }
    dbr_stale_finish(&stale);
    return rc;
}
