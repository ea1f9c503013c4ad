#include "foreign_keys.h"

#include <string.h>

#include "base/reader.h"
#include "command/token.h"
#include "crypto/hash.h"
#include "db.h"
#include "pragma.h"

/* ---- What the database remembers --------------------------------------------------- */

/* A caller has a row of _debros_meta with a negative id. Unlike a new table, earlier
 * versions leave it out of their backups. These numbers are stored. */
enum said { SAID_NOTHING, SAID_ON_AFTER_OFF, SAID_OFF, SAID_OFF_BY_RQLITE };

#define LIFE_MS (DBR_FOREIGN_KEYS_OFF_MS + DBR_FOREIGN_KEYS_RENEW_MS)

struct record {
    sqlite3_int64 id;
    enum said said;
    sqlite3_int64 off_ms; /* the time of the OFF */
    sqlite3_int64 now_ms;
};

static sqlite3_int64 id_of(const struct dbr_peer_id *caller)
{
    uint8_t digest[DBR_SHA256_SIZE];
    struct dbr_reader reader;
    dbr_sha256(digest, dbr_bytes(caller->bytes, caller->len));
    dbr_reader_init(&reader, dbr_bytes(digest, sizeof(digest)));
    return -1 - (sqlite3_int64)(dbr_reader_le64(&reader) >> 1);
}

static int read_record(struct record *out, struct dbr_db *db)
{
    sqlite3_stmt *stmt = NULL;
    *out = (struct record){.id = id_of(&db->caller)};
    int rc = dbr_db_time(&out->now_ms, db);
    rc = rc == SQLITE_OK ? dbr_builtin_get(db, DBR_BUILTIN_KEYS_OFF, &stmt) : rc;
    rc = rc == SQLITE_OK ? sqlite3_bind_int64(stmt, 1, out->id) : rc;
    rc = rc == SQLITE_OK ? dbr_builtin_step(db, stmt) : rc;
    if (rc == SQLITE_ROW && sqlite3_column_int64(stmt, 1) > out->now_ms - LIFE_MS) {
        out->said = (enum said)sqlite3_column_int(stmt, 0);
        out->off_ms = sqlite3_column_int64(stmt, 1);
    }
    (void)sqlite3_reset(stmt);
    return rc == SQLITE_ROW || rc == SQLITE_DONE ? SQLITE_OK : rc;
}

static int write_record(struct dbr_db *db, const struct record *record)
{
    char sql[384];
    (void)sqlite3_snprintf(
        sizeof(sql), sql,
        "DELETE FROM _debros_meta WHERE id < 0 AND (id = %lld OR applied <= %lld);"
        "INSERT INTO _debros_meta SELECT %lld, %d, %lld WHERE "
        "(SELECT count(*) FROM _debros_meta WHERE id < 0) < %d",
        record->id, record->now_ms - LIFE_MS, record->id, (int)record->said,
        record->off_ms, DBR_FOREIGN_KEYS_MAX_CALLERS);
    int rc = dbr_builtin_exec(db, sql);
    return rc == SQLITE_OK && sqlite3_changes(db->sql) == 0 ? SQLITE_CONSTRAINT : rc;
}

int dbr_foreign_keys_remember(struct dbr_db *db, bool is_on)
{
    struct record record;
    int rc = read_record(&record, db);
    enum said off = db->script.marks.remembers_for_rqlite ? SAID_OFF_BY_RQLITE : SAID_OFF;
    bool is_fresh = record.off_ms > record.now_ms - DBR_FOREIGN_KEYS_RENEW_MS;
    bool is_known = is_on ? record.said < SAID_OFF : record.said >= off && is_fresh;
    bool is_default =
        off == SAID_OFF_BY_RQLITE && db->usage.limits.rqlite_no_foreign_keys;
    if (rc != SQLITE_OK || is_known || is_default) {
        return rc;
    }
    if (is_on) {
        record.said = SAID_ON_AFTER_OFF;
    } else {
        record.said = record.said > off ? record.said : off;
        record.off_ms = record.now_ms;
    }
    return db->kind == DBR_DB_READER ? SQLITE_READONLY : write_record(db, &record);
}

/* ---- Each statement ---------------------------------------------------------------- */

/* drizzle-kit writes its ON after the first of several rebuilds. The others show
 * themselves by the name of their copy. */
static int find_copy(bool *has_copy, const struct dbr_db *db, const char *drop)
{
    struct dbr_sql_token name = dbr_orphans_last_name(drop);
    int quote = name.type == DBR_TOKEN_QUOTED && name.len > 1;
    char *copy =
        sqlite3_mprintf("__new_%.*s", (int)name.len - 2 * quote, name.at + quote);
    int rc = copy == NULL ? SQLITE_NOMEM
                          : sqlite3_table_column_metadata(db->sql, "main", copy, NULL,
                                                          NULL, NULL, NULL, NULL, NULL);
    sqlite3_free(copy);
    *has_copy = rc == SQLITE_OK;
    return rc == SQLITE_ERROR ? SQLITE_OK : rc;
}

static int choose_for_drop(bool *is_off, struct dbr_db *db, const char *sql)
{
    struct record record;
    int rc = read_record(&record, db);
    *is_off = db->script.marks.is_of_rqlite || record.said >= SAID_OFF;
    return !*is_off && record.said == SAID_ON_AFTER_OFF ? find_copy(is_off, db, sql) : rc;
}

static int choose_for_rqlite(struct dbr_db *db)
{
    struct dbr_script *script = &db->script;
    if (db->usage.limits.rqlite_no_foreign_keys) {
        script->marks.is_off = script->orphans.are_allowed = true;
        return SQLITE_OK;
    }
    struct record record;
    int rc = read_record(&record, db);
    script->marks.is_off = record.said == SAID_OFF_BY_RQLITE;
    if (!script->marks.is_off || db->kind == DBR_DB_READER) {
        return rc;
    }
    if (db->quick) { /* the search for orphans is too long for the node thread */
        db->stopped = true;
        return SQLITE_INTERRUPT;
    }
    dbr_orphans_watch(db);
    return SQLITE_OK;
}

/* The last mark before `verb`, without the common beginning. NULL: there is none. */
static const char *find_mark(const char *sql, const char *verb)
{
    static const char begin[] = "/*debros:";
    for (const char *at = verb; at > sql;) {
        at--;
        if (*at == '/' && strncmp(at, begin, sizeof(begin) - 1) == 0) {
            return at + sizeof(begin) - 1;
        }
    }
    return NULL;
}

static bool is_mark(const char *mark, const char *name)
{
    return strncmp(mark, name, strlen(name)) == 0 && mark[strlen(name)] == '*';
}

static int read_mark(struct dbr_db *db, const char *mark)
{
    struct dbr_foreign_keys *marks = &db->script.marks;
    if (is_mark(mark, "rqlite")) {
        marks->is_of_rqlite = true;
        return choose_for_rqlite(db);
    }
    if (is_mark(mark, "rqlite_on")) {
        marks->is_of_rqlite = true;
        marks->is_off = db->script.orphans.are_allowed = false;
    }
    if (is_mark(mark, "orphans") && !db->is_restricted) {
        db->script.orphans.are_allowed = true;
    }
    marks->remembers_for_rqlite = is_mark(mark, "remember_rqlite");
    marks->remembers =
        !db->script.is_one && (marks->remembers_for_rqlite || is_mark(mark, "remember"));
    return SQLITE_OK;
}

int dbr_foreign_keys_choose(struct dbr_db *db, const char **sql)
{
    struct dbr_script *script = &db->script;
    struct dbr_sql_token verb = dbr_sql_token(*sql);
    script->marks.remembers = false;
    const char *mark = dbr_db_runs_alone(db) ? find_mark(*sql, verb.at) : NULL;
    int rc = mark != NULL ? read_mark(db, mark) : SQLITE_OK;
    if (db->kind == DBR_DB_READER) {
        if (script->marks.is_off && dbr_pragma_asks(*sql, "FOREIGN_KEYS")) {
            *sql = "SELECT 0 AS foreign_keys";
        }
        script->marks.is_off = false;
        return rc;
    }
    bool is_off =
        script->is_loading || script->keys != DBR_KEYS_ON || script->marks.is_off;
    if (rc == SQLITE_OK && !is_off && db->proposes != 0 &&
        dbr_sql_token_is(verb, "DROP")) {
        rc = choose_for_drop(&is_off, db, *sql);
        is_off = is_off || (mark != NULL && is_mark(mark, "keep"));
    }
    /* PRAGMA foreign_keys would do nothing in the transaction of the store. A change
     * expires all prepared statements, so nobody switches back before it is needed. */
    (void)sqlite3_db_config(db->sql, SQLITE_DBCONFIG_ENABLE_FKEY, (int)!is_off, NULL);
    return rc;
}
