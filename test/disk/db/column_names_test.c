/* SQLite names the columns of a view, and of its copy with aliases and backticks. */
#include "db/rewrite/column_names.h"

#include "base/alloc.h"
#include "db/db.h"
#include "db/rewrite/strict_names.h"
#include "test.h"

/* clang-format off */
static const char *const columns[] = {
    "\"a\"", "(\"t\".\"a\")", "\"t\".*", "*", "\"a\" COLLATE \"nocase\"", "-\"a\"",
    "\"a\" * 2.5", "\"a\" + 1.", "\"a\" + .5e-3", "\"a\" + 1.e3", "\"a\" + 1. x",
    "NOT \"a\"", "abs(\"a\")", "\"abs\"(1)", "abs(\"a\") x", "abs(\"a\") AS \"x\"\"y\"",
    "abs(\"a\")'x''y'", "abs(\"a\") end", "abs(\"a\") window", "abs(\"a\") by",
    "\"a\" + by", "\"a\" + t.by", "\"a\" || 'it''s'", "\"a\" || x'00'", "\"a\" ISNULL",
    "\"a\" NOT NULL", "\"a\" IS NOT NULL", "\"a\" IS NOT DISTINCT FROM by",
    "\"a\" NOT IN (1, 2)", "\"a\" BETWEEN 1 AND 2", "\"a\" + 1 COLLATE nocase",
    "CASE \"a\" WHEN 1 THEN by END", "CASE WHEN 1 THEN \"a\" END x", "(SELECT \"a\")",
    "EXISTS (SELECT 1, \"a\")", "CAST(\"a\" AS TEXT)", "\"a\" + 1 -- it's\n",
    "sum(\"a\") FILTER (WHERE 1) OVER w", "sum(\"a\") OVER (ORDER BY by)",
    "/**/\"a\" -> '$'"};
static const char *const queries[][2] = {
    {"SELECT ", " FROM t WINDOW w AS ();"},
    {"SELECT DISTINCT ", ", max(\"by\") FROM t WINDOW w AS ()"},
    {"WITH c AS (SELECT 1, ", " FROM t WINDOW w AS ()) SELECT *, \"1\" + 1 FROM c"}};
/* clang-format on */

/* For sqlite3_free(). */
static char *names_of(sqlite3 *sql, const char *create)
{
    sqlite3_stmt *stmt = NULL;
    if (sqlite3_exec(sql, create, NULL, NULL, NULL) != SQLITE_OK ||
        sqlite3_prepare_v2(sql, "SELECT * FROM v", -1, &stmt, NULL) != SQLITE_OK) {
        fail_msg("%s: %s", create, sqlite3_errmsg(sql));
    }
    char *names = NULL;
    for (int i = 0; i < sqlite3_column_count(stmt); i++) {
        names = sqlite3_mprintf("%z|%s", names, sqlite3_column_name(stmt, i));
    }
    (void)sqlite3_finalize(stmt);
    assert_int_equal(sqlite3_exec(sql, "DROP VIEW v", NULL, NULL, NULL), SQLITE_OK);
    return names;
}

static void a_view_has_the_names_that_sqlite_gives(void **state)
{
    (void)state;
    struct dbr_db *db = dbr_calloc(1, sizeof(*db));
    db->kind = DBR_DB_READER;
    assert_int_equal(sqlite3_open(":memory:", &db->sql), SQLITE_OK);
    assert_int_equal(dbr_builtin_exec(db, "CREATE TABLE t(a, by)"), SQLITE_OK);
    for (size_t i = 0; i < DBR_COUNT(columns) * DBR_COUNT(queries); i++) {
        const char *const *query = queries[i % DBR_COUNT(queries)];
        char *create =
            sqlite3_mprintf(DEBROS_STRICT_NAMES "CREATE VIEW v AS %s%s%s", query[0],
                            columns[i / DBR_COUNT(queries)], query[1]);
        const char *strict = create;
        struct dbr_buf copy = {0};
        assert_int_equal(dbr_strict_names_check(db, &strict, &copy), SQLITE_OK);
        char *theirs = names_of(db->sql, create);
        char *ours = names_of(db->sql, strict);
        assert_string_equal(ours, theirs);
        sqlite3_free(ours);
        sqlite3_free(theirs);
        sqlite3_free(create);
        dbr_buf_finish(&copy);
    }
    dbr_db_close(db);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_view_has_the_names_that_sqlite_gives),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
