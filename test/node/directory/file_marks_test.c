/* Old members with a low limit for open files get no more namespaces than their mark. */
#include "shop.h"

#include "frame/wake.h"
#include "membership/advertised.h"
#include "membership/membership.h"
#include "sample.h"
#include "sim/groups_cluster.h"

/* As version 0.9.5 does. Returns the mark that the leader of group 0 has then. */
static uint32_t set_mark(int node, uint32_t max)
{
    struct dbr_core *core = f.world.nodes[node].core;
    core->advertised->max_namespaces = max;
    core->advertised->announce_at = f.world.now;
    dbr_wake_all(core);
    sim_drain(&f.world, node);
    groups_pass(&f, 600);
    const struct dbr_core *leader = f.world.nodes[groups_leader(&f, 0)].core;
    return dbr_members_find(&leader->membership->members, &f.world.nodes[node].id)
        ->marks.max_namespaces;
}

static int create_partitions(const char *ns, uint64_t group, uint32_t count)
{
    struct sim_op *op = create_op(f.client, ns, group);
    op->request.partitions = count;
    return tenant_run(&f, op);
}

static void a_member_of_this_version_removes_its_mark(void **state)
{
    (void)state;
    assert_int_equal(set_mark(1, 104), 104);
    assert_int_equal(set_mark(1, 0), 0);
}

static void a_follower_bounds_the_namespaces_of_its_groups(void **state)
{
    (void)state;
    assert_int_equal(set_mark((groups_leader(&f, 1) + 1) % 3, 8), 8);
    assert_int_equal(create_partitions("many", 1, 8), DEBROS_ENOMEM);
    assert_int_equal(create_partitions("few", 1, 4), 0);
    assert_int_equal(create_in(0, "seventh", DEBROS_NEW_GROUP), 0);
    assert_int_equal(create_partitions("more", DEBROS_ANY_GROUP, 2), DEBROS_ENOMEM);
    assert_int_equal(create_in(0, "eighth", 1), 0);
    assert_int_equal(create_in(0, "ninth", 2), DEBROS_ENOMEM);
    assert_int_equal(create_in(0, "at_home", 0), 0);
    sim_set_for_all(&f.world, "groups", 1);
    sim_rest(&f.world, 1000, 30000); /* a group without replicas yet would take it */
    assert_int_equal(fixture_status(&f, 0, DBR_REQUEST_NS_CREATE, "ninth"),
                     DEBROS_ENOMEM);
}

static void a_replica_waits_until_a_member_can_open_its_files(void **state)
{
    (void)state;
    assert_int_equal(shop_up_with(4), 0);
    assert_int_equal(set_mark(3, 1), 1);
    assert_int_equal(create_in(0, "second", 1), 0);
    sim_set_for_all(&f.world, "replace_after", 1000);
    sim_crash_node(&f.world, (groups_leader(&f, 0) + 1) % 3, true);
    groups_pass(&f, 10000);
    assert_null(groups_at(&f, 3, 1));
    assert_int_equal(set_mark(3, 40), 40);
    groups_pass(&f, 4000);
    assert_non_null(groups_at(&f, 3, 1));
}

/* Its founder has the files twice. */
static void a_move_without_room_for_the_files_is_canceled(void **state)
{
    (void)state;
    for (int node = 0; node < 3; node++) {
        assert_int_equal(set_mark(node, 1), 1);
    }
    struct sim_op *op = tenant_op(&f, f.client, DBR_REQUEST_NS_MOVE, "");
    op->request.subject = "shop";
    assert_int_equal(sim_test_run(&f.world, op, 30000), DEBROS_ELIMIT);
    sim_op_free(op);
    assert_int_equal(sim_group_of(&f.world, "shop"), 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        SHOP_TEST(a_member_of_this_version_removes_its_mark),
        SHOP_TEST(a_follower_bounds_the_namespaces_of_its_groups),
        TEST_SOAK(cmocka_unit_test_teardown(
            a_replica_waits_until_a_member_can_open_its_files, shop_down)),
        TEST_SOAK(SHOP_TEST(a_move_without_room_for_the_files_is_canceled))};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
