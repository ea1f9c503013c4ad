#include "fixture.h"

#include "cluster/message.h"
#include "consensus/internal.h"
#include "frame/frame.h"
#include "frame/request.h"
#include "frame/wake.h"
#include "group/internal.h"
#include "group/status.h"
#include "membership/learner.h"
#include "sample.h"
#include "swarm/swarm.h"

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

/* It has stood for election in vain, and no leader will hear of that term. */
static void a_server_with_a_higher_term_learns_that_it_has_no_place(void **state)
{
    (void)state;
    for (int node = 1; node < 6; node++) {
        fixture_up(&f, 6);
        struct dbr_group *group = core_of(node)->group;
        struct dbr_consensus_status leader;
        f.world.group[node] = 1;
        for (int s = 0; dbr_group_is_in_group(group); s++) {
            assert_true(s < 120);
            sim_step_until(&f.world, f.world.now + 1000);
            dbr_group_raft_status(core_of(0)->group, &leader);
            if (f.world.group[node] == 1 && !dbr_group_find(&leader, group->server)) {
                dbr_step_raise_term(group->consensus);
                dbr_consensus_settle(group->consensus);
                dbr_group_members_changed(group, f.world.now);
                sim_drain(&f.world, node);
                f.world.group[node] = 0;
            }
        }
        fixture_down(&f);
    }
}

static void a_term_without_a_leader_does_not_hide_the_real_one(void **state)
{
    (void)state;
    fixture_up(&f, 6);
    sim_step_until(&f.world, f.world.now + 5000);
    int node = find_learner();
    struct dbr_core *core = core_of(node);
    const struct dbr_swarm_event event = {.stream = core->learner->stream,
                                          .peer = core->learner->host};
    const struct dbr_cluster_frame reply = {.kind = DBR_CLUSTER_HELLO_REPLY,
                                            .cluster_id = dbr_core_cluster(core),
                                            .cls = 2,
                                            .term = core->learner->term + 1};
    assert_true(dbr_learner_recv(core, &event, &reply, f.world.now));
    dbr_wake_all(core);
    sim_drain(&f.world, node);
    sim_step_until(&f.world, f.world.now + 10000);
    assert_false(dbr_peer_id_is_none(&core->learner->leader));
    fixture_down(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_learner_follows_the_group),
        TEST_SOAK(
            cmocka_unit_test(a_server_with_a_higher_term_learns_that_it_has_no_place)),
        cmocka_unit_test(a_term_without_a_leader_does_not_hide_the_real_one),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
