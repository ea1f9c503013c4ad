#include "fixture.h"

static struct fixture f;

static int up(void **state)
{
    (void)state;
    fixture_up(&f, 3);
    return 0;
}

static int down(void **state)
{
    (void)state;
    fixture_down(&f);
    return 0;
}

static void namespaces_are_made_once_and_apart(void **state)
{
    (void)state;
    assert_int_equal(fixture_status(&f, f.client, DBR_REQUEST_NS_CREATE, "shop"), 0);
    assert_int_equal(fixture_status(&f, 1, DBR_REQUEST_NS_CREATE, "shop"),
                     DEBROS_EEXISTS);
    assert_int_equal(fixture_status(&f, 1, DBR_REQUEST_NS_CREATE, "No"), DEBROS_EINVAL);
    struct sim_op *op = fixture_ask(&f, f.client, DBR_REQUEST_NS_LIST, "", 5000);
    assert_int_equal(op->request.n_names, 2);
    assert_string_equal(op->request.names[1], "shop");
    sim_op_free(op);
    op = sim_test_op(&f.world, 2, DBR_REQUEST_EXEC);
    op->request.ns = "shop";
    op->statements[0].sql = "CREATE TABLE t(other)"; /* default has a t as well */
    assert_int_equal(sim_test_run(&f.world, op, 5000), 0);
    sim_op_free(op);
}

static int exec_in(int node, const char *ns)
{
    struct sim_op *op = sim_test_op(&f.world, node, DBR_REQUEST_EXEC);
    op->request.ns = ns;
    op->statements[0].sql = "CREATE TABLE z(a)";
    int status = sim_test_run(&f.world, op, 5000);
    sim_op_free(op);
    return status;
}

static void nobody_reaches_the_clusters_tables(void **state)
{
    (void)state;
    assert_int_equal(exec_in(0, "_system"), DEBROS_EINVAL);
    assert_int_equal(exec_in(f.client, "_system"), DEBROS_EINVAL);
    assert_int_equal(exec_in(0, "nowhere"), DEBROS_ENOTFOUND);
    assert_int_equal(exec_in(0, "../x"), DEBROS_EINVAL);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(namespaces_are_made_once_and_apart),
        cmocka_unit_test(nobody_reaches_the_clusters_tables),
    };
    return cmocka_run_group_tests(tests, up, down);
}
