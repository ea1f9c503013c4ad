#include "db/reindex/stale.h"

#include "base/check.h"
#include "db/reindex/search_drift.h"
#include "lib/test.h"

#define OWN           (INT64_C(2) << 32)
#define OTHER_MATH    (OWN + 1)
#define OTHER_VERSION (INT64_C(1) << 32)

static sqlite3 *open_with(char *text)
{
    sqlite3 *sql = NULL;
    assert_int_equal(sqlite3_open(":memory:", &sql), SQLITE_OK);
    if (sqlite3_exec(sql, text, NULL, NULL, NULL) != SQLITE_OK) {
        fail_msg("%s: %s", text, sqlite3_errmsg(sql));
    }
    sqlite3_free(text);
    return sql;
}

static void expect(const char *index, int64_t filled_by, bool is_stale)
{
    struct dbr_stale stale = {.filled_by = filled_by};
    sqlite3 *sql = open_with(sqlite3_mprintf(
        "CREATE TABLE T(s VARCHAR(9) UNIQUE, u TEXT, x REAL, \"desc\", v TEXT AS (x), "
        "w AS (x || '') STORED); CREATE TABLE pragma_index_xinfo(a);"
        "CREATE INDEX \"i(\" ON t%s",
        index));
    assert_int_equal(dbr_stale_list(&stale, sql, OWN, ""), SQLITE_OK);
    if ((stale.list != NULL) != is_stale) {
        fail_msg("%s", index);
    }
    dbr_stale_finish(&stale);
    (void)sqlite3_close(sql);
}

static void only_indexes_that_can_differ_are_stale(void **state)
{
    (void)state;
    static const char *const safe[] = {"(x, s)",
                                       "(w)",
                                       "(x, lower(\"s\") COLLATE NOCASE ASC)",
                                       "(coalesce(s, u, ''))",
                                       "(s) WHERE x IS NULL AND u IN ('new', 'it''s')",
                                       "(ifnull(x, 0)) WHERE x > 10"};
    static const char *const stale[] = {"(v)",
                                        "('v')",
                                        "(lower(v))",
                                        "(lower(x))",
                                        "(lower(desc))",
                                        "(s + 0)",
                                        "(round(x))",
                                        "(coalesce(s, x) = u)",
                                        "(CAST(s AS REAL))",
                                        "(json_extract(s, '$'))",
                                        "(s) WHERE x = s",
                                        "(s) WHERE x > 0.1",
                                        "(s) WHERE x > '0.1'",
                                        "(s) WHERE x > 1e99",
                                        "(s) WHERE x LIKE 'a'",
                                        "(s) WHERE x BETWEEN 1 AND s",
                                        "(s) WHERE x IN (1, s)",
                                        "(s); CREATE TABLE g(a, b AS (a || '') UNIQUE)",
                                        "(s); CREATE VIRTUAL TABLE f USING fts5(a)"};
    for (size_t i = 0; i < DBR_COUNT(safe); i++) {
        expect(safe[i], OTHER_VERSION, false);
    }
    for (size_t i = 0; i < DBR_COUNT(stale); i++) {
        expect(stale[i], OTHER_VERSION, true);
        expect(stale[i], OTHER_MATH, false);
    }
    expect("(\"Sin\" (x))", OTHER_MATH, true);
    expect("(s); CREATE TABLE g(a, b AS (ln(a)) UNIQUE)", OTHER_MATH, true);
    expect("(sin(x))", OWN, false);
}

static void expect_default(const char *column, bool is_stale)
{
    static const char *const indexes[] = {"(c)", "(u, c)", "(u) WHERE c = 0",
                                          "(ifnull(c, 0))"};
    for (size_t i = 0; i < DBR_COUNT(indexes); i++) {
        char *text = sqlite3_mprintf("(s); ALTER TABLE t ADD c %s; CREATE INDEX j ON t%s",
                                     column, indexes[i]);
        expect(text, OTHER_VERSION, is_stale);
        expect(text, OTHER_MATH, false);
        sqlite3_free(text);
    }
}

/* 3.40.1 and 3.53.4 give old rows other values for each stale one. */
static void an_added_column_can_differ_by_its_default(void **state)
{
    (void)state;
    static const char *const safe[] = {"INT DEFAULT -1",
                                       "BOOLEAN DEFAULT false",
                                       "REAL DEFAULT 19.99",
                                       "REAL DEFAULT 1000.00",
                                       "INT DEFAULT 2147483647",
                                       "TEXT DEFAULT 'false'",
                                       "TEXT DEFAULT '0.210993'",
                                       "DATE DEFAULT '1970-01-01'",
                                       "BLOB DEFAULT x'00'",
                                       "DEFAULT 'example'",
                                       "TEXT"};
    static const char *const stale[] = {
        "TEXT DEFAULT false",      "VARCHAR(5) DEFAULT (TRUE)",
        "INT DEFAULT 0xFFFFFFFF",  "TEXT DEFAULT ((+false))",
        "REAL DEFAULT [0.210993]", "REAL DEFAULT (CAST(0.210993 AS REAL))",
        "REAL DEFAULT -0.210993",  "REAL DEFAULT '0.210993'",
        "TEXT DEFAULT 02147483648"};
    for (size_t i = 0; i < DBR_COUNT(safe); i++) {
        expect_default(safe[i], false);
    }
    for (size_t i = 0; i < DBR_COUNT(stale); i++) {
        expect_default(stale[i], true);
    }
    expect("(s); CREATE TABLE k(c TEXT UNIQUE DEFAULT false)", OTHER_VERSION, false);
}

static void a_rebuild_that_fails_keeps_the_words(void **state)
{
    (void)state;
    sqlite3_stmt *found = NULL;
    sqlite3 *sql = open_with(sqlite3_mprintf(
        "CREATE TABLE c(a); INSERT INTO c VALUES('1'), ('word');"
        "CREATE VIEW v AS SELECT rowid AS id, json(a) AS a FROM c;"
        "CREATE VIRTUAL TABLE f USING fts5(a, content=v, content_rowid=id);"
        "INSERT INTO f(rowid, a) SELECT rowid, a FROM c; BEGIN"));
    char *rebuild = sqlite3_mprintf(DBR_SEARCH_REBUILD, "f", "f");
    int rc = sqlite3_exec(sql, rebuild, NULL, NULL, NULL);
    sqlite3_free(rebuild);
    (void)sqlite3_prepare_v2(sql, "SELECT rowid FROM f('word')", -1, &found, NULL);
    assert_int_equal(rc, SQLITE_ERROR);
    assert_int_equal(sqlite3_step(found), SQLITE_ROW);
    (void)sqlite3_finalize(found);
    (void)sqlite3_close(sql);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_indexes_that_can_differ_are_stale),
        cmocka_unit_test(an_added_column_can_differ_by_its_default),
        cmocka_unit_test(a_rebuild_that_fails_keeps_the_words),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
