#include "db/unfinished.h"

#include <sqlite3.h>

#include "base/detail.h"

int dbr_unfinished_check(bool *is_unfinished, const char *path, debros_detail *detail)
{
    sqlite3 *sql = NULL;
    sqlite3_stmt *stmt = NULL;
    int flags = SQLITE_OPEN_READONLY | SQLITE_OPEN_NOMUTEX | SQLITE_OPEN_PRIVATECACHE;
    int rc = sqlite3_open_v2(path, &sql, flags, "unix-none");
    if (rc == SQLITE_OK) { /* it then accepts a schema that it does not understand */
        rc = sqlite3_db_config(sql, SQLITE_DBCONFIG_WRITABLE_SCHEMA, 1, NULL);
    }
    if (rc == SQLITE_OK) {
        rc = sqlite3_prepare_v2(sql, DBR_UNFINISHED_QUERY, -1, &stmt, NULL);
    }
    rc = rc == SQLITE_OK ? sqlite3_step(stmt) : rc;
    *is_unfinished = rc == SQLITE_ROW && sqlite3_column_int(stmt, 0) != 0;
    (void)sqlite3_finalize(stmt);
    (void)sqlite3_close(sql);
    if (rc == SQLITE_ROW) {
        return 0;
    }
    return dbr_detail_set(detail, DEBROS_EIO, "%s cannot be read: %s: check the disk",
                          path, sqlite3_errstr(rc));
}
