#include "build.h"

#include <inttypes.h>
#include <sqlite3.h>
#include <stdio.h>

#include "crypto/hash.h"
#include "db/functions/supplied.h"
#include "vfs/vfs.h"
#include "vfs/old_sqlite.h"

#define SUPPLIED (INT64_C(1) << 62)

/* 0: this SQLite has no mathematical functions. */
static uint32_t math_checksum(void)
{
    static const char query[] =
        "WITH RECURSIVE n(x) AS (SELECT 0.013 UNION ALL SELECT x + 0.377 FROM n LIMIT "
        "400) "
        "SELECT sin(x), cos(x), tan(x), exp(x / 7), ln(x), log10(x), log2(x), "
        "pow(x, 0.7), atan(x), atan2(x, 3), asin(x / 200), acos(x / 200), sinh(x / 9), "
        "cosh(x / 9), tanh(x), asinh(x), acosh(x + 1), atanh(x / 200) FROM n";
    sqlite3 *sql = NULL;
    sqlite3_stmt *stmt = NULL;
    uint32_t sum = 0;
    if (sqlite3_open(":memory:", &sql) == SQLITE_OK &&
        sqlite3_prepare_v2(sql, query, -1, &stmt, NULL) == SQLITE_OK) {
        while (sqlite3_step(stmt) == SQLITE_ROW) {
            for (int i = 0; i < sqlite3_column_count(stmt); i++) {
                double value = sqlite3_column_double(stmt, i);
                sum = dbr_crc32c(sum, &value, sizeof(value));
            }
        }
    }
    sqlite3_finalize(stmt);
    sqlite3_close(sql);
    return sum;
}

void dbr_db_build(char out[DBR_DB_BUILD_MAX])
{
    (void)snprintf(out, DBR_DB_BUILD_MAX, "sqlite/%s math/%08" PRIx32,
                   sqlite3_libversion(), math_checksum());
}

int64_t dbr_db_build_number(struct dbr_vfs *vfs)
{
    int64_t *build = dbr_vfs_build(vfs);
    if (*build == 0) {
        /* Without the supplied functions, the same SQLite has filled an index on 'subsec'
         * with NULL. */
        int64_t supplied = dbr_supplied_is_needed() ? SUPPLIED : 0;
        *build = supplied | (int64_t)sqlite3_libversion_number() << 32 | math_checksum();
    }
    return *build;
}

/* The bit makes it differ from ours also if it has the same version. */
int64_t dbr_db_build_of(struct dbr_vfs *vfs, const sqlite3 *sql)
{
    int64_t own = dbr_db_build_number(vfs);
    return dbr_sqlite_is_old(sql)
               ? SUPPLIED | (int64_t)dbr_sqlite_version(sql) << 32 | (uint32_t)own
               : own;
}
