#include "access/limits.h"
#include "base/check.h"
#include "frame/frame.h"
#include "sim/tenant.h"

static struct fixture f;

static int up(void **state)
{
    (void)state;
    return tenant_up(&f);
}

static int down(void **state)
{
    (void)state;
    fixture_down(&f);
    return 0;
}

static int exec(const char *sql)
{
    return tenant_sql(&f, 1, DBR_REQUEST_EXEC, "shop", sql);
}

static int set_at(int node, const char *setting, uint64_t value)
{
    struct sim_op *op = tenant_op(&f, node, DBR_REQUEST_NS_SET, "shop");
    op->request.subject = setting;
    op->request.number = value;
    return tenant_run(&f, op);
}

static int set(const char *setting, uint64_t value)
{
    return set_at(f.client, setting, value);
}

static int put(void)
{
    struct sim_op *op = tenant_op(&f, 1, DBR_REQUEST_EXEC, "shop");
    op->params[0] = op->params[1] = dbr_sql_blob("k", 1);
    op->statements[0] = (debros_statement){DBR_COMMAND(DBR_CMD_KV_PUT), op->params, 2};
    return tenant_run(&f, op);
}

static void settings_count_at_once(void **state)
{
    (void)state;
    assert_int_equal(set("erasing", 1), DEBROS_EINVAL);
    assert_int_equal(set("max_size", 5), DEBROS_EINVAL);
    assert_int_equal(set("read_only", 1), 0);
    assert_int_equal(put(), DEBROS_EACCES);
    assert_int_equal(set("read_only", 0), 0);
    assert_int_equal(exec("INSERT INTO t VALUES(zeroblob(1100000))"), 0);
    assert_int_equal(set("max_size", 1 << 20), 0);
    assert_int_equal(exec("INSERT INTO t VALUES(1)"), DEBROS_ENOSPC);
    assert_int_equal(put(), DEBROS_ENOSPC);
    assert_int_equal(exec("DELETE FROM t"), 0);
    assert_int_equal(put(), 0);
}

static void a_dropped_namespace_comes_back_with_rows_and_roles(void **state)
{
    (void)state;
    tenant_become(&f, "shop", "admin");
    assert_int_equal(tenant_drop(&f, f.client, "shop", DBR_DROP_KEEP), 0);
    assert_int_equal(put(), DEBROS_ENOTFOUND);
    assert_int_equal(tenant_sql(&f, f.client, DBR_REQUEST_QUERY, "shop", "SELECT 1"),
                     DEBROS_ENOTFOUND);
    assert_int_equal(fixture_status(&f, 0, DBR_REQUEST_NS_CREATE, "shop"),
                     DEBROS_EEXISTS);
    assert_int_equal(tenant_run(&f, tenant_op(&f, 0, DBR_REQUEST_NS_UNDROP, "shop")), 0);
    assert_int_equal(tenant_sql(&f, f.client, DBR_REQUEST_EXEC, "shop", "DELETE FROM t"),
                     0);
}

/* The member misses the last write and the drop, and catches up by a snapshot. */
static void a_dropped_namespace_comes_back_on_a_member_that_was_away(void **state)
{
    (void)state;
    struct sim_world *w = &f.world;
    int leader = sim_leader(w);
    int away = (leader + 1) % 3;
    sim_crash_node(w, away, false);
    assert_int_equal(tenant_sql(&f, leader, DBR_REQUEST_EXEC, "shop",
                                "CREATE TABLE late AS SELECT randomblob(60000)"),
                     0);
    assert_int_equal(tenant_drop(&f, leader, "shop", DBR_DROP_KEEP), 0);
    for (int i = 0; i < 100; i++) {
        assert_int_equal(tenant_sql(&f, leader, DBR_REQUEST_EXEC, "default",
                                    "CREATE TABLE IF NOT EXISTS more(x)"),
                         0);
    }
    sim_start_node(w, away);
    sim_step_until(w, w->now + 4000);
    sim_crash_node(w, away, true);
    sim_start_node(w, away);
    assert_int_equal(tenant_run(&f, tenant_op(&f, leader, DBR_REQUEST_NS_UNDROP, "shop")),
                     0);
    sim_step_until(w, w->now + 1000);
    struct sim_op *op = tenant_op(&f, away, DBR_REQUEST_QUERY, "shop");
    op->statements[0].sql = "SELECT count(*) FROM late";
    op->request.level = DEBROS_NONE;
    assert_int_equal(tenant_run(&f, op), 0);
}

static void assert_no_table(int node)
{
    struct sim_op *op = tenant_op(&f, node, DBR_REQUEST_QUERY, "shop");
    op->statements[0].sql = "SELECT * FROM t";
    op->request.level = DEBROS_NONE;
    assert_int_equal(tenant_run(&f, op), DEBROS_ESQL);
}

/* The leader loses power at another moment of the erasure in each round. */
static void a_new_namespace_inherits_nothing_whenever_members_restart(void **state)
{
    (void)state;
    tenant_become(&f, "default", "reader");
    for (uint32_t ms = 0; ms < 120; ms += 8) {
        int leader = fixture_leader(&f);
        int other = (leader + 1) % 3;
        assert_int_equal(tenant_grant(&f, 0, "shop", "admin"), 0);
        assert_int_equal(put(), 0);
        struct sim_op *op = tenant_op(&f, other, DBR_REQUEST_NS_DROP, "shop");
        op->request.number = DBR_DROP_ERASE;
        op->request.deadline = f.world.now + 20000;
        dbr_list_push_back(&f.world.nodes[other].ops, &op->link);
        dbr_core_request(f.world.nodes[other].core, &op->request, f.world.now);
        sim_drain(&f.world, other);
        tenant_wait(&f, ms);
        sim_crash_node(&f.world, leader, true);
        tenant_wait(&f, 6000);
        assert_true(op->done);
        assert_int_equal(op->request.status, 0);
        sim_op_free(op);
        assert_int_equal(fixture_status(&f, other, DBR_REQUEST_NS_CREATE, "shop"), 0);
        sim_start_node(&f.world, leader);
        tenant_wait(&f, 8000);
        for (int node = 0; node < 3; node++) {
            assert_no_table(node);
        }
        assert_int_equal(tenant_sql(&f, f.client, DBR_REQUEST_QUERY, "shop", "SELECT 1"),
                         DEBROS_EACCES);
        assert_int_equal(exec("CREATE TABLE t(id)"), 0);
    }
}

static void a_watch_shows_no_value_of_the_namespace_before(void **state)
{
    (void)state;
    static const uint8_t version[12] = {0};
    assert_int_equal(put(), 0);
    assert_int_equal(tenant_drop(&f, 0, "shop", DBR_DROP_ERASE), 0);
    assert_int_equal(fixture_status(&f, 0, DBR_REQUEST_NS_CREATE, "shop"), 0);
    debros_value params[] = {dbr_sql_blob("", 0), dbr_sql_integer(0),
                             dbr_sql_blob(version, sizeof(version)), dbr_sql_integer(10),
                             dbr_sql_integer(100)};
    struct sim_op *op = tenant_op(&f, fixture_leader(&f), DBR_REQUEST_QUERY, "shop");
    op->statements[0] =
        (debros_statement){DBR_COMMAND(DBR_CMD_KV_WATCH), params, DBR_COUNT(params)};
    assert_int_equal(sim_test_run(&f.world, op, 5000), 0);
    assert_int_equal(op->request.sql->results->n_rows, 1); /* only the last row */
    sim_op_free(op);
}

static void the_admin_of_a_namespace_stays_below_the_ceiling(void **state)
{
    (void)state;
    const uint64_t mib = 1 << 20;
    assert_int_equal(set("max_time", 90000), 0); /* with an admin key */
    tenant_become(&f, "shop", "admin");
    assert_int_equal(set("max_time", 1000), DEBROS_EACCES);
    assert_int_equal(set("max_time", 0), DEBROS_EACCES);
    assert_int_equal(set("max_memory", DBR_MAX_MEMORY_DEFAULT + 1), DEBROS_EACCES);
    assert_int_equal(set("max_memory", DBR_MAX_MEMORY_DEFAULT), 0);
    assert_int_equal(set_at(0, "max_memory.ceiling", DBR_MAX_MEMORY_DEFAULT + 1), 0);
    assert_int_equal(set("max_memory", DBR_MAX_MEMORY_DEFAULT + 1), 0);
    assert_int_equal(set("max_size", 100 * mib), 0);
    assert_int_equal(exec("INSERT INTO t VALUES(zeroblob(1100000))"), 0);
    assert_int_equal(set_at(0, "max_size.ceiling", mib), 0);
    assert_int_equal(put(), DEBROS_ENOSPC);
    assert_int_equal(set("max_size", mib + 1), DEBROS_EACCES);
    assert_int_equal(set_at(0, "max_size", mib + 1), DEBROS_EINVAL);
    assert_int_equal(set("max_size.ceiling", 0), DEBROS_EACCES);
    assert_int_equal(set("max_size", 0), 0);
    assert_int_equal(put(), DEBROS_ENOSPC);
    assert_int_equal(set_at(0, "max_size.ceiling", 0), 0);
    assert_int_equal(put(), 0);
}

/* Until the next change. */
static void fill_tables(void)
{
    tenant_wait(&f, 500);
    for (int i = 0; i < 3; i++) {
        f.world.nodes[i].core->access->n_bytes = DBR_ACCESS_FULL_BYTES;
    }
}

static void full_tables_get_no_new_rows_and_can_shrink(void **state)
{
    (void)state;
    assert_int_equal(set("backup", 60000), 0);
    assert_int_equal(tenant_grant(&f, 0, "shop", "admin"), 0);
    fill_tables();
    assert_int_equal(fixture_status(&f, 0, DBR_REQUEST_NS_CREATE, "one"), DEBROS_ELIMIT);
    fill_tables();
    assert_int_equal(set("read_only", 1), DEBROS_ELIMIT);
    fill_tables();
    assert_int_equal(tenant_grant(&f, 0, "default", "reader"), DEBROS_ELIMIT);
    fill_tables();
    assert_int_equal(set("backup", 70000), 0);
    fill_tables();
    assert_int_equal(tenant_grant(&f, 0, "shop", "reader"), 0);
    fill_tables();
    assert_int_equal(tenant_drop(&f, 0, "shop", DBR_DROP_ERASE), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(settings_count_at_once, up, down),
        cmocka_unit_test_setup_teardown(full_tables_get_no_new_rows_and_can_shrink, up,
                                        down),
        cmocka_unit_test_setup_teardown(
            a_dropped_namespace_comes_back_with_rows_and_roles, up, down),
        cmocka_unit_test_setup_teardown(
            a_dropped_namespace_comes_back_on_a_member_that_was_away, up, down),
        cmocka_unit_test_setup_teardown(
            a_new_namespace_inherits_nothing_whenever_members_restart, up, down),
        cmocka_unit_test_setup_teardown(a_watch_shows_no_value_of_the_namespace_before,
                                        up, down),
        cmocka_unit_test_setup_teardown(the_admin_of_a_namespace_stays_below_the_ceiling,
                                        up, down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
