/* The functions of db/functions/extra.h: the first line is a pattern, and the rest is a
 * text. The whole input is also a statement. */
#include <string.h>

#include "base/alloc.h"
#include "db/functions/extra.h"
#include "fuzz.h"

#define LOOKS 20 /* at the deadline */

static int count_looks(void *data)
{
    return ++*(int *)data >= LOOKS;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const char query[] = "SELECT length(CAST(reverse(?2) AS BLOB)), ?2 REGEXP ?1";
    int looks = 0;
    struct dbr_regexp_progress progress = {count_looks, &looks};
    sqlite3 *sql = NULL;
    sqlite3_stmt *stmt = NULL;
    char *text = dbr_calloc(1, size + 1);
    dbr_assert(text != NULL);
    if (size > 0) {
        memcpy(text, data, size);
    }
    (void)dbr_extra_in_schema(text);
    const char *end = memchr(text, '\n', size);
    int len = (int)(end == NULL ? size : (size_t)(end - text));
    int rest = end == NULL ? 0 : (int)size - len - 1;
    dbr_assert(sqlite3_open(":memory:", &sql) == SQLITE_OK);
    dbr_assert(dbr_extra_switch(sql, &progress, true) == SQLITE_OK);
    dbr_assert(sqlite3_prepare_v2(sql, query, -1, &stmt, NULL) == SQLITE_OK);
    (void)sqlite3_bind_text(stmt, 1, text, len, SQLITE_STATIC);
    (void)sqlite3_bind_text(stmt, 2, text + size - rest, rest, SQLITE_STATIC);
    int rc = sqlite3_step(stmt);
    dbr_assert(rc == SQLITE_ROW ? sqlite3_column_int(stmt, 0) == rest
                                : rc == SQLITE_ERROR || rc == SQLITE_INTERRUPT);
    (void)sqlite3_finalize(stmt);
    dbr_assert(sqlite3_close(sql) == SQLITE_OK);
    dbr_free(text);
    return 0;
}
