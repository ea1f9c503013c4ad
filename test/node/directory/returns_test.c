/* Members that return after the others have changed, or after a recovery. */
#include "shop.h"

#include "cluster/message.h"
#include "membership/group_view.h"
#include "membership/membership.h"
#include "sim/disaster.h"

enum { FIRST, SECOND, AWAY, LATE };

static struct sim_world *const w = &f.world;

static int ask(int at, enum dbr_request_type type, int node)
{
    char id[DBR_PEER_ID_TEXT_SIZE];
    return fixture_status(&f, at, type, dbr_peer_id_text(&w->nodes[node].id, id));
}

static int write_at(int node)
{
    return fixture_status(&f, node, DBR_REQUEST_EXEC, "UPDATE c SET n = n + 1");
}

static bool trusts(int node, int peer)
{
    struct dbr_peer_info info;
    return dbr_swarm_peer_info(w->nodes[node].core->swarm, &w->nodes[peer].id, &info) &&
           info.cls == DBR_PEER_MEMBER;
}

static void start(int node, dbr_time ms)
{
    sim_turn_on(w, node);
    groups_pass(&f, ms);
}

/* ---- New members ------------------------------------------------------------------- */

/* LATE joins, takes the vote of SECOND, and leads. AWAY knows nothing of that. */
static int changed_up(void **state)
{
    (void)state;
    f = (struct fixture){.client = LATE + 1};
    sim_init(w, &(struct sim_config){.seed = 42, .n_nodes = 4, .n_late = 1}, &f.result);
    sim_bring_up(w);
    groups_pass(&f, 1000);
    sim_turn_off(w, AWAY);
    sim_submit(w, FIRST, SIM_OP_INVITE, 1000);
    groups_pass(&f, 2000);
    assert_int_equal(ask(FIRST, DBR_REQUEST_REMOVE, SECOND), 0);
    groups_pass(&f, 2000);
    sim_turn_off(w, SECOND);
    return ask(FIRST, DBR_REQUEST_TRANSFER, LATE);
}

static void a_follower_introduces_the_new_leader(void **state)
{
    (void)state;
    start(AWAY, 4000);
    assert_true(trusts(AWAY, LATE));
    assert_false(trusts(AWAY, SECOND));
    assert_int_equal(write_at(AWAY), 0);
}

static void so_does_a_voter_that_was_removed_meanwhile(void **state)
{
    assert_int_equal(ask(f.client, DBR_REQUEST_FORCE_REMOVE, FIRST), 0);
    a_follower_introduces_the_new_leader(state);
    groups_pass(&f, 6000);
    sim_turn_off(w, FIRST);
    assert_int_equal(write_at(AWAY), 0);
}

static bool health_advises(int node)
{
    struct sim_op *op = fixture_ask(&f, node, DBR_REQUEST_HEALTH, "", 5000);
    bool found = false;
    for (size_t i = 0; i < op->request.health->n_checks; i++) {
        found |= strstr(op->request.health->checks[i].reason, DBR_TRUST_ADVICE) != NULL;
    }
    sim_op_free(op);
    return found;
}

/* A bootstrap peer can be a removed member, or a stranger. */
static void without_a_known_member_only_the_operator_gives_trust(void **state)
{
    (void)state;
    sim_turn_off(w, FIRST); /* so the majority needs AWAY */
    w->nodes[AWAY].members[0] = w->nodes[LATE].addr;
    start(AWAY, 20000);
    assert_false(trusts(AWAY, LATE));
    assert_true(health_advises(AWAY));
    assert_false(dbr_group_is_unlisted(w->nodes[LATE].core)); /* the operator needs it */
    sim_turn_off(w, AWAY);
    w->nodes[AWAY].members[0] = w->nodes[FIRST].addr;
    w->nodes[AWAY].trusted = &w->nodes[LATE].addr;
    start(AWAY, 8000);
    assert_int_equal(write_at(AWAY), 0);
    assert_false(health_advises(AWAY));
}

static bool introduces_second(int from, uint64_t lead)
{
    struct dbr_core *core = w->nodes[LATE].core;
    const struct dbr_listed_member second = {.peer = w->nodes[SECOND].id};
    const struct dbr_cluster_frame reply = {.cluster_id = dbr_core_cluster(core),
                                            .listed = &second,
                                            .n_listed = 1,
                                            .members_index =
                                                core->membership->index + lead};
    (void)dbr_introductions_take(core, &w->nodes[from].id, &reply, w->now);
    return trusts(LATE, SECOND);
}

static void no_introduction_outweighs_the_own_table(void **state)
{
    (void)state;
    assert_false(introduces_second(FIRST, 0));
    assert_false(introduces_second(SECOND, 1));
    assert_false(introduces_second(f.client, 1));
    assert_true(introduces_second(FIRST, 1000000));
    assert_int_equal(ask(f.client, DBR_REQUEST_FORCE_REMOVE, FIRST), 0);
    groups_pass(&f, 500);
    assert_true(trusts(LATE, FIRST)); /* for its vote */
    assert_false(introduces_second(FIRST, 1000000));
}

static void the_trust_of_the_operator_ends_with_a_removal(void **state)
{
    (void)state;
    start(AWAY, 4000);
    sim_turn_off(w, LATE);
    w->nodes[LATE].trusted = &w->nodes[FIRST].addr;
    start(LATE, 4000);
    assert_int_equal(ask(f.client, DBR_REQUEST_FORCE_REMOVE, FIRST), 0);
    groups_pass(&f, 4000);
    assert_false(introduces_second(FIRST, 1000000));
}

/* ---- Recoveries -------------------------------------------------------------------- */

static void recover_first(void)
{
    groups_pass(&f, 1000);
    sim_close_node(w, FIRST);
    for (int i = 0; i < w->n_nodes; i++) {
        sim_turn_off(w, i);
    }
    assert_int_equal(sim_recover(w, FIRST, 0, false), 0);
    start(FIRST, 1000);
}

static void a_replica_of_a_group_that_had_ended_stops(void **state)
{
    (void)state;
    assert_int_equal(tenant_drop(&f, FIRST, "shop", DBR_DROP_ERASE), 0);
    sim_turn_off(w, AWAY);
    struct sim_op *op = tenant_op(&f, FIRST, DBR_REQUEST_GROUP_END, "");
    op->request.number = op->request.want = 1;
    assert_int_equal(tenant_run(&f, op), 0);
    recover_first();
    sim_rejoin(w, AWAY, FIRST);
    groups_pass(&f, 6000);
    assert_int_equal(write_at(AWAY), 0);
    assert_null(groups_at(&f, AWAY, 1));
    assert_int_not_equal(sim_folders(w, AWAY), 0);
}

/* Else it would not know of its removal, and lead a group that it cannot report. */
static void a_report_does_not_take_a_removed_member_for_absent(void **state)
{
    (void)state;
    recover_first();
    w->nodes[FIRST].hanging_group = 1;
    w->nodes[FIRST].group_hangs_until = w->now + 20000;
    sim_rejoin(w, SECOND, FIRST);
    groups_pass(&f, 4000);
    assert_true(directory_at(FIRST)->groups->is_away);
    assert_int_equal(ask(FIRST, DBR_REQUEST_REMOVE, SECOND), DEBROS_ESTATE);
    (void)ask(FIRST, DBR_REQUEST_FORCE_REMOVE, SECOND);
    for (int i = 0; directory_at(FIRST)->groups->is_away; i++) {
        assert_true(i < 30000);
        groups_pass(&f, 1);
    }
    assert_false(dbr_members_find(&w->nodes[FIRST].core->membership->members,
                                  &w->nodes[SECOND].id));
    assert_true(dbr_directory_has_peer(directory_at(FIRST), 1, &w->nodes[SECOND].id));
}

/* The recovered folder may be older than a replica of this member. */
static void no_removal_ends_while_a_group_is_away(void **state)
{
    (void)state;
    char id[DBR_PEER_ID_TEXT_SIZE];
    assert_int_equal(shop_up_with(4), 0);
    assert_null(groups_at(&f, LATE, 1));
    recover_first();
    sim_rejoin(w, LATE, FIRST);
    groups_pass(&f, 4000);
    assert_int_equal(ask(FIRST, DBR_REQUEST_REMOVE, LATE), DEBROS_ESTATE);
    (void)ask(FIRST, DBR_REQUEST_FORCE_REMOVE, LATE);
    groups_pass(&f, 2000);
    struct sim_op *op = fixture_ask(&f, FIRST, DBR_REQUEST_CAN_STOP,
                                    dbr_peer_id_text(&w->nodes[LATE].id, id), 10000);
    assert_int_equal(op->request.n_obstacles, 1);
    assert_true(op->request.obstacles->is_stuck);
    sim_op_free(op);
    (void)ask(FIRST, DBR_REQUEST_CANCEL_REMOVE, LATE);
    groups_pass(&f, 5000);
    assert_int_equal(write_at(LATE), 0);
}

#define CHANGED_TEST(name) cmocka_unit_test_setup_teardown(name, changed_up, shop_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        CHANGED_TEST(a_follower_introduces_the_new_leader),
        CHANGED_TEST(so_does_a_voter_that_was_removed_meanwhile),
        CHANGED_TEST(without_a_known_member_only_the_operator_gives_trust),
        CHANGED_TEST(no_introduction_outweighs_the_own_table),
        CHANGED_TEST(the_trust_of_the_operator_ends_with_a_removal),
        SHOP_TEST(a_replica_of_a_group_that_had_ended_stops),
        SHOP_TEST(a_report_does_not_take_a_removed_member_for_absent),
        cmocka_unit_test_teardown(no_removal_ends_while_a_group_is_away, shop_down)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
