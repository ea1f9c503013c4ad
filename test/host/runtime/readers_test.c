/* The readers of a real node beside reads that never end. */
#include <poll.h>

#include "api/with_node.h"

#define COUNT_TO(where)                                                                  \
    "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n " where ") "
#define ENDLESS    COUNT_TO("") "SELECT count(*) FROM n"
#define LONG_ROWS  100000
#define LONG       COUNT_TO("WHERE i < 100000") "SELECT count(*) FROM n"
#define N_ENDLESS  6u
#define TIMEOUT_MS 50000u

static const debros_statement endless = {.sql = ENDLESS};
static const debros_statement long_read = {.sql = LONG};

static void create(const char *ns)
{
    debros_net req = {.target = ns};
    assert_int_equal(debros_ns_create(node, &req, NULL), 0);
    assert_int_equal(debros_wait(node, &req.base), 0);
    debros_release(node, &req.base);
}

static debros_sql request(const char *ns, const debros_statement *statement)
{
    debros_sql req = {.ns = ns, .statements = statement, .n_statements = 1};
    req.base.timeout = TIMEOUT_MS;
    return req;
}

static void begin(debros_sql *req, const char *ns, const debros_statement *statement)
{
    *req = request(ns, statement);
    assert_int_equal(debros_sql_query(node, req, NULL), 0);
}

static void cancel(debros_sql *reqs, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        debros_cancel(node, &reqs[i].base);
        assert_int_equal(debros_wait(node, &reqs[i].base), DEBROS_ECANCELED);
    }
}

static void expect(debros_sql *req, int64_t value)
{
    assert_int_equal(debros_wait(node, &req->base), 0);
    assert_int_equal(req->results[0].cells[0].as.integer, value);
    debros_release(node, &req->base);
}

static void expect_answers(const char *ns)
{
    debros_sql req;
    debros_net list = {0};
    begin(&req, ns, &(debros_statement){.sql = "SELECT 7"});
    expect(&req, 7);
    assert_int_equal(debros_ns_list(node, &list, NULL), 0);
    assert_int_equal(debros_wait(node, &list.base), 0);
    debros_release(node, &list.base);
    begin(&req, ns, &long_read);
    expect(&req, LONG_ROWS);
}

static void endless_reads_leave_room_for_short_and_long_ones(void **state)
{
    (void)state;
    debros_sql reqs[N_ENDLESS];
    create("shop");
    create("reports");
    for (size_t i = 0; i < N_ENDLESS; i++) {
        begin(&reqs[i], i % 2 == 0 ? "default" : "reports", &endless);
    }
    expect_answers("shop");
    cancel(reqs, N_ENDLESS);
}

/* The first part has rows, and the next one never finds any. */
static void endless_parts_of_streams_leave_room_too(void **state)
{
    (void)state;
    const debros_statement statement = {
        .sql = COUNT_TO("") "SELECT zeroblob(100000) FROM n WHERE i < 5"};
    create("shop");
    for (size_t i = 0; i < 2; i++) {
        debros_stream req = {.statement = &statement};
        assert_int_equal(debros_sql_stream(node, &req, NULL), 0);
        assert_int_equal(debros_wait(node, &req.base), 0);
        debros_release(node, &req.base);
    }
    expect_answers("shop");
}

static void a_read_that_starts_again_keeps_its_snapshot(void **state)
{
    (void)state;
    const debros_statement sum = {
        .sql = COUNT_TO("WHERE i < 100000") "SELECT count(*) + (SELECT v FROM t) FROM n"};
    debros_sql reqs[2];
    debros_tx tx = 0;
    debros_sql req = {0};
    debros_stream stream = {.statement = &long_read};
    const debros_event *event = NULL;
    assert_int_equal(harness_exec(node, "CREATE TABLE t AS SELECT 1 AS v"), 0);
    assert_int_equal(debros_tx_begin(node, &tx, 0, &req, NULL), 0);
    assert_int_equal(debros_wait(node, &req.base), 0);
    debros_release(node, &req.base);
    req = request(NULL, &(debros_statement){.sql = "SELECT v FROM t"});
    assert_int_equal(debros_tx_run(node, tx, 0, &req, NULL), 0);
    expect(&req, 1);
    assert_int_equal(harness_exec(node, "UPDATE t SET v = 2"), 0);
    begin(&reqs[0], NULL, &endless);
    begin(&reqs[1], NULL, &endless);
    (void)poll(NULL, 0, 100); /* they have both slots of the namespace */
    req = request(NULL, &sum);
    assert_int_equal(debros_tx_run(node, tx, 0, &req, NULL), 0);
    assert_int_equal(debros_sql_stream(node, &stream, NULL), 0);
    (void)poll(NULL, 0, 100); /* these two were stopped */
    cancel(reqs, 2);
    expect(&req, LONG_ROWS + 1);
    assert_int_equal(debros_wait(node, &stream.base), 0);
    assert_int_equal(debros_next(node, stream.feed, &event, TIMEOUT_MS), 0);
    assert_int_equal(event->rows->n_rows, 1);
    assert_int_equal(event->rows->cells[0].as.integer, LONG_ROWS);
    debros_release(node, &stream.base);
}

static void all_large_results_arrive(void **state)
{
    (void)state;
    const debros_statement large = {.sql = "SELECT 7, zeroblob(1000000)"};
    debros_sql reqs[N_ENDLESS];
    for (size_t i = 0; i < N_ENDLESS; i++) {
        begin(&reqs[i], NULL, &large);
    }
    for (size_t i = 0; i < N_ENDLESS; i++) {
        expect(&reqs[i], 7);
    }
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(endless_reads_leave_room_for_short_and_long_ones),
        TEST(endless_parts_of_streams_leave_room_too),
        TEST(a_read_that_starts_again_keeps_its_snapshot),
        TEST(all_large_results_arrive),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
