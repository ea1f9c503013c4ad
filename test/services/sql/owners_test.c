#include "frame/frame.h"
#include "group/group.h"
#include "sim/transactions.h"
#include "sql/internal.h"
#include "sql/route/state.h"
#include "store/store.h"

#define GET "SELECT n FROM counter"

static struct fixture f;
static int leader;
static int follower;

static int up(void **state)
{
    (void)state;
    leader = tx_up(&f);
    follower = (leader + 1) % 3;
    return 0;
}

static int down(void **state)
{
    (void)state;
    fixture_down(&f);
    return 0;
}

static size_t snapshots(void)
{
    struct dbr_pool_view views[DBR_STORE_POOLS];
    dbr_store_view_pools(views, f.world.nodes[leader].store, NULL);
    return views[DBR_POOL_SNAPSHOTS].used;
}

static void open_snapshot(int node, debros_tx tx)
{
    tx_begin(&f, node, tx, DEBROS_TX_READ_ONLY);
    assert_int_equal(tx_run(&f, node, tx, GET), 0);
}

/* The client asks `member` for the first read of a transaction. */
static void open_snapshot_at(int member, uint64_t seed)
{
    struct dbr_buf head = {0};
    dbr_tx_head_encode(&head, &(struct dbr_tx_head){.step = DBR_TX_READ, .seed = seed});
    debros_value params[] = {dbr_sql_blob(head.data, head.len), dbr_sql_text(GET)};
    struct dbr_sql_read read = {.ns = "shop",
                                .statement = {DBR_COMMAND(DBR_CMD_TX), params, 2}};
    assert_int_equal(dbr_router_query_at(f.world.nodes[f.client].core->router, 0,
                                         &f.world.nodes[member].id, &read,
                                         f.world.now + 5000, f.world.now),
                     0);
    dbr_buf_finish(&head);
    sim_drain(&f.world, f.client);
    tenant_wait(&f, 500);
}

static void slots_end_with_their_client_also_behind_a_follower(void **state)
{
    (void)state;
    open_snapshot_at(leader, 11);
    open_snapshot_at(follower, 13);
    open_snapshot(follower, 1);
    assert_int_equal(snapshots(), 3);
    sim_crash_node(&f.world, f.client, false);
    tenant_wait(&f, 1000);
    assert_int_equal(snapshots(), 1);
}

static void a_member_that_fails_ends_only_its_own_slots(void **state)
{
    (void)state;
    open_snapshot_at(follower, 13);
    open_snapshot(follower, 1);
    open_snapshot(follower, 2);
    sim_crash_node(&f.world, follower, false);
    tenant_wait(&f, 5000);
    assert_int_equal(snapshots(), 1);
}

static void a_refusal_passes_a_follower_before_the_deadline(void **state)
{
    (void)state;
    struct sim_op *set = tenant_op(&f, leader, DBR_REQUEST_NS_SET, "shop");
    set->request.subject = "max_snapshots";
    set->request.number = 1;
    assert_int_equal(tenant_run(&f, set), 0);
    f.world.config.is_shipped = true; /* a hiccup can outlast the deadline */
    open_snapshot(f.client, 1);
    tx_begin(&f, follower, 2, 0);
    tx_fails(&f, tx_submit(&f, tx_op(&f, follower, 2, GET), 2000), DEBROS_EBUSY,
             DEBROS_REASON_QUOTA, "max_snapshots is 1");
    struct sim_op *waits = tx_start(&f, follower, 2, GET);
    tenant_wait(&f, 5000);
    tx_rollback(&f, f.client, 1);
    assert_int_equal(tx_finish(&f, waits), 0);
}

static struct sim_op *start_large(int node, const char *ns)
{
    static const uint8_t value[20000];
    struct sim_op *op = tx_op(&f, node, 0, "INSERT INTO t VALUES(?)");
    op->request.ns = ns;
    op->params[0] = dbr_sql_blob(value, sizeof(value));
    op->statements[0].params = op->params;
    op->statements[0].n_params = 1;
    return tx_submit(&f, op, TX_TIMEOUT_MS);
}

static void large_writes_that_wait_have_a_share_of_the_memory(void **state)
{
    (void)state;
    assert_int_equal(fixture_status(&f, 0, DBR_REQUEST_NS_CREATE, "blog"), 0);
    assert_int_equal(tenant_sql(&f, 0, DBR_REQUEST_EXEC, "blog", "CREATE TABLE t(id)"),
                     0);
    tenant_become(&f, "shop", "writer");
    assert_int_equal(tenant_grant(&f, 0, "blog", "writer"), 0);
    struct dbr_pool *pool =
        &dbr_group_sql(f.world.nodes[leader].core->group)->router->request_bytes;
    pool->size = 60000;
    f.world.look_ms = 1;
    f.world.writers_busy_until = DBR_TIME_NEVER;
    struct sim_op *ops[5] = {
        tx_start(&f, leader, 0,
                 "INSERT INTO t WITH RECURSIVE c(i) AS (SELECT 1 UNION ALL "
                 "SELECT i + 1 FROM c LIMIT 5000) SELECT count(*) FROM c")};
    tenant_wait(&f, 300);
    ops[1] = start_large(f.client, "shop");
    ops[2] = start_large(f.client, "shop");
    tx_fails(&f, start_large(f.client, "shop"), DEBROS_EBUSY, DEBROS_REASON_QUOTA,
             "bytes of pending requests");
    ops[3] = tx_start(&f, f.client, 0, "INSERT INTO t VALUES('small')");
    ops[4] = start_large(follower, "shop"); /* a member is no tenant */
    assert_int_equal(tx_finish(&f, start_large(f.client, "blog")), 0);
    f.world.writers_busy_until = 0;
    for (size_t i = 0; i < sizeof(ops) / sizeof(ops[0]); i++) {
        assert_int_equal(tx_finish(&f, ops[i]), 0);
    }
    assert_int_equal(pool->used, 0);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, up, down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(slots_end_with_their_client_also_behind_a_follower),
        TEST(a_member_that_fails_ends_only_its_own_slots),
        TEST(a_refusal_passes_a_follower_before_the_deadline),
        TEST(large_writes_that_wait_have_a_share_of_the_memory),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
