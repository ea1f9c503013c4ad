#include <sqlite3.h>
#include <string.h>

#include "base/check.h"
#include "with_client.h"

#define SCHEMA "CREATE TABLE t(n)"

static const char *const reads[] = {
    "SELECT 'INSERT'",
    "/* DELETE */ -- DROP\n values (1)",
    "WITH replace AS (SELECT 1) SELECT * FROM replace",
    "WITH a(n) AS (SELECT ')'), replace(n) AS (SELECT 2) SELECT * FROM a, replace",
    "WITH a AS (SELECT 1) SELECT count(*) replace FROM a",
    "PRAGMA user_version",
    "PRAGMA main.user_version /* = 1 */",
    "PRAGMA table_info(t)",
    "PRAGMA table_info = user_version",
};

static const char *const writes[] = {
    "; /* SELECT */ insert into t VALUES (1) RETURNING n",
    ("WITH RECURSIVE a(n) AS (SELECT (1)), b AS (SELECT '(') INSERT INTO t SELECT n "
     "FROM a"),
    "REPLACE INTO t VALUES (2)",
    "UPDATE t SET n = 3",
    "DELETE FROM t",
    "CREATE INDEX i ON t(n)",
    "ALTER TABLE t ADD m",
    "ANALYZE",
    "VACUUM",
    "PRAGMA user_version = 7",
    "pragma main.\"application_id\"(7)",
    "DROP TABLE t",
};

static void assert_agrees(sqlite3 *db, const char *sql)
{
    sqlite3_stmt *stmt;
    assert_int_equal(sqlite3_prepare_v2(db, sql, -1, &stmt, NULL), SQLITE_OK);
    if (debros_sql_is_write(sql) != !sqlite3_stmt_readonly(stmt)) {
        fail_msg("SQLite does not agree: %s", sql);
    }
    sqlite3_finalize(stmt);
}

static void sqlite_agrees_about_reads_and_writes(void **state)
{
    (void)state;
    sqlite3 *db;
    assert_int_equal(sqlite3_open(":memory:", &db), SQLITE_OK);
    assert_int_equal(sqlite3_exec(db, SCHEMA, NULL, NULL, NULL), SQLITE_OK);
    for (size_t i = 0; i < DBR_COUNT(reads); i++) {
        assert_agrees(db, reads[i]);
    }
    for (size_t i = 0; i < DBR_COUNT(writes); i++) {
        assert_agrees(db, writes[i]);
    }
    assert_agrees(db, "WITH a AS (SELECT $x(')) SELECT '))DELETE'");
    assert_agrees(db, "WITH a AS (SELECT :x(')) SELECT '))DELETE'");
    assert_agrees(db, "WITH a AS (SELECT $x IN (1), :y IN (2)) DELETE FROM t");
    sqlite3_close(db);
    const char *const broken[] = {NULL,     "",          "WITH", "WITH )(",
                                  "WITH :", "PRAGMA a.", "'"};
    for (size_t i = 0; i < DBR_COUNT(broken); i++) {
        assert_false(debros_sql_is_write(broken[i]));
    }
}

static void run(debros_node *by, debros_statement statement, int status)
{
    debros_sql req = {.statements = &statement, .n_statements = 1};
    assert_int_equal(debros_sql_run(by, &req, NULL), 0);
    if (debros_wait(by, &req.base) != status) {
        fail_msg("%s: %s", statement.sql, req.base.detail);
    }
    debros_release(by, &req.base);
}

/* Only a query has a consistency level, so an invalid one shows how it was sent. */
static bool is_sent_as_query(const char *sql)
{
    debros_statement statement = {.sql = sql};
    debros_sql req = {.statements = &statement, .n_statements = 1, .freshness = 1};
    if (debros_sql_run(client, &req, NULL) == DEBROS_EINVAL) {
        return true;
    }
    assert_int_equal(debros_wait(client, &req.base), 0);
    debros_release(client, &req.base);
    return false;
}

static void reads_and_writes_each_take_one_request(void **state)
{
    (void)state;
    run(client, (debros_statement){.sql = SCHEMA}, 0);
    for (size_t i = 0; i < DBR_COUNT(reads); i++) {
        assert_true(is_sent_as_query(reads[i]));
        run(client, (debros_statement){.sql = reads[i]}, 0);
    }
    for (size_t i = 0; i < DBR_COUNT(writes); i++) {
        assert_false(is_sent_as_query(writes[i]));
    }
    assert_int_equal(harness_count(client, "PRAGMA user_version"), 7);
}

static void a_write_that_only_sqlite_recognizes_is_applied_once(void **state)
{
    (void)state;
    debros_value value = {.type = DEBROS_INTEGER, .as.integer = 1};
    debros_statement hidden = {"WITH a AS (SELECT $x(y)) INSERT INTO u SELECT * FROM a",
                               &value, 1};
    assert_false(debros_sql_is_write(hidden.sql));
    run(client, hidden, DEBROS_ESQL);
    assert_int_equal(harness_exec(node, "CREATE TABLE u(n UNIQUE)"), 0);
    run(client, hidden, 0);
    run(client, hidden, DEBROS_ESQL);
    value.as.integer = 2;
    run(node, hidden, 0);
    assert_int_equal(harness_count(node, "SELECT sum(n) FROM u"), 3);
}

static void assert_plan(const char *sql, const char *word)
{
    debros_statement statement = {.sql = sql};
    debros_sql req = {.statements = &statement, .n_statements = 1};
    assert_int_equal(debros_sql_query_now(client, &req), 0);
    debros_bytes plan = req.results[0].cells[3].as.bytes;
    assert_true(plan.len >= strlen(word));
    assert_memory_equal(plan.data, word, strlen(word));
    debros_release(client, &req.base);
}

static void explain_is_a_read_that_sees_a_new_index(void **state)
{
    (void)state;
    const char *sql = "EXPLAIN QUERY PLAN DELETE FROM p WHERE n = 1";
    assert_true(is_sent_as_query(sql));
    assert_int_equal(harness_exec(node, "CREATE TABLE p(n)"), 0);
    assert_plan(sql, "SCAN");
    assert_int_equal(harness_exec(node, "CREATE INDEX p_n ON p(n)"), 0);
    assert_plan(sql, "SEARCH");
}

static void run_takes_one_statement(void **state)
{
    (void)state;
    debros_statement two[2] = {{.sql = NULL}, {.sql = "SELECT 1"}};
    for (size_t n = 0; n <= DBR_COUNT(two); n++) {
        debros_sql req = {.statements = two, .n_statements = n};
        assert_int_equal(debros_sql_run(client, &req, NULL), DEBROS_EINVAL);
    }
    run(client, (debros_statement){.sql = "SELECT 1; CREATE TABLE v(n)"}, DEBROS_EINVAL);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(sqlite_agrees_about_reads_and_writes),
        cmocka_unit_test(reads_and_writes_each_take_one_request),
        cmocka_unit_test(a_write_that_only_sqlite_recognizes_is_applied_once),
        cmocka_unit_test(explain_is_a_read_that_sees_a_new_index),
        cmocka_unit_test(run_takes_one_statement),
    };
    return cmocka_run_group_tests(tests, set_up, tear_down);
}
