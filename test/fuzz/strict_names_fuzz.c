/* Any statement: a name that SQLite's own switch refuses is found. The same text goes to
 * the code that drops an unreadable view. */
#include <sqlite3.h>
#include <string.h>

#include "base/alloc.h"
#include "db/db.h"
#include "db/rewrite/strict_names.h"
#include "fuzz.h"

/* A PRAGMA would have its effect when it is prepared. */
static int authorize(void *data, int action, const char *a, const char *b, const char *c,
                     const char *d)
{
    const struct dbr_db *db = data;
    (void)a, (void)b, (void)c, (void)d;
    return action == SQLITE_PRAGMA && !db->trusted ? SQLITE_DENY : SQLITE_OK;
}

static bool prepares(sqlite3 *sql, const char *text, bool takes_texts)
{
    sqlite3_stmt *stmt = NULL;
    (void)sqlite3_db_config(sql, SQLITE_DBCONFIG_DQS_DML, (int)takes_texts, NULL);
    (void)sqlite3_db_config(sql, SQLITE_DBCONFIG_DQS_DDL, (int)takes_texts, NULL);
    int rc = sqlite3_prepare_v2(sql, text, -1, &stmt, NULL);
    (void)sqlite3_finalize(stmt);
    return rc == SQLITE_OK;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct dbr_db *db = dbr_calloc(1, sizeof(*db));
    struct dbr_buf copy = {0};
    char *text = sqlite3_mprintf("%s%.*s", DEBROS_STRICT_NAMES, (int)size,
                                 size == 0 ? "" : (const char *)data);
    const char *sql = text;
    db->kind = DBR_DB_READER;
    dbr_assert(sqlite3_open(":memory:", &db->sql) == SQLITE_OK);
    (void)sqlite3_set_authorizer(db->sql, authorize, db);
    dbr_assert(dbr_builtin_exec(db, "CREATE TABLE t(a)") == SQLITE_OK);
    bool is_text = !prepares(db->sql, text, false) && prepares(db->sql, text, true);
    int rc = dbr_strict_names_check(db, &sql, &copy);
    /* The name of a parameter such as $a(") can contain quotes. */
    dbr_assert(!is_text || rc != SQLITE_OK || strpbrk(text, "$@:#") != NULL);
    if (dbr_unreadable_can_drop(text)) {
        dbr_unreadable_ignore(db->sql);
        dbr_assert(dbr_unreadable_drop(db, text) == SQLITE_NOTFOUND);
    }
    dbr_buf_finish(&copy);
    sqlite3_free(text);
    dbr_db_close(db);
    return 0;
}
