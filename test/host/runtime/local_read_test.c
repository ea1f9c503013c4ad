#include <poll.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>

#include "api/with_node.h"

#define READERS 4

static int exec(const char *ns, const char *text)
{
    const debros_statement statement = {.sql = text};
    debros_sql req = {.ns = ns, .statements = &statement, .n_statements = 1};
    int err = debros_sql_exec_now(node, &req);
    debros_release(node, &req.base);
    return err;
}

/* True: the answer was there when debros_sql_query() returned. */
static bool ask(debros_sql *req, const char *text)
{
    const debros_statement statement = {.sql = text};
    *req = (debros_sql){
        .statements = &statement, .n_statements = 1, .level = DEBROS_NONE};
    assert_int_equal(debros_sql_query(node, req, NULL), 0);
    bool is_there = req->n_results > 0;
    assert_int_equal(debros_wait(node, &req->base), 0);
    return is_there;
}

static int64_t number(const debros_sql *req)
{
    return req->results[0].cells[0].as.integer;
}

static void a_short_read_is_answered_at_once(void **state)
{
    (void)state;
    debros_sql req;
    int n = 0;
    assert_int_equal(exec(NULL, "CREATE TABLE t(a)"), 0);
    assert_int_equal(exec(NULL, "INSERT INTO t VALUES (7)"), 0);
    while (!ask(&req, "SELECT a FROM t") && n++ < 1000) { /* its connection opens */
        debros_release(node, &req.base);
        (void)poll(NULL, 0, 1);
    }
    assert_true(n < 1000);
    assert_int_equal(number(&req), 7);
    debros_release(node, &req.base);
    for (int i = 0; i < 100; i++) { /* what was written is there */
        assert_int_equal(exec(NULL, "UPDATE t SET a = a + 1"), 0);
        (void)ask(&req, "SELECT a FROM t");
        assert_int_equal(number(&req), 8 + i);
        debros_release(node, &req.base);
    }
}

static void a_long_one_is_a_readers(void **state)
{
    (void)state;
    debros_sql req;
    for (int i = 0; i < 3; i++) {
        assert_false(ask(&req, "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 "
                               "FROM n WHERE i < 100000) SELECT count(*) FROM n"));
        assert_int_equal(number(&req), 100000);
        debros_release(node, &req.base);
    }
}

static void assert_refused(const char *ns, const char *text, int status, const char *why)
{
    const debros_statement statement = {.sql = text};
    debros_sql req = {
        .ns = ns, .statements = &statement, .n_statements = 1, .level = DEBROS_NONE};
    assert_int_equal(debros_sql_query_now(node, &req), status);
    assert_non_null(strstr(req.base.detail, why));
    debros_release(node, &req.base);
}

static void errors_are_the_usual_ones(void **state)
{
    (void)state;
    assert_refused(NULL, "SELECT * FROM absent", DEBROS_ESQL, "no such table: absent");
    assert_refused("nobody", "SELECT 1", DEBROS_ENOTFOUND, "namespace 'nobody'");
    assert_refused("_system", "SELECT 1", DEBROS_EINVAL, "_system");
    assert_refused(NULL, "CREATE TABLE x(a)", DEBROS_EINVAL, "");
}

static atomic_bool is_over;

static void *read_on(void *data)
{
    atomic_size_t *n = data;
    int err = 0;
    while (err != DEBROS_ESTATE) {
        const debros_statement statement = {.sql = "SELECT max(a) FROM t"};
        debros_sql req = {.ns = atomic_load(n) % 2 == 0 ? "other" : NULL,
                          .statements = &statement,
                          .n_statements = 1,
                          .level = DEBROS_NONE};
        err = debros_sql_query_now(node, &req);
        assert_true(err == 0 || err == DEBROS_ENOTFOUND || err == DEBROS_ESTATE ||
                    err == DEBROS_ESQL || atomic_load(&is_over));
        debros_release(node, &req.base);
        atomic_fetch_add(n, 1);
    }
    return NULL;
}

/* A namespace comes, and tables go, under the readers; in the end the node does. */
static void threads_read_until_the_node_has_gone(void **state)
{
    (void)state;
    pthread_t threads[READERS];
    atomic_size_t n[READERS] = {0};
    debros_req stop = {0};
    for (size_t i = 0; i < READERS; i++) {
        assert_int_equal(pthread_create(&threads[i], NULL, read_on, &n[i]), 0);
    }
    for (int i = 0; i < 20; i++) {
        if (i == 3) {
            debros_net req = {.target = "other"};
            assert_int_equal(debros_ns_create(node, &req, NULL), 0);
            assert_int_equal(debros_wait(node, &req.base), 0);
            debros_release(node, &req.base);
        }
        const char *ns = i >= 3 ? "other" : NULL;
        assert_int_equal(exec(ns, "DROP TABLE IF EXISTS t"), 0);
        assert_int_equal(exec(ns, "CREATE TABLE t(a)"), 0);
        assert_int_equal(exec(ns, "INSERT INTO t VALUES (1)"), 0);
    }
    atomic_store(&is_over, true);
    assert_int_equal(debros_stop(node, &stop, NULL), 0);
    assert_int_equal(debros_wait(node, &stop), 0);
    for (size_t i = 0; i < READERS; i++) {
        assert_int_equal(pthread_join(threads[i], NULL), 0);
        assert_true(atomic_load(&n[i]) > 10);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_short_read_is_answered_at_once),
        cmocka_unit_test(a_long_one_is_a_readers),
        cmocka_unit_test(errors_are_the_usual_ones),
        cmocka_unit_test(threads_read_until_the_node_has_gone),
    };
    return cmocka_run_group_tests(tests, set_up, tear_down);
}
