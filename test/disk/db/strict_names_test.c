#include "db/rewrite/strict_names.h"

#include <sqlite3.h>

#include "store/leading.h"

#define STRICT DEBROS_STRICT_NAMES

static struct fixture f;

static const struct dbr_sql_reply *exec(const char *sql)
{
    leading_write(&f, NULL, sql);
    return f.job->outcomes->reply;
}

static const char *rows(const char *sql)
{
    return fixture_rows(&f, "default", sql);
}

static void assert_unknown(const struct dbr_sql_reply *reply)
{
    assert_non_null(strstr(reply->detail, "no such column: "));
    assert_int_equal(reply->status, DEBROS_ESQL);
}

static int setup(void **state)
{
    (void)state;
    leading_open(&f);
    assert_reply(exec("INSERT INTO t VALUES(1, 'x')"), 0, "");
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    fixture_finish(&f);
    return 0;
}

static void an_unknown_name_is_an_error(void **state)
{
    (void)state;
    static const char *const wrong[] = {
        STRICT "DELETE FROM \"t\" WHERE \"c\" <> 'x'",
        STRICT "UPDATE t SET b = \"c\"",
        STRICT "INSERT INTO t VALUES(2, \"\")",
        STRICT "INSERT INTO t VALUES(2, 2) RETURNING \"true\"",
        STRICT "CREATE TABLE u AS SELECT \"c\" FROM t",
        STRICT "CREATE TABLE u(a CHECK (\"c\" > 0))",
        STRICT "CREATE UNIQUE INDEX i ON t(\"c\")",
        STRICT "CREATE INDEX i ON t(b) WHERE \"c\" > 0",
        STRICT "ALTER TABLE t ADD \"c\" CHECK (\"c\" > 0) CHECK ((\"d\") > 0) -- end",
        STRICT "ALTER TABLE main.\"t\" ADD COLUMN c AS (\"d\")"};
    for (size_t i = 0; i < DBR_COUNT(wrong); i++) {
        assert_unknown(exec(wrong[i]));
    }
    if (sqlite3_libversion_number() >= 3053000) {
        assert_unknown(exec(STRICT "ALTER TABLE t ADD CONSTRAINT n CHECK (\"c\" > 0)"));
        assert_reply(exec(STRICT "ALTER TABLE t ADD CHECK (\"a\" > 0)"), 0, "");
    }
    assert_unknown(fixture_query(&f, "default", STRICT "SELECT \"c\" FROM t"));
    assert_string_equal(rows("SELECT *, \"c\" FROM t"), "1|x|c");
}

static void a_right_statement_stays_as_it_is(void **state)
{
    (void)state;
    assert_reply(exec(STRICT "ALTER TABLE t ADD \"a\"\"`\" CHECK (\"t\".\"a\"\"`\" > 0) "
                             "CHECK (\"a\"\"`\" <> \"b\") DEFAULT 5"),
                 0, "");
    assert_reply(exec(STRICT "CREATE TABLE \"u\"(\"a\" CHECK (\"a\" > 0))"), 0, "");
    assert_string_equal(rows("SELECT sql FROM sqlite_schema WHERE name = 'u'"),
                        "CREATE TABLE \"u\"(\"a\" CHECK (\"a\" > 0))");
    assert_string_equal(rows(STRICT "SELECT max(\"a\"), \"a\"\"`\"`x`, `b`\"y\", '\"c\"' "
                                    "/* \"c\" */ FROM t -- \""),
                        "1|5|x|\"c\"");
    assert_string_equal(f.query->reply->results[0].columns[0], "max(\"a\")");
    assert_int_equal(fixture_query(&f, "default", STRICT "SELECT \"a\", \"")->status,
                     DEBROS_ESQL);
}

static void a_kept_statement_notices_that_its_column_is_gone(void **state)
{
    (void)state;
    static const char query[] = STRICT "SELECT \"b\" FROM t";
    static const char delete[] = STRICT "DELETE FROM t WHERE \"b\" <> 'x'";
    assert_string_equal(rows(query), "x");
    assert_reply(exec(delete), 0, "");
    assert_reply(exec("ALTER TABLE t RENAME b TO c"), 0, "");
    assert_unknown(fixture_query(&f, "default", query));
    assert_unknown(exec(delete));
}

static void old_views_and_triggers_keep_their_texts(void **state)
{
    (void)state;
    assert_reply(exec("CREATE VIEW v AS SELECT \"text\" AS c FROM t"), 0, "");
    assert_reply(exec("CREATE INDEX i ON t(a) WHERE b <> \"text\""), 0, "");
    assert_reply(
        exec("CREATE TRIGGER r AFTER INSERT ON t BEGIN UPDATE t SET b = \"new\"; "
             "END"),
        0, "");
    assert_reply(exec(STRICT "INSERT INTO \"t\" VALUES(2, 2)"), 0, "");
    assert_string_equal(rows(STRICT "SELECT DISTINCT \"b\", \"c\" FROM t, v"),
                        "new|text");
}

static void new_views_and_triggers_are_strict_for_everybody(void **state)
{
    (void)state;
    assert_reply(exec(STRICT "CREATE VIEW \"v\" AS SELECT \"b\" FROM t"), 0, "");
    assert_reply(exec(STRICT "CREATE VIEW \"w\" AS SELECT \"c\" FROM t"), 0, "");
    assert_reply(exec(STRICT
                      "CREATE TRIGGER r AFTER INSERT ON t BEGIN DELETE FROM t WHERE "
                      "\"c\" <> 1; END"),
                 0, "");
    assert_string_equal(rows("SELECT b FROM v"), "x");
    assert_reply(exec(STRICT "CREATE VIEW n AS SELECT count(\"b\") FROM t"), 0, "");
    assert_string_equal(rows("SELECT [count(\"b\")] FROM n"), "1");
    assert_unknown(fixture_query(&f, "default", "SELECT * FROM w"));
    assert_unknown(exec("INSERT INTO t VALUES(2, 2)"));
}

static void entries_of_statements_run_as_they_did(void **state)
{
    (void)state;
    fixture_must(&f, "default", STRICT "UPDATE t SET b = \"c\"");
    assert_string_equal(rows("SELECT b FROM t"), "c");
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(an_unknown_name_is_an_error),
        TEST(a_right_statement_stays_as_it_is),
        TEST(a_kept_statement_notices_that_its_column_is_gone),
        TEST(old_views_and_triggers_keep_their_texts),
        TEST(new_views_and_triggers_are_strict_for_everybody),
        TEST(entries_of_statements_run_as_they_did),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
