/* What members with and without a place know of the raft group. */
#include "fixture.h"

#include "frame/frame.h"
#include "group/status.h"
#include "membership/group_view.h"
#include "membership/learner.h"
#include "swarm/swarm.h"

static struct fixture f;

static struct dbr_core *core_of(int node)
{
    return f.world.nodes[node].core;
}

static void a_learner_knows_who_votes_and_who_leads(void **state)
{
    (void)state;
    fixture_up(&f, 7);
    sim_step_until(&f.world, f.world.now + 5000);
    int leader = fixture_leader(&f);
    for (int i = 0; i < f.client; i++) {
        const struct dbr_learner *learner = core_of(i)->learner;
        if (dbr_group_is_in_group(core_of(i)->group)) {
            assert_int_equal(learner->n_voters, 0);
            assert_int_equal(learner->stream, 0);
            continue;
        }
        assert_int_equal(learner->n_voters, 3);
        assert_true(learner->ask_at == DBR_TIME_NEVER); /* a voter tells it */
        assert_true(dbr_group_knows_voter(core_of(i), &learner->host));
        assert_true(dbr_peer_id_equal(&learner->leader, &f.world.nodes[leader].id));
        for (size_t k = 0; k < 3; k++) {
            assert_true(dbr_swarm_is_connected(core_of(i)->swarm, &learner->voters[k]));
        }
    }
    fixture_down(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_learner_knows_who_votes_and_who_leads),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
