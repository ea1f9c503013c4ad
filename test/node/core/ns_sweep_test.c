#include "cluster/tenancy.h"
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

static int create_after(int64_t seconds)
{
    for (int i = 0; i < 3; i++) {
        f.world.nodes[i].clock_ms = seconds * 1000;
        dbr_core_wall(f.world.nodes[i].core, sim_wall(&f.world, i));
    }
    tenant_wait(&f, 25000);
    return fixture_status(&f, 0, DBR_REQUEST_NS_CREATE, "shop");
}

static void the_name_is_free_after_seven_days(void **state)
{
    (void)state;
    assert_int_equal(tenant_drop(&f, 0, "shop", DBR_DROP_KEEP), 0);
    assert_int_equal(create_after(DBR_UNDROP_S - 3600), DEBROS_EEXISTS);
    assert_int_equal(create_after(DBR_UNDROP_S), 0);
    assert_int_equal(tenant_sql(&f, 0, DBR_REQUEST_QUERY, "shop", "SELECT * FROM t"),
                     DEBROS_ESQL);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(the_name_is_free_after_seven_days, up, down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
