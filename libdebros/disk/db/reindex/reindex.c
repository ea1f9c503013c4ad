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
    char *refill = NULL;
    int rc = dbr_search_plan_refill(&refill, sql, name, index->search);
    return refill != NULL ? run(sql, refill) : rc;
}

/* Two rows may be the same now for a UNIQUE index, or a function may refuse a value. */
static bool is_refusal(int rc)
{
    return (rc & 0xff) == SQLITE_CONSTRAINT || (rc & 0xff) == SQLITE_ERROR ||
           rc == SQLITE_TOOBIG;
}

static int fill_or_break(sqlite3 *sql, const struct dbr_stale_index *index)
{
    static const char note[] =
        "INSERT INTO main._debros_meta SELECT " DBR_STALE_BROKEN_ROW
        ", 3, " DBR_STALE_NAME " FROM (SELECT %Q AS name) s WHERE 1 "
        "ON CONFLICT DO UPDATE SET applied = applied || excluded.applied";
    int rc = fill(sql, index);
    return is_refusal(rc) ? run(sql, sqlite3_mprintf(note, index->name)) : rc;
}

static int fill_all(struct dbr_db *db)
{
    int rc = dbr_builtin_exec(
        db, "DELETE FROM main._debros_meta WHERE id = " DBR_STALE_BROKEN_ROW);
    db->trusted = true;
    for (const struct dbr_stale_index *i = db->stale.list; rc == SQLITE_OK && i != NULL;
         i = i->next) {
        rc = fill_or_break(db->sql, i);
    }
    db->trusted = false;
    return rc;
}

/* Changes no index. *mark gets the bits for those that stay stale. */
static int put_off(int64_t *mark, struct dbr_db *db)
{
    int rc = SQLITE_OK;
    bool search_fits = true;
    db->trusted = true;
    for (const struct dbr_stale_index *i = db->stale.list; search_fits && i != NULL;
         i = i->next) {
        char *refill = NULL;
        if (i->search == NULL) {
            *mark |= DBR_STALE_PUT_OFF | DBR_STALE_SEARCH_FITS;
            continue;
        }
        rc = dbr_search_plan_refill(&refill, db->sql, i->name, i->search);
        search_fits =
            rc == SQLITE_OK && refill == NULL && dbr_old_replicas_sees_spellings();
        sqlite3_free(refill);
    }
    db->trusted = false;
    *mark = search_fits ? *mark : db->build | DBR_STALE_PUT_OFF;
    return is_refusal(rc) ? SQLITE_OK : rc;
}

static int set_mark(struct dbr_db *db, int64_t mark)
{
    db->stale.is_known = false;
    return dbr_dedup_set_filled_by(db, mark);
}

int dbr_reindex_is_due(bool *out, struct dbr_db *db)
{
    bool is_own = false;
    int rc = dbr_dedup_is_filled_by(db, db->build, &is_own);
    rc = rc == SQLITE_OK && !is_own ? dbr_stale_load(db) : rc;
    *out = rc == SQLITE_OK && !is_own &&
           (dbr_stale_is_put_off(db->stale.filled_by, db->build)
                ? !db->stale.old_replicas.exist
                : dbr_stale_has_any(db));
    return rc;
}

int dbr_reindex_skip(struct dbr_db *db)
{
    bool is_own = false;
    int rc = dbr_dedup_is_filled_by(db, db->build, &is_own);
    if (rc != SQLITE_OK || is_own || dbr_db_is_unreadable(db) ||
        dbr_stale_is_put_off(db->dedup->filled_by, db->build)) {
        return rc;
    }
    return set_mark(db, db->build);
}

int dbr_reindex(struct dbr_db *db)
{
    int64_t mark = db->build;
    bool is_due = false;
    int rc = dbr_reindex_is_due(&is_due, db);
    if (!is_due) {
        return rc == SQLITE_OK ? dbr_reindex_skip(db) : rc;
    }
    rc = db->stale.old_replicas.exist ? put_off(&mark, db) : fill_all(db);
    return rc == SQLITE_OK ? set_mark(db, mark) : rc;
}

int dbr_reindex_file(sqlite3 *sql, int64_t filled_by, const struct dbr_db *db)
{
    bool has_old = db->stale.old_replicas.exist;
    struct dbr_stale stale = {.filled_by = has_old ? 0 : filled_by};
    int rc = dbr_stale_list(&stale, sql, db->build, "");
    for (const struct dbr_stale_index *i = stale.list; rc == SQLITE_OK && i != NULL;
         i = i->next) {
        rc = has_old ? SQLITE_BUSY : fill(sql, i);
    }
    dbr_stale_finish(&stale);
    return rc;
}
