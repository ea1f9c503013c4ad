#include "fixture.h"

#include "frame/frame.h"
#include "frame/request.h"
#include "group/status.h"
#include "membership/learner.h"

static struct fixture f;

static struct dbr_core *core_of(int node)
{
    return f.world.nodes[node].core;
}

static int find_learner(void)
{
    for (int i = 0; i < f.client; i++) {
        if (!dbr_group_is_in_group(core_of(i)->group)) {
            return i;
        }
    }
    return -1;
}

/* The leader dies: the learner is told of the next one, and its requests go there. */
static void a_learner_follows_the_group(void **state)
{
    (void)state;
    fixture_up(&f, 6);
    sim_step_until(&f.world, f.world.now + 5000);
    int learner = find_learner();
    int leader = fixture_leader(&f);
    sim_crash_node(&f.world, leader, false);
    assert_int_equal(
        fixture_status(&f, learner, DBR_REQUEST_EXEC, "INSERT INTO t(id) VALUES(1)"), 0);
    sim_step_until(&f.world, f.world.now + 5000);
    const struct dbr_learner *told = core_of(learner)->learner;
    assert_false(dbr_peer_id_equal(&told->leader, &f.world.nodes[leader].id));
    assert_false(dbr_peer_id_is_none(&told->leader));
    assert_int_equal(fixture_number(&f, learner, "SELECT count(*) FROM t"), 1);
    fixture_down(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_learner_follows_the_group),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
