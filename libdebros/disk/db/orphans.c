#include "orphans.h"

#include <stdio.h>
#include <string.h>

#include "db.h"

/* FNV-1a, without case and quotes. Two names with one hash only cost a search. */
static uint32_t hash_of(const char *name, size_t len)
{
    uint32_t hash = 2166136261U;
    for (size_t i = 0; i < len; i++) {
        if (strchr("\"'`[]", name[i]) == NULL) {
            hash = (hash ^ ((uint8_t)name[i] | 0x20U)) * 16777619U;
        }
    }
    return hash;
}

static bool has_changed(const struct dbr_orphans *orphans, const char *name, size_t len)
{
    uint32_t hash = hash_of(name, len);
    for (uint32_t i = 0; i < orphans->n_changed; i++) {
        if (orphans->changed[i] == hash) {
            return true;
        }
    }
    return orphans->are_anywhere;
}

static void add(struct dbr_orphans *orphans, const char *name, size_t len)
{
    if (!orphans->are_possible || orphans->are_allowed ||
        has_changed(orphans, name, len)) {
        return;
    }
    if (orphans->n_changed == DBR_ORPHANS_MAX_TABLES) {
        orphans->are_anywhere = true;
    } else {
        orphans->changed[orphans->n_changed++] = hash_of(name, len);
    }
}

void dbr_orphans_watch(struct dbr_db *db)
{
    db->script.orphans.are_possible = true;
    /* This expires the kept statements, so the authorizer sees them again. */
    (void)sqlite3_db_config(db->sql, SQLITE_DBCONFIG_ENABLE_FKEY, 0, NULL);
    (void)sqlite3_db_config(db->sql, SQLITE_DBCONFIG_ENABLE_FKEY, 1, NULL);
}

bool dbr_orphans_are_counted(struct dbr_db *db)
{
    int n_open = 0;
    int unused = 0;
    (void)sqlite3_db_status(db->sql, SQLITE_DBSTATUS_DEFERRED_FKS, &n_open, &unused, 0);
    return n_open != 0;
}

void dbr_orphans_watch_deferred(struct dbr_db *db)
{
    struct dbr_orphans *orphans = &db->script.orphans;
    if (!orphans->watches_deferred && dbr_orphans_are_counted(db)) {
        orphans->were_counted = true;
        orphans->are_anywhere = true; /* nobody may have noted their tables */
    }
    orphans->watches_deferred = true;
    dbr_orphans_watch(db);
}

void dbr_orphans_see_write(struct dbr_orphans *orphans, const char *table)
{
    if (!orphans->are_allowed && strcmp(table, DBR_SCRIPT_RESTORING) == 0) {
        orphans->are_anywhere = true;
    }
    add(orphans, table, strlen(table));
}

void dbr_orphans_see_alter(struct dbr_orphans *orphans, const char *table)
{
    orphans->alters_changed = has_changed(orphans, table, strlen(table));
    add(orphans, table, strlen(table));
}

struct dbr_sql_token dbr_orphans_last_name(const char *sql)
{
    struct dbr_sql_token last = dbr_sql_token(sql);
    for (struct dbr_sql_token t = last; t.type != DBR_TOKEN_END;
         t = dbr_sql_token_after(last)) {
        last = dbr_sql_token_exact(t.at);
    }
    return last;
}

/* The authorizer does not see the new name of a table. */
void dbr_orphans_note(struct dbr_orphans *orphans, const char *sql)
{
    if (orphans->alters_changed) {
        struct dbr_sql_token name = dbr_orphans_last_name(sql);
        add(orphans, name.at, name.len);
        orphans->alters_changed = false;
    }
}

/* The first row of `table` that refers to none. */
static int check_table(struct dbr_db *db, sqlite3_stmt *check, const char *table,
                       char *words, int size)
{
    (void)sqlite3_bind_text(check, 1, table, -1, SQLITE_TRANSIENT);
    int rc = dbr_builtin_step(db, check);
    if (rc == SQLITE_ROW) {
        bool has_id = sqlite3_column_type(check, 0) != SQLITE_NULL;
        (void)snprintf(
            words, (size_t)size,
            "FOREIGN KEY constraint failed: row %.24s of %.100s refers to a row "
            "of %.100s that is not there%s",
            has_id ? (const char *)sqlite3_column_text(check, 0) : "?", table,
            (const char *)sqlite3_column_text(check, 1),
            db->script.ignored_on
                ? " (PRAGMA foreign_keys = ON has no effect inside a transaction)"
                : "");
    }
    (void)sqlite3_reset(check);
    return rc;
}

/* `keys` stands on a foreign key: its table, and its parent. */
static bool may_be_broken(const struct dbr_orphans *orphans, sqlite3_stmt *keys)
{
    for (int i = 0; i < 2; i++) {
        const char *name = (const char *)sqlite3_column_text(keys, i);
        if (name == NULL || has_changed(orphans, name, strlen(name))) {
            return true;
        }
    }
    return false;
}

/* With `temp.`, no table of the user can take the place of a function. Old entries must
 * run as they did. */
#define WITH_PRAGMA(db, before, rest)                                                    \
    ((db)->proposes != 0 ? before "temp.pragma_" rest : before "pragma_" rest)

/* Tables by their names: the same one is named on each replica. */
int dbr_orphans_find(struct dbr_db *db, char *words, int size)
{
    const char *all_keys = WITH_PRAGMA(
        db, "SELECT s.name, k.\"table\", s.rowid FROM sqlite_schema s CROSS JOIN ",
        "foreign_key_list(s.name) k WHERE s.type = 'table' AND "
        "s.sql LIKE '%references%' AND s.name NOT GLOB ?1 ORDER BY s.name");
    const char *orphans =
        WITH_PRAGMA(db, "SELECT \"rowid\", parent FROM ", "foreign_key_check(?1)");
    sqlite3_stmt *keys = NULL;
    sqlite3_stmt *check = NULL;
    sqlite3_int64 checked = 0;
    db->trusted = true;
    int rc = sqlite3_prepare_v2(db->sql, all_keys, -1, &keys, NULL);
    if (rc == SQLITE_OK) {
        rc = sqlite3_bind_text(keys, 1, dbr_script_loading_names(db), -1, SQLITE_STATIC);
    }
    if (rc == SQLITE_OK) {
        rc = sqlite3_prepare_v2(db->sql, orphans, -1, &check, NULL);
    }
    db->trusted = false;
    rc = rc == SQLITE_OK ? SQLITE_DONE : rc;
    while (rc == SQLITE_DONE) {
        rc = dbr_builtin_step(db, keys);
        if (rc != SQLITE_ROW) {
            break;
        }
        rc = SQLITE_DONE;
        if (sqlite3_column_int64(keys, 2) != checked &&
            may_be_broken(&db->script.orphans, keys)) {
            const char *table = (const char *)sqlite3_column_text(keys, 0);
            checked = sqlite3_column_int64(keys, 2);
            rc =
                table == NULL ? SQLITE_NOMEM : check_table(db, check, table, words, size);
        }
    }
    if (rc == SQLITE_ERROR) {
        (void)snprintf(words, (size_t)size, "%.200s", sqlite3_errmsg(db->sql));
    }
    (void)sqlite3_finalize(check);
    (void)sqlite3_finalize(keys);
    return rc == SQLITE_DONE || rc == SQLITE_ROW ? SQLITE_OK : rc;
}
