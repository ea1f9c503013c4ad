/* Arguments of the functions that a node supplies to an older SQLite: the input is three
 * texts, with a line each. */
#include <string.h>

#include "db/functions/supplied.h"
#include "fuzz.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const char query[] =
        "SELECT unhex(hex(?1)) = CAST(?1 AS BLOB), unhex(?1), unhex(?1, ?2), "
        "concat_ws(?1, ?2, ?3), strftime(?1, ?2, ?3, 'subsec'), datetime(?2, 'subsec', "
        "?3), unixepoch(?2, ?3), string_agg(column1, column2) OVER (ROWS 1 PRECEDING) "
        "FROM (VALUES(?1, ?2), (?2, ?3), (?3, ?1))";
    sqlite3 *sql = NULL;
    sqlite3_stmt *stmt = NULL;
    dbr_assert(sqlite3_open(":memory:", &sql) == SQLITE_OK);
    dbr_assert(dbr_supplied_add(sql) == SQLITE_OK);
    dbr_assert(sqlite3_prepare_v2(sql, query, -1, &stmt, NULL) == SQLITE_OK);
    for (int i = 1; i <= 3; i++) {
        const uint8_t *end = size == 0 ? NULL : memchr(data, '\n', size);
        size_t len = end == NULL ? size : (size_t)(end - data);
        (void)sqlite3_bind_text(stmt, i, len == 0 ? "" : (const char *)data, (int)len,
                                SQLITE_STATIC);
        size = end == NULL ? 0 : size - len - 1;
        data = end == NULL ? data : end + 1;
    }
    while (sqlite3_step(stmt) == SQLITE_ROW) {
        dbr_assert(sqlite3_column_int(stmt, 0) == 1);
    }
    (void)sqlite3_finalize(stmt);
    dbr_assert(sqlite3_close(sql) == SQLITE_OK);
    return 0;
}
