/* The log, and what it brings back. */
#include "fixture.h"

#include "frame/frame.h"
#include "group/applier.h"
#include "group/internal.h"

static struct fixture f;

/* Everything that was acknowledged is there after a power cut of the only node. */
static void a_restart_needs_nobodys_answer(void **state)
{
    (void)state;
    fixture_up(&f, 1);
    assert_int_equal(
        fixture_status(&f, 0, DBR_REQUEST_EXEC, "INSERT INTO t(id) VALUES(1)"), 0);
    sim_crash_node(&f.world, 0, true);
    sim_start_node(&f.world, 0);
    sim_step_until(&f.world, f.world.now + 3000);
    assert_int_equal(fixture_number(&f, 0, "SELECT count(*) FROM t"), 1);
    fixture_down(&f);
}

static void a_clean_stop_hands_leadership_over(void **state)
{
    (void)state;
    fixture_up(&f, 3);
    int old = fixture_leader(&f);
    struct sim_node *node = &f.world.nodes[old];
    node->is_stopping = true;
    dbr_core_stop(node->core, f.world.now);
    sim_drain(&f.world, old);
    sim_step_until(&f.world, f.world.now + 400); /* less than an election timeout */
    int leader = fixture_leader(&f);
    assert_true(leader >= 0 && leader != old);
    fixture_down(&f);
}

static void writes_go_on_while_the_disk_of_the_leader_hangs(void **state)
{
    (void)state;
    for (int at = 0; at <= 3; at++) { /* through each member, and the client */
        fixture_up(&f, 3);
        int leader = fixture_leader(&f);
        dbr_time began = f.world.now;
        f.world.nodes[leader].disk_hangs_until = began + 20000;
        for (int i = 0; i < 2; i++) {
            assert_int_equal(fixture_status(&f, at, DBR_REQUEST_EXEC,
                                            "INSERT INTO t(id) VALUES(NULL)"),
                             0);
        }
        assert_true(f.world.now - began < 5000);
        assert_int_not_equal(fixture_leader(&f), leader);
        sim_step_until(&f.world, began + 25000);
        assert_int_equal(fixture_number(&f, at, "SELECT count(*) FROM t"), 2);
        assert_int_equal(f.world.nodes[leader].core->group->applier.applied,
                         f.world.nodes[fixture_leader(&f)].core->group->applier.applied);
        fixture_down(&f);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(writes_go_on_while_the_disk_of_the_leader_hangs),
        cmocka_unit_test(a_restart_needs_nobodys_answer),
        cmocka_unit_test(a_clean_stop_hands_leadership_over),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
