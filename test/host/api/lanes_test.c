/* Both lanes of writes on their real threads. test/services/sql/lane_test.c has their
 * rules. */
#include "with_node.h"

#define NUMBERS(n)                                                                       \
    "(WITH RECURSIVE c(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM c LIMIT " #n ") "     \
    "SELECT i FROM c)"
#define ENDLESS  "INSERT INTO t SELECT max(i) FROM " NUMBERS(-1)
#define OK(call) assert_int_equal(call, 0)

struct write {
    debros_sql req;
    debros_statement statement;
};

static debros_sql *request(struct write *w, const char *ns, const char *sql)
{
    w->statement = (debros_statement){.sql = sql};
    w->req = (debros_sql){
        .base.timeout = 120000, .ns = ns, .statements = &w->statement, .n_statements = 1};
    return &w->req;
}

/* Its status, or else its first cell, or 0. */
static int64_t finish(struct write *w)
{
    int64_t result = debros_wait(node, &w->req.base);
    if (result == 0 && w->req.n_results > 0 && w->req.results->n_rows > 0) {
        result = w->req.results->cells->as.integer;
    }
    debros_release(node, &w->req.base);
    return result;
}

static int64_t run(const char *ns, const char *sql)
{
    struct write w;
    OK(debros_sql_run(node, request(&w, ns, sql), NULL));
    return finish(&w);
}

static void create(const char *ns)
{
    debros_net req = {.target = ns};
    OK(debros_ns_create(node, &req, NULL));
    OK(debros_wait(node, &req.base));
    debros_release(node, &req.base);
    OK(run(ns, "CREATE TABLE t(v)"));
}

static debros_tx begin(const char *ns)
{
    struct write w = {.req.ns = ns};
    debros_tx tx = 0;
    OK(debros_tx_begin(node, &tx, 0, &w.req, NULL));
    OK(finish(&w));
    return tx;
}

static void start_in(struct write *w, debros_tx tx, const char *sql)
{
    OK(debros_tx_run(node, tx, 0, request(w, NULL, sql), NULL));
}

static void end(debros_tx tx, bool commits)
{
    struct write w = {0};
    OK((commits ? debros_tx_commit : debros_tx_rollback)(node, tx, &w.req, NULL));
    OK(finish(&w));
}

static void all_work_goes_on_beside_endless_writes(void **state)
{
    struct write endless;
    struct write trial;
    struct write slow[3];
    (void)state;
    create("plain");
    create("trial");
    create("slow");
    create("short");
    debros_tx tx = begin("trial");
    OK(debros_sql_exec(node, request(&endless, "plain", ENDLESS), NULL));
    start_in(&trial, tx, ENDLESS);
    for (size_t i = 0; i < 3; i++) {
        const char *sql = i == 1 ? "VACUUM"
                                 : "INSERT INTO t SELECT date(i) FROM " NUMBERS(
                                       30000) " ORDER BY random()";
        OK(debros_sql_exec(node, request(&slow[i], "slow", sql), NULL));
    }
    for (int i = 0; i < 30; i++) { /* with checkpoints */
        OK(run("short", "INSERT INTO t VALUES(zeroblob(400000))"));
        OK(run("plain", "SELECT count(*) FROM t"));
    }
    create("late");
    for (size_t i = 0; i < 3; i++) {
        OK(finish(&slow[i]));
    }
    assert_int_equal(run("slow", "SELECT count(*) FROM t"), 60000);
    debros_cancel(node, &endless.req.base);
    debros_cancel(node, &trial.req.base);
    assert_int_equal(finish(&endless), DEBROS_ECANCELED);
    assert_int_equal(finish(&trial), DEBROS_ECANCELED);
    start_in(&trial, tx, "INSERT INTO t VALUES(7)");
    OK(finish(&trial));
    end(tx, true);
    assert_int_equal(run("trial", "SELECT sum(v) FROM t"), 7);
    assert_int_equal(run("plain", "INSERT INTO t VALUES(1) RETURNING rowid"), 1);
}

/* SQLite does not read such a journal back. */
static void a_large_change_is_undone(void **state)
{
#ifdef __SANITIZE_THREAD__
    skip(); /* it has no second lane, and would take long */
#endif
    struct write w;
    (void)state;
    create("large");
    OK(run("large",
           "INSERT INTO t SELECT printf('%.*c', 3000, 'a') FROM " NUMBERS(4500)));
    debros_tx tx = begin("large");
    start_in(&w, tx, "UPDATE t SET v = 'b' || substr(v, 2)");
    OK(finish(&w));
    end(tx, false);
    OK(run("large", "CREATE TABLE c(id INTEGER PRIMARY KEY, parent REFERENCES c "
                    "DEFERRABLE INITIALLY DEFERRED)"));
    tx = begin("large");
    start_in(&w, tx, "UPDATE t SET v = 'b' || substr(v, 2)");
    OK(finish(&w));
    start_in(&w, tx, "INSERT INTO c VALUES(1, 2)");
    OK(finish(&w));
    w = (struct write){0};
    OK(debros_tx_commit(node, tx, &w.req, NULL));
    assert_int_equal(finish(&w), DEBROS_ESQL);
    assert_int_equal(run("large", "UPDATE OR FAIL t SET v = 'c' || substr(v, 2), rowid = "
                                  "min(rowid, 4499)"),
                     DEBROS_ESQL);
    assert_int_equal(run("large",
                         "INSERT INTO t SELECT count(*) FROM t WHERE v GLOB 'a*' "
                         "RETURNING v"),
                     4500);
    assert_int_equal(run("large", "SELECT count(*) FROM t WHERE v GLOB 'a*a'"), 4500);
}

static void the_node_stops_beside_an_endless_write(void **state)
{
    struct write endless;
    (void)state;
    create("last");
    OK(run(NULL, "CREATE TABLE t(v)"));
    OK(debros_sql_exec(node, request(&endless, "last", ENDLESS), NULL));
    for (int i = 0; i < 3; i++) {
        OK(run(NULL, "INSERT INTO t VALUES(1)"));
    }
    OK(harness_stop(node));
    assert_true(finish(&endless) < 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(all_work_goes_on_beside_endless_writes),
        cmocka_unit_test(a_large_change_is_undone),
        cmocka_unit_test(the_node_stops_beside_an_endless_write),
    };
    return cmocka_run_group_tests(tests, set_up, tear_down);
}
