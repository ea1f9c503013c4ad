/* Members without a replica of the group: it is on 5 to 7. 3 and 4 are standbys of
 * group 0, and 8 has no log. */
#include "shop.h"
#include "sample.h"

#define LEARNER 8

static int up(void **state)
{
    (void)state;
    return shop_up_with(9);
}

static void every_member_takes_requests(void **state)
{
    (void)state;
    assert_false(dbr_group_is_in_group(groups_at(&f, LEARNER, 0)));
    for (int round = 0; round < 2; round++) { /* first with an old directory */
        assert_int_equal(shop_exec(0, "DELETE FROM t"), 0);
        for (int n = 1; n <= 3; n++) {
            int node = n == 1 ? LEARNER : 6 - n;
            assert_null(groups_at(&f, node, 1));
            assert_int_equal(shop_exec(node, INSERT), 0);
            assert_int_equal(shop_rows(node, DEBROS_LINEARIZABLE), n);
            assert_true(shop_rows(node, DEBROS_NONE) >= 0);
        }
        groups_pass(&f, round == 0 ? 61000 : 0);
    }
    assert_non_null(f.world.nodes[LEARNER].core->directory->forwarders);
    assert_int_equal(tenant_run(&f, tenant_op(&f, LEARNER, DBR_REQUEST_GROUP_LIST, "")),
                     0);
    /* Its directory is old again. */
    assert_int_equal(tenant_drop(&f, 0, "shop", DBR_DROP_KEEP), 0);
    struct sim_op *op = tenant_op(&f, LEARNER, DBR_REQUEST_EXEC, "shop");
    op->statements[0].sql = INSERT;
    assert_int_equal(sim_test_run(&f.world, op, 10000), DEBROS_ENOTFOUND);
    assert_int_equal(op->request.reason, DEBROS_REASON_NO_SUCH_NAMESPACE);
    sim_op_free(op);
    assert_int_equal(create_in(LEARNER, "next", DEBROS_NEW_GROUP), 0);
    assert_int_equal(tenant_drop(&f, LEARNER, "next", DBR_DROP_ERASE), 0);
}

static void a_member_gets_past_a_leader_that_is_cut_off(void **state)
{
    (void)state;
    assert_int_equal(shop_exec(3, INSERT), 0);
    groups_pass(&f, 1000);
    int leader = groups_leader(&f, 1);
    for (int i = 5; i < LEARNER; i++) {
        f.world.blocked[leader][i] = f.world.blocked[i][leader] = i != leader;
    }
    assert_int_equal(shop_exec(3, INSERT), 0);
    assert_int_equal(shop_rows(3, DEBROS_LINEARIZABLE), 2);
}

static uint64_t sent_by_others(int leader)
{
    uint64_t sent = 0;
    for (int i = 5; i < LEARNER; i++) {
        sent += i != leader ? f.world.nodes[i].sent_bytes : 0;
    }
    return sent;
}

/* Only the request is large. */
static struct sim_op *write_op(int node, size_t n)
{
    static uint8_t bytes[1000000];
    struct sim_op *op = tenant_op(&f, node, DBR_REQUEST_EXEC, "shop");
    dbr_rng_fill(&f.world.load_rng, bytes, n);
    op->params[0] = dbr_sql_blob(bytes, n);
    op->statements[0] =
        (debros_statement){"INSERT INTO t SELECT length(?)", op->params, 1};
    return op;
}

static int write_bytes(int node, size_t n, uint32_t timeout_ms)
{
    struct sim_op *op = write_op(node, n);
    int status = sim_test_run(&f.world, op, timeout_ms);
    sim_op_free(op);
    return status;
}

/* The connection stays open, and the other replicas go on naming that leader. */
static void a_member_goes_around_a_cut_link_and_returns(void **state)
{
    (void)state;
    const size_t size = 200000;
    assert_int_equal(shop_exec(3, INSERT), 0);
    groups_pass(&f, 1000);
    int leader = groups_leader(&f, 1);
    f.world.blocked[leader][3] = f.world.blocked[3][leader] = true;
    assert_int_equal(write_bytes(3, 9000, 6000), 0);
    f.world.blocked[leader][3] = f.world.blocked[3][leader] = false;
    groups_pass(&f, 3000);
    assert_int_equal(shop_exec(3, INSERT), 0);
    uint64_t before = sent_by_others(leader);
    assert_int_equal(write_bytes(3, size, 4000), 0);
    assert_in_range(sent_by_others(leader) - before, 0, size / 2);
    assert_int_equal(shop_rows(3, DEBROS_LINEARIZABLE), 4);
}

static void try_slow_line(uint32_t kbit, size_t size, size_t count)
{
    struct sim_op *ops[100];
    assert_int_equal(up(NULL), 0);
    assert_int_equal(shop_exec(3, INSERT), 0);
    groups_pass(&f, 3000);
    f.world.config.line = (struct sim_line){kbit, 40, 0};
    uint64_t before = f.world.nodes[3].sent_bytes;
    for (size_t i = 0; i < count; i++) {
        ops[i] = begin(write_op(3, size), 120000);
    }
    for (size_t i = 0; i < count; i++) {
        while (!ops[i]->done) {
            groups_pass(&f, 100);
        }
        assert_int_equal(ops[i]->request.status, 0);
        sim_op_free(ops[i]);
    }
    size *= count;
    assert_in_range(f.world.nodes[3].sent_bytes - before, size, size + size / 3);
    fixture_down(&f);
}

/* The ping waits behind them. */
static void a_slow_line_carries_writes_once(void **state)
{
    (void)state;
    try_slow_line(250, 1000000, 1);
    try_slow_line(128, 7000, 40);
    try_slow_line(250, 4000, 100);
}

#define NINE_TEST(name) cmocka_unit_test_setup_teardown(name, up, shop_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST_SOAK(NINE_TEST(every_member_takes_requests)),
        NINE_TEST(a_member_gets_past_a_leader_that_is_cut_off),
        NINE_TEST(a_member_goes_around_a_cut_link_and_returns),
        TEST_SOAK(cmocka_unit_test(a_slow_line_carries_writes_once))};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
