/* What each member says while others are away, against the truth: whether a
 * majority of the voters is left. */
#include "sim/fixture.h"

#include "frame/frame.h"
#include "frame/request.h"
#include "group/status.h"
#include "sample.h"

#define N_MEMBERS  7     /* three voters, two standbys and two learners */
#define NOTICED_MS 30000 /* the connections to a member that hangs have ended */
#define ALARM_MS   5000  /* three election timeouts, and some looks */
#define FOUND_MS   9000  /* a learner can first ask the leader that hangs */
#define OUTAGE_MS  45000
#define LOOK_MS    500

static struct fixture f;

enum part { LEADER, VOTER, STANDBY, LEARNER, N_PARTS };

struct outage {
    int n_away[N_PARTS];
    bool hangs; /* false: they are killed */
};

static bool is_away[N_MEMBERS];

static enum part part_of(int node)
{
    struct dbr_consensus_status status;
    const struct dbr_group *group = f.world.nodes[node].core->group;
    dbr_group_raft_status(group, &status);
    const struct dbr_server *place = dbr_group_place(group, &status);
    if (place == NULL) {
        return LEARNER;
    }
    if (place->role != DBR_SERVER_VOTER) {
        return STANDBY;
    }
    return status.role == DBR_CONSENSUS_LEADER ? LEADER : VOTER;
}

static bool is_unhealthy(int node)
{
    struct sim_op *op = fixture_ask(&f, node, DBR_REQUEST_HEALTH, "", 5000);
    assert_int_equal(op->request.status, 0);
    bool is = op->request.health->state == DEBROS_UNHEALTHY;
    sim_op_free(op);
    return is;
}

/* The rule of /readyz. */
static bool names_a_leader(int node)
{
    struct sim_op *op = fixture_ask(&f, node, DBR_REQUEST_STATUS, "", 5000);
    assert_int_equal(op->request.status, 0);
    bool names = op->request.node_status->leader[0] != '\0';
    sim_op_free(op);
    return names;
}

static void expect(struct outage outage, int node, bool works)
{
    if (is_unhealthy(node) == works || names_a_leader(node) != works) {
        fail_msg("%d leader, %d voters, %d standbys and %d learners %s: the cluster %s, "
                 "but member %d is %s and names %s",
                 outage.n_away[LEADER], outage.n_away[VOTER], outage.n_away[STANDBY],
                 outage.n_away[LEARNER], outage.hangs ? "hang" : "are killed",
                 works ? "works" : "is down", node,
                 is_unhealthy(node) ? "unhealthy" : "not unhealthy",
                 names_a_leader(node) ? "a leader" : "none");
    }
}

static void begin(struct outage outage)
{
    for (int i = 0; i < N_MEMBERS; i++) {
        is_away[i] = outage.n_away[part_of(i)]-- > 0;
        if (is_away[i] && outage.hangs) {
            f.world.nodes[i].paused_until = f.world.now + OUTAGE_MS + 1000;
            f.world.nodes[i].not_before = f.world.nodes[i].paused_until;
        } else if (is_away[i]) {
            sim_crash_node(&f.world, i, false);
        }
    }
}

static void end(struct outage outage, uint32_t ms)
{
    for (int i = 0; i < N_MEMBERS; i++) {
        if (is_away[i] && !outage.hangs) {
            sim_start_node(&f.world, i);
        }
    }
    sim_step_until(&f.world, f.world.now + ms);
    for (int i = 0; i < N_MEMBERS; i++) {
        expect(outage, i, true);
    }
}

static void try_outage(struct outage outage)
{
    bool has_noticed[N_MEMBERS] = {false};
    fixture_up(&f, N_MEMBERS);
    sim_step_until(&f.world, f.world.now + 5000);
    const dbr_time began = f.world.now;
    const bool works = outage.n_away[LEADER] + outage.n_away[VOTER] <= 1;
    begin(outage);
    while (f.world.now + LOOK_MS < began + OUTAGE_MS) {
        sim_step_until(&f.world, f.world.now + LOOK_MS);
        for (int i = 0; i < N_MEMBERS; i++) {
            if (is_away[i]) {
                continue;
            }
            /* Without a majority, no member takes its alarm back. */
            if (has_noticed[i] || f.world.now >= began + NOTICED_MS) {
                expect(outage, i, works);
            }
            if (outage.n_away[LEADER] + outage.n_away[VOTER] == 3 && outage.hangs &&
                f.world.now >= began + ALARM_MS) {
                assert_true(is_unhealthy(i));
            }
            has_noticed[i] = !works && is_unhealthy(i) && !names_a_leader(i);
        }
    }
    end(outage, NOTICED_MS);
    fixture_down(&f);
}

static void all_members_notice_that_all_voters_hang(void **state)
{
    (void)state;
    try_outage((struct outage){{[LEADER] = 1, [VOTER] = 2}, true});
}

/* The learners' hosts are other voters, and tell of the next leader. */
static void a_leader_that_hangs_makes_nobody_unhealthy_for_long(void **state)
{
    (void)state;
    fixture_up(&f, N_MEMBERS);
    sim_step_until(&f.world, f.world.now + 5000);
    const dbr_time began = f.world.now;
    begin((struct outage){{[LEADER] = 1}, true});
    while (f.world.now < began + NOTICED_MS) {
        sim_step_until(&f.world, f.world.now + LOOK_MS);
        for (int i = 0; i < N_MEMBERS; i++) {
            bool has_alarm = !is_away[i] && is_unhealthy(i);
            assert_false(has_alarm && f.world.now > began + FOUND_MS);
        }
    }
    fixture_down(&f);
}

static enum debros_health_state ask_health(int node, uint32_t timeout_ms)
{
    struct sim_op *op = fixture_ask(&f, node, DBR_REQUEST_HEALTH, "", timeout_ms);
    assert_int_equal(op->request.status, 0);
    enum debros_health_state state = op->request.health->state;
    sim_op_free(op);
    return state;
}

static void the_first_check_of_a_learner_shows_a_hang(void **state)
{
    (void)state;
    int learners[N_MEMBERS] = {0};
    int n = 0;
    fixture_up(&f, N_MEMBERS);
    sim_step_until(&f.world, f.world.now + 5000);
    for (int i = 0; i < N_MEMBERS; i++) {
        learners[n] = i;
        n += part_of(i) == LEARNER;
    }
    assert_int_equal(n, 2);
    const dbr_time asked_at = f.world.now;
    assert_int_equal(ask_health(learners[0], 5000), DEBROS_HEALTHY);
    assert_true(f.world.now < asked_at + LOOK_MS); /* the answer ends the wait */
    sim_step_until(&f.world, f.world.now + LOOK_MS);
    begin((struct outage){{[LEADER] = 1, [VOTER] = 2}, true});
    sim_step_until(&f.world, f.world.now + ALARM_MS);
    assert_int_not_equal(ask_health(learners[0], 5000), DEBROS_HEALTHY);
    (void)ask_health(learners[1], 100); /* a caller without time still gets an answer */
    fixture_down(&f);
}

/* An operator stops the next member when one is healthy. */
static void an_idle_member_hears_of_a_voter_that_hangs(void **state)
{
    (void)state;
    for (int voter = 0; voter < 2;
         voter++) { /* each learner has one of them as its host */
        fixture_up(&f, N_MEMBERS);
        sim_step_until(&f.world, f.world.now + 5000);
        for (int i = 0, seen = 0; i < N_MEMBERS; i++) {
            struct sim_node *node = &f.world.nodes[i];
            is_away[i] = part_of(i) == VOTER && seen++ == voter;
            if (is_away[i]) {
                node->not_before = node->paused_until = f.world.now + OUTAGE_MS;
            }
        }
        sim_step_until(&f.world, f.world.now + ALARM_MS);
        for (int i = 0; i < N_MEMBERS; i++) {
            assert_true(is_away[i] || ask_health(i, 5000) == DEBROS_DEGRADED);
        }
        fixture_down(&f);
    }
}

/* A new leader counts its followers as behind, for about one round trip. */
static void no_alarm_stays_after_a_transfer(void **state)
{
    (void)state;
    char id[DBR_PEER_ID_TEXT_SIZE];
    fixture_up_as(&f, (struct sim_config){.n_nodes = N_MEMBERS, .is_shipped = true});
    sim_step_until(&f.world, f.world.now + 5000);
    for (int round = 0; round < 40; round++) {
        int next = round % N_MEMBERS;
        sim_step_until(&f.world, f.world.now + 2013);
        f.world.config.line.delay_ms = 15 + (uint32_t)round;
        for (int i = 0; i < N_MEMBERS; i++) {
            assert_int_equal(ask_health(i, 5000), DEBROS_HEALTHY);
        }
        while (part_of(next) != VOTER) {
            next = (next + 1) % N_MEMBERS;
        }
        dbr_peer_id_text(&f.world.nodes[next].id, id);
        assert_int_equal(fixture_status(&f, next, DBR_REQUEST_TRANSFER, id), 0);
    }
    fixture_down(&f);
}

static void a_leader_that_steps_down_keeps_its_alarm(void **state)
{
    (void)state;
    bool has_alarm = false;
    fixture_up(&f, N_MEMBERS);
    sim_step_until(&f.world, f.world.now + 5000);
    const int leader = fixture_leader(&f);
    const dbr_time began = f.world.now;
    begin((struct outage){{[VOTER] = 2}, true});
    while (f.world.now < began + FOUND_MS) {
        sim_step_until(&f.world, f.world.now + 20);
        assert_true(is_unhealthy(leader) || !has_alarm);
        has_alarm = is_unhealthy(leader);
    }
    assert_true(has_alarm);
    fixture_down(&f);
}

static void all_members_notice_that_the_leader_is_alone(void **state)
{
    (void)state;
    try_outage((struct outage){{[VOTER] = 2}, false});
}

static void the_last_voter_does_not_repeat_what_a_learner_believes(void **state)
{
    (void)state;
    try_outage((struct outage){{[LEADER] = 1, [VOTER] = 1}, true});
}

/* Its log does not say that another member has got its place. */
static void a_standby_that_was_replaced_soon_works_again(void **state)
{
    (void)state;
    const struct outage outage = {{[STANDBY] = 2}, false};
    fixture_up(&f, N_MEMBERS);
    for (int round = 0; round < 3; round++) {
        sim_step_until(&f.world, f.world.now + 5000);
        begin(outage);
        sim_step_until(&f.world, f.world.now + OUTAGE_MS);
        end(outage, 3500); /* before it would ask a second time without a reason */
    }
    fixture_down(&f);
}

static void each_member_tells_whether_the_cluster_works(void **state)
{
    (void)state;
    for (int i = 0; i < 2 * 3 * 3 * 2; i++) {
        struct outage outage = {{i % 2, i / 2 % 3, i / 6 % 3, i / 18}, false};
        try_outage(outage);
        outage.hangs = true;
        try_outage(outage);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(all_members_notice_that_all_voters_hang),
        cmocka_unit_test(a_leader_that_hangs_makes_nobody_unhealthy_for_long),
        cmocka_unit_test(the_first_check_of_a_learner_shows_a_hang),
        cmocka_unit_test(an_idle_member_hears_of_a_voter_that_hangs),
        cmocka_unit_test(no_alarm_stays_after_a_transfer),
        cmocka_unit_test(a_leader_that_steps_down_keeps_its_alarm),
        cmocka_unit_test(all_members_notice_that_the_leader_is_alone),
        cmocka_unit_test(the_last_voter_does_not_repeat_what_a_learner_believes),
        cmocka_unit_test(a_standby_that_was_replaced_soon_works_again),
        TEST_SOAK(cmocka_unit_test(each_member_tells_whether_the_cluster_works)),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
