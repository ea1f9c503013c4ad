#include "db/backup/restore.h"

#include <string.h>

#include "command/token.h"
#include "db/backup/keys.h"
#include "db/db.h"
#include "db/depth.h"
#include "db/functions/schema_dates.h"
#include "db/functions/supplied.h"
#include "db/reindex/reindex.h"
#include "db/streams/tables.h"
#include "vfs/page.h"

#define OURS                                                                             \
    "(rootpage > 0 AND tbl_name IN ('_debros_meta', '_debros_requests', "                \
    "'_debros_answers', '_debros_kv', '_debros_kv_clock'))"

/* The namespace has nothing that the new pages would take away. */
static const char is_waiting[] =
    "SELECT (SELECT user_version FROM temp.pragma_user_version) = 0 AND "
    "(SELECT application_id FROM temp.pragma_application_id) = 0 AND count(*) = 1 AND "
    "max(name) = '" DBR_SCRIPT_RESTORING "' FROM main.sqlite_schema WHERE NOT " OURS
    " AND name NOT GLOB 'sqlite_*'";

static const char has_our_format[] =
    "SELECT page_size = 4096 AND auto_vacuum = 0 AND encoding = 'UTF-8' FROM "
    "temp.pragma_page_size, temp.pragma_auto_vacuum, temp.pragma_encoding";

/* Keys that are deleted later must not stay in the free pages. */
static const char clear[] =
    "PRAGMA journal_mode = OFF; PRAGMA synchronous = OFF; PRAGMA secure_delete = ON;"
    "BEGIN; DROP TABLE _debros_backup; DROP TABLE IF EXISTS _debros_kv;"
    "DROP TABLE IF EXISTS _debros_kv_clock; DROP TABLE IF EXISTS " DBR_BACKUP_PARTITIONS;

/* A step that did not fit, or has failed, makes all later ones do nothing. */
struct work {
    struct dbr_db *db;
    sqlite3 *file;
    bool is_ok;
};

static int progress(void *db)
{
    return dbr_db_progress(db) != 0 ? SQLITE_INTERRUPT : SQLITE_OK;
}

static void run(struct work *w, const char *text)
{
    w->is_ok = w->is_ok && text != NULL &&
               sqlite3_exec(w->file, text, NULL, NULL, NULL) == SQLITE_OK;
}

static sqlite3_stmt *prepare(struct work *w, sqlite3 *sql, const char *text)
{
    sqlite3_stmt *stmt = NULL;
    w->is_ok = w->is_ok && text != NULL &&
               sqlite3_prepare_v2(sql, text, -1, &stmt, NULL) == SQLITE_OK;
    return stmt;
}

static bool next_row(struct work *w, sqlite3_stmt *stmt)
{
    int rc = w->is_ok ? sqlite3_step(stmt) : SQLITE_ABORT;
    w->is_ok = rc == SQLITE_ROW || rc == SQLITE_DONE;
    return rc == SQLITE_ROW;
}

static uint64_t number(struct work *w, sqlite3 *sql, const char *text)
{
    sqlite3_stmt *stmt = prepare(w, sql, text);
    uint64_t n = next_row(w, stmt) ? (uint64_t)sqlite3_column_int64(stmt, 0) : 0;
    (void)sqlite3_finalize(stmt);
    return n;
}

static void require(struct work *w, bool holds)
{
    w->is_ok = w->is_ok && holds;
}

/* ---- Whether the file fits --------------------------------------------------------- */

/* `create` makes a virtual table. */
static bool has_allowed_module(const char *create)
{
    struct dbr_sql_token token = dbr_sql_token(create);
    while (token.type != DBR_TOKEN_END && !dbr_sql_token_is(token, "USING")) {
        token = dbr_sql_token_after(token);
    }
    token = dbr_sql_token_after(token);
    int quotes = token.type == DBR_TOKEN_QUOTED && token.len > 1;
    char name[16];
    (void)sqlite3_snprintf(sizeof(name), name, "%.*s", (int)token.len - 2 * quotes,
                           token.at + quotes);
    return dbr_db_allows_module(name);
}

/* An authorizer has seen each object when it was made, but ours may refuse more. */
static void check_schema(struct work *w)
{
    sqlite3_stmt *stmt = prepare(w, w->file,
                                 "SELECT sql, name LIKE '!_debros!_%' ESCAPE '!', type = "
                                 "'table' AND ifnull(rootpage, 0) = 0 FROM "
                                 "sqlite_schema WHERE sql IS NOT NULL");
    while (next_row(w, stmt)) {
        struct dbr_schema_dates dates = {.is_current = true};
        const char *sql = (const char *)sqlite3_column_text(stmt, 0);
        if (sql != NULL) {
            /* What an older version has let pass, its backups may have. */
            dbr_schema_dates(sql, DBR_FEATURE_FIRST, &dates);
            require(w, dbr_level_has_streams(w->db->feature_level) ||
                           strstr(sql, DBR_STREAMS_MARK) == NULL);
            require(w, sqlite3_column_int(stmt, 2) == 0 || has_allowed_module(sql));
        }
        require(w, !dates.is_current && !dates.keeps_local);
        require(w, sqlite3_column_int(stmt, 1) == 0);
    }
    (void)sqlite3_finalize(stmt);
}

/* ---- The tables of the namespace --------------------------------------------------- */

static char *insert_text(const char *table, int n_columns)
{
    sqlite3_str *text = sqlite3_str_new(NULL);
    sqlite3_str_appendf(text, "INSERT INTO \"%w\" VALUES(?", table);
    for (int i = 1; i < n_columns; i++) {
        sqlite3_str_appendall(text, ", ?");
    }
    sqlite3_str_appendall(text, ")");
    return sqlite3_str_finish(text);
}

static void copy_rows(struct work *w, const char *table)
{
    char *text = sqlite3_mprintf("SELECT * FROM main.\"%w\"", table);
    sqlite3_stmt *from = prepare(w, w->db->sql, text);
    int n = sqlite3_column_count(from);
    sqlite3_free(text);
    text = insert_text(table, n);
    sqlite3_stmt *to = prepare(w, w->file, text);
    sqlite3_free(text);
    while (next_row(w, from)) {
        for (int i = 0; i < n; i++) {
            int rc = sqlite3_bind_value(to, i + 1, sqlite3_column_value(from, i));
            require(w, rc == SQLITE_OK);
        }
        (void)next_row(w, to);
        (void)sqlite3_reset(to);
    }
    (void)sqlite3_finalize(from);
    (void)sqlite3_finalize(to);
}

static void copy_our_tables(struct work *w)
{
    sqlite3_stmt *stmt =
        prepare(w, w->db->sql,
                "SELECT sql, name, type = 'table' FROM main.sqlite_schema "
                "WHERE " OURS " AND sql IS NOT NULL ORDER BY 3 DESC");
    while (next_row(w, stmt)) {
        run(w, (const char *)sqlite3_column_text(stmt, 0));
        if (sqlite3_column_int(stmt, 2) != 0) {
            copy_rows(w, (const char *)sqlite3_column_text(stmt, 1));
        }
    }
    (void)sqlite3_finalize(stmt);
}

/* ---- All steps --------------------------------------------------------------------- */

static void open_file(struct work *w, const char *path)
{
    struct dbr_vfs_progress on_read = {progress, w->db};
    int flags = SQLITE_OPEN_NOMUTEX | SQLITE_OPEN_PRIVATECACHE | SQLITE_OPEN_READWRITE;
    w->is_ok = w->is_ok && sqlite3_open_v2(path, &w->file, flags,
                                           dbr_vfs_reader(w->db->vfs)) == SQLITE_OK;
    w->is_ok = w->is_ok && dbr_supplied_add(w->file) == SQLITE_OK;
    if (w->is_ok) {
        (void)sqlite3_file_control(w->file, "main", DBR_VFS_SET_PROGRESS, &on_read);
        require(w, dbr_depth_load_schema(w->file) != SQLITE_TOOBIG);
    }
}

static void change_file(struct work *w, const struct dbr_restore *from)
{
    require(w, number(w, w->db->sql, is_waiting) != 0);
    open_file(w, from->path);
    require(w, number(w, w->file, has_our_format) != 0);
    run(w, clear);
    check_schema(w);
    w->is_ok = w->is_ok && dbr_reindex_file(w->file, from->filled_by, w->db) == SQLITE_OK;
    run(w, DBR_SCRIPT_BEGIN_RESTORE);
    copy_our_tables(w);
    run(w, "COMMIT");
    uint64_t n_used = number(w, w->file,
                             "SELECT page_count - freelist_count FROM "
                             "temp.pragma_page_count, temp.pragma_freelist_count");
    require(w, from->max_size == 0 || n_used * DBR_PAGE_SIZE < from->max_size);
    /* Free pages do not count for the limit, but they take room. */
    uint64_t n_free = number(w, w->file, "PRAGMA freelist_count");
    require(w, from->max_size == 0 || n_free * DBR_PAGE_SIZE < from->max_size);
}

/* SQLite counts the version of the schema on, so readers notice the new one. */
static int copy_pages(struct work *w)
{
    sqlite3_backup *backup = sqlite3_backup_init(w->db->sql, "main", w->file, "main");
    if (backup == NULL) {
        return SQLITE_MISMATCH;
    }
    int rc = sqlite3_backup_step(backup, -1);
    (void)sqlite3_backup_finish(backup);
    if (rc == SQLITE_DONE) {
        return SQLITE_OK;
    }
    /* A damaged temporary file is no trouble of the node. */
    return dbr_db_below(w->db, rc) != 0 ? rc : SQLITE_MISMATCH;
}

int dbr_restore_run(struct dbr_db *db, const struct dbr_restore *from)
{
    struct work w = {.db = db, .is_ok = !dbr_db_is_unreadable(db)};
    dbr_db_clear_cache(db);
    db->trusted = db->may_stop = true;
    change_file(&w, from);
    int rc = w.is_ok ? copy_pages(&w) : SQLITE_MISMATCH;
    db->trusted = db->may_stop = false;
    (void)sqlite3_close(w.file);
    return rc;
}
