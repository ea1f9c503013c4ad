/* A member that was away, and whose tables list nobody that it can reach. Its operator
 * names a newer member as its bootstrap peer. */
#include "shop.h"

#include "directory/state.h"
#include "directory/tables_state.h"
#include "membership/membership.h"
#include "membership/other_clusters.h"
#include "sample.h"

#define OLD    5 /* has no replica of group 0 */
#define LATE   6
#define LISTED 4

static struct sim_world *const w = &f.world;

static bool counts_as_member(int node, int peer)
{
    struct dbr_peer_info info;
    return dbr_swarm_peer_info(w->nodes[node].core->swarm, &w->nodes[peer].id, &info) &&
           info.cls == DBR_PEER_MEMBER;
}

static int up(void **state)
{
    const struct sim_config config = {.seed = 42, .n_nodes = LATE + 1, .n_late = 1};
    (void)state;
    f = (struct fixture){.client = LATE + 1};
    sim_init(w, &config, &f.result);
    sim_bring_up(w);
    return create_in(0, "shop", DEBROS_NEW_GROUP);
}

static void join_late(void)
{
    struct sim_op *op = fixture_ask(&f, 0, DBR_REQUEST_INVITE, NULL, 10000);
    assert_int_equal(op->request.status, 0);
    free(w->nodes[LATE].invite);
    w->nodes[LATE].invite = strdup(op->request.text);
    sim_op_free(op);
    sim_start_node(w, LATE);
    groups_pass(&f, 3000);
    assert_true(counts_as_member(0, LATE));
}

static void go_away(void)
{
    groups_pass(&f, 1000);
    w->nodes[OLD].is_stopping = true; /* that flushes its tables */
    dbr_core_stop(w->nodes[OLD].core, w->now);
    sim_drain(w, OLD);
    groups_pass(&f, 3000);
    sim_crash_node(w, OLD, false);
}

/* Its bootstrap peer answers only after it has taken the tables from its disk. */
static void come_back(void)
{
    w->nodes[OLD].members[0] = w->nodes[LATE].addr;
    w->nodes[OLD].n_members = 1;
    w->group[OLD] = 1;
    sim_start_node(w, OLD);
    groups_pass(&f, 3000);
    assert_true(w->nodes[OLD].core->membership->is_known);
    assert_false(counts_as_member(OLD, LATE));
    w->group[LATE] = 1;
}

static void a_bootstrap_peer_that_has_joined_later_brings_new_tables(void **state)
{
    (void)state;
    go_away();
    join_late();
    come_back();
    for (int s = 0; !counts_as_member(OLD, LATE); s++) {
        assert_true(s < 60);
        groups_pass(&f, 1000);
    }
}

/* It is cut off, so it still takes both for members. */
static void remove_late(void)
{
    char id[DBR_PEER_ID_TEXT_SIZE];
    join_late();
    w->group[LATE] = 2;
    dbr_peer_id_text(&w->nodes[LATE].id, id);
    assert_int_equal(fixture_status(&f, 0, DBR_REQUEST_REMOVE, id), 0);
}

static void a_bootstrap_peer_that_was_removed_gets_no_rights(void **state)
{
    (void)state;
    remove_late();
    go_away();
    come_back();
    for (int i = 0; i < 600; i++) {
        groups_pass(&f, 100);
        assert_false(counts_as_member(OLD, LATE));
    }
}

static void a_removed_peer_is_not_asked_while_a_listed_member_answers(void **state)
{
    (void)state;
    remove_late();
    go_away();
    w->group[LISTED] = 1;
    come_back();
    const struct dbr_tables_state *tables = w->nodes[OLD].core->directory->tables;
    for (int i = 0; i < 600; i++) {
        groups_pass(&f, 100);
        assert_false(dbr_peer_id_equal(&tables->follower.peer, &w->nodes[LATE].id));
    }
    assert_true(
        dbr_peer_id_equal(&w->nodes[OLD].core->others->unlisted, &w->nodes[LATE].id));
}

#define OLD_TEST(name) cmocka_unit_test_setup_teardown(name, up, shop_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        OLD_TEST(a_bootstrap_peer_that_has_joined_later_brings_new_tables),
        TEST_SOAK(OLD_TEST(a_bootstrap_peer_that_was_removed_gets_no_rights)),
        TEST_SOAK(OLD_TEST(a_removed_peer_is_not_asked_while_a_listed_member_answers))};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
