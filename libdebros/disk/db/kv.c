#include "kv.h"

#include <string.h>

#include "base/check.h"
#include "changes.h"
#include "db.h"
#include "command/command.h"
#include "command/types.h"
#include "db/streams/tables.h"

#define WRITE                                                                            \
    "INSERT INTO _debros_kv(key, value, version) VALUES(?1, ?2, debros_version()) "
#define WRITE_FOR                                                                        \
    "INSERT INTO _debros_kv(key, value, version, deadline) VALUES(?1, ?2, "             \
    "debros_version(), debros_clock() + ?3) "
#define REPLACE                                                                          \
    "ON CONFLICT(key) DO UPDATE SET value = excluded.value, version = excluded.version"

/* One lower bound, or SQLite begins at the prefix and passes over what was listed. */
#define RANGE                                                                            \
    "FROM _debros_kv WHERE key >= max(?1, ?2) AND +key > ?2 AND key < ?3 ORDER BY key "  \
    "LIMIT ?4"

#define VALUE_OR_SIZE                                                                    \
    "CASE WHEN NOT ?5 THEN NULL WHEN ?5 > 0 OR length(value) <= -?5 THEN value "         \
    "ELSE length(value) END"

#define USAGE                                                                            \
    "SELECT (page_count - freelist_count) * page_size, (SELECT count(*) FROM "           \
    "sqlite_schema WHERE type = 'table' AND name NOT GLOB '_debros_*' AND name NOT "     \
    "GLOB 'sqlite_*' AND NOT " DBR_STREAMS_IS_MARKED "), "
/* With `temp.`, no table of the user can take their place. */
#define PAGES                                                                            \
    " FROM temp.pragma_page_count, temp.pragma_freelist_count, temp.pragma_page_size"
#define KEYS_8  "?, ?, ?, ?, ?, ?, ?, ?"
#define KEYS_32 KEYS_8 ", " KEYS_8 ", " KEYS_8 ", " KEYS_8
#define KEYS    KEYS_32 ", " KEYS_32 ", " KEYS_32 ", " KEYS_32

/* RETURNING and triggers cost more than the write itself. So a statement that gets its
 * value as a parameter has neither: see dbr_kv_end(). */
static const struct {
    const char *sql;
    const char *plain; /* where it differs for a table of 0.2 */
} statements[DBR_COMMANDS] = {
    [DBR_CMD_KV_PUT] = {WRITE REPLACE ", deadline = NULL", WRITE REPLACE},
    [DBR_CMD_KV_CREATE] = {WRITE "ON CONFLICT(key) DO NOTHING", NULL},
    [DBR_CMD_KV_CAS] =
        {"UPDATE _debros_kv SET value = ?2, version = debros_version(), deadline = NULL "
         "WHERE key = ?1 AND version = ?3",
         "UPDATE _debros_kv SET value = ?2, version = debros_version() WHERE key = ?1 "
         "AND version = ?3"},
    [DBR_CMD_KV_TAKE] =
        {"DELETE FROM _debros_kv WHERE key = ?1 RETURNING key, value, version", NULL},
    [DBR_CMD_KV_DELETE] = {"DELETE FROM _debros_kv WHERE key = ?1", NULL},
    [DBR_CMD_KV_GET] =
        {"SELECT key, value, version, debros_left(deadline) FROM _debros_kv "
         "WHERE key = ?1",
         "SELECT key, value, version FROM _debros_kv WHERE key = ?1"},
    [DBR_CMD_KV_LIST] = {"SELECT key, " VALUE_OR_SIZE
                         ", version, debros_left(deadline) " RANGE,
                         "SELECT key, CASE WHEN ?5 THEN value END, version " RANGE},
    /* 128 keys, those that are not needed NULL. */
    [DBR_CMD_KV_MANY] =
        {"SELECT key, value, version, debros_left(deadline) FROM _debros_kv WHERE key IN "
         "(" KEYS ")",
         "SELECT key, value, version FROM _debros_kv WHERE key IN (" KEYS ")"},
    [DBR_CMD_KV_USAGE] = {USAGE "(SELECT count(*) FROM _debros_kv)" PAGES,
                          USAGE "0" PAGES},
    /* Since DBR_FEATURE_CLOCK. */
    [DBR_CMD_KV_PUT_TTL] = {WRITE_FOR REPLACE ", deadline = excluded.deadline", NULL},
    [DBR_CMD_KV_CREATE_TTL] = {WRITE_FOR "ON CONFLICT(key) DO NOTHING", NULL},
    [DBR_CMD_KV_CAS_TTL] =
        {"UPDATE _debros_kv SET value = ?2, version = debros_version(), deadline = "
         "debros_clock() + ?3 WHERE key = ?1 AND version = ?4",
         NULL},
    /* Another time to live, or NULL: none. With a version: only of that one. */
    [DBR_CMD_KV_TOUCH] =
        {"UPDATE _debros_kv SET deadline = debros_clock() + ?2 WHERE key = ?1 AND (?3 IS "
         "NULL OR version = ?3) RETURNING version",
         NULL},
    /* The table of the clock has one row: it is affected, or not. */
    [DBR_CMD_KV_CHECK] =
        {"UPDATE _debros_kv_clock SET id = id WHERE EXISTS (SELECT 1 FROM "
         "_debros_kv WHERE "
         "key = ?1 AND version = ?2)",
         NULL},
    [DBR_CMD_KV_ABSENT] =
        {"UPDATE _debros_kv_clock SET id = id WHERE NOT EXISTS (SELECT 1 FROM _debros_kv "
         "WHERE key = ?1)",
         NULL},
    [DBR_CMD_KV_ADD] =
        {"INSERT INTO _debros_kv(key, value, version) VALUES(?1, CAST(?2 AS BLOB), "
         "debros_version()) ON CONFLICT(key) DO UPDATE SET value = CAST(CAST(value AS "
         "INTEGER) + ?2 AS BLOB), version = excluded.version WHERE CAST(CAST(value AS "
         "INTEGER) AS BLOB) = value AND typeof(CAST(value AS INTEGER) + ?2) = 'integer' "
         "RETURNING key, " DBR_DB_CHANGED "(key, value) AS value, version",
         NULL},
    [DBR_CMD_KV_CLEAR] =
        {"DELETE FROM _debros_kv WHERE key IN (SELECT key FROM _debros_kv "
         "WHERE key >= ?1 "
         "AND key < ?2 ORDER BY key LIMIT ?3)",
         NULL},
    /* The leader's own. Never more than is due by the entry's clock. */
    [DBR_CMD_KV_EXPIRE] =
        {"DELETE FROM _debros_kv WHERE key IN (SELECT key FROM _debros_kv "
         "WHERE deadline <= "
         "min(?1, debros_clock()) ORDER BY deadline, key LIMIT ?2)",
         NULL},
};

/* A reader tries the second operation if the table is of 0.2. */
static const struct {
    enum dbr_command_type op;
    enum dbr_command_type plain;
} readers[] = {{DBR_CMD_KV_GET, DBR_CMD_KV_GET_PLAIN},
               {DBR_CMD_KV_LIST, DBR_CMD_KV_LIST_PLAIN},
               {DBR_CMD_KV_MANY, DBR_CMD_KV_MANY_PLAIN},
               {DBR_CMD_KV_USAGE, DBR_CMD_KV_USAGE_PLAIN}};

/* ---- Names --------------------------------------------------------------------------
 */

const char *dbr_kv_plain(const char *name)
{
    for (size_t i = 0; i < DBR_COUNT(readers); i++) {
        if (dbr_command_type(name) == readers[i].op) {
            return DBR_COMMAND(readers[i].plain);
        }
    }
    return NULL;
}

const char *dbr_kv_statement(const struct dbr_db *db, const char *text)
{
    bool is_plain = db->kv.table == DBR_KV_PLAIN;
    enum dbr_command_type op = dbr_command_type(text);
    for (size_t i = 0; i < DBR_COUNT(readers); i++) {
        if (op == readers[i].plain) {
            op = readers[i].op;
            is_plain = true;
        }
    }
    return is_plain && statements[op].plain != NULL ? statements[op].plain
                                                    : statements[op].sql;
}

void dbr_kv_begin(struct dbr_db *db, const char *text)
{
    bool is_clocked = dbr_commands[dbr_command_type(text)].needs_clock;
    bool has_names = db->kind == DBR_DB_READER ? !is_clocked
                     : is_clocked ? dbr_level_has_clock(db->feature_level)
                                  : dbr_level_has_kv_commands(db->feature_level);
    db->kv.is_named = has_names && dbr_kv_statement(db, text) != NULL &&
                      (!is_clocked || db->kv.clock_ms != 0);
    db->kv.given = 0;
    if (db->kv.is_named && is_clocked) {
        db->kv.used_ms = db->kv.clock_ms;
    }
}

bool dbr_kv_end(struct dbr_db *db, const debros_statement *statement, bool has_changed,
                struct dbr_rows *rows)
{
    uint8_t version[DBR_MOMENT_SIZE];
    if (dbr_command_of(statement)->params[1] != DBR_PARAM_VALUE) {
        return true;
    }
    if (rows != NULL) {
        dbr_rows_begin_blobs(rows, "version");
    }
    if (has_changed && rows != NULL) {
        dbr_rows_add_blob(rows, dbr_moment_write(dbr_changes_version(db), version));
    }
    return !has_changed ||
           dbr_changes_note(db, &statement->params[0], &statement->params[1]);
}

/* ---- The table ------------------------------------------------------------------------
 */

static bool has_column(const struct dbr_db *db, const char *name)
{
    return sqlite3_table_column_metadata(db->sql, "main", "_debros_kv", name, NULL, NULL,
                                         NULL, NULL, NULL) == SQLITE_OK;
}

#define DEADLINES                                                                        \
    "CREATE INDEX _debros_kv_due ON _debros_kv(deadline) WHERE deadline IS NOT NULL;"   \
    "CREATE TABLE _debros_kv_clock(id INTEGER PRIMARY KEY, ms INTEGER NOT NULL);"       \
    "INSERT INTO _debros_kv_clock VALUES(1, 0)"

/* Until its commit, each rollback can take the trigger that tells of deletions. */
static int keep_trigger(struct dbr_db *db)
{
    return db->kv.table != DBR_KV_UNKNOWN && db->kv.has_new_trigger
               ? dbr_changes_begin(db)
               : SQLITE_OK;
}

int dbr_kv_make(struct dbr_db *db)
{
    dbr_assert(db->kind == DBR_DB_APPLIER);
    bool may_expire = dbr_level_has_clock(db->feature_level);
    const char *text = NULL;
    if (db->kv.table == DBR_KV_EXPIRING ||
        (db->kv.table == DBR_KV_PLAIN && !may_expire)) {
        return keep_trigger(db);
    }
    bool is_there = has_column(db, "key");
    bool expires = is_there && has_column(db, "deadline");
    if (!is_there && !may_expire) {
        text = "CREATE TABLE IF NOT EXISTS _debros_kv(key BLOB PRIMARY KEY, value BLOB "
               "NOT NULL, version BLOB NOT NULL) WITHOUT ROWID";
    } else if (!is_there) {
        /* What a list needs stands before the value, which may be long. */
        text = "CREATE TABLE _debros_kv(key BLOB PRIMARY KEY, version BLOB NOT NULL, "
               "deadline INTEGER, value BLOB NOT NULL) WITHOUT ROWID;" DEADLINES;
    } else if (!expires && may_expire) {
        text = "ALTER TABLE _debros_kv ADD COLUMN deadline INTEGER;" DEADLINES;
    }
    int rc = text == NULL ? SQLITE_OK : dbr_builtin_exec(db, text);
    if (rc == SQLITE_OK && text != NULL) {
        dbr_db_clear_cache(db);
        db->schema_changed = true;
    }
    if (rc == SQLITE_OK) {
        rc = dbr_changes_begin(db);
        db->kv.has_new_trigger = true;
    }
    if (rc == SQLITE_OK) {
        db->kv.table = expires || may_expire ? DBR_KV_EXPIRING : DBR_KV_PLAIN;
    }
    return rc;
}

/* ---- Deadlines ------------------------------------------------------------------------
 */

int dbr_kv_open(struct dbr_db *db)
{
    sqlite3_stmt *stmt = NULL;
    int rc = dbr_builtin_get(db, DBR_BUILTIN_KV_DUE, &stmt);
    if (rc == SQLITE_ERROR) {
        return SQLITE_OK; /* there is no such table */
    }
    if (rc == SQLITE_OK) {
        rc = dbr_builtin_step(db, stmt);
    }
    if (rc == SQLITE_ROW) {
        db->kv.newest_ms = (uint64_t)sqlite3_column_int64(stmt, 0);
        db->kv.due_ms = (uint64_t)sqlite3_column_int64(stmt, 1);
        rc = SQLITE_DONE;
    }
    (void)sqlite3_reset(stmt);
    return rc == SQLITE_DONE ? SQLITE_OK : rc;
}

int dbr_kv_commit(struct dbr_db *db)
{
    sqlite3_stmt *stmt = NULL;
    int rc = keep_trigger(db);
    db->kv.has_new_trigger = false;
    if (rc != SQLITE_OK || db->kv.used_ms == 0) {
        return rc;
    }
    rc = dbr_builtin_get(db, DBR_BUILTIN_KV_CLOCK, &stmt);
    if (rc == SQLITE_ERROR) {
        db->kv.used_ms = 0; /* the table went with the statement that failed */
        return SQLITE_OK;
    }
    if (rc == SQLITE_OK) {
        (void)sqlite3_bind_int64(stmt, 1, (sqlite3_int64)db->kv.used_ms);
        rc = dbr_builtin_step(db, stmt);
        (void)sqlite3_reset(stmt);
    }
    if (rc != SQLITE_DONE) {
        return rc;
    }
    db->kv.used_ms = 0;
    return dbr_kv_open(db);
}

/* ---- Functions ------------------------------------------------------------------------
 */

static void clock_function(sqlite3_context *context, int argc, sqlite3_value **argv)
{
    (void)argc;
    (void)argv;
    const struct dbr_db *db = sqlite3_user_data(context);
    sqlite3_result_int64(context, (sqlite3_int64)db->kv.clock_ms);
}

/* Milliseconds; 1 for what waits for its removal; NULL: it does not end. */
static void left_function(sqlite3_context *context, int argc, sqlite3_value **argv)
{
    (void)argc;
    const struct dbr_db *db = sqlite3_user_data(context);
    if (sqlite3_value_type(argv[0]) == SQLITE_INTEGER) {
        sqlite3_int64 deadline = sqlite3_value_int64(argv[0]);
        sqlite3_int64 now = (sqlite3_int64)db->kv.clock_ms;
        sqlite3_result_int64(context, deadline > now ? deadline - now : 1);
    }
}

int dbr_kv_add_functions(struct dbr_db *db)
{
    int flags = SQLITE_UTF8 | SQLITE_DIRECTONLY;
    int rc = sqlite3_create_function(db->sql, DBR_DB_CLOCK, 0, flags, db, clock_function,
                                     NULL, NULL);
    return rc != SQLITE_OK ? rc
                           : sqlite3_create_function(db->sql, DBR_DB_LEFT, 1, flags, db,
                                                     left_function, NULL, NULL);
}
