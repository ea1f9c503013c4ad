#include "db/backup/keys.h"

#include <sqlite3.h>

#include "base/alloc.h"
#include "base/detail.h"
#include "db/backup/pages.h"
#include "files/user_file.h"

static const char begin[] =
    "PRAGMA journal_mode = OFF; PRAGMA synchronous = OFF; BEGIN;"
    "DROP TABLE IF EXISTS _debros_kv; DROP TABLE IF EXISTS _debros_kv_clock;"
    "CREATE TABLE _debros_kv(key BLOB NOT NULL, version BLOB NOT NULL, deadline INTEGER, "
    "value BLOB NOT NULL);"
    "CREATE TABLE _debros_kv_clock(id INTEGER PRIMARY KEY, ms INTEGER NOT NULL);"
    "INSERT INTO _debros_kv_clock VALUES(1, 0);"
    "CREATE TABLE " DBR_BACKUP_PARTITIONS "(number INTEGER PRIMARY KEY, log_index "
    "INTEGER, time_ms INTEGER, keys INTEGER, raft_group INTEGER); COMMIT";

static const char add_keys[] =
    "INSERT INTO main._debros_kv SELECT key, version, max(1, deadline - (SELECT max(ms) "
    "FROM part._debros_kv_clock)), value FROM part._debros_kv";

static const char add_row[] =
    "INSERT INTO main." DBR_BACKUP_PARTITIONS " SELECT (SELECT count(*) FROM "
    "main." DBR_BACKUP_PARTITIONS "), log_index, time_ms, %lld, %s FROM "
    "part._debros_backup";

static const char renew_seals[] =
    "REPLACE INTO main.debros_seals SELECT * FROM part.debros_seals "
    "EXCEPT SELECT * FROM main.debros_seals";

struct dbr_backup_keys {
    sqlite3 *sql;
    bool has_seals;
};

static int outcome(const struct dbr_backup_keys *keys, int rc, debros_detail *detail)
{
    if (rc == SQLITE_OK) {
        return 0;
    }
    int err = rc == SQLITE_NOMEM  ? DEBROS_ENOMEM
              : rc == SQLITE_FULL ? DEBROS_ENOSPC
                                  : DEBROS_EIO;
    return dbr_detail_set(detail, err,
                          "the keys of the partitions cannot be added to the backup: %s",
                          rc == sqlite3_errcode(keys->sql) ? sqlite3_errmsg(keys->sql)
                                                           : sqlite3_errstr(rc));
}

/* Takes `text`, which is NULL if there was no memory. */
static int run_once(const struct dbr_backup_keys *keys, char *text)
{
    int rc =
        text == NULL ? SQLITE_NOMEM : sqlite3_exec(keys->sql, text, NULL, NULL, NULL);
    sqlite3_free(text);
    return rc;
}

/* *holds: the first value of the query is not 0. */
static int ask(const struct dbr_backup_keys *keys, bool *holds, const char *query)
{
    sqlite3_stmt *stmt = NULL;
    int rc = sqlite3_prepare_v2(keys->sql, query, -1, &stmt, NULL);
    rc = rc == SQLITE_OK ? sqlite3_step(stmt) : rc;
    *holds = rc == SQLITE_ROW && sqlite3_column_int(stmt, 0) != 0;
    (void)sqlite3_finalize(stmt);
    return rc == SQLITE_ROW ? SQLITE_OK : rc;
}

int dbr_backup_keys_open(struct dbr_backup_keys **out, const char *path,
                         debros_detail *detail)
{
    struct dbr_backup_keys *keys = dbr_calloc(1, sizeof(*keys));
    *out = keys;
    if (keys == NULL) {
        return dbr_detail_set(detail, DEBROS_ENOMEM, "out of memory");
    }
    int flags = SQLITE_OPEN_READWRITE | SQLITE_OPEN_NOMUTEX | SQLITE_OPEN_PRIVATECACHE;
    char room[DBR_USER_PATH_MAX];
    /* The caller has locked the files, and syncs them. */
    int rc = sqlite3_open_v2(dbr_user_file_for_sqlite(room, path), &keys->sql, flags,
                             DBR_USER_FILE_VFS_NO_LOCKS);
    rc = rc == SQLITE_OK ? sqlite3_exec(keys->sql, begin, NULL, NULL, NULL) : rc;
    rc = rc == SQLITE_OK ? ask(keys, &keys->has_seals, DBR_BACKUP_HAS_SEALS("main")) : rc;
    int err = outcome(keys, rc, detail);
    if (err != 0) {
        dbr_backup_keys_close(keys);
        *out = NULL;
    }
    return err;
}

static int attach(const struct dbr_backup_keys *keys, const char *path)
{
    char room[DBR_USER_PATH_MAX];
    const char *name = dbr_user_file_for_sqlite(room, path);
    return run_once(keys, sqlite3_mprintf("ATTACH %Q AS part", name));
}

int dbr_backup_keys_add(struct dbr_backup_keys *keys, const char *path,
                        debros_detail *detail)
{
    bool has_table = false; /* the first write makes it */
    bool has_group = false; /* a member before 0.9.2 does not tell it */
    long long n = 0;
    int rc = attach(keys, path);
    if (rc == SQLITE_OK) {
        rc = ask(keys, &has_table,
                 "SELECT count(*) FROM part.sqlite_schema WHERE name = '_debros_kv'");
    }
    if (rc == SQLITE_OK && has_table) {
        rc = sqlite3_exec(keys->sql, add_keys, NULL, NULL, NULL);
        n = sqlite3_changes64(keys->sql);
    }
    if (rc == SQLITE_OK) {
        rc = ask(keys, &has_group,
                 "SELECT count(*) FROM temp.pragma_table_info('_debros_backup', 'part') "
                 "WHERE name = 'raft_group'");
    }
    if (rc == SQLITE_OK) {
        rc = run_once(keys,
                      sqlite3_mprintf(add_row, n, has_group ? "raft_group" : "NULL"));
    }
    rc = rc == SQLITE_OK ? sqlite3_exec(keys->sql, "DETACH part", NULL, NULL, NULL) : rc;
    return outcome(keys, rc, detail);
}

bool dbr_backup_keys_have_seals(const struct dbr_backup_keys *keys)
{
    return keys->has_seals;
}

int dbr_backup_keys_renew_seals(struct dbr_backup_keys *keys, const char *path,
                                debros_detail *detail)
{
    bool has_table = false;
    int rc = sqlite3_db_config(keys->sql, SQLITE_DBCONFIG_ENABLE_TRIGGER, 0, (int *)NULL);
    rc = rc == SQLITE_OK ? attach(keys, path) : rc;
    rc = rc == SQLITE_OK ? ask(keys, &has_table, DBR_BACKUP_HAS_SEALS("part")) : rc;
    if (rc == SQLITE_OK && has_table) {
        rc = sqlite3_exec(keys->sql, renew_seals, NULL, NULL, NULL);
    }
    rc = rc == SQLITE_OK ? sqlite3_exec(keys->sql, "DETACH part", NULL, NULL, NULL) : rc;
    return outcome(keys, rc, detail);
}

int dbr_backup_keys_end(struct dbr_backup_keys *keys, debros_detail *detail)
{
    bool is_whole = false;
    int rc = ask(keys, &is_whole,
                 "SELECT (SELECT min(quick_check = 'ok') FROM temp.pragma_quick_check("
                 "'_debros_kv')) AND (SELECT count(*) FROM _debros_kv) = (SELECT "
                 "sum(keys) FROM " DBR_BACKUP_PARTITIONS ")");
    if (rc == SQLITE_OK && !is_whole) {
        return dbr_detail_set(detail, DEBROS_EIO,
                              "the keys in the backup differ from what was written: "
                              "check the disk");
    }
    rc = rc == SQLITE_OK ? dbr_backup_pages_renew(keys->sql) : rc;
    return outcome(keys, rc, detail);
}

void dbr_backup_keys_close(struct dbr_backup_keys *keys)
{
    if (keys != NULL) {
        (void)sqlite3_close(keys->sql);
        dbr_free(keys);
    }
}
