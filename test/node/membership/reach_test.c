/* Members that need a relay: their marks, their places, and what health says. */
#include <stdio.h>

#include "fixture.h"

#include "cluster/route_text.h"
#include "frame/frame.h"
#include "membership/reach.h"
#include "sample.h"
#include "swarm/swarm.h"

#define MARK_MS (DBR_REACH_WORSE_MS + 8000) /* with the search for a relay */

static struct fixture f;

static void run(uint32_t ms)
{
    sim_step_until(&f.world, f.world.now + ms);
}

/* `b` below 0: anybody. */
static void cut_links(int a, int b)
{
    for (struct sim_link *link = f.world.links; link != NULL; link = link->next) {
        if ((link->node[0] == a && (b < 0 || link->node[1] == b)) ||
            (link->node[1] == a && (b < 0 || link->node[0] == b))) {
            sim_cut(&f.world, link);
        }
    }
}

/* Others see the node in this subnet. In subnet 0 it listens. */
static void move_to(int node, uint8_t subnet)
{
    struct sim_node *n = &f.world.nodes[node];
    struct dbr_endpoint seen = {.ip = {10, 0, subnet, (uint8_t)(node + 1)}, .port = 4001};
    dbr_multiaddr_from_endpoint(&n->addr, &seen);
    dbr_multiaddr_set_peer(&n->addr, &n->id);
}

/* Behind a router, through which others can punch a hole. */
static void hide(int node)
{
    move_to(node, 1);
    cut_links(node, -1);
}

static void part(int a, int b, bool is_parted)
{
    f.world.blocked[a][b] = f.world.blocked[b][a] = is_parted;
    if (is_parted) {
        cut_links(a, b);
    }
}

/* What the client is told of a member. `route` has DBR_ROUTE_TEXT_SIZE bytes. */
static debros_member listed(int node, char *route)
{
    char id[DBR_PEER_ID_TEXT_SIZE];
    debros_member found = {0};
    struct sim_op *op = fixture_ask(&f, f.client, DBR_REQUEST_MEMBERS, "", 5000);
    assert_int_equal(op->request.status, 0);
    dbr_peer_id_text(&f.world.nodes[node].id, id);
    for (size_t i = 0; i < op->request.n_members; i++) {
        found =
            strcmp(op->request.members[i].id, id) == 0 ? op->request.members[i] : found;
    }
    assert_non_null(found.id);
    if (route != NULL) {
        (void)snprintf(route, DBR_ROUTE_TEXT_SIZE, "%s", found.route);
    }
    sim_op_free(op);
    return (debros_member){.role = found.role, .needs_relay = found.needs_relay};
}

static bool votes(int node)
{
    enum debros_role role = listed(node, NULL).role;
    return role == DEBROS_ROLE_LEADER || role == DEBROS_ROLE_FOLLOWER;
}

/* The state of the check `relays`; -1: there is none. */
static int relays_at(int node)
{
    struct sim_op *op = fixture_ask(&f, node, DBR_REQUEST_HEALTH, "", 1000);
    int state = -1;
    for (size_t i = 0; i < op->request.health->n_checks; i++) {
        const debros_check *check = &op->request.health->checks[i];
        state = strcmp(check->name, "relays") == 0 ? (int)check->state : state;
    }
    sim_op_free(op);
    return state;
}

static void one_public_member_and_two_homes(void **state)
{
    (void)state;
    char id[DBR_PEER_ID_TEXT_SIZE];
    char route[DBR_ROUTE_TEXT_SIZE];
    fixture_up(&f, 3);
    assert_int_equal(relays_at(0), -1);
    hide(1);
    hide(2);
    part(1, 2, true);
    run(DBR_REACH_WORSE_MS - 1000);
    assert_false(listed(1, NULL).needs_relay);
    run(MARK_MS - DBR_REACH_WORSE_MS);
    for (int i = 0; i < 3; i++) {
        assert_int_equal(listed(i, NULL).needs_relay, i > 0);
        assert_int_equal(relays_at(i), DEBROS_DEGRADED);
    }
    dbr_peer_id_text(&f.world.nodes[1].id, id);
    assert_int_equal(fixture_status(&f, 0, DBR_REQUEST_TRANSFER, id), 0);
    run(1000);
    listed(0, route);
    assert_string_equal(route, "tcp");
    listed(2, route);
    assert_memory_equal(route, "relay ", 6);
    assert_string_equal(route + 6, dbr_peer_id_text(&f.world.nodes[0].id, id));

    /* Neither a restart nor the absence of the other home takes the mark away. */
    sim_crash_node(&f.world, 2, false);
    move_to(1, 0);
    sim_start_node(&f.world, 1);
    move_to(1, 1);
    run(DBR_REACH_BETTER_MS + 5000);
    assert_true(listed(1, NULL).needs_relay);
    fixture_down(&f);
}

static void a_punched_hole_does_not_replace_the_relay(void **state)
{
    (void)state;
    struct dbr_route route;
    fixture_up(&f, 3);
    hide(1);
    hide(2);
    run(MARK_MS + DBR_REACH_BETTER_MS);
    assert_true(
        dbr_swarm_route(f.world.nodes[1].core->swarm, &f.world.nodes[2].id, &route));
    assert_int_equal(route.kind, DBR_CONN_TCP);
    assert_true(listed(1, NULL).needs_relay && listed(2, NULL).needs_relay);
    assert_int_equal(relays_at(0), DEBROS_DEGRADED);
    fixture_down(&f);
}

static bool can_stop(int node)
{
    char id[DBR_PEER_ID_TEXT_SIZE];
    struct sim_op *op = fixture_ask(&f, f.client, DBR_REQUEST_CAN_STOP,
                                    dbr_peer_id_text(&f.world.nodes[node].id, id), 10000);
    assert_int_equal(op->request.status, 0);
    bool can = op->request.n_obstacles == 0;
    sim_op_free(op);
    return can;
}

static void the_last_relay_stops_only_if_the_voters_do_not_need_it(void **state)
{
    (void)state;
    char id[DBR_PEER_ID_TEXT_SIZE];
    for (int i = 0; i < 4; i++) {
        bool is_punched = i % 2 != 0;
        int leader = i / 2;
        fixture_up(&f, 3);
        hide(1);
        hide(2);
        part(1, 2, !is_punched);
        run(MARK_MS + DBR_REACH_BETTER_MS);
        dbr_peer_id_text(&f.world.nodes[leader].id, id);
        assert_int_equal(fixture_status(&f, 0, DBR_REQUEST_TRANSFER, id), 0);
        run(1000);
        assert_true(can_stop(2));
        assert_int_equal(can_stop(0), is_punched);
        sim_crash_node(&f.world, 0, false);
        run(5000);
        assert_int_equal(fixture_status(&f, 1, DBR_REQUEST_EXEC, "CREATE TABLE a(b)") ==
                             0,
                         is_punched);
        fixture_down(&f);
    }
}

/* The second relay is a standby, until the homes have their marks. */
static void one_of_two_relays_can_stop(void **state)
{
    (void)state;
    fixture_up(&f, 4);
    hide(1);
    hide(2);
    part(1, 2, true);
    run(DBR_REACH_WORSE_MS - 2000);
    assert_true(votes(1) && votes(2));
    assert_true(dbr_swarm_carries(f.world.nodes[0].core->swarm, &f.world.nodes[1].id,
                                  &f.world.nodes[2].id));
    assert_true(can_stop(0));
    fixture_down(&f);
}

static void a_home_that_leads_does_not_guess_the_routes_of_others(void **state)
{
    (void)state;
    char id[DBR_PEER_ID_TEXT_SIZE];
    fixture_up_as(&f, (struct sim_config){.n_nodes = 5, .voters = 5});
    for (int i = 1; i < 5; i++) {
        hide(i);
        for (int k = 1; k < i; k++) {
            part(i, k, true);
        }
    }
    run(MARK_MS);
    dbr_peer_id_text(&f.world.nodes[1].id, id);
    assert_int_equal(fixture_status(&f, 0, DBR_REQUEST_TRANSFER, id), 0);
    run(1000);
    assert_true(can_stop(2));
    assert_false(can_stop(0));
    fixture_down(&f);
}

static void the_only_relay_is_not_removed(void **state)
{
    (void)state;
    char id[DBR_PEER_ID_TEXT_SIZE];
    fixture_up(&f, 4);
    for (int i = 1; i < 4; i++) {
        hide(i);
    }
    run(MARK_MS + DBR_REACH_BETTER_MS);
    for (int at = 0; at < 2; at++) {
        dbr_peer_id_text(&f.world.nodes[at].id, id);
        assert_int_equal(fixture_status(&f, 0, DBR_REQUEST_TRANSFER, id), 0);
        dbr_peer_id_text(&f.world.nodes[0].id, id);
        assert_int_equal(fixture_status(&f, 0, DBR_REQUEST_REMOVE, id), DEBROS_ESTATE);
    }
    dbr_peer_id_text(&f.world.nodes[3].id, id);
    assert_int_equal(fixture_status(&f, 0, DBR_REQUEST_REMOVE, id), 0);
    fixture_down(&f);
}

static void public_members_end_as_the_voters_also_from_learners(void **state)
{
    (void)state;
    bool is_public[7];
    fixture_up(&f, 7);
    for (int i = 0; i < 7; i++) {
        is_public[i] = i == 1 || listed(i, NULL).role == DEBROS_ROLE_LEARNER;
    }
    for (int i = 0; i < 7; i++) {
        if (!is_public[i]) {
            hide(i);
        }
    }
    run(MARK_MS + 15000);
    for (int i = 0; i < 7; i++) {
        assert_int_equal(votes(i), is_public[i]);
        assert_int_equal(relays_at(i), DEBROS_HEALTHY);
    }
    sim_crash_node(&f.world, 1, false);
    assert_int_equal(
        fixture_status(&f, f.client, DBR_REQUEST_EXEC, "INSERT INTO t(id) VALUES(1)"), 0);
    fixture_down(&f);
}

static void a_cut_leaves_no_mark_behind(void **state)
{
    (void)state;
    fixture_up(&f, 4);
    int standby = 0;
    while (votes(standby)) {
        standby++;
    }
    int voter = fixture_leader(&f) == 0 ? 1 : 0;
    part(voter, standby, true);
    run(MARK_MS + 10000);
    assert_true(listed(voter, NULL).needs_relay);
    assert_true(votes(voter));
    assert_int_equal(relays_at(voter), DEBROS_HEALTHY);
    part(voter, standby, false);
    run(DBR_REACH_BETTER_MS + 40000);
    assert_int_equal(relays_at(voter), -1);
    fixture_down(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(one_public_member_and_two_homes),
        cmocka_unit_test(a_punched_hole_does_not_replace_the_relay),
        TEST_SOAK(
            cmocka_unit_test(the_last_relay_stops_only_if_the_voters_do_not_need_it)),
        cmocka_unit_test(one_of_two_relays_can_stop),
        cmocka_unit_test(a_home_that_leads_does_not_guess_the_routes_of_others),
        cmocka_unit_test(the_only_relay_is_not_removed),
        TEST_SOAK(cmocka_unit_test(public_members_end_as_the_voters_also_from_learners)),
        TEST_SOAK(cmocka_unit_test(a_cut_leaves_no_mark_behind)),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
