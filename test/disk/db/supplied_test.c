#include "db/functions/supplied.h"

#include "answers.h"

/* What SQLite 3.46.1 and 3.54.1 give. */
static void results_are_those_of_a_newer_sqlite(void **state)
{
    static const struct answer answers[] = {
        {"concat('a', NULL, 1, 2.5, x'62')", "'a12.5b'"},
        {"concat(NULL)", "''"},
        {"concat('', '')", "''"},
        {"concat(1e100, -0.0, 9223372036854775807)", "'1.0e+1000.09223372036854775807'"},
        {"hex(concat('a', char(0), 'b'))", "'610062'"},
        {"concat_ws(', ', 'a', NULL, 2)", "'a, 2'"},
        {"concat_ws(NULL, 'a', 'b')", "NULL"},
        {"concat_ws('-', NULL)", "''"},
        {"concat_ws('', 'a', 'b')", "'ab'"},
        {"concat_ws(0, 1, 2)", "'102'"},
        {"octet_length('é€')", "5"},
        {"octet_length('')", "0"},
        {"octet_length(NULL)", "NULL"},
        {"octet_length(-12.5)", "5"},
        {"octet_length(zeroblob(70000))", "70000"},
        {"octet_length('a' || char(0) || 'b')", "3"},
        {"unhex('00fFa9')", "X'00FFA9'"},
        {"unhex('')", "X''"},
        {"unhex(NULL)", "NULL"},
        {"unhex(1234)", "X'1234'"},
        {"unhex('abc')", "NULL"},
        {"unhex('0g')", "NULL"},
        {"unhex('61 62')", "NULL"},
        {"unhex(' 61-62 ', '- ')", "X'6162'"},
        {"unhex('6-1', '-')", "NULL"},
        {"unhex('61€62', '€')", "X'6162'"},
        {"unhex('61€62', '₭')", "NULL"},
        {"unhex('61', NULL)", "NULL"},
        {"unhex('a161', 'a')", "X'A161'"},
        {"unhex('--', '-')", "X''"},
        {"unhex('61' || char(0) || 'zz')", "X'61'"},
    };
    (void)state;
    assert_answers("SELECT quote(", ")", answers, DBR_COUNT(answers));
}

/* The first versions of SQLite with concat_ws() left them out by mistake. */
static void empty_texts_get_their_separators(void **state)
{
    static const struct answer answer = {"concat_ws(',', '', 'a', '', NULL)", ",a,"};
    (void)state;
    if (dbr_supplied_is_needed()) {
        assert_answers("SELECT ", "", &answer, 1);
    }
}

static void wrong_calls_are_errors(void **state)
{
    static const char *const calls[] = {
        "SELECT concat() WHERE 0", "SELECT concat_ws(',') WHERE 0", "SELECT unhex()",
        "SELECT octet_length(1, 2)", "SELECT string_agg(1)"};
    struct fixture f;
    (void)state;
    leading_open_newest(&f);
    for (size_t i = 0; i < DBR_COUNT(calls); i++) {
        assert_non_null(strstr(fixture_query(&f, "default", calls[i])->detail,
                               "wrong number of arguments"));
    }
    const char *large = "SELECT length(concat(zeroblob(33 << 20), zeroblob(33 << 20)))";
    assert_int_equal(fixture_query(&f, "default", large)->status, DEBROS_ELIMIT);
    fixture_finish(&f);
}

static void a_schema_may_use_them(void **state)
{
    static const char *const texts[] = {
        "CREATE TABLE t(a CHECK (octet_length(a) < 5), b DEFAULT (concat(6, 2)), "
        "c AS (unhex(b)) STORED, d AS (concat_ws('-', a, b)))",
        "CREATE UNIQUE INDEX i ON t(concat(a, b)) WHERE octet_length(a) > 0",
        "CREATE VIEW v AS SELECT string_agg(d, ' ') FROM t",
        "CREATE TABLE log(line)",
        "CREATE TRIGGER g AFTER INSERT ON t BEGIN "
        "INSERT INTO log VALUES(concat(new.a, new.c)); END",
        "INSERT INTO t(a) VALUES('x'), ('y')",
        "ALTER TABLE t ADD e CHECK (concat(e) <> 'no')",
        "VACUUM"};
    struct fixture f;
    (void)state;
    leading_open_newest(&f);
    for (size_t i = 0; i < DBR_COUNT(texts); i++) {
        (void)leading_rows(&f, texts[i]);
        fixture_reopen(&f);
    }
    assert_int_equal(leading_exec(&f, "INSERT INTO t(a) VALUES('x')")->reason,
                     SQLITE_CONSTRAINT_UNIQUE);
    assert_int_equal(leading_exec(&f, "INSERT INTO t(a) VALUES('€€')")->reason,
                     SQLITE_CONSTRAINT_CHECK);
    assert_string_equal(fixture_rows(&f, "default", "SELECT * FROM v"), "x-62 y-62");
    assert_string_equal(fixture_rows(&f, "default", "SELECT * FROM log"), "xb;yb");
    assert_string_equal(fixture_rows(&f, "default", "PRAGMA integrity_check"), "ok");
    fixture_finish(&f);
}

/* Other members have run such entries with an earlier program. */
static void entries_with_statements_do_not_have_them(void **state)
{
    struct fixture f;
    (void)state;
    if (sqlite3_libversion_number() >= 3041000) {
        skip();
    }
    fixture_init_default(&f);
    for (int round = 0; round < 2; round++) {
        assert_reply(fixture_exec(&f, "default", "SELECT concat(1) WHERE 0"), DEBROS_ESQL,
                     "statement 1: no such function: concat");
        assert_reply(fixture_exec(&f, "default", "SELECT string_agg(1, 2)"), DEBROS_ESQL,
                     "statement 1: no such function: string_agg");
        const struct dbr_sql_reply *reply =
            fixture_exec(&f, "default", "SELECT quote(unixepoch('subsec'))");
        assert_string_equal(fixture_result_text(&f, &reply->results[0]), "NULL");
        assert_string_equal(leading_rows(&f, "SELECT concat(1, 2)"), "12");
    }
    fixture_finish(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(results_are_those_of_a_newer_sqlite),
        cmocka_unit_test(empty_texts_get_their_separators),
        cmocka_unit_test(wrong_calls_are_errors),
        cmocka_unit_test(a_schema_may_use_them),
        cmocka_unit_test(entries_with_statements_do_not_have_them),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
