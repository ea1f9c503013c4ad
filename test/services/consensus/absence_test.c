/* A leader whose connection has closed. */
#include "consensus_sim.h"
#include "rig.h"

#define HEARTBEAT 100

/* Server 1 of three follows server 2. */
static void follow(struct rig *rig)
{
    rig_init(rig, 3, 0);
    assert_int_equal(rig_start(rig), 0);
    assert_int_equal(rig_append(rig, 2, 1, 1, 1, 1, 1, 0), 0);
    assert_int_equal(rig_status(rig).leader, 2);
}

static void connection(struct rig *rig, uint64_t id, bool is_open)
{
    dbr_consensus_connection(rig->c, id, is_open, rig->now);
    rig_drain(rig);
}

static void a_follower_stands_soon_after_it_has_closed(void **state)
{
    (void)state;
    struct rig rig;
    follow(&rig);
    connection(&rig, 2, false);
    rig_wait(&rig, 3 * HEARTBEAT - 1);
    assert_int_equal(rig_status(&rig).role, DBR_CONSENSUS_FOLLOWER);
    rig_wait(&rig, 1);
    assert_int_equal(rig_status(&rig).role, DBR_CONSENSUS_CANDIDATE);
    assert_true(rig_sent(&rig, DBR_MESSAGE_VOTE)->message.vote.pre_vote);
    assert_false(rig_sent(&rig, DBR_MESSAGE_VOTE)->message.vote.disrupt_leader);
    assert_int_equal(rig_status(&rig).term, 1);
    rig_finish(&rig);
}

static void not_when_it_is_open_again(void **state)
{
    (void)state;
    struct rig rig;
    follow(&rig);
    connection(&rig, 2, false);
    rig_wait(&rig, 250);
    connection(&rig, 2, true);
    rig_wait(&rig, 500);
    assert_int_equal(rig_status(&rig).role, DBR_CONSENSUS_FOLLOWER);
    connection(&rig, 3, false); /* nor when it is another server's */
    rig_wait(&rig, 200);
    assert_int_equal(rig_status(&rig).role, DBR_CONSENSUS_FOLLOWER);
    rig_finish(&rig);
}

static void nor_while_entries_are_on_their_way_to_the_disk(void **state)
{
    (void)state;
    struct rig rig;
    follow(&rig);
    rig.slow = true;
    assert_int_equal(rig_append(&rig, 2, 1, 1, 1, 1, 1, 1), 0);
    connection(&rig, 2, false);
    rig_wait(&rig, 600);
    assert_int_equal(rig_status(&rig).role, DBR_CONSENSUS_FOLLOWER);
    rig_disk(&rig);
    rig_wait(&rig, HEARTBEAT / 5);
    assert_int_equal(rig_status(&rig).role, DBR_CONSENSUS_CANDIDATE);
    rig_finish(&rig);
}

static bool grants(struct rig *rig)
{
    assert_int_equal(rig_vote(rig, 3, 2, 1, 1, true), 0);
    return rig_sent(rig, DBR_MESSAGE_VOTE_RESULT)->message.vote_result.granted;
}

static void its_followers_vote_for_another_one_then(void **state)
{
    (void)state;
    struct rig rig;
    follow(&rig);
    assert_false(grants(&rig));
    connection(&rig, 2, false);
    assert_false(grants(&rig));
    rig_wait(&rig, 2 * HEARTBEAT);
    assert_true(grants(&rig));
    rig_finish(&rig);
}

static struct sim *cluster(int *leader)
{
    struct sim_config config = {.seed = 7, .n = 3, .quiet_disk = true};
    struct sim *sim = sim_create(&config);
    *leader = sim_wait_leader(sim);
    assert_true(*leader >= 0);
    sim_run_for(sim, 500);
    return sim;
}

static uint64_t term_of(struct sim *sim, int node)
{
    struct dbr_consensus_status status;
    dbr_consensus_status(sim_machine(sim, node), &status);
    return status.term;
}

/* Only one of two followers has lost it: the other one refuses its vote. */
static void a_healthy_leader_stays(void **state)
{
    (void)state;
    int leader;
    struct sim *sim = cluster(&leader);
    uint64_t term = term_of(sim, leader);
    for (int follower = 0; follower < 3; follower++) {
        if (follower == leader) {
            continue;
        }
        sim_set_side(sim, follower, 1);
        dbr_consensus_connection(sim_machine(sim, follower), (uint64_t)leader + 1, false,
                                 sim_now(sim));
        sim_drain(sim, follower);
        sim_run_for(sim, 350);
        sim_set_side(sim, follower, 0);
        sim_run_for(sim, 3000);
        assert_int_equal(sim_leader(sim), leader);
        assert_int_equal(term_of(sim, follower), term);
    }
    assert_null(sim_wrong(sim));
    sim_destroy(sim);
}

static void another_one_leads_before_an_election_timeout(void **state)
{
    (void)state;
    int leader;
    struct sim *sim = cluster(&leader);
    sim_crash(sim, leader);
    sim_run_for(sim, 900);
    assert_true(sim_leader(sim) >= 0);
    assert_int_not_equal(sim_leader(sim), leader);
    assert_null(sim_wrong(sim));
    sim_destroy(sim);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_follower_stands_soon_after_it_has_closed),
        cmocka_unit_test(not_when_it_is_open_again),
        cmocka_unit_test(nor_while_entries_are_on_their_way_to_the_disk),
        cmocka_unit_test(its_followers_vote_for_another_one_then),
        cmocka_unit_test(a_healthy_leader_stays),
        cmocka_unit_test(another_one_leads_before_an_election_timeout),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
