#include "store/leading.h"

/* A statement that is refused, and why, in part. */
static void refused(struct fixture *f, const char *sql, int err, const char *words)
{
    const struct dbr_sql_reply *reply = fixture_exec(f, "default", sql);
    if (reply->status != err || strstr(reply->detail, words) == NULL) {
        fail_msg("%s: %s %s", sql, debros_err_name(reply->status), reply->detail);
    }
}

/* Also behind the connection with which another one has changed places. */
static void assert_others_are_kept_out(struct fixture *f)
{
    struct dbr_fs *fs = f->config.fs;
    struct dbr_file *file = NULL;
    char holder[DBR_FS_HOLDER];
    assert_int_equal(fs->ops->open(fs, &file, "db/default.db", 0), 0);
    assert_int_equal(fs->ops->hold(fs, file, holder), DEBROS_EBUSY);
    fs->ops->close(fs, file);
}

static void the_current_time_gets_into_no_index(void **state)
{
    (void)state;
    static const char *const texts[] = {
        "CREATE INDEX i ON t(datetime('now'))",
        "create unique index i on t(at, date())",
        "CREATE INDEX i ON t(at) WHERE at > datetime('now', '-1 day')",
        "CREATE INDEX i ON t(strftime('%s'))",
        "CREATE INDEX i ON t(CURRENT_DATE)",
        "CREATE TABLE u(a, b AS (a || date('now')) STORED)",
        "ALTER TABLE t ADD COLUMN d AS (julianday('NOW'))"};
    struct fixture f;
    fixture_init_default(&f);
    fixture_must(&f, "default", "CREATE TABLE t(at TEXT, n INTEGER)");
    for (size_t i = 0; i < DBR_COUNT(texts); i++) {
        refused(&f, texts[i], DEBROS_EACCES, "on the current time is not allowed");
    }
    fixture_must(&f, "default", "CREATE INDEX day ON t(date(at))");
    assert_others_are_kept_out(&f);
    refused(&f, "INSERT INTO t(at) VALUES('now')", DEBROS_ESQL, "non-deterministic use");
    fixture_must(
        &f, "default",
        "INSERT INTO t(at) VALUES(datetime('now')), (datetime('now', '+1 day'))");
    fixture_must(&f, "default", "CREATE INDEX month ON t(date(at, 'start of month'))");
    refused(&f, "INSERT INTO t(at) VALUES('now')", DEBROS_ESQL, "CURRENT_TIMESTAMP");
    refused(&f, "INSERT INTO t(at) VALUES(datetime('now', '+1 day'))", DEBROS_ESQL,
            "CURRENT_TIMESTAMP");
    fixture_must(&f, "default",
                 "INSERT INTO t(at) VALUES(datetime(CURRENT_TIMESTAMP, '+1 day'))");
    fixture_must(&f, "default", "DELETE FROM t");
    assert_string_equal(fixture_rows(&f, "default", "PRAGMA integrity_check"), "ok");
    fixture_finish(&f);
}

static void a_leader_knows_a_function_in_quotes(void **state)
{
    (void)state;
    struct fixture f;
    leading_open_newest(&f);
    (void)leading_rows(&f, "CREATE TABLE t(at TEXT)");
    assert_int_equal(leading_exec(&f, "CREATE INDEX i ON t(\"date\"('now'))")->status,
                     DEBROS_EACCES);
    (void)leading_rows(&f, "CREATE INDEX day ON t([date](at))");
    assert_int_equal(leading_exec(&f, "INSERT INTO t VALUES('now')")->status,
                     DEBROS_ESQL);
    (void)leading_rows(&f, "INSERT INTO t VALUES(datetime('now', '+1 day'))");
    fixture_finish(&f);
}

/* The whole transaction has the functions that its last statement needs. */
static void an_index_finds_the_rows_of_its_transaction(void **state)
{
    (void)state;
    const debros_statement list[] = {{.sql = "CREATE TABLE t(at TEXT)"},
                                     {.sql = "INSERT INTO t VALUES('now')"},
                                     {.sql = "CREATE INDEX day ON t(date(at))"}};
    struct fixture f;
    fixture_init_default(&f);
    const struct dbr_sql_reply *reply = fixture_exec_list(&f, "default", list, 3);
    assert_int_equal(reply->status, DEBROS_ESQL);
    assert_int_equal(reply->failed, 3);
    fixture_must(&f, "default", "CREATE TABLE t(at TEXT CHECK (at <= datetime('now')))");
    fixture_must(&f, "default", "INSERT INTO t VALUES('2020-01-01')");
    fixture_finish(&f);
}

static void schemas_have_no_time_zone(void **state)
{
    (void)state;
    static const char *const texts[] = {
        "CREATE TABLE u(at TEXT DEFAULT (datetime('now', 'localtime')))",
        "CREATE TABLE u(at TEXT DEFAULT (strftime('%H', 'now', 'UTC')))",
        "ALTER TABLE t ADD COLUMN a CHECK (date(a, 'utc') > '2020')",
        "CREATE TRIGGER g AFTER INSERT ON t BEGIN UPDATE t SET at = time('now', "
        "'localtime'); END"};
    struct fixture f;
    fixture_init_default(&f);
    fixture_must(&f, "default", "CREATE TABLE t(at TEXT)");
    for (size_t i = 0; i < DBR_COUNT(texts); i++) {
        refused(&f, texts[i], DEBROS_EACCES, "store UTC");
    }
    fixture_must(&f, "default",
                 "CREATE VIEW here AS SELECT datetime(at, 'localtime') FROM t");
    fixture_must(&f, "default", "CREATE TABLE u(at TEXT DEFAULT 'localtime')");
    fixture_finish(&f);
}

/* A cluster of 0.1 has such an index already: it opens, and says what is wrong. */
static void old_rules_stay_for_old_entries(void **state)
{
    (void)state;
    struct fixture f;
    fixture_init_default(&f);
    f.feature_level = DBR_FEATURE_FIRST;
    fixture_must(&f, "default", "CREATE TABLE t(at TEXT)");
    fixture_must(&f, "default", "CREATE INDEX old ON t(datetime('now'))");
    fixture_must(&f, "default", "INSERT INTO t VALUES('x')");
    refused(&f, "VACUUM", DEBROS_EACCES, "VACUUM is not allowed");
    f.feature_level = DBR_FEATURE_KNOWN;
    refused(&f, "INSERT INTO t VALUES('y')", DEBROS_ESQL, "non-deterministic use");
    assert_string_equal(f.job->report.bad_index, "index old of the namespace default");
    fixture_reopen(&f);
    fixture_must(&f, "default", "DROP INDEX old");
    fixture_must(&f, "default", "INSERT INTO t VALUES('y')");
    assert_string_equal(f.job->report.bad_index, "");
    fixture_finish(&f);
}

static void an_entry_of_a_newer_program_stops_the_applier(void **state)
{
    (void)state;
    const debros_statement one = {.sql = "CREATE TABLE t(a)"};
    struct fixture f;
    fixture_init_default(&f);
    struct dbr_sql_transaction t = fixture_transaction(&f, "default", &one, 1);
    assert_int_equal(
        fixture_apply(&f, fixture_entry_by(DBR_FEATURE_KNOWN + 1, f.index + 1, &t, 1)),
        DEBROS_ESTATE);
    assert_non_null(strstr(f.job->detail.text, "newer libdebros"));
    fixture_finish(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_current_time_gets_into_no_index),
        cmocka_unit_test(a_leader_knows_a_function_in_quotes),
        cmocka_unit_test(an_index_finds_the_rows_of_its_transaction),
        cmocka_unit_test(schemas_have_no_time_zone),
        cmocka_unit_test(old_rules_stay_for_old_entries),
        cmocka_unit_test(an_entry_of_a_newer_program_stops_the_applier),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
