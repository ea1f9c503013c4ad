#include <stdio.h>
#include <stdlib.h>

#include "with_client.h"

#define OK(call) assert_int_equal(call, 0)

static debros_tx tx; /* 0: none */

static int up(void **state)
{
    return set_up(state) ||
           harness_exec(node, "CREATE TABLE t(k INTEGER PRIMARY KEY, v TEXT)") ||
           harness_exec(node, "INSERT INTO t VALUES(1, 'a')");
}

static int call(debros_sql *req, bool describes)
{
    int err =
        tx != 0 ? debros_tx_run(client, tx, describes ? DEBROS_TX_DESCRIBE : 0, req, NULL)
        : describes ? debros_sql_describe(client, req, NULL)
                    : debros_sql_run(client, req, NULL);
    return err != 0 ? err : debros_wait(client, &req->base);
}

static int status_of(const char *sql, bool describes)
{
    debros_sql req = {.statements = &(debros_statement){sql}, .n_statements = 1};
    int err = call(&req, describes);
    debros_release(client, &req.base);
    return err;
}

static void begin(unsigned flags)
{
    debros_sql req = {0};
    OK(debros_tx_begin(client, &tx, flags, &req, NULL));
    OK(debros_wait(client, &req.base));
    debros_release(client, &req.base);
}

static void end(bool commits)
{
    debros_sql req = {0};
    OK((commits ? debros_tx_commit : debros_tx_rollback)(client, tx, &req, NULL));
    OK(debros_wait(client, &req.base));
    debros_release(client, &req.base);
    tx = 0;
}

#define TEXT_SIZE 512
#define APPEND(text, ...)                                                                \
    (void)snprintf((text) + strlen(text), TEXT_SIZE - strlen(text), __VA_ARGS__)

static void print_columns(char *text, const debros_result *result)
{
    for (size_t i = 0; i < result->n_columns; i++) {
        APPEND(text, "%s:%s ", result->columns[i], result->types[i]);
    }
}

/* `wanted` has the columns, the parameters, and r or w, with e for EXPLAIN. */
static void check(const char *sql, const char *wanted)
{
    char text[TEXT_SIZE] = "";
    debros_sql req = {.statements = &(debros_statement){sql}, .n_statements = 1};
    if (call(&req, true) != 0) {
        fail_msg("%s: %s", sql, req.base.detail);
    }
    assert_int_equal(req.n_results, 3);
    print_columns(text, req.results);
    APPEND(text, "| ");
    for (size_t i = 0; i < req.results[1].n_rows; i++) {
        const debros_value *name = &req.results[1].cells[i];
        bool has_name = name->type == DEBROS_TEXT;
        APPEND(text, "%.*s ", has_name ? (int)name->as.bytes.len : 1,
               has_name ? (const char *)name->as.bytes.data : "-");
    }
    const debros_value *kind = req.results[2].cells;
    APPEND(text, "| %s%s", kind[0].as.integer ? "r" : "w", kind[1].as.integer ? "e" : "");
    debros_release(client, &req.base);
    if (strcmp(text, wanted) != 0) {
        fail_msg("%s: %s", sql, text);
    }
}

static void check_as_run(const char *sql)
{
    char texts[2][TEXT_SIZE] = {"", ""};
    for (int i = 0; i < 2; i++) {
        debros_sql req = {.statements = &(debros_statement){sql}, .n_statements = 1};
        if (call(&req, i == 0) != 0) {
            fail_msg("%s: %s", sql, req.base.detail);
        }
        print_columns(texts[i], req.results);
        debros_release(client, &req.base);
    }
    assert_string_equal(texts[0], texts[1]);
}

/* A reader answers, or the trial of a transaction that has changed the schema. */
static void in_both_places(void (*test)(void))
{
    test();
    begin(DEBROS_TX_DEFERRED);
    OK(status_of("CREATE TABLE own(x)", false));
    test();
    assert_true(debros_tx_is_open(client, tx));
    end(false);
}

static void check_statements(void)
{
    static const char *const nothing[] = {"BEGIN",
                                          "COMMIT",
                                          "END",
                                          "ROLLBACK",
                                          "SAVEPOINT s",
                                          "RELEASE s",
                                          "ROLLBACK TO s",
                                          "PRAGMA foreign_keys = OFF",
                                          "PRAGMA query_only = 0",
                                          "PRAGMA case_sensitive_like = 1"};
    static const char *const writes[] = {"BEGIN IMMEDIATE",
                                         "VACUUM",
                                         "DROP TABLE t",
                                         "DROP INDEX IF EXISTS none",
                                         "ALTER TABLE t ADD w",
                                         "CREATE TEMP TABLE u(x)",
                                         "CREATE VIRTUAL TABLE u USING fts5(x)",
                                         "PRAGMA user_version = 5"};
    check("SELECT k, v AS w, k + 1 FROM t;", "k:INTEGER w:TEXT k + 1: | | r");
    check("DELETE FROM t WHERE k IN (?, :a, ?2, @b, $c, ?6)", "| - :a @b $c - ?6 | w");
    check("EXPLAIN QUERY PLAN DELETE FROM t", "id: parent: notused: detail: | | re");
    for (size_t i = 0; i < sizeof(nothing) / sizeof(*nothing); i++) {
        check(nothing[i], "| | r");
    }
    for (size_t i = 0; i < sizeof(writes) / sizeof(*writes); i++) {
        check(writes[i], "| | w");
    }
    debros_sql req = {.statements = &(debros_statement){"SELECT count(*) FROM t, "
                                                        "pragma_foreign_keys f, "
                                                        "pragma_user_version u WHERE v "
                                                        "LIKE 'A' AND f.foreign_keys AND "
                                                        "u.user_version = 0"},
                      .n_statements = 1};
    OK(call(&req, false));
    assert_int_equal(req.results->cells->as.integer, 1);
    debros_release(client, &req.base);
    assert_int_equal(status_of("SELECT * FROM u", false), DEBROS_ESQL);
}

static void it_describes_and_runs_nothing(void **state)
{
    (void)state;
    in_both_places(check_statements);
    assert_int_equal(status_of("SAVEPOINT s", false), DEBROS_EACCES);
}

static void check_names(void)
{
    check_as_run("SELECT *, (SELECT count(*) FROM sqlite_master) FROM sqlite_schema");
    check_as_run("SELECT * FROM pragma_table_list");
    check_as_run(DEBROS_STRICT_NAMES "SELECT \"v\", \"k\" + 1 FROM t");
    check_as_run("UPDATE t SET v = v RETURNING *, k + 1");
    check_as_run("EXPLAIN SELECT 1");
    check_as_run("PRAGMA journal_mode");
    check_as_run("PRAGMA busy_timeout = 5");
    check_as_run("PRAGMA table_info(t)");
    if (tx != 0) {
        OK(status_of("PRAGMA case_sensitive_like = ON", false));
    }
    check_as_run("SELECT v LIKE 'a' FROM t");
}

static void columns_have_the_names_that_running_gives(void **state)
{
    (void)state;
    in_both_places(check_names);
}

static void check_refusals(void)
{
    static const char *const forbidden[] = {"SELECT * FROM _debros_meta",
                                            "ATTACH 'x' AS x",
                                            "VACUUM INTO 'x'",
                                            "PRAGMA writable_schema = 1",
                                            "PRAGMA hard_heap_limit = 1",
                                            "CREATE TABLE _debros_x(x)"};
    for (size_t i = 0; i < sizeof(forbidden) / sizeof(*forbidden); i++) {
        assert_int_equal(status_of(forbidden[i], true), DEBROS_EACCES);
    }
    assert_int_equal(status_of("SELECT 1; SELECT 2", true), DEBROS_EINVAL);
    assert_int_equal(status_of("-- nothing", true), DEBROS_EINVAL);
    assert_int_equal(status_of(NULL, true), DEBROS_EINVAL);
    assert_int_equal(status_of("@describe", true), DEBROS_ESQL);
    assert_int_equal(status_of(DEBROS_STRICT_NAMES "SELECT \"w\" FROM t", true),
                     DEBROS_ESQL);
    assert_int_equal(status_of("SELECT ?32767", true), DEBROS_ESQL);
    debros_sql req = {.statements = &(debros_statement){"SELECT ?32766", NULL, 7},
                      .n_statements = 1};
    OK(call(&req, true));
    assert_int_equal(req.results[1].n_rows, 32766);
    debros_release(client, &req.base);
}

static void what_cannot_run_is_refused(void **state)
{
    (void)state;
    in_both_places(check_refusals);
}

static void a_transaction_describes_the_schema_that_it_sees(void **state)
{
    (void)state;
    OK(harness_exec(node, "CREATE TABLE a(x)"));
    check("SELECT * FROM a", "x: | | r");
    begin(DEBROS_TX_READ_ONLY);
    OK(status_of("SELECT 1", false));
    OK(harness_exec(node, "ALTER TABLE a ADD y"));
    check("SELECT * FROM a", "x: | | r");
    check("DELETE FROM a", "| | w");
    end(true);
    begin(0);
    check("SELECT * FROM a", "x: y: | | r");
    OK(status_of("CREATE TEMP TABLE a(z REAL)", false));
    check("SELECT * FROM a", "z:REAL | | r");
    check("SELECT * FROM main.a", "x: y: | | r");
    OK(harness_exec(node, "ALTER TABLE a DROP y"));
    check("SELECT * FROM main.a", "x: | | r");
    end(true);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(it_describes_and_runs_nothing),
        cmocka_unit_test(columns_have_the_names_that_running_gives),
        cmocka_unit_test(what_cannot_run_is_refused),
        cmocka_unit_test(a_transaction_describes_the_schema_that_it_sees),
    };
    return cmocka_run_group_tests(tests, up, tear_down);
}
