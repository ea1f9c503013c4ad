#include "sql/write/horizon.h"

#include "applier.h"
#include "group/group.h"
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

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_write_that_may_be_forgotten_does_not_run_again),
        cmocka_unit_test(a_younger_one_gets_its_answer),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
