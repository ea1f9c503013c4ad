/* Slow requests and refusals in the log, in the list, and in the health. */
#include "sql/activity/slow.h"

#include "health/health.h"
#include "sim/activity.h"
#include "sql/activity/request_log.h"

static struct fixture f;
static struct dbr_buf lines;
static int leader;

static int up(void **state)
{
    (void)state;
    leader = tx_up(&f);
    activity_listen(&f, &lines);
    return 0;
}

static int down(void **state)
{
    (void)state;
    fixture_down(&f);
    dbr_buf_finish(&lines);
    return 0;
}

static size_t logged(const char *words)
{
    return activity_count_lines(&lines, words);
}

static void a_slow_write_is_logged_once_while_it_runs_and_at_its_end(void **state)
{
    (void)state;
    activity_hold(&f, leader);
    struct sim_op *write =
        tx_start(&f, f.client, 0, "INSERT INTO t VALUES('secret'),\n(7)");
    tenant_wait(&f, 900);
    assert_int_equal(logged("slow: "), 0);
    tenant_wait(&f, 300);
    assert_int_equal(logged("ms, still running: INSERT INTO t VALUES(?), (?)\n"), 1);
    tenant_wait(&f, 12000); /* the client sends copies */
    activity_resume(&f, leader);
    assert_int_equal(tx_finish(&f, write), 0);
    tenant_wait(&f, 500);
    assert_int_equal(logged("ms, 2 rows: INSERT INTO t VALUES(?), (?)\n"), 1);
    assert_int_equal(logged("slow: write "), 2);
    assert_int_equal(logged("secret"), 0);
    struct dbr_activity slow = activity_only(&f, (leader + 1) % 3, DBR_ACTIVITY_ENDED,
                                             "INSERT INTO t VALUES(?), (?)");
    assert_true(slow.age_ms > 13000 && slow.rows == 2 && slow.ended_ms > 0);
    tenant_become(&f, "shop", "writer");
    assert_int_equal(activity_count(&f, f.client, DBR_REQUEST_ACTIVITY_SLOW, ""), 0);
}

static void the_last_slow_requests_are_kept(void **state)
{
    (void)state;
    struct sim_op *writes[DBR_SLOW_MAX + 20];
    activity_hold(&f, leader);
    for (size_t i = 0; i < DBR_COUNT(writes); i++) {
        writes[i] = tx_start(&f, leader, 0, "INSERT INTO t VALUES(1)");
    }
    tenant_wait(&f, 1500);
    activity_resume(&f, leader);
    for (size_t i = 0; i < DBR_COUNT(writes); i++) {
        assert_int_equal(tx_finish(&f, writes[i]), 0);
    }
    assert_int_equal(activity_count(&f, f.client, DBR_REQUEST_ACTIVITY_SLOW, ""),
                     DBR_SLOW_MAX);
    assert_int_equal(logged("slow: write "), DBR_REQUEST_LOG_BURST);
}

static void a_new_namespace_does_not_inherit_slow_requests(void **state)
{
    (void)state;
    activity_hold(&f, leader);
    struct sim_op *write = tx_start(&f, leader, 0, "DELETE FROM t");
    tenant_wait(&f, 1500);
    activity_resume(&f, leader);
    assert_int_equal(tx_finish(&f, write), 0);
    tenant_become(&f, "shop", "admin");
    assert_int_equal(activity_count(&f, f.client, DBR_REQUEST_ACTIVITY_SLOW, ""), 1);
    assert_int_equal(tenant_drop(&f, leader, "shop", DBR_DROP_ERASE), 0);
    assert_int_equal(fixture_status(&f, leader, DBR_REQUEST_NS_CREATE, "shop"), 0);
    tenant_become(&f, "shop", "admin");
    assert_int_equal(activity_count(&f, f.client, DBR_REQUEST_ACTIVITY_SLOW, ""), 0);
    assert_int_equal(activity_count(&f, leader, DBR_REQUEST_ACTIVITY_SLOW, ""), 1);
}

static void nor_open_transactions(void **state)
{
    (void)state;
    tx_begin(&f, leader, 7, 0);
    assert_true(tx_run(&f, leader, 7, "INSERT INTO t VALUES(1)") >= 0);
    uint64_t id =
        activity_only(&f, leader, DBR_ACTIVITY_IDLE, "INSERT INTO t VALUES(?)").id;
    tenant_become(&f, "shop", "admin");
    assert_int_equal(activity_count(&f, f.client, DBR_REQUEST_ACTIVITY_LIST, ""), 1);
    assert_int_equal(tenant_drop(&f, leader, "shop", DBR_DROP_ERASE), 0);
    assert_int_equal(fixture_status(&f, leader, DBR_REQUEST_NS_CREATE, "shop"), 0);
    tenant_become(&f, "shop", "admin");
    assert_int_equal(activity_count(&f, f.client, DBR_REQUEST_ACTIVITY_LIST, ""), 0);
    assert_int_equal(activity_cancel(&f, f.client, id), DEBROS_ENOTFOUND);
    assert_int_equal(activity_count(&f, leader, DBR_REQUEST_ACTIVITY_LIST, ""), 1);
}

static void a_tenant_does_not_hide_the_refusals_of_others(void **state)
{
    (void)state;
    tenant_become(&f, "shop", "reader");
    for (unsigned i = 0; i < DBR_REQUEST_LOG_BURST + 5; i++) {
        assert_int_equal(tx_run(&f, f.client, 0, "DELETE FROM t"), DEBROS_EACCES);
    }
    assert_int_equal(logged("refused: a write of "), DBR_REQUEST_LOG_BURST);
    tenant_become(&f, "default", "reader");
    assert_int_equal(tx_query(&f, f.client, "SELECT 1"), DEBROS_EACCES);
    assert_int_equal(fixture_status(&f, f.client, DBR_REQUEST_NS_CREATE, "more"),
                     DEBROS_EACCES);
    assert_int_equal(logged("refused: a read of "), 1);
    assert_int_equal(logged("refused: a request of "), 1);
    tenant_wait(&f, DBR_REQUEST_LOG_MS);
    assert_int_equal(logged("refused: 5 more requests of the keys of 'shop' in 10 s"), 1);
}

static void expect_health(enum dbr_caller_kind kind, enum debros_health_state state,
                          const char *words)
{
    struct dbr_request request = {0};
    const struct dbr_caller caller = {.kind = kind};
    const struct dbr_host host = {.folder = ""};
    assert_int_equal(dbr_health_view(f.world.nodes[leader].core, &request, &caller, &host,
                                     f.world.now),
                     0);
    const debros_check *check = request.health->checks;
    while (strcmp(check->name, "statements") != 0) {
        check++;
    }
    assert_int_equal(check->state, state);
    assert_non_null(strstr(check->reason, words));
    dbr_arena_finish(&request.arena);
}

static void health_names_a_long_statement_to_who_may_see_it(void **state)
{
    (void)state;
    activity_hold(&f, leader);
    struct sim_op *write = tx_start(&f, leader, 0, "DELETE FROM t");
    tenant_wait(&f, 4000);
    expect_health(DBR_CALLER_OPERATOR, DEBROS_HEALTHY, "");
    tenant_wait(&f, 20000);
    expect_health(DBR_CALLER_OPERATOR, DEBROS_DEGRADED, "in 'shop' has run for 24");
    expect_health(DBR_CALLER_TENANT, DEBROS_DEGRADED, "of another caller has run");
    activity_resume(&f, leader);
    assert_int_equal(tx_finish(&f, write), 0);
    expect_health(DBR_CALLER_OPERATOR, DEBROS_HEALTHY, "");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(
            a_slow_write_is_logged_once_while_it_runs_and_at_its_end, up, down),
        cmocka_unit_test_setup_teardown(the_last_slow_requests_are_kept, up, down),
        cmocka_unit_test_setup_teardown(a_new_namespace_does_not_inherit_slow_requests,
                                        up, down),
        cmocka_unit_test_setup_teardown(nor_open_transactions, up, down),
        cmocka_unit_test_setup_teardown(a_tenant_does_not_hide_the_refusals_of_others, up,
                                        down),
        cmocka_unit_test_setup_teardown(health_names_a_long_statement_to_who_may_see_it,
                                        up, down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
