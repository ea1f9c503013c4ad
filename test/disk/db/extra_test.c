#include "db/functions/extra.h"

#include "answers.h"

static void results_are_those_of_django(void **state)
{
    static const struct answer answers[] = {
        {"reverse('aé€😀')", "'😀€éa'"},
        {"reverse('')", "''"},
        {"reverse(NULL)", "NULL"},
        {"reverse(120)", "'021'"},
        {"reverse(x'c3a900')", "X'00A9C3'"},
        {"reverse(x'')", "X''"},
        {"hex(reverse('a' || char(0) || 'b'))", "'620061'"},
        {"hex(reverse(CAST(x'8061e282' AS TEXT)))", "'E2826180'"},
        {"md5('')", "'d41d8cd98f00b204e9800998ecf8427e'"},
        {"md5(x'')", "'d41d8cd98f00b204e9800998ecf8427e'"},
        {"md5(NULL)", "NULL"},
        {"md5(12) = md5(x'3132')", "1"},
        {"substr(sha1('é'), -12)", "'25891ff5073d'"},
        {"substr(sha224('é'), -12)", "'1c22cb33ae66'"},
        {"substr(sha256('é'), -12)", "'3f6e2ba69c4c'"},
        {"substr(sha384('é'), -12)", "'a97c11160a26'"},
        {"substr(sha512('é'), -12)", "'0ecd88526a2c'"},
    };
    (void)state;
    assert_answers("SELECT quote(", ")", answers, DBR_COUNT(answers));
}

static const char *const schema[] = {
    "CREATE TABLE u(a CHECK (a REGEXP '^[a-z]+$'))",
    "ALTER TABLE u ADD b AS (\"reverse\" (a))", "CREATE UNIQUE INDEX i ON u(md5(a))",
    "CREATE VIEW v AS SELECT b, SHA1(a) FROM u",
    "CREATE TRIGGER g AFTER INSERT ON u BEGIN SELECT regexp('a', new.a); END"};

static void a_schema_may_use_them(void **state)
{
    struct fixture f;
    (void)state;
    leading_open_newest(&f);
    for (size_t i = 0; i < DBR_COUNT(schema); i++) {
        (void)leading_rows(&f, schema[i]);
        fixture_reopen(&f);
    }
    (void)leading_rows(&f, "INSERT INTO u VALUES('ab')");
    (void)leading_rows(&f, "VACUUM");
    assert_int_equal(leading_exec(&f, "INSERT INTO u VALUES('ab')")->reason,
                     SQLITE_CONSTRAINT_UNIQUE);
    assert_int_equal(leading_exec(&f, "INSERT INTO u VALUES('a1')")->reason,
                     SQLITE_CONSTRAINT_CHECK);
    assert_string_equal(fixture_rows(&f, "default", "SELECT b FROM v"), "ba");
    assert_string_equal(fixture_rows(&f, "default", "PRAGMA integrity_check"), "ok");
    fixture_finish(&f);
}

static void beside_an_earlier_version_only_statements_may(void **state)
{
    static const char *const allowed[] = {
        "CREATE TABLE md5(regexp TEXT PRIMARY KEY, reverse)",
        "CREATE TABLE IF NOT EXISTS main.sha1(a REFERENCES md5(regexp) DEFAULT 'md5(')",
        "CREATE INDEX reverse ON md5(reverse)", "INSERT INTO md5 VALUES(md5('a'), 1)"};
    struct fixture f;
    (void)state;
    leading_open_newest(&f);
    f.feature_level = DBR_FEATURE_ROLES;
    for (size_t i = 0; i < DBR_COUNT(schema); i++) {
        const struct dbr_sql_reply *reply = leading_exec(&f, schema[i]);
        assert_int_equal(reply->status, DEBROS_EACCES);
        assert_non_null(strstr(reply->detail, "must run libdebros 0.8"));
    }
    for (size_t i = 0; i < DBR_COUNT(allowed); i++) {
        (void)leading_rows(&f, allowed[i]);
    }
    fixture_finish(&f);
}

/* Other members have run such entries with an earlier program. */
static void entries_with_statements_do_not_have_them(void **state)
{
    static const char *const calls[] = {"SELECT md5(1)", "SELECT 1 REGEXP 1",
                                        "SELECT var_pop(1)"};
    struct fixture f;
    (void)state;
    fixture_init_default(&f);
    for (size_t i = 0; i < 2 * DBR_COUNT(calls); i++) {
        const char *call = calls[i / 2];
        assert_non_null(
            strstr(fixture_exec(&f, "default", call)->detail, "no such function"));
        (void)leading_rows(&f, call);
    }
    fixture_finish(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(results_are_those_of_django),
        cmocka_unit_test(a_schema_may_use_them),
        cmocka_unit_test(beside_an_earlier_version_only_statements_may),
        cmocka_unit_test(entries_with_statements_do_not_have_them),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
