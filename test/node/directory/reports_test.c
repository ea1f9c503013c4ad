/* The health of the groups, as each member tells it. Group 1 is on the members 5 to 7,
 * and 8 has no replica at all. */
#include "shop.h"
#include "sample.h"

#include "runtime/replicas/folders.h"
#include "sim/groups_cluster.h"

#define MEMBERS 9
#define LEARNER 8

static int up(void **state)
{
    (void)state;
    int err = shop_up_with(MEMBERS);
    sim_settle(&f.world, 30000);
    groups_pass(&f, 2000);
    return err;
}

static void expect_state(int node, const char *name, enum debros_health_state state,
                         const char *reason)
{
    struct sim_op *op = fixture_ask(&f, node, DBR_REQUEST_HEALTH, "", 1000);
    const debros_health *health = op->request.health;
    size_t i = 0;
    while (i < health->n_checks && strcmp(health->checks[i].name, name) != 0) {
        i++;
    }
    assert_true(i < health->n_checks);
    if (health->checks[i].state != state ||
        strstr(health->checks[i].reason, reason) == NULL) {
        fail_msg("node %d does not say \"%s\": %d, %s", node, reason,
                 health->checks[i].state, health->checks[i].reason);
    }
    sim_op_free(op);
}

static void expect_all(enum debros_health_state state, const char *reason)
{
    for (int i = 0; i < MEMBERS; i++) {
        if (sim_is_usable(&f.world, i)) {
            expect_state(i, "groups", state, reason);
        }
    }
}

static int follower(uint32_t group, int first)
{
    while (first == groups_leader(&f, group) || !sim_is_usable(&f.world, first)) {
        first++;
    }
    return first;
}

static void empty_replacements_are_no_majority(void **state)
{
    (void)state;
    for (int i = 5; i <= 7; i++) {
        char path[DBR_PATH_MAX];
        dbr_replica_folder_path(path, 1, dbr_group_server(groups_at(&f, i, 1)));
        sim_crash_node(&f.world, i, false);
        sim_disk_revive(f.world.nodes[i].disk);
        assert_int_equal(
            dbr_replica_folder_delete(sim_disk_fs(f.world.nodes[i].disk), path), 0);
    }
    for (int i = 5; i <= 7; i++) {
        sim_start_node(&f.world, i);
    }
    groups_pass(&f, 15000);
    expect_state(5, "groups", DEBROS_UNHEALTHY, "majority");
}

static void each_member_tells_the_faults_of_each_group(void **state)
{
    (void)state;
    expect_all(DEBROS_HEALTHY, "");
    int silent = follower(1, 5); /* only the leader of its group sees that */
    f.world.nodes[silent].paused_until = f.world.now + 3000;
    f.world.nodes[silent].not_before = f.world.now + 3000;
    groups_pass(&f, 2500);
    expect_all(DEBROS_DEGRADED, "group 1 lacks a voter");
    groups_pass(&f, 3000);
    expect_all(DEBROS_HEALTHY, "");
    sim_crash_node(&f.world, 5, false);
    sim_crash_node(&f.world, 6, false);
    groups_pass(&f, 2000);
    expect_all(DEBROS_UNHEALTHY, "group 1 has no majority");
    sim_crash_node(&f.world, 7, false);
    groups_pass(&f, 1000);
    expect_all(DEBROS_UNHEALTHY, "group 1 has no majority");
}

static void a_group_lacks_a_voter_that_no_member_can_take(void **state)
{
    (void)state;
    fixture_up(&f, 3);
    struct sim_disk *disk = f.world.nodes[2].disk;
    /* Its reserve is an eighth, and it takes no replica below twice the reserve. */
    sim_disk_set_size(disk, sim_disk_used(disk) / 27 * 32);
    groups_pass(&f, 5000);
    assert_int_equal(create_in(0, "shop", DEBROS_NEW_GROUP), 0);
    groups_pass(&f, 5000);
    assert_int_equal(directory_at(0)->n_assignments, 2);
    expect_state(0, "groups", DEBROS_DEGRADED, "group 1 lacks a voter");
}

/* Its last report says that it leads, and counts until a ping has no answer. */
static void the_followers_outvote_a_silent_leader(void **state)
{
    (void)state;
    struct sim_node *leader = &f.world.nodes[groups_leader(&f, 1)];
    sim_crash_node(&f.world, follower(1, 5), false);
    groups_pass(&f, 1500);
    expect_all(DEBROS_DEGRADED, "group 1 lacks a voter");
    leader->paused_until = leader->not_before = f.world.now + 60000;
    groups_pass(&f, 2500);
    expect_all(DEBROS_UNHEALTHY, "group 1 has no majority");
}

enum silence { HANGS, IS_CUT_OFF, IS_CUT_FROM_VOTERS_AND_LEADER, N_SILENCES };

static void silence(int node, enum silence how)
{
    int leader = groups_leader(&f, 0);
    if (how == HANGS) {
        f.world.nodes[node].paused_until = f.world.now + 60000;
        f.world.nodes[node].not_before = f.world.now + 60000;
    }
    for (int i = 0; how != HANGS && i < MEMBERS; i++) {
        bool is_cut = how == IS_CUT_OFF || i == leader || (i >= 5 && i < LEARNER);
        f.world.blocked[node][i] = f.world.blocked[i][node] = is_cut && i != node;
    }
}

/* No connection ends at first, so the last report of each silent voter is a good one.
 * `voters` has a bit for each. */
static void try_silence(unsigned voters, enum silence how)
{
    assert_int_equal(up(NULL), 0);
    for (int i = 5; i < LEARNER; i++) {
        if ((voters >> (i - 5) & 1) != 0) {
            silence(i, how);
        }
    }
    groups_pass(&f, 5000);
    bool works = (voters & (voters - 1)) == 0;
    for (int look = 0; look < 10; look++) {
        for (int i = 0; i < 5; i++) {
            expect_state(i, "groups", works ? DEBROS_DEGRADED : DEBROS_UNHEALTHY,
                         "group 1");
        }
        groups_pass(&f, 500);
    }
    fixture_down(&f);
}

static void all_voters_fall_silent(void **state)
{
    (void)state;
    try_silence(7, IS_CUT_FROM_VOTERS_AND_LEADER);
}

static void any_voters_fall_silent(void **state)
{
    (void)state;
    for (unsigned voters = 1; voters <= 7; voters++) {
        for (int how = 0; how < N_SILENCES; how++) {
            try_silence(voters, (enum silence)how);
        }
    }
}

static void the_reports_follow_the_leader_of_group_0(void **state)
{
    (void)state;
    sim_crash_node(&f.world, groups_leader(&f, 0), false);
    groups_pass(&f, 2500);
    expect_state(LEARNER, "groups", DEBROS_DEGRADED, "group 0 lacks a voter");
    sim_crash_node(&f.world, groups_leader(&f, 0), false);
    groups_pass(&f, 6000);
    expect_state(LEARNER, "groups", DEBROS_UNHEALTHY, "group 0 has no leader");
}

static void status_and_members_show_the_replicas(void **state)
{
    (void)state;
    int leader = groups_leader(&f, 1);
    struct sim_op *op = fixture_ask(&f, leader, DBR_REQUEST_STATUS, "", 1000);
    const debros_status *status = op->request.node_status;
    assert_int_equal(status->groups, 1);
    assert_int_equal(status->n_replicas, 1);
    assert_int_equal(status->replicas->role, DEBROS_ROLE_LEADER);
    assert_string_equal(status->replicas->leader, status->node_id);
    assert_true(status->leader[0] != '\0');
    assert_true(status->database_size >= status->replicas->database_size);
    sim_op_free(op);
    op = fixture_ask(&f, f.client, DBR_REQUEST_MEMBERS, "", 1000);
    assert_int_equal(op->request.n_members, MEMBERS);
    for (int i = 0; i < MEMBERS; i++) {
        assert_int_equal(op->request.members[i].replicas, i >= 5 && i < LEARNER);
        assert_int_equal(op->request.members[i].leads, i == leader);
    }
    sim_op_free(op);
}

static void a_replica_that_is_behind_shows_in_the_checks_of_its_member(void **state)
{
    (void)state;
    int slow = follower(1, 5);
    f.world.nodes[slow].hanging_group = 1;
    f.world.nodes[slow].group_hangs_until = f.world.now + 20000;
    for (int i = 0; i < 30; i++) {
        assert_int_equal(shop_exec(f.client, INSERT), 0);
        groups_pass(&f, 100);
    }
    expect_state(slow, "catch_up", DEBROS_DEGRADED, "group 1: this member is far behind");
}

#define REPORTS_TEST(name) cmocka_unit_test_setup_teardown(name, up, shop_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST_SOAK(REPORTS_TEST(each_member_tells_the_faults_of_each_group)),
        REPORTS_TEST(the_followers_outvote_a_silent_leader),
        TEST_SOAK(cmocka_unit_test(all_voters_fall_silent)),
        TEST_SOAK(cmocka_unit_test(any_voters_fall_silent)),
        cmocka_unit_test_teardown(a_group_lacks_a_voter_that_no_member_can_take,
                                  shop_down),
        TEST_SOAK(REPORTS_TEST(empty_replacements_are_no_majority)),
        TEST_SOAK(REPORTS_TEST(the_reports_follow_the_leader_of_group_0)),
        TEST_SOAK(REPORTS_TEST(status_and_members_show_the_replicas)),
        TEST_SOAK(
            REPORTS_TEST(a_replica_that_is_behind_shows_in_the_checks_of_its_member))};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
