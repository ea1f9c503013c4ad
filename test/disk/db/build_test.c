#include "db/build.h"

#include <sqlite3.h>
#include <stdio.h>

#include "db/functions/supplied.h"
#include "db_fixture.h"

static void a_build_names_sqlite_and_its_mathematics(void **state)
{
    char build[DBR_DB_BUILD_MAX];
    char again[DBR_DB_BUILD_MAX];
    char expected[32];
    (void)state;
    dbr_db_build(build);
    snprintf(expected, sizeof(expected), "sqlite/%s math/", sqlite3_libversion());
    assert_memory_equal(build, expected, strlen(expected));
    assert_int_equal(strlen(build), strlen(expected) + 8);
    assert_string_not_equal(build + strlen(expected), "00000000");
    dbr_db_build(again);
    assert_string_equal(build, again);
}

/* So the next leader fills the indexes again that a program before 0.8 has filled. */
static void supplied_functions_make_another_build(void **state)
{
    struct db_fixture f;
    (void)state;
    db_open(&f);
    bool is_plain = dbr_db_build_number(f.vfs) >> 32 == sqlite3_libversion_number();
    assert_int_equal(is_plain, !dbr_supplied_is_needed());
    db_close(&f);
}

static void full_text_tables_of_debian_12_stay_usable(void **state)
{
    (void)state;
    static const char schema[] =
        "CREATE VIRTUAL TABLE s USING fts4(a, b, c); CREATE TABLE log(n);"
        "CREATE VIRTUAL TABLE words USING fts4aux(s);"
        "CREATE TRIGGER g AFTER INSERT ON s_segdir BEGIN INSERT INTO log VALUES(1); END;"
        "INSERT INTO s VALUES('x', 'y', 'z'); SELECT * FROM words";
    int version = sqlite3_libversion_number();
    if (version >= 3041000 && version < 3053000) {
        return; /* that of another system, which refuses the trigger */
    }
    sqlite3 *sql = NULL;
    assert_int_equal(sqlite3_open(":memory:", &sql), SQLITE_OK);
    (void)sqlite3_db_config(sql, SQLITE_DBCONFIG_DEFENSIVE, 1, NULL);
    assert_int_equal(sqlite3_exec(sql, schema, NULL, NULL, NULL), SQLITE_OK);
    assert_int_equal(sqlite3_exec(sql, "DELETE FROM s_segdir", NULL, NULL, NULL),
                     SQLITE_ERROR);
    (void)sqlite3_close(sql);
}

static void unindexed_columns_follow_their_table(void **state)
{
    (void)state;
    static const char life[] =
        "CREATE VIRTUAL TABLE s USING fts5(a, b UNINDEXED, content='', "
        "contentless_unindexed=1); INSERT INTO s VALUES('x', 'y');"
        "ALTER TABLE s RENAME TO t; SELECT b FROM t; DROP TABLE t;"
        "CREATE TABLE s_content(x); CREATE TABLE t_content(x)";
    if (sqlite3_libversion_number() < 3053000) {
        return; /* that of the system */
    }
    sqlite3 *sql = NULL;
    assert_int_equal(sqlite3_open(":memory:", &sql), SQLITE_OK);
    (void)sqlite3_db_config(sql, SQLITE_DBCONFIG_DEFENSIVE, 1, NULL);
    assert_int_equal(sqlite3_exec(sql, life, NULL, NULL, NULL), SQLITE_OK);
    (void)sqlite3_close(sql);
}

static void a_secure_delete_keeps_the_words_of_later_rows(void **state)
{
    (void)state;
    static const char script[] =
        "CREATE VIRTUAL TABLE s USING fts5(a, detail=none);"
        "INSERT INTO s(s, rank) VALUES('secure-delete', 1); INSERT INTO s VALUES('x');"
        "REPLACE INTO s(rowid, a) VALUES(1, 'x'), (2, 'x');"
        "INSERT INTO s(s) VALUES('integrity-check')";
    if (sqlite3_libversion_number() < 3053000) {
        return; /* that of the system */
    }
    sqlite3 *sql = NULL;
    assert_int_equal(sqlite3_open(":memory:", &sql), SQLITE_OK);
    assert_int_equal(sqlite3_exec(sql, script, NULL, NULL, NULL), SQLITE_OK);
    (void)sqlite3_close(sql);
}

/* Row 1 is replaced, unless row 2 has the new value of b. */
static void an_upsert_replaces_a_row_whole_or_not_at_all(void **state)
{
    (void)state;
    static const char script[] =
        "PRAGMA foreign_keys = %d; CREATE TABLE child(p REFERENCES t);"
        "CREATE TABLE t(id INTEGER PRIMARY KEY ON CONFLICT REPLACE, a UNIQUE, "
        "b UNIQUE ON CONFLICT %s); INSERT INTO t VALUES(1, 1, 1), (2, 2, 2);"
        "INSERT INTO t VALUES(1, 9, %d) ON CONFLICT(a) DO NOTHING";
    static const char look[] = "SELECT a FROM t, pragma_integrity_check WHERE id = 1 "
                               "AND integrity_check = 'ok'";
    if (sqlite3_libversion_number() < 3053000) {
        return; /* that of the system */
    }
    for (int i = 0; i < 8; i++) {
        int b = 1 + i / 4;
        char *text = sqlite3_mprintf(script, i % 2, i / 2 % 2 ? "FAIL" : "IGNORE", b);
        sqlite3 *sql = NULL;
        sqlite3_stmt *stmt = NULL;
        assert_int_equal(sqlite3_open(":memory:", &sql), SQLITE_OK);
        (void)sqlite3_exec(sql, text, NULL, NULL, NULL);
        assert_int_equal(sqlite3_prepare_v2(sql, look, -1, &stmt, NULL), SQLITE_OK);
        assert_int_equal(sqlite3_step(stmt), SQLITE_ROW);
        assert_int_equal(sqlite3_column_int(stmt, 0), b == 1 ? 9 : 1);
        (void)sqlite3_finalize(stmt);
        (void)sqlite3_close(sql);
        sqlite3_free(text);
    }
}

static void expect_after(const char *script, const char *query, const char *value)
{
    sqlite3 *sql = NULL;
    sqlite3_stmt *stmt = NULL;
    assert_int_equal(sqlite3_open(":memory:", &sql), SQLITE_OK);
    assert_int_equal(sqlite3_exec(sql, script, NULL, NULL, NULL), SQLITE_OK);
    assert_int_equal(sqlite3_prepare_v2(sql, query, -1, &stmt, NULL), SQLITE_OK);
    assert_int_equal(sqlite3_step(stmt), SQLITE_ROW);
    assert_string_equal((const char *)sqlite3_column_text(stmt, 0), value);
    (void)sqlite3_finalize(stmt);
    (void)sqlite3_close(sql);
}

static void expect_refusal(const char *script)
{
    sqlite3 *sql = NULL;
    assert_int_equal(sqlite3_open(":memory:", &sql), SQLITE_OK);
    assert_int_equal(sqlite3_exec(sql, script, NULL, NULL, NULL), SQLITE_CONSTRAINT);
    (void)sqlite3_close(sql);
}

/* floor() stands for the ceil() of another build. */
static void a_stored_column_changes_only_with_its_inputs(void **state)
{
    (void)state;
    static const char script[] =
        "CREATE TABLE t(id INTEGER PRIMARY KEY, p, note, g AS (ceil(p) * id) STORED,"
        "v AS (g + 1)); CREATE INDEX plain ON t(g); CREATE INDEX above ON t(v);"
        "CREATE INDEX part ON t(p) WHERE g = 2; INSERT INTO t(p) VALUES(1.5);"
        "PRAGMA writable_schema = ON;"
        "UPDATE sqlite_schema SET sql = replace(sql, 'ceil', 'floor');"
        "PRAGMA writable_schema = RESET; %s";
    static const char *const cases[][2] = {
        {"UPDATE t SET note = 1", "2.0ok"},
        {"INSERT INTO t(id) VALUES(1) ON CONFLICT DO UPDATE SET note = 1", "2.0ok"},
        {"UPDATE t SET p = p", "1.0ok"},
        {"UPDATE t SET id = 5", "5.0ok"},
        {"UPDATE t SET rowid = 5", "5.0ok"},
        {"CREATE TRIGGER b BEFORE UPDATE OF note ON t BEGIN UPDATE t SET p = 7.5; END;"
         "UPDATE t SET note = 1",
         "7.0ok"}};
    if (sqlite3_libversion_number() < 3053000) {
        return; /* that of the system */
    }
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        char *text = sqlite3_mprintf(script, cases[i][0]);
        expect_after(text, "SELECT g || integrity_check FROM t, pragma_integrity_check",
                     cases[i][1]);
        sqlite3_free(text);
    }
}

static void a_row_that_is_its_own_parent_counts_rightly(void **state)
{
    (void)state;
    expect_after("PRAGMA foreign_keys = ON; CREATE TABLE t(k UNIQUE, up REFERENCES t(k));"
                 "INSERT INTO t VALUES('r', 'r'), ('c', 'r'); UPDATE t SET k = k;"
                 "BEGIN; PRAGMA defer_foreign_keys = ON; UPDATE t SET k = k; COMMIT",
                 "SELECT count(*) FROM t", "2");
    if (sqlite3_libversion_number() < 3053000) {
        return; /* that of the system */
    }
    static const char orphan[] =
        "PRAGMA foreign_keys = ON;"
        "CREATE TABLE t(k UNIQUE, up REFERENCES t(k) DEFERRABLE INITIALLY DEFERRED);"
        "INSERT INTO t VALUES('a', 'b'), ('b', 'b'), ('c', 'c');"
        "BEGIN; UPDATE t SET k = k; DELETE FROM t WHERE k = 'b'; COMMIT";
    expect_refusal(orphan);
    expect_after("PRAGMA foreign_keys = ON;"
                 "CREATE TABLE t(k TEXT COLLATE NOCASE PRIMARY KEY, up REFERENCES t(k));"
                 "INSERT INTO t VALUES('ada', 'ada'); UPDATE t SET k = 'Ada'",
                 "SELECT k || up FROM t", "Adaada");
    expect_after("PRAGMA foreign_keys = ON;"
                 "CREATE TABLE t(k INT UNIQUE, up TEXT REFERENCES t(k));"
                 "INSERT INTO t VALUES(1, NULL); UPDATE t SET up = k; UPDATE t SET k = k",
                 "SELECT typeof(k) || typeof(up) FROM t", "integertext");
}

static void a_check_of_words_sees_the_writes_of_other_connections(void **state)
{
    (void)state;
    static const char *const writes[] = {
        "CREATE VIRTUAL TABLE f USING fts5(a)", "INSERT INTO f VALUES('aa')",
        "INSERT INTO f VALUES('bb')", "INSERT INTO f(f) VALUES('optimize')"};
    if (sqlite3_libversion_number() < 3053000) {
        return; /* that of the system */
    }
    sqlite3 *sql[2] = {NULL, NULL};
    for (size_t i = 0; i < DBR_COUNT(sql); i++) {
        assert_int_equal(sqlite3_open_v2("/words", &sql[i],
                                         SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE,
                                         "memdb"),
                         SQLITE_OK);
    }
    for (size_t i = 0; i < DBR_COUNT(writes); i++) {
        sqlite3_stmt *check = NULL;
        assert_int_equal(sqlite3_exec(sql[0], writes[i], NULL, NULL, NULL), SQLITE_OK);
        (void)sqlite3_prepare_v2(sql[1], "PRAGMA integrity_check", -1, &check, NULL);
        assert_int_equal(sqlite3_step(check), SQLITE_ROW);
        assert_string_equal((const char *)sqlite3_column_text(check, 0), "ok");
        (void)sqlite3_finalize(check);
    }
    (void)sqlite3_close(sql[0]);
    (void)sqlite3_close(sql[1]);
}

static void indexes_and_actions_change_no_result(void **state)
{
    (void)state;
    if (sqlite3_libversion_number() < 3053000) {
        return; /* that of the system */
    }
    static const char tables[] =
        "CREATE TABLE a(x, u TEXT UNIQUE); INSERT INTO a VALUES(1, 'AB'), (2, 'ab');"
        "CREATE TABLE b(n, s TEXT COLLATE NOCASE); CREATE INDEX i ON b(n, s);"
        "INSERT INTO b VALUES(1, 'ab')";
    expect_after(tables, "SELECT count(*) FROM a LEFT JOIN b ON n = x AND s LIKE 'a%'",
                 "2");
    expect_after(tables,
                 "SELECT count(*) FROM a WHERE u IN (SELECT s COLLATE NOCASE FROM b)",
                 "2");
    expect_after(tables, "SELECT count(*) FROM (SELECT (max(x), 1) IN () FROM a)", "1");
    expect_refusal(
        "PRAGMA foreign_keys = ON;"
        "CREATE TABLE t(id INTEGER PRIMARY KEY, up REFERENCES t ON DELETE SET NULL);"
        "REPLACE INTO t VALUES(1, 99)");
}

static void the_sql_of_debian_12_still_runs(void **state)
{
    (void)state;
    int version = sqlite3_libversion_number();
    if (version >= 3041000 && version < 3053000) {
        return; /* that of another system */
    }
    expect_after("", "SELECT (lower('a'), 1) IN ()", "0");
    expect_after("", "SELECT count(*) WHERE (lower('a'), 1) IN ()", "0");
    expect_after("", "SELECT count(*) WHERE (lower('a'), 1) NOT IN ()", "1");
    expect_after("CREATE TABLE t(a); INSERT INTO t VALUES(1)",
                 "SELECT count(u.a) FROM t LEFT JOIN t u ON (abs(t.a), 1) IN ()", "0");
    expect_refusal("CREATE TABLE t(a); CREATE TRIGGER g BEFORE INSERT ON t "
                   "BEGIN SELECT RAISE(ABORT, locked); END; INSERT INTO t VALUES(1)");
}

static void a_long_text_keeps_its_first_character(void **state)
{
    (void)state;
    int version = sqlite3_libversion_number();
    if (version >= 3041000 && version < 3053000) {
        return; /* that of another system */
    }
    expect_after("PRAGMA encoding = 'UTF-16le'; CREATE TABLE t(a);"
                 "INSERT INTO t VALUES(char(0xFEFF) || hex(zeroblob(2500)))",
                 "SELECT length(a) || ' ' || unicode(a) FROM t", "5001 65279");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_build_names_sqlite_and_its_mathematics),
        cmocka_unit_test(supplied_functions_make_another_build),
        cmocka_unit_test(full_text_tables_of_debian_12_stay_usable),
        cmocka_unit_test(unindexed_columns_follow_their_table),
        cmocka_unit_test(a_secure_delete_keeps_the_words_of_later_rows),
        cmocka_unit_test(an_upsert_replaces_a_row_whole_or_not_at_all),
        cmocka_unit_test(a_stored_column_changes_only_with_its_inputs),
        cmocka_unit_test(a_row_that_is_its_own_parent_counts_rightly),
        cmocka_unit_test(a_check_of_words_sees_the_writes_of_other_connections),
        cmocka_unit_test(indexes_and_actions_change_no_result),
        cmocka_unit_test(the_sql_of_debian_12_still_runs),
        cmocka_unit_test(a_long_text_keeps_its_first_character),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
