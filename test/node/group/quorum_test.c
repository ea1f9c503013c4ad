#include "frame/frame.h"
#include "group/quorum.h"

#include "fixture.h"

static struct fixture f;

static void assert_count(int node, uint32_t reachable, uint32_t voters)
{
    uint32_t n[2];
    dbr_quorum_count(f.world.nodes[node].core->group, &n[0], &n[1], f.world.now);
    assert_int_equal(n[0], reachable);
    assert_int_equal(n[1], voters);
}

static void voters_that_are_gone_do_not_count(void **state)
{
    (void)state;
    fixture_up(&f, 3);
    sim_step_until(&f.world, f.world.now + 5000);
    int leader = fixture_leader(&f);
    assert_count(leader, 3, 3);
    assert_count(f.client, 0, 0);
    sim_crash_node(&f.world, (leader + 1) % 3, false);
    sim_step_until(&f.world, f.world.now + 3000);
    assert_count(leader, 2, 3);
    sim_crash_node(&f.world, (leader + 2) % 3, false);
    sim_step_until(&f.world, f.world.now + 3000);
    assert_count(leader, 1, 3);
    fixture_down(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(voters_that_are_gone_do_not_count),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
