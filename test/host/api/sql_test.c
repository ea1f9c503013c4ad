#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include "sample.h"
#include "with_node.h"

static void assert_invalid(debros_sql *req, const char *why)
{
    assert_int_equal(debros_sql_exec(node, req, NULL), DEBROS_EINVAL);
    assert_string_equal(req->base.detail, why);
}

static void arguments_are_checked_before_anything_happens(void **state)
{
    (void)state;
    debros_value value = {.type = (enum debros_value_type)99};
    debros_statement statements[2] = {{.sql = "SELECT 1"}, {.sql = "SELECT 2"}};
    debros_sql req = {.statements = statements};
    assert_invalid(&(debros_sql){.n_statements = 1},
                   "the request has n_statements, but statements is NULL");
    req.n_statements = 250001;
    assert_invalid(&req, "exec takes at most 250,000 statements");
    req.n_statements = 2;
    assert_int_equal(debros_sql_query(node, &req, NULL), DEBROS_EINVAL);
    assert_string_equal(req.base.detail, "a query takes 1 statement");
    statements[1].sql = NULL;
    assert_invalid(&req, "a statement has no SQL");
    statements[1].sql = "SELECT ?";
    statements[1].n_params = 1;
    assert_invalid(&req, "a statement has n_params, but params is NULL");
    statements[1].params = &value;
    assert_invalid(&req, "the type of a parameter is not valid");
    statements[1].n_params = 32767;
    assert_invalid(&req, "a statement has more than 32,766 parameters");
    statements[1].n_params = 1;
    value = (debros_value){.type = DEBROS_BLOB, .as.bytes = {NULL, 1}};
    assert_invalid(&req, "a parameter has a length, but its data is NULL");
    req.n_statements = 1;
    req.level = (enum debros_level)7;
    assert_int_equal(debros_sql_query(node, &req, NULL), DEBROS_EINVAL);
    assert_string_equal(req.base.detail,
                        "the consistency level of the query is not valid");
    req.level = DEBROS_WEAK;
    req.freshness = 100;
    assert_int_equal(debros_sql_query(node, &req, NULL), DEBROS_EINVAL);
    assert_non_null(
        strstr(req.base.detail, "freshness is only for queries with level none"));
    req.freshness = 0;
    char *longest = malloc((16 << 20) + 2);
    memset(longest, ' ', (16 << 20) + 1);
    longest[(16 << 20) + 1] = '\0';
    statements[0].sql = longest;
    assert_invalid(&req, "a statement is longer than 16 MiB");
    free(longest);
}

static void values_of_every_type_go_in_and_come_out(void **state)
{
    (void)state;
    const debros_value in[] = {
        {.type = DEBROS_NULL},
        {.type = DEBROS_INTEGER, .as.integer = INT64_MIN},
        {.type = DEBROS_REAL, .as.real = 0.5},
        {.type = DEBROS_TEXT, .as.bytes = {(const uint8_t *)"text", 4}},
        {.type = DEBROS_BLOB, .as.bytes = {(const uint8_t *)"\0\1", 2}},
    };
    const debros_statement statements[] = {
        {.sql = "CREATE TABLE t (a, b INTEGER, c REAL, d TEXT, e BLOB)"},
        {.sql = "INSERT INTO t VALUES (?, ?, ?, ?, ?)", .params = in, .n_params = 5},
    };
    const debros_statement select = {.sql = "SELECT * FROM t"};
    debros_sql req = {.statements = statements, .n_statements = 2};
    assert_int_equal(debros_sql_exec(node, &req, NULL), 0);
    assert_int_equal(debros_wait(node, &req.base), 0);
    assert_int_equal(req.n_results, 2);
    assert_int_equal(req.results[1].rows_affected, 1);
    assert_true(req.index > 0);
    req.statements = &select;
    req.n_statements = 1;
    assert_int_equal(debros_sql_query(node, &req, NULL), 0);
    assert_int_equal(debros_wait(node, &req.base), 0);
    const debros_result *r = &req.results[0];
    assert_int_equal(r->n_columns, 5);
    assert_int_equal(r->n_rows, 1);
    assert_string_equal(r->columns[3], "d");
    assert_int_equal(r->cells[0].type, DEBROS_NULL);
    assert_true(r->cells[1].as.integer == INT64_MIN);
    assert_true(r->cells[2].as.real == 0.5);
    assert_memory_equal(r->cells[3].as.bytes.data, "text", 4);
    assert_memory_equal(r->cells[4].as.bytes.data, "\0\1", 2);
    debros_release(node, &req.base);
}

/* SQLite's extended codes are written as numbers: programs compare with these. */
static void an_error_has_a_reason(void **state)
{
    (void)state;
    static const struct {
        bool is_query;
        const char *sql;
        int status;
        int reason;
    } cases[] = {
        {false,
         "CREATE TABLE t(a INTEGER PRIMARY KEY, b UNIQUE, c NOT NULL, CHECK(c > 0))", 0,
         0},
        {false, "CREATE TABLE u(a REFERENCES t(a))", 0, 0},
        {false, "INSERT INTO t VALUES(1, 1, 1)", 0, 0},
        {false, "INSERT INTO t VALUES(2, 1, 1)", DEBROS_ESQL, 2067},
        {false, "INSERT INTO t VALUES(1, 2, 1)", DEBROS_ESQL, 1555},
        {false, "INSERT INTO t VALUES(2, 2, NULL)", DEBROS_ESQL, 1299},
        {false, "INSERT INTO t VALUES(2, 2, 0)", DEBROS_ESQL, 275},
        {false, "INSERT INTO u VALUES(5)", DEBROS_ESQL, 787},
        {false, "INSERT INTO none VALUES(5)", DEBROS_ESQL, 1},
        {true, "SELECT * FROM none", DEBROS_ESQL, 1},
        {true, "DELETE FROM t", DEBROS_EINVAL, DEBROS_REASON_STATEMENT_WRITES},
        {true, "SELECT ?", DEBROS_EINVAL, DEBROS_REASON_PARAMETER_COUNT},
        {true, "SELECT 1; SELECT 2", DEBROS_EINVAL, DEBROS_REASON_STATEMENT_COUNT},
        {false, "-- nothing", DEBROS_EINVAL, DEBROS_REASON_STATEMENT_COUNT},
        {false, "ATTACH 'x' AS x", DEBROS_EACCES, 23},
        {true, "SELECT count(*) FROM t", 0, 0},
    };
    debros_statement statement = {0};
    debros_sql req = {.statements = &statement, .n_statements = 1};
    for (size_t i = 0; i < DBR_COUNT(cases); i++) {
        statement.sql = cases[i].sql;
        int status = cases[i].is_query ? debros_sql_query_now(node, &req)
                                       : debros_sql_exec_now(node, &req);
        if (status != cases[i].status || debros_reason(&req.base) != cases[i].reason) {
            fail_msg("%s: %d, %d: %s", cases[i].sql, status, debros_reason(&req.base),
                     req.base.detail);
        }
        debros_release(node, &req.base);
        assert_int_equal(debros_reason(&req.base), cases[i].reason);
    }
    req.ns = "none";
    assert_int_equal(debros_sql_query_now(node, &req), DEBROS_ENOTFOUND);
    assert_int_equal(debros_reason(&req.base), DEBROS_REASON_NO_SUCH_NAMESPACE);
    req.n_statements = 0; /* refused at once */
    assert_int_equal(debros_sql_query_now(node, &req), DEBROS_EINVAL);
    assert_int_equal(debros_reason(&req.base), 0);
    debros_release(node, &req.base);
}

static void one_call_waits_for_the_answer(void **state)
{
    (void)state;
    const debros_statement make = {.sql = "CREATE TABLE t AS SELECT 5 AS a"};
    const debros_statement look = {.sql = "SELECT a FROM t"};
    const debros_statement endless = {
        .sql = "WITH RECURSIVE c(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM c) SELECT "
               "count(*) FROM c"};
    debros_sql req = {.statements = &make, .n_statements = 1};
    assert_int_equal(debros_sql_exec_now(node, &req), 0);
    debros_release(node, &req.base);
    assert_int_equal(debros_sql_exec_now(node, &req), DEBROS_ESQL);
    assert_non_null(strstr(req.base.detail, "already exists"));
    debros_release(node, &req.base);
    req.statements = &look;
    assert_int_equal(debros_sql_query_now(node, &req), 0);
    assert_int_equal(req.results[0].cells[0].as.integer, 5);
    debros_release(node, &req.base);
    req.statements = &endless;
    req.base.timeout = 50;
    assert_int_equal(debros_sql_query_now(node, &req), DEBROS_ETIMEDOUT);
    debros_release(node, &req.base);
}

static void ask_inside(debros_sql *outer, int status)
{
    const debros_statement look = {.sql = "SELECT 1"};
    debros_sql req = {.statements = &look, .n_statements = 1};
    assert_int_equal(status, 0);
    assert_int_equal(debros_sql_query_now(node, &req), DEBROS_ESTATE);
    assert_non_null(strstr(req.base.detail, "a callback cannot wait"));
    ++*(int *)outer->base.data;
}

static void no_callback_waits_for_itself(void **state)
{
    (void)state;
    int n = 0;
    const debros_statement look = {.sql = "SELECT 1"};
    debros_sql req = {.base.data = &n, .statements = &look, .n_statements = 1};
    assert_int_equal(debros_sql_query(node, &req, ask_inside), 0);
    harness_dispatch_until(node, &n, 1);
    assert_int_equal(debros_sql_query_now(node, &req), 0); /* it has left the callback */
    debros_release(node, &req.base);
}

static void a_read_waits_for_the_write_that_it_names(void **state)
{
    (void)state;
    const debros_statement look = {.sql = "SELECT count(*) FROM sqlite_schema WHERE "
                                          "name = 't'"};
    const debros_statement make = {.sql = "CREATE TABLE t(a)"};
    debros_sql write = {.statements = &make, .n_statements = 1};
    assert_int_equal(debros_sql_exec_now(node, &write), 0);
    for (int level = DEBROS_LINEARIZABLE; level <= (int)DEBROS_AUTO; level++) {
        debros_sql read = {.base.min_index = write.index,
                           .statements = &look,
                           .n_statements = 1,
                           .level = (enum debros_level)level};
        assert_int_equal(debros_sql_query_now(node, &read), 0);
        assert_true(read.index >= write.index);
        assert_int_equal(read.results[0].cells[0].as.integer, 1);
        debros_release(node, &read.base);
        read.base.min_index = write.index + 1000;
        read.base.timeout = 50;
        assert_int_equal(debros_sql_query_now(node, &read), DEBROS_ETIMEDOUT);
        assert_non_null(strstr(read.base.detail, "waits for entry"));
        debros_release(node, &read.base);
    }
    debros_release(node, &write.base);
}

static void a_rejected_statement_is_named(void **state)
{
    (void)state;
    const debros_statement statements[] = {{.sql = "CREATE TABLE t (a)"},
                                           {.sql = "INSERT INTO missing VALUES (1)"}};
    debros_sql req = {.statements = statements, .n_statements = 2};
    assert_int_equal(debros_sql_exec(node, &req, NULL), 0);
    assert_int_equal(debros_wait(node, &req.base), DEBROS_ESQL);
    assert_int_equal(req.failed, 2);
    assert_non_null(req.base.detail);
    assert_non_null(strstr(req.base.detail, "no such table"));
    assert_int_equal(harness_exec(node, "CREATE TABLE t (a)"), 0); /* nothing of it ran */
    debros_release(node, &req.base);
}

static const char *text_of(const debros_value *value, char *out, size_t size)
{
    (void)snprintf(out, size, "%.*s", (int)value->as.bytes.len,
                   (const char *)value->as.bytes.data);
    return out;
}

/* The columns are documented in debros.h. A view whose table is gone does no harm. */
static void a_schema_is_told_in_rows(void **state)
{
    (void)state;
    static const char *const names[] = {"table", "kind",      "name",
                                        "type",  "not_null",  "default",
                                        "key",   "refers_to", "sql"};
    static const char *const kinds[] = {"table", "column",  "column",
                                        "index", "trigger", "view"};
    char text[128];
    const debros_statement make[] = {
        {.sql = "CREATE TABLE parent (id INTEGER PRIMARY KEY)"},
        {.sql = "CREATE TABLE s (a INTEGER PRIMARY KEY, b TEXT NOT NULL DEFAULT 'x' "
                "REFERENCES parent(id))"},
        {.sql = "CREATE UNIQUE INDEX s_b ON s (b, a)"},
        {.sql = "CREATE TRIGGER s_t AFTER DELETE ON s BEGIN SELECT 1; END"},
        {.sql = "CREATE VIEW s_v AS SELECT * FROM parent"},
        {.sql = "DROP TABLE parent"}};
    debros_sql req = {.statements = make, .n_statements = 6};
    assert_int_equal(debros_sql_exec(node, &req, NULL), 0);
    assert_int_equal(debros_wait(node, &req.base), 0);
    assert_int_equal(debros_sql_schema(node, &req, NULL), 0);
    assert_int_equal(debros_wait(node, &req.base), 0);
    const debros_result *r = &req.results[0];
    assert_true(r->n_columns >= 9);
    for (size_t i = 0; i < 9; i++) {
        assert_string_equal(r->columns[i], names[i]);
    }
    size_t first = 0;
    while (strcmp(text_of(&r->cells[first * r->n_columns], text, sizeof text), "s")) {
        first++;
        assert_true(first < r->n_rows);
    }
    for (size_t i = 0; i < 6; i++) {
        const debros_value *row = &r->cells[(first + i) * r->n_columns];
        assert_string_equal(text_of(&row[1], text, sizeof text), kinds[i]);
    }
    const debros_value *b = &r->cells[(first + 2) * r->n_columns];
    assert_string_equal(text_of(&b[3], text, sizeof text), "TEXT");
    assert_int_equal(b[4].as.integer, 1);
    assert_string_equal(text_of(&b[5], text, sizeof text), "'x'");
    assert_int_equal(b[6].as.integer, 0);
    assert_string_equal(text_of(&b[7], text, sizeof text), "parent(id)");
    assert_int_equal(b[8].type, DEBROS_NULL);
    assert_string_equal(text_of(&b[r->n_columns + 7], text, sizeof text), "b, a");
    debros_release(node, &req.base);
}

static void an_unknown_namespace_is_not_found(void **state)
{
    (void)state;
    const debros_statement select = {.sql = "SELECT 1"};
    debros_sql req = {.ns = "nothing", .statements = &select, .n_statements = 1};
    assert_int_equal(debros_sql_query(node, &req, NULL), 0);
    assert_int_equal(debros_wait(node, &req.base), DEBROS_ENOTFOUND);
    assert_int_equal(debros_sql_exec(node, &req, NULL), 0);
    assert_int_equal(debros_wait(node, &req.base), DEBROS_ENOTFOUND);
    debros_release(node, &req.base);
}

static void on_done(debros_sql *req, int status)
{
    int *n = req->base.data;
    assert_true(status == 0 || status == DEBROS_ECANCELED);
    ++*n;
}

static void cancel_still_calls_back(void **state)
{
    (void)state;
    const debros_statement select = {.sql = "SELECT 1"};
    debros_sql reqs[20] = {0};
    int n = 0;
    for (int i = 0; i < 20; i++) {
        reqs[i].base.data = &n;
        reqs[i].statements = &select;
        reqs[i].n_statements = 1;
        assert_int_equal(debros_sql_query(node, &reqs[i], on_done), 0);
        debros_cancel(node, &reqs[i].base);
        debros_cancel(node, &reqs[i].base);
    }
    harness_dispatch_until(node, &n, 20);
    for (int i = 0; i < 20; i++) {
        debros_cancel(node, &reqs[i].base);
    }
}

static void on_late(debros_sql *req, int status)
{
    assert_int_equal(status, DEBROS_ETIMEDOUT);
    ++*(int *)req->base.data;
}

/* The node thread answers short queries itself. One that has become long must not keep it
 * from the others. */
static void a_query_that_grows_does_not_stop_the_node(void **state)
{
    (void)state;
    static const char wide[] = "SELECT count(*) FROM t AS a, t AS b, t AS c, t AS d";
    assert_int_equal(harness_exec(node, "CREATE TABLE t (i INTEGER PRIMARY KEY)"), 0);
    for (int i = 0; i < 20; i++) { /* until it is known that it and all are short */
        assert_int_equal(harness_count(node, wide), 0);
    }
    assert_int_equal(
        harness_exec(node, "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1"
                           " FROM n LIMIT 10000) INSERT INTO t SELECT i FROM n"),
        0);
    int n = 0;
    const debros_statement endless = {.sql = wide};
    debros_sql req = {
        .base = {.timeout = 4000, .data = &n}, .statements = &endless, .n_statements = 1};
    assert_int_equal(debros_sql_query(node, &req, on_late), 0);
    harness_sleep_ms(100); /* it is tried alone */
    assert_int_equal(harness_count(node, "SELECT count(*) FROM t"), 10000);
    assert_int_equal(harness_exec(node, "INSERT INTO t VALUES (0)"), 0);
    assert_int_equal(n, 0);
    harness_dispatch_until(node, &n, 1);
}

#define READERS 2 /* long reads of one namespace that run at a time */

/* So many reads, none of which would ever end by itself. */
static void begin_endless(debros_sql reqs[READERS])
{
    static const debros_statement endless = {
        .sql = "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n) "
               "SELECT count(*) FROM n"};
    for (size_t i = 0; i < READERS; i++) {
        reqs[i] = (debros_sql){.statements = &endless, .n_statements = 1};
        reqs[i].base.timeout = 60000;
        assert_int_equal(debros_sql_query(node, &reqs[i], NULL), 0);
    }
    harness_sleep_ms(50); /* they run */
}

static int64_t now_ms(void)
{
    struct timespec t;
    clock_gettime(CLOCK_MONOTONIC, &t);
    return t.tv_sec * INT64_C(1000) + t.tv_nsec / 1000000;
}

static void canceled_reads_make_room_for_others(void **state)
{
    (void)state;
    debros_sql reqs[READERS];
    begin_endless(reqs);
    int64_t began = now_ms();
    for (size_t i = 0; i < READERS; i++) {
        debros_cancel(node, &reqs[i].base);
        assert_int_equal(debros_wait(node, &reqs[i].base), DEBROS_ECANCELED);
    }
    assert_int_equal(harness_count(node, "SELECT 7"), 7);
    assert_true(now_ms() - began < 10000);
}

static void long_reads_do_not_delay_a_stop(void **state)
{
    (void)state;
    debros_sql reqs[READERS];
    begin_endless(reqs);
    int64_t began = now_ms();
    assert_int_equal(harness_stop(node), 0);
    assert_true(now_ms() - began < 10000);
    for (size_t i = 0; i < READERS; i++) {
        assert_int_equal(debros_wait(node, &reqs[i].base), DEBROS_ECANCELED);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(arguments_are_checked_before_anything_happens,
                                        set_up, tear_down),
        cmocka_unit_test_setup_teardown(values_of_every_type_go_in_and_come_out, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(an_error_has_a_reason, set_up, tear_down),
        cmocka_unit_test_setup_teardown(one_call_waits_for_the_answer, set_up, tear_down),
        cmocka_unit_test_setup_teardown(no_callback_waits_for_itself, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_read_waits_for_the_write_that_it_names, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(a_rejected_statement_is_named, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_schema_is_told_in_rows, set_up, tear_down),
        cmocka_unit_test_setup_teardown(an_unknown_namespace_is_not_found, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(cancel_still_calls_back, set_up, tear_down),
        TEST_THREAD_SOAK(cmocka_unit_test_setup_teardown(
            a_query_that_grows_does_not_stop_the_node, set_up, tear_down)),
        cmocka_unit_test_setup_teardown(canceled_reads_make_room_for_others, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(long_reads_do_not_delay_a_stop, set_up,
                                        tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
