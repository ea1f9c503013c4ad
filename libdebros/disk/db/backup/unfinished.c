#include "db/backup/unfinished.h"

#include <errno.h>
#include <sqlite3.h>

#include "base/detail.h"
#include "files/user_file.h"

/* Whether the one number of `query` is not 0. */
static int ask(bool *out, sqlite3 *sql, const char *query)
{
    sqlite3_stmt *stmt = NULL;
    int rc = sqlite3_prepare_v2(sql, query, -1, &stmt, NULL);
    rc = rc == SQLITE_OK ? sqlite3_step(stmt) : rc;
    *out = rc == SQLITE_ROW && sqlite3_column_int(stmt, 0) != 0;
    (void)sqlite3_finalize(stmt);
    return rc == SQLITE_ROW ? SQLITE_OK : rc;
}

/* Whether `rc` is a fact about the file. SQLite reports a failed read as damage, and in a
 * writable schema not at all. */
static bool is_certain(sqlite3 *sql, int rc)
{
    int number = 0;
    if (rc == SQLITE_CANTOPEN) { /* it needs a WAL, or its path is too long for SQLite */
        number = sqlite3_system_errno(sql);
        return number == 0 || number == ENOENT || number == ERANGE ||
               number == ENAMETOOLONG;
    }
    return (rc == SQLITE_OK || rc == SQLITE_ERROR || rc == SQLITE_CORRUPT ||
            rc == SQLITE_NOTADB) &&
           sqlite3_file_control(sql, "main", SQLITE_FCNTL_LAST_ERRNO, &number) ==
               SQLITE_OK &&
           number == 0;
}

int dbr_unfinished_check(bool *is_unfinished, bool *is_empty, const char *path,
                         debros_detail *detail)
{
    sqlite3 *sql = NULL;
    bool has_data = false;
    int flags = SQLITE_OPEN_READONLY | SQLITE_OPEN_NOMUTEX | SQLITE_OPEN_PRIVATECACHE;
    char room[DBR_USER_PATH_MAX];
    errno = 0;
    int rc = sqlite3_open_v2(dbr_user_file_for_sqlite(room, path), &sql, flags,
                             DBR_USER_FILE_VFS_NO_LOCKS);
    if (rc == SQLITE_OK) { /* it then accepts a schema that it does not understand */
        rc = sqlite3_db_config(sql, SQLITE_DBCONFIG_WRITABLE_SCHEMA, 1, NULL);
    }
    rc = rc == SQLITE_OK ? ask(is_unfinished, sql, DBR_UNFINISHED_QUERY) : rc;
    rc = rc == SQLITE_OK ? ask(&has_data, sql, DBR_UNFINISHED_TABLES_QUERY) : rc;
    if (rc == SQLITE_OK && !has_data) { /* only the first key makes this table */
        rc = ask(&has_data, sql, "SELECT EXISTS(SELECT 1 FROM _debros_kv)");
        rc = rc == SQLITE_ERROR ? SQLITE_OK : rc;
    }
    *is_empty = !has_data;
    bool is_refused = rc == SQLITE_CANTOPEN && sqlite3_system_errno(sql) == EACCES;
    int err = is_refused            ? DEBROS_EACCES
              : is_certain(sql, rc) ? DEBROS_EINVAL
                                    : DEBROS_EIO;
    rc = rc == SQLITE_OK && err == DEBROS_EIO ? SQLITE_IOERR : rc;
    (void)sqlite3_close(sql);
    if (rc == SQLITE_OK) {
        return 0;
    }
    return dbr_detail_set(detail, err, "%s cannot be read: %s: check the disk", path,
                          sqlite3_errstr(rc));
}
