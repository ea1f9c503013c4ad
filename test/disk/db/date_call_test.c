#include "db/functions/date_call.h"

#include <stdlib.h>

#include "answers.h"

/* What SQLite 3.46.1 and 3.54.1 give. */
static void subsec_is_that_of_a_newer_sqlite(void **state)
{
    static const struct answer answers[] = {
        {"unixepoch('2024-02-29 23:59:58.765', 'subsec')", "1709251198.765"},
        {"unixepoch('2024-02-29', 'SubSecond')", "1709164800.0"},
        {"unixepoch('1969-12-31 23:59:59.001', 'subsec')", "-0.999"},
        {"unixepoch(1700000000.25, 'unixepoch', 'subsec')", "1700000000.25"},
        {"unixepoch(1700000000.25, 'subsec', 'unixepoch')", "NULL"},
        {"unixepoch(1700000000.25, 'auto', 'subsec')", "1700000000.25"},
        {"unixepoch(2460000.123, 'subsec', 'julianday')", "NULL"},
        {"unixepoch('no date', 'subsec')", "NULL"},
        {"unixepoch(NULL, 'subsec')", "NULL"},
        {"unixepoch('2024-02-29 23:59:58.765', 'subsec', NULL)", "NULL"},
        {"unixepoch('2024-02-29 23:59:58.765', 'subsecs')", "NULL"},
        {"unixepoch('2024-02-29 23:59:58.765')", "1709251198"},
        {"time('2024-02-29 23:59:58.765', 'subsec')", "'23:59:58.765'"},
        {"time('12:00', 'subsec', '+0.5 seconds')", "'12:00:00.500'"},
        {"time('12:00:00.25+02:00', 'subsec')", "'10:00:00.250'"},
        {"time('12:00:00.25', CAST('subsec' AS BLOB))", "'12:00:00.250'"},
        {"datetime('2024-02-29 23:59:58.765', 'subsec')", "'2024-02-29 23:59:58.765'"},
        {"datetime('2024-02-29 23:59:58.765', '+2 seconds', 'subsec')",
         "'2024-03-01 00:00:00.765'"},
        {"datetime('2024-02-29 23:59:58.765', 'subsec', 'start of day')",
         "'2024-02-29 00:00:00.000'"},
        {"datetime('2024-02-29 23:59:58.765', 'subsec', 'subsec')",
         "'2024-02-29 23:59:58.765'"},
        {"datetime(0.5, 'subsec')", "'-4713-11-25 00:00:00.000'"},
        {"datetime(2460000.123, 'subsec')", "'2023-02-24 14:57:07.200'"},
        {"datetime('2024-02-29 23:59:58.765', 'subsec', 'nonsense')", "NULL"},
        {"date('2024-02-29 23:59:58.765', 'subsec')", "'2024-02-29'"},
        {"julianday('2000-01-01 18:00', 'subsec')", "2451545.25"},
        {"strftime('%s', '2024-02-29 23:59:58.765', 'subsec')", "'1709251198.765'"},
        {"strftime('%%s %s|%s %f %S', 1.5, 'unixepoch', 'subsec')",
         "'%s 1.500|1.500 01.500 01'"},
        {"strftime('%s', '2024-02-29 23:59:58.765')", "'1709251198'"},
        {"strftime('%Q', '2024-02-29 23:59:58.765', 'subsec')", "NULL"},
        {"strftime(NULL, '2024-02-29 23:59:58.765', 'subsec')", "NULL"},
        {"strftime('subsec', '2024-02-29 23:59:58.765')", "'subsec'"},
    };
    (void)state;
    assert_answers("SELECT quote(", ")", answers, DBR_COUNT(answers));
}

static int64_t ticking_clock(void *data)
{
    static int64_t ticks;
    (void)data;
    return FIXTURE_TIME + 1001 * ++ticks;
}

static void a_query_has_one_time(void **state)
{
    struct fixture f;
    (void)state;
    leading_open_newest(&f);
    f.config.wall_ms = ticking_clock;
    fixture_reopen(&f);
    assert_string_equal(
        fixture_rows(&f, "default",
                     "SELECT datetime('now') = CURRENT_TIMESTAMP, "
                     "datetime('subsec') = strftime('%Y-%m-%d %H:%M:%f', 'now')"),
        "1|1");
    double first =
        strtod(fixture_rows(&f, "default", "SELECT unixepoch('subsec')"), NULL);
    assert_true(strtod(fixture_rows(&f, "default", "SELECT unixepoch()"), NULL) > first);
    fixture_finish(&f);
}

static void must(struct fixture *f, const char *sql)
{
    (void)leading_rows(f, sql);
}

/* Each time with a connection that has answered without 'subsec' before. */
static void a_reader_finds_out_that_it_needs_subsec(void **state)
{
    static const char *const cases[][2] = {
        {"CREATE TABLE u AS SELECT 'subsec' AS m", "SELECT time('01:02', m) FROM u"},
        {"CREATE VIEW v AS SELECT time('01:02', 'subsec')", "SELECT * FROM v"},
        {"ALTER TABLE t ADD b AS (time(a, 'subsec'))", "SELECT b FROM t"},
        {"SELECT 1", "SELECT time('01:02', 'sub' || 'sec')"},
        {"SELECT 1", "SELECT iif(length(time(x)) = 12, '01:02:00.000', 0) "
                     "FROM (SELECT 'subsec' AS x)"}};
    (void)state;
    for (size_t i = 0; i < DBR_COUNT(cases); i++) {
        struct fixture f;
        leading_open_newest(&f);
        must(&f, "CREATE TABLE t AS SELECT '01:02' AS a");
        (void)fixture_rows(&f, "default", "SELECT time(a, '+1 hour') FROM t");
        must(&f, cases[i][0]);
        assert_string_equal(fixture_rows(&f, "default", cases[i][1]), "01:02:00.000");
        fixture_finish(&f);
    }
}

static void a_reader_sees_each_change_of_the_schema(void **state)
{
    struct fixture f;
    (void)state;
    leading_open_newest(&f);
    must(&f, "CREATE TABLE t(a)");
    (void)fixture_rows(&f, "default", "SELECT * FROM t");
    must(&f, "CREATE TABLE u(a)");
    (void)fixture_rows(&f, "default", "SELECT * FROM u");
    must(&f, "CREATE VIEW v AS SELECT time('01:02', 'subsec')");
    assert_string_equal(fixture_rows(&f, "default", "SELECT * FROM v"), "01:02:00.000");
    fixture_finish(&f);
}

/* With each kind of date functions that a connection can have. */
static void a_default_has_the_time_of_its_entry(void **state)
{
    static const char *const indexes[] = {
        "CREATE INDEX a ON t(day)", "CREATE INDEX b ON t(date(day))",
        "CREATE INDEX c ON t(date(day, 'start of month'))",
        "CREATE INDEX d ON t(unixepoch(day, 'subsec'))"};
    struct fixture f;
    char expected[32];
    (void)state;
    leading_open_newest(&f);
    must(&f, "CREATE TABLE t(day, ms DEFAULT (round(unixepoch('subsecond') * 1000)))");
    for (size_t i = 0; i < DBR_COUNT(indexes); i++) {
        must(&f, indexes[i]);
        (void)snprintf(expected, sizeof(expected), "%lld",
                       (long long)(FIXTURE_TIME + (int64_t)f.index + 1));
        assert_string_equal(leading_rows(&f, "INSERT INTO t(day) VALUES(date('now')) "
                                             "RETURNING CAST(ms AS INTEGER)"),
                            expected);
    }
    assert_string_equal(fixture_rows(&f, "default", "PRAGMA integrity_check"), "ok");
    fixture_finish(&f);
}

static void no_row_brings_the_current_time_into_an_index(void **state)
{
    static const char *const indexes[] = {"CREATE INDEX i ON t(unixepoch(at, 'subsec'))",
                                          "CREATE INDEX i ON t(unixepoch(at))"};
    static const char *const inserts[] = {
        "INSERT INTO t VALUES('now')", "INSERT INTO t VALUES(CAST('now' AS BLOB))",
        "INSERT INTO t VALUES('subsec'), (unixepoch('subsec'))"};
    struct fixture f;
    (void)state;
    leading_open_newest(&f);
    must(&f, "CREATE TABLE t(at)");
    for (size_t i = 0; i < DBR_COUNT(indexes); i++) {
        must(&f, indexes[i]);
        for (size_t j = 0; j < DBR_COUNT(inserts); j++) {
            assert_int_equal(leading_exec(&f, inserts[j])->status, DEBROS_ESQL);
        }
        must(&f, "INSERT INTO t VALUES(datetime('now', 'subsec')), (datetime('subsec'))");
        must(&f, "SELECT unixepoch(CURRENT_TIMESTAMP, 'subsec')");
        assert_string_equal(fixture_rows(&f, "default", "PRAGMA integrity_check"), "ok");
        must(&f, "DROP INDEX i");
    }
    fixture_finish(&f);
}

static void a_form_that_an_index_has_gets_subsec_when_it_is_asked_for(void **state)
{
    const debros_value word = dbr_sql_text("subsec");
    const debros_statement bound = {"SELECT time('01:02', ?)", &word, 1};
    struct fixture f;
    (void)state;
    leading_open_newest(&f);
    must(&f, "CREATE TABLE t(at)");
    must(&f, "CREATE INDEX i ON t(time(at, '+1 hour'))");
    assert_string_equal(leading_rows(&f, "SELECT time('01:02', 'subsec')"),
                        "01:02:00.000");
    must(&f, "SELECT time('now', '+1 hour')");
    const struct dbr_sql_reply *reply = leading_exec_list(&f, &bound, 1);
    assert_string_equal(fixture_result_text(&f, &reply->results[0]), "01:02:00.000");
    fixture_finish(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(subsec_is_that_of_a_newer_sqlite),
        cmocka_unit_test(a_query_has_one_time),
        cmocka_unit_test(a_reader_finds_out_that_it_needs_subsec),
        cmocka_unit_test(a_reader_sees_each_change_of_the_schema),
        cmocka_unit_test(a_default_has_the_time_of_its_entry),
        cmocka_unit_test(no_row_brings_the_current_time_into_an_index),
        cmocka_unit_test(a_form_that_an_index_has_gets_subsec_when_it_is_asked_for),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
