/* The first line is a pattern, and the rest is a text: db/functions/wildcards.h must
 * agree with SQLite. Repeated, the whole input is also a statement for db/depth.h. */
#include <string.h>

#include "base/buf.h"
#include "db/depth.h"
#include "db/functions/wildcards.h"
#include "fuzz.h"

#define MAX_SIZE 4096U

static void compare(const char *pattern, const char *text)
{
    static const char query[] = "SELECT glob(?1, ?2), like(?1, ?2, '!')";
    struct dbr_work work = {0};
    struct dbr_wildcards wildcards[2];
    sqlite3 *sql = NULL;
    sqlite3_stmt *stmt = NULL;
    dbr_assert(sqlite3_open(":memory:", &sql) == SQLITE_OK);
    dbr_assert(dbr_wildcards_add(wildcards, sql, &work) == SQLITE_OK);
    dbr_assert(sqlite3_prepare_v2(sql, query, -1, &stmt, NULL) == SQLITE_OK);
    (void)sqlite3_bind_text(stmt, 1, pattern, -1, SQLITE_STATIC);
    (void)sqlite3_bind_text(stmt, 2, text, -1, SQLITE_STATIC);
    dbr_assert(sqlite3_step(stmt) == SQLITE_ROW);
    /* Behind a wildcard, an old SQLite takes U+0080 for a byte. */
    if (sqlite3_strglob("*\xc2\x80", "\xc3\x80") != 0 || strchr(pattern, 0x80) == NULL) {
        dbr_assert(sqlite3_column_int(stmt, 0) == (sqlite3_strglob(pattern, text) == 0));
        dbr_assert(sqlite3_column_int(stmt, 1) ==
                   (sqlite3_strlike(pattern, text, '!') == 0));
    }
    (void)sqlite3_finalize(stmt);
    dbr_assert(sqlite3_close(sql) == SQLITE_OK);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct dbr_buf copies = {0};
    if (size == 0 || size > MAX_SIZE) {
        return 0;
    }
    for (size_t len = 0; len <= DBR_DEPTH_MAX; len += size) {
        dbr_buf_add(&copies, data, size);
    }
    dbr_buf_u8(&copies, 0);
    dbr_assert(!copies.failed);
    char *text = (char *)copies.data;
    (void)dbr_depth_is_passed_by_text(text, true);
    (void)dbr_depth_is_passed_by_values(NULL, &(debros_statement){.sql = text});
    text[size] = '\0';
    char *end = strchr(text, '\n');
    if (end != NULL) {
        *end = '\0';
        compare(text, end + 1);
    }
    dbr_buf_finish(&copies);
    return 0;
}
