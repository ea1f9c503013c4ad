#include "fixture.h"

#include "cluster/members/members.h"
#include "frame/frame.h"
#include "membership/advertised.h"
#include "membership/membership.h"

static struct fixture f;

static void the_table_has_the_addresses_of_each_member(void **state)
{
    (void)state;
    fixture_up(&f, 3);
    sim_step_until(&f.world, f.world.now + 5000);
    for (int i = 0; i < 3; i++) {
        struct dbr_multiaddr own[DBR_MEMBER_ADDRS];
        size_t n = dbr_advertised_addrs(f.world.nodes[i].core, own, DBR_MEMBER_ADDRS);
        const struct dbr_core *other = f.world.nodes[(i + 1) % 3].core;
        const struct dbr_member *member =
            dbr_members_find(&other->membership->members, &f.world.nodes[i].id);
        assert_true(n > 0);
        assert_int_equal(member->n_addrs, n);
        assert_true(dbr_multiaddr_equal(&member->addrs[0], &own[0]));
    }
    fixture_down(&f);
}

/* The bridges of containers come before the interface that leads to the others. */
static void of_too_many_the_table_has_the_one_in_use(void **state)
{
    (void)state;
    fixture_up(&f, 3);
    struct sim_node *node = &f.world.nodes[1];
    struct dbr_multiaddr real = node->addr;
    dbr_multiaddr_cut_peer(&real);
    dbr_core_not_listening(node->core, &real, f.world.now);
    for (uint8_t i = 0; i < 30; i++) {
        struct dbr_endpoint bridge = {.ip = {192, 168, i, 1}, .port = 4001};
        struct dbr_multiaddr addr;
        dbr_multiaddr_from_endpoint(&addr, &bridge);
        dbr_core_listening(node->core, &addr, f.world.now);
    }
    dbr_core_listening(node->core, &real, f.world.now);
    sim_drain(&f.world, 1);
    sim_step_until(&f.world, f.world.now + 10000);
    const struct dbr_member *member =
        dbr_members_find(&f.world.nodes[0].core->membership->members, &node->id);
    assert_int_equal(member->n_addrs, DBR_MEMBER_ADDRS);
    assert_true(dbr_multiaddr_equal(&member->addrs[0], &node->addr));
    /* The address goes, and comes back after all others. */
    dbr_core_not_listening(node->core, &real, f.world.now);
    dbr_core_listening(node->core, &real, f.world.now);
    assert_int_equal(dbr_advertised_addrs(node->core, &real, 1), 1);
    assert_true(dbr_multiaddr_equal(&real, &node->addr));
    fixture_down(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_table_has_the_addresses_of_each_member),
        cmocka_unit_test(of_too_many_the_table_has_the_one_in_use),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
