#include "db/backup/source.h"

#include <string.h>

#include "base/detail.h"
#include "db/backup/pages.h"
#include "db/depth.h"
#include "db/functions/supplied.h"
#include "db/reindex/search_drift.h"
#include "files/user_file.h"

#define BUSY_MS 10000  /* for a program that writes the file */
#define STEPS   100000 /* of SQLite, between two calls of may_go_on() */

int dbr_source_error(const struct dbr_source *source, int rc, debros_detail *detail)
{
    int err = DEBROS_EIO;
    switch (rc & 0xff) {
    case SQLITE_INTERRUPT:
        return dbr_detail_set(detail, DEBROS_ECANCELED, "stopped by the caller");
    case SQLITE_NOMEM:
        return dbr_detail_set(detail, DEBROS_ENOMEM, "%s: out of memory", source->path);
    case SQLITE_CORRUPT:
        return dbr_detail_set(detail, DEBROS_EINVAL,
                              "%s is damaged or incomplete: %s. Use another copy",
                              source->path, sqlite3_errmsg(source->sql));
    case SQLITE_NOTADB:
        return dbr_detail_set(detail, DEBROS_EINVAL,
                              "%s: %s (a dump needs `debros load`)", source->path,
                              sqlite3_errmsg(source->sql));
    case SQLITE_CANTOPEN:
        err = DEBROS_ENOTFOUND;
        break;
    case SQLITE_BUSY:
        err = DEBROS_EBUSY;
        break;
    default:
        break;
    }
    return dbr_detail_set(detail, err, "%s: %s", source->path,
                          sqlite3_errmsg(source->sql));
}

/* The schema stays trusted: else SQLite 3.40 cannot read one with JSON functions. No
 * function of the connection reaches outside the file. */
void dbr_source_defend(sqlite3 *sql)
{
    (void)sqlite3_db_config(sql, SQLITE_DBCONFIG_DEFENSIVE, 1, NULL);
    (void)sqlite3_db_config(sql, SQLITE_DBCONFIG_ENABLE_LOAD_EXTENSION, 0, NULL);
    (void)sqlite3_limit(sql, SQLITE_LIMIT_ATTACHED, 0);
    (void)sqlite3_exec(sql, "PRAGMA cell_size_check = ON; PRAGMA mmap_size = 0", NULL,
                       NULL, NULL);
}

static int ask(sqlite3 *sql, const char *text, uint64_t *out)
{
    sqlite3_stmt *stmt = NULL;
    int rc = sqlite3_prepare_v2(sql, text, -1, &stmt, NULL);
    if (rc == SQLITE_OK && sqlite3_step(stmt) == SQLITE_ROW) {
        *out = (uint64_t)sqlite3_column_int64(stmt, 0);
    }
    return rc == SQLITE_OK ? sqlite3_finalize(stmt) : rc;
}

/* SQLite misses whole pages. But it reads the rest of a page as zeros, and takes a file
 * without bytes for a database without tables. */
static int check_end(const struct dbr_source *source, debros_detail *detail)
{
    uint64_t page_size = 1;
    uint64_t n_pages = 0;
    int rc = ask(source->sql, "PRAGMA page_count", &n_pages);
    rc = rc == SQLITE_OK ? ask(source->sql, "PRAGMA page_size", &page_size) : rc;
    if (rc != SQLITE_OK) {
        return dbr_source_error(source, rc, detail);
    }
    uint64_t size = dbr_backup_pages_size(source->sql);
    bool is_cut = size == 0 || (size % page_size != 0 && size < n_pages * page_size);
    return is_cut ? dbr_detail_set(detail, DEBROS_EINVAL, DBR_SOURCE_CUT, source->path,
                                   (unsigned long long)size)
                  : 0;
}

int dbr_source_open(struct dbr_source *source, struct dbr_backup_pages *pages,
                    debros_detail *detail)
{
    struct dbr_backup_pages unused;
    int flags = SQLITE_OPEN_READONLY | SQLITE_OPEN_NOMUTEX | SQLITE_OPEN_PRIVATECACHE;
    char room[DBR_USER_PATH_MAX];
    int rc = sqlite3_open_v2(dbr_user_file_for_sqlite(room, source->path), &source->sql,
                             flags, DBR_USER_FILE_VFS);
    rc = rc == SQLITE_OK ? dbr_supplied_add(source->sql) : rc;
    if (rc == SQLITE_OK) {
        (void)sqlite3_busy_timeout(source->sql, BUSY_MS);
        dbr_source_defend(source->sql);
        rc = sqlite3_exec(source->sql, "BEGIN", NULL, NULL, NULL);
    }
    rc = rc == SQLITE_OK ? dbr_depth_load_schema(source->sql) : rc;
    if (rc == SQLITE_TOOBIG) {
        return dbr_detail_set(detail, DEBROS_ELIMIT,
                              "%s: the schema passes the depth limit, %u levels: use "
                              "fewer operators and brackets",
                              source->path, DBR_DEPTH_MAX);
    }
    int err = rc == SQLITE_OK ? check_end(source, detail)
                              : dbr_source_error(source, rc, detail);
    pages = pages != NULL ? pages : &unused;
    err = err == 0 ? dbr_backup_pages_check(pages, source, detail) : err;
    source->is_backup = err == 0 && pages->is_backup;
    return err;
}

static int must_stop(void *data)
{
    const struct dbr_source *source = data;
    return source->may_go_on != NULL &&
           !source->may_go_on(source->data, dbr_backup_pages_size(source->sql));
}

/* The findings have no codes. SQLite also has these for healthy files. */
static bool is_harmless(const char *finding)
{
    /* 3.40 mixes up the columns of a table WITHOUT ROWID whose key has another order.
     * The target refuses a NULL that is really there. */
    bool is_null = sqlite3_strglob("NULL value in *", finding) == 0;
    /* From 3.44 on, FTS4 expects that its index has all rows of a table with texts. */
    bool is_fts4 = sqlite3_strglob("* inverted index for FTS4 table *", finding) == 0;
    return is_null || is_fts4 || strcmp(finding, "ok") == 0;
}

/* Another SQLite has found other words. The target makes such an index from its texts. */
static bool is_drift(sqlite3 *sql, const char *finding)
{
    static const char query[] =
        "SELECT name, sql FROM main.sqlite_schema WHERE type = 'table' AND ?1 IN ("
        "'fts5: checksum mismatch for table \"' || name || '\"', "
        "'malformed inverted index for FTS5 table main.' || name)";
    sqlite3_stmt *row = NULL;
    bool is_found = false;
    if (sqlite3_prepare_v2(sql, query, -1, &row, NULL) == SQLITE_OK &&
        sqlite3_bind_text(row, 1, finding, -1, SQLITE_STATIC) == SQLITE_OK &&
        sqlite3_step(row) == SQLITE_ROW) {
        const char *name = (const char *)sqlite3_column_text(row, 0);
        const char *create = (const char *)sqlite3_column_text(row, 1);
        if (name != NULL && create != NULL) {
            char *refill = NULL;
            (void)dbr_search_plan_refill(&refill, sql, name, create);
            is_found = refill != NULL;
            sqlite3_free(refill);
        }
    }
    (void)sqlite3_finalize(row);
    return is_found;
}

static int run_check(struct dbr_source *source, const char *pragma, debros_detail *detail)
{
    sqlite3_stmt *stmt = NULL;
    int err = 0;
    sqlite3_progress_handler(source->sql, STEPS, must_stop, source);
    int rc = sqlite3_prepare_v2(source->sql, pragma, -1, &stmt, NULL);
    rc = rc == SQLITE_OK ? sqlite3_step(stmt) : rc;
    while (err == 0 && rc == SQLITE_ROW) {
        const char *finding = (const char *)sqlite3_column_text(stmt, 0);
        if (finding == NULL || is_harmless(finding) || is_drift(source->sql, finding)) {
            rc = finding == NULL ? SQLITE_NOMEM : sqlite3_step(stmt);
        } else {
            err = dbr_detail_set(detail, DEBROS_EINVAL, "%s is damaged: %s", source->path,
                                 finding);
        }
    }
    (void)sqlite3_finalize(stmt);
    sqlite3_progress_handler(source->sql, 0, NULL, NULL);
    return err != 0 || rc == SQLITE_DONE ? err : dbr_source_error(source, rc, detail);
}

int dbr_source_check(struct dbr_source *source, debros_detail *detail)
{
    return run_check(source, "PRAGMA main.quick_check", detail);
}

int dbr_source_check_fully(struct dbr_source *source, debros_detail *detail)
{
    return run_check(source, "PRAGMA main.integrity_check", detail);
}

int dbr_source_renew_checksums(sqlite3 *sql)
{
    return dbr_backup_pages_renew(sql);
}
