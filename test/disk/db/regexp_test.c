#include "db/functions/regexp.h"

#include "answers.h"
#include "db/functions/supplied.h"
#include "db_fixture.h"

#define MANY(n, c) "printf('%.*c', " #n ", '" c "')"

static void results_are_those_of_python(void **state)
{
    static const struct answer answers[] = {
        {"'^C\\w+ \\d{2}$', 'Cup 12'", "1"},
        {"'b', 'abc'", "1"},
        {"'B', 'abc'", "0"},
        {"'(?i)É', 'é'", "1"},
        {"'^\\w\\d$', 'é٣'", "1"},
        {"'^.$', '😀'", "1"},
        {"'', ''", "1"},
        {"'a$', 'a' || char(10)", "1"},
        {"'a\\Z', 'a' || char(10)", "0"},
        {"'a\\Z', 'a'", "1"},
        {"'a\\\\Z', 'a\\Z'", "1"},
        {"'a.b', 'a' || char(10) || 'b'", "0"},
        {"'a.b', 'a' || char(13) || 'b'", "1"},
        {"'(?m)' || char(10) || '^', 'a' || char(10)", "1"},
        {"'^\\u00e9\\U0001F600$', 'é😀'", "1"},
        {"'[\\u00e0-\\u00ff]', 'é'", "1"},
        {"'\\v', char(10)", "0"},
        {"'\\v', char(11)", "1"},
        {"'^a{,2}$', 'aa'", "1"},
        {"'^a{,2}$', 'aaa'", "0"},
        {"'[]{,2}]', '0'", "0"},
        {"'[^]]{,2}b', 'b'", "1"},
        {"'(?P<x>a)(?P=x)', 'aa'", "1"},
        {"'(?<!a)b', 'ab'", "0"},
        {"'a' || char(0) || 'b', 'a' || char(0) || 'b'", "1"},
        {"'a' || char(0) || 'b', 'a' || char(0) || 'c'", "0"},
        {"'^12$', 12", "1"},
        {"NULL, 'a'", "NULL"},
        {"'a', NULL", "NULL"},
        {MANY(8000, "a") ", 'a'", "0"},
    };
    (void)state;
    assert_answers("SELECT quote(regexp(", "))", answers, DBR_COUNT(answers));
}

static void patterns_take_turns_in_the_cache(void **state)
{
    static const struct answer answer = {
        "WITH n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT 30) SELECT "
        "sum(a.i REGEXP '^' || (b.i / 2) || '$') FROM n a CROSS JOIN n b",
        "29"};
    (void)state;
    assert_answers("", "", &answer, 1);
}

static void errors_say_what_is_wrong(void **state)
{
    static const struct answer errors[] = {
        {"SELECT 'a' REGEXP '(a'", "REGEXP '(a': missing closing parenthesis"},
        {"SELECT 'a' REGEXP 'a\\'", "at end of pattern"},
        {"SELECT 'a' REGEXP '\\C'", "disabled"},
        {"SELECT 'a' REGEXP x'ff'", "REGEXP '?': UTF-8 error"},
        {"SELECT CAST(x'61c3' AS TEXT) REGEXP 'a'", "UTF-8 error"},
        {"SELECT 'a' REGEXP " MANY(8001, "a"), "8001 bytes, and may have 8000"},
        {"SELECT " MANY(50, "a") " || '!' REGEXP '^(a+)+$'", "match limit exceeded"},
        {"SELECT " MANY(1000000, "a") " REGEXP '^(a|b)*$'", "heap limit exceeded"},
        {"SELECT " MANY(1000000, "a") " REGEXP '[' || " MANY(7000, "a") " || ']*$'",
         "use a simpler pattern"},
    };
    struct fixture f;
    (void)state;
    leading_open_newest(&f);
    for (size_t i = 0; i < DBR_COUNT(errors); i++) {
        const struct dbr_sql_reply *reply = fixture_query(&f, "default", errors[i].sql);
        if (reply->status != DEBROS_ESQL || !strstr(reply->detail, errors[i].expected)) {
            fail_msg("%s: %s", errors[i].sql, reply->detail);
        }
    }
    fixture_finish(&f);
}

static int64_t count_looks(void *data)
{
    return ++*(int64_t *)data;
}

/* Each would run for hours, within PCRE2's own limits. */
static void a_match_stops_at_the_deadline(void **state)
{
    static const char *const texts[] = {
        "SELECT " MANY(4000000, "a") " REGEXP 'a*[bc]'",
        "SELECT " MANY(4000000, "a") " REGEXP '(a|a){18}[bc]'"};
    struct db_fixture f;
    struct dbr_run run;
    (void)state;
    db_open(&f);
    db_open_reader(&f);
    assert_int_equal(dbr_db_propose(f.db, 1), SQLITE_OK);
    for (size_t i = 0; i < 2 * DBR_COUNT(texts); i++) {
        struct dbr_db *db = i % 2 == 0 ? f.reader : f.db;
        int64_t looks = 0;
        db->deadline = (struct dbr_db_deadline){count_looks, &looks, 10};
        (void)dbr_run(&run, db, f.vfs, &(debros_statement){.sql = texts[i / 2]}, NULL);
        assert_int_equal(run.reason, SQLITE_INTERRUPT);
        assert_int_equal(looks, 10);
        db->deadline = (struct dbr_db_deadline){0};
    }
    db_close(&f);
}

static const char *const storing[] = {"CREATE INDEX i ON t(a REGEXP 'x')",
                                      "CREATE INDEX j ON t(a) WHERE a REGEXP 'x'",
                                      "CREATE TABLE u(a, b AS (a REGEXP 'x') STORED)",
                                      "ALTER TABLE t ADD b AS (a REGEXP 'x')"};

static void no_schema_stores_a_result(void **state)
{
    struct fixture f;
    (void)state;
    leading_open_newest(&f);
    (void)leading_rows(&f, "CREATE TABLE t(a)");
    for (size_t i = 0; i < DBR_COUNT(storing); i++) {
        fixture_reopen(&f);
        assert_non_null(strstr(leading_exec(&f, storing[i])->detail, "prohibited"));
        (void)leading_rows(&f, "INSERT INTO t VALUES('x')");
    }
    fixture_finish(&f);
}

static void the_file_of_a_user_may(void **state)
{
    sqlite3 *sql = NULL;
    (void)state;
    assert_int_equal(sqlite3_open(":memory:", &sql), SQLITE_OK);
    assert_int_equal(dbr_supplied_add(sql), SQLITE_OK);
    assert_int_equal(
        sqlite3_exec(sql, "CREATE TABLE t AS SELECT 'x' a", NULL, NULL, NULL), SQLITE_OK);
    for (size_t i = 0; i < DBR_COUNT(storing); i++) {
        assert_int_equal(sqlite3_exec(sql, storing[i], NULL, NULL, NULL), SQLITE_OK);
    }
    assert_int_equal(sqlite3_close(sql), SQLITE_OK);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(results_are_those_of_python),
        cmocka_unit_test(patterns_take_turns_in_the_cache),
        cmocka_unit_test(errors_say_what_is_wrong),
        cmocka_unit_test(a_match_stops_at_the_deadline),
        cmocka_unit_test(no_schema_stores_a_result),
        cmocka_unit_test(the_file_of_a_user_may),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
