#include "sql/write/horizon.h"

#include "applier.h"
#include "group/group.h"
#include "sample.h"
#include "sim/transactions.h"
#include "sql/replica.h"

static struct fixture f;

static void pass(uint32_t ms)
{
    sim_step_until(&f.world, f.world.now + ms);
}

static void block_answers(int node, bool is_blocked)
{
    for (int i = 0; i < f.client; i++) {
        f.world.blocked[i][node] = is_blocked;
    }
}

/* So many real entries would take too long. */
static void count_entries(int node, uint64_t n)
{
    struct dbr_sql *sql = dbr_group_sql(f.world.nodes[node].core->group);
    for (uint64_t i = 1; i <= n; i += 700) {
        dbr_horizon_note_applied(sql, sql->replica->applied + i, f.world.now);
    }
}

/* The write commits, its answer is lost, and `n` entries follow. Returns its reason. */
static int repeat_after(uint64_t n, bool is_of_client)
{
    fixture_up(&f, 3);
    pass(5000);
    int leader = fixture_leader(&f);
    int node = is_of_client ? f.client : (leader + 1) % 3;
    int status = fixture_status(&f, node, DBR_REQUEST_EXEC, "CREATE TABLE once(n)");
    assert_int_equal(status, 0);
    block_answers(node, true);
    struct sim_op *op = applier_begin(&f, node, "INSERT INTO once VALUES(1)", 60000);
    sim_drain(&f.world, node);
    pass(300);
    assert_int_equal(fixture_number(&f, leader, "SELECT count(*) FROM once"), 1);
    assert_false(op->done);
    for (int i = 0; i < f.client; i++) {
        count_entries(i, n);
    }
    sim_node_links_die(&f.world, node);
    block_answers(node, false);
    pass(30000);
    assert_true(op->done);
    int reason = op->request.sql->reason;
    assert_int_equal(applier_end(&f, op), reason == 0 ? 0 : DEBROS_ETIMEDOUT);
    status = fixture_status(&f, node, DBR_REQUEST_EXEC, "INSERT INTO once VALUES(2)");
    assert_int_equal(status, 0);
    assert_int_equal(fixture_number(&f, node, "SELECT sum(n) FROM once"), 3);
    fixture_down(&f);
    return reason;
}

static void a_write_that_may_be_forgotten_does_not_run_again(void **state)
{
    (void)state;
    assert_int_equal(repeat_after(95000, true), DEBROS_REASON_OUTCOME_UNKNOWN);
    assert_int_equal(repeat_after(95000, false), DEBROS_REASON_OUTCOME_UNKNOWN);
}

static void a_younger_one_gets_its_answer(void **state)
{
    (void)state;
    assert_int_equal(repeat_after(79000, true), 0);
}

/* An undrop would show the write. */
static void a_repeat_after_a_drop_has_no_certain_outcome(void **state)
{
    (void)state;
    const char *sql = "CREATE TABLE once(n)";
    for (int form = 0; form < 4; form++) {
        fixture_up(&f, 3);
        pass(5000);
        int leader = fixture_leader(&f);
        int node = form % 2 == 0 ? f.client : (leader + 1) % 3;
        bool is_repeated = form < 2;
        assert_int_equal(fixture_status(&f, node, DBR_REQUEST_NS_CREATE, "shop"), 0);
        struct sim_op *op = sim_test_op(&f.world, node, DBR_REQUEST_EXEC);
        op->request.ns = is_repeated ? "shop" : "unknown";
        op->statements[0].sql = sql;
        block_answers(node, is_repeated);
        (void)tx_submit(&f, op, 60000);
        sim_drain(&f.world, node);
        pass(300);
        assert_int_equal(fixture_status(&f, leader, DBR_REQUEST_NS_DROP, "shop"), 0);
        sim_node_links_die(&f.world, node);
        block_answers(node, false);
        pass(30000);
        assert_true(op->done);
        assert_int_equal(op->request.sql->reason, is_repeated
                                                      ? DEBROS_REASON_OUTCOME_UNKNOWN
                                                      : DEBROS_REASON_NO_SUCH_NAMESPACE);
        assert_int_equal(applier_end(&f, op), DEBROS_ENOTFOUND);
        fixture_down(&f);
    }
}

enum { SHORT_HORIZON = 12 };

/* Two members take turns, so each write has its own row among the requests. In a quiet
 * namespace, only the first two and the last two entries are its own. */
static void write_others(uint64_t n, bool is_quiet)
{
    for (uint64_t i = 0; i < n; i++) {
        const char *sql = "INSERT INTO once VALUES(0)";
        bool is_own = !is_quiet || i < 2 || i + 2 >= n;
        struct sim_op *op = sim_test_op(&f.world, (int)(i % 2), DBR_REQUEST_EXEC);
        op->request.ns = is_own ? op->request.ns : "other";
        op->statements[0].sql = is_own ? sql : "CREATE TABLE IF NOT EXISTS t(n)";
        sim_test_run(&f.world, op, 10000);
        assert_int_equal(applier_end(&f, op), 0);
    }
}

static void restart_members(void)
{
    for (int i = 0; i < f.client; i++) {
        sim_crash_node(&f.world, i, false);
    }
    for (int i = 0; i < f.client; i++) {
        sim_start_node(&f.world, i);
    }
}

/* The write or its answer is lost, `n` others follow, and all members restart. */
static void repeat_after_restart(uint64_t n, bool arrives, bool is_quiet)
{
    assert_int_equal(fixture_status(&f, f.client, DBR_REQUEST_EXEC, "DELETE FROM once"),
                     0);
    pass(1500);
    block_answers(f.client, true);
    for (int i = 0; i < f.client; i++) {
        f.world.blocked[f.client][i] = !arrives;
    }
    struct sim_op *op = applier_begin(&f, f.client, "INSERT INTO once VALUES(1)", 60000);
    sim_drain(&f.world, f.client);
    pass(300);
    write_others(n, is_quiet);
    const char *count = "SELECT count(*) FROM once WHERE n = 1";
    restart_members();
    assert_int_equal(fixture_number(&f, 0, count), arrives);
    memset(f.world.blocked, 0, sizeof(f.world.blocked));
    sim_node_links_die(&f.world, f.client);
    int status = applier_end(&f, op);
    assert_true(status == 0 || (status == DEBROS_ETIMEDOUT && n >= SHORT_HORIZON - 3));
    assert_int_equal(fixture_number(&f, 0, count), arrives || status == 0);
}

static void a_restarted_leader_runs_no_write_twice(void **state)
{
    (void)state;
    fixture_up_as(&f,
                  (struct sim_config){.n_nodes = 3, .request_horizon = SHORT_HORIZON});
    assert_int_equal(fixture_status(&f, 0, DBR_REQUEST_EXEC, "CREATE TABLE once(n)"), 0);
    assert_int_equal(fixture_status(&f, 0, DBR_REQUEST_NS_CREATE, "other"), 0);
    /* Its three dead connections would use up the default. */
    dbr_group_sql(f.world.nodes[f.client].core->group)->config.limits.attempts = 20;
    for (int n = SHORT_HORIZON + 6; n >= 0; n -= 3 * (int)test_stride(1)) {
        for (int form = 0; form < 4; form++) {
            repeat_after_restart((uint64_t)n, form % 2 == 0, form < 2);
        }
    }
    fixture_down(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_write_that_may_be_forgotten_does_not_run_again),
        cmocka_unit_test(a_younger_one_gets_its_answer),
        TEST_SOAK(cmocka_unit_test(a_repeat_after_a_drop_has_no_certain_outcome)),
        TEST_SOAK(cmocka_unit_test(a_restarted_leader_runs_no_write_twice)),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
