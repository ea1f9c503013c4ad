/* How a client finds members, keeps its connections, and leaves. */
#include <stdio.h>

#include "fixture.h"

#include "client/client.h"
#include "cluster/server_id.h"
#include "consensus/consensus.h"
#include "frame/frame.h"
#include "frame/request.h"
#include "frame/wake.h"
#include "group/group.h"
#include "sql/router.h"
#include "sql/sql.h"
#include "swarm/swarm.h"

static struct fixture f;

/* The client starts again and gets the addresses of these members. */
static struct dbr_core *restart_client(const int *given, size_t n)
{
    struct sim_node *node = &f.world.nodes[f.client];
    sim_crash_node(&f.world, f.client, false);
    node->n_members = n;
    for (size_t i = 0; i < n; i++) {
        node->members[i] = f.world.nodes[given[i]].addr;
    }
    sim_start_node(&f.world, f.client);
    return node->core;
}

static bool is_route(const struct dbr_core *client, int node)
{
    return dbr_peer_id_equal(&client->route, &f.world.nodes[node].id);
}

static void a_refused_first_dial_is_tried_again(void **state)
{
    (void)state;
    fixture_up(&f, 1);
    sim_crash_node(&f.world, 0, false);
    struct dbr_core *client = restart_client((int[]){0}, 1);
    sim_step_until(&f.world, f.world.now + 9000);
    assert_false(client->is_fatal || client->client->is_ready);
    sim_start_node(&f.world, 0);
    sim_step_until(&f.world, f.world.now + 8000);
    assert_true(client->client->is_ready);
    assert_int_equal(fixture_status(&f, f.client, DBR_REQUEST_QUERY, "SELECT 1"), 0);
    fixture_down(&f);
}

static void the_connect_timeout_ends_it_and_says_what_was_tried(void **state)
{
    char text[DBR_MULTIADDR_TEXT_SIZE];
    (void)state;
    fixture_up(&f, 2);
    sim_crash_node(&f.world, 0, false);
    sim_crash_node(&f.world, 1, false);
    struct dbr_core *client = restart_client((int[]){0, 1}, 2);
    sim_step_until(&f.world, f.world.now + 29000);
    assert_false(client->is_fatal);
    sim_step_until(&f.world, f.world.now + 1100);
    assert_true(client->is_fatal);
    for (int i = 0; i < 2; i++) {
        struct dbr_multiaddr addr = f.world.nodes[i].addr;
        dbr_multiaddr_cut_peer(&addr);
        dbr_multiaddr_text(&addr, text);
        assert_non_null(strstr(client->detail.text, text));
    }
    assert_non_null(strstr(client->detail.text, "connection refused"));
    fixture_down(&f);
}

static void the_members_are_learned_and_the_pool_is_small(void **state)
{
    (void)state;
    fixture_up(&f, 5);
    int leader = fixture_leader(&f);
    struct dbr_core *client = restart_client((int[]){(leader + 1) % 3}, 1);
    sim_step_until(&f.world, f.world.now + 5000);
    assert_int_equal(client->contacts->n, 5);
    assert_int_equal(dbr_swarm_connected_count(client->swarm), 3);
    assert_true(is_route(client, leader));
    fixture_down(&f);
}

/* Its only configured member is gone for ever: the members that it has learned of serve
 * it. */
static void a_client_goes_to_those_that_it_learned(void **state)
{
    (void)state;
    fixture_up(&f, 3);
    int leader = fixture_leader(&f);
    struct dbr_core *client = restart_client((int[]){leader}, 1);
    sim_step_until(&f.world, f.world.now + 1000);
    assert_true(is_route(client, leader));
    sim_crash_node(&f.world, leader, false);
    for (int i = 0; i < 5; i++) {
        assert_int_equal(
            fixture_status(&f, f.client, DBR_REQUEST_EXEC, "INSERT INTO t(id) VALUES(1)"),
            0);
    }
    assert_false(is_route(client, leader));
    assert_int_equal(fixture_number(&f, f.client, "SELECT count(*) FROM t"), 5);
    fixture_down(&f);
}

static int insert(int id, uint32_t timeout_ms)
{
    char sql[64];
    snprintf(sql, sizeof(sql), "INSERT INTO t(id) VALUES(%d)", id);
    struct sim_op *op = fixture_ask(&f, f.client, DBR_REQUEST_EXEC, sql, timeout_ms);
    int status = op->request.status;
    sim_op_free(op);
    return status;
}

static void a_client_of_any_member_ends_up_at_the_leader(void **state)
{
    (void)state;
    fixture_up(&f, 6);
    int leader = fixture_leader(&f);
    for (int given = 0; given < 6; given++) {
        struct dbr_core *client = restart_client(&given, 1);
        assert_int_equal(insert(given, 5000), 0);
        sim_step_until(&f.world, f.world.now + 3000);
        assert_true(is_route(client, leader));
    }
    fixture_down(&f);
}

/* Its other dials hang for a second, and fail then. */
static void a_client_that_reaches_one_member_is_served_by_it(void **state)
{
    (void)state;
    fixture_up(&f, 6);
    for (int given = 0; given < 6; given++) {
        for (int i = 0; i < 6; i++) {
            f.world.blocked[f.client][i] = i != given;
        }
        struct dbr_core *client = restart_client(&given, 1);
        assert_int_equal(insert(given, 950), 0);
        sim_step_until(&f.world, f.world.now + 3000);
        assert_int_equal(fixture_number(&f, f.client, "SELECT count(*) FROM t"),
                         given + 1);
        assert_int_equal(fixture_status(&f, f.client, DBR_REQUEST_MEMBERS, ""), 0);
        assert_int_equal(fixture_status(&f, f.client, DBR_REQUEST_INVITE, ""), 0);
        assert_true(is_route(client, given));
    }
    fixture_down(&f);
}

static void a_leader_out_of_reach_costs_no_reserve(void **state)
{
    (void)state;
    fixture_up(&f, 5);
    int leader = fixture_leader(&f);
    f.world.blocked[f.client][leader] = true;
    struct dbr_core *client = restart_client((int[]){4}, 1);
    sim_step_until(&f.world, f.world.now + 5000);
    for (int i = 0; i < 100; i++) {
        assert_int_equal(dbr_swarm_connected_count(client->swarm), client->config.pool);
        sim_step_until(&f.world, f.world.now + 100);
    }
    f.world.blocked[f.client][leader] = false;
    sim_step_until(&f.world, f.world.now + 5000);
    assert_true(is_route(client, leader));
    assert_int_equal(dbr_swarm_connected_count(client->swarm), client->config.pool);
    fixture_down(&f);
}

/* A standby of version 0.7 does so. */
static void after_a_redirect_to_a_hidden_leader_a_voter_serves(void **state)
{
    (void)state;
    fixture_up(&f, 4);
    int leader = fixture_leader(&f);
    f.world.blocked[f.client][leader] = true;
    struct dbr_core *client = restart_client((int[]){3}, 1);
    sim_step_until(&f.world, f.world.now + 3000);
    assert_true(is_route(client, 3));
    dbr_client_redirected(client, &f.world.nodes[leader].id, NULL, 0, f.world.now);
    assert_true(dbr_contacts_find(client->contacts, &client->route)->votes);
    fixture_down(&f);
}

/* The only other member has redirected, so the client stays with the slow one. */
static void a_client_without_a_better_member_waits_quietly(void **state)
{
    (void)state;
    const struct dbr_sql_read read = {
        .ns = "default", .statement = {.sql = "SELECT 1"}, .min_index = 1000000};
    fixture_up(&f, 4);
    int leader = fixture_leader(&f);
    for (int i = 0; i < 3; i++) {
        f.world.blocked[f.client][i] = i != leader;
    }
    struct dbr_core *client = restart_client((int[]){3}, 1);
    sim_step_until(&f.world, f.world.now + 3000);
    assert_true(is_route(client, leader));
    dbr_contacts_find(client->contacts, &f.world.nodes[3].id)->redirects = true;
    struct dbr_sql *sql = dbr_group_sql(client->group);
    dbr_wake_all(client);
    assert_int_equal(dbr_router_query(client->router, 0, &read, true, f.world.now + 20000,
                                      f.world.now),
                     0);
    sim_drain(&f.world, f.client);
    sim_step_until(&f.world, f.world.now + client->config.retry_delay_ms + 100);
    assert_true(is_route(client, leader));
    assert_true(dbr_sql_waits_since(sql) + client->config.retry_delay_ms < f.world.now);
    assert_true(dbr_client_deadline(client) >= f.world.now);
    fixture_down(&f);
}

/* The paused members take connections, and say nothing. */
static void silent_addresses_do_not_keep_a_client_waiting(void **state)
{
    (void)state;
    fixture_up(&f, 5);
    for (int i = 1; i < 5; i++) {
        f.world.nodes[i].paused_until = f.world.now + 20000;
    }
    struct dbr_core *client = restart_client((int[]){1, 2, 3, 4, 0}, 5);
    sim_step_until(&f.world, f.world.now + DBR_CONTACT_SLOW_MS + 900);
    assert_true(is_route(client, 0));
    fixture_down(&f);
}

/* The member closes each connection before it answers, as it does when it is full. */
static int count_refusals(struct dbr_core *client, uint32_t ms)
{
    const struct dbr_peer_id *member = &f.world.nodes[0].id;
    int n = 0;
    for (uint32_t i = 0; i < ms; i++) {
        enum dbr_contact_state state = client->contacts->items[0].state;
        if (state == DBR_CONTACT_GREETING || state == DBR_CONTACT_READY) {
            dbr_swarm_disconnect(client->swarm, member, f.world.now);
            sim_drain(&f.world, f.client);
            n++;
        }
        sim_step_until(&f.world, f.world.now + 1);
    }
    return n;
}

static void only_a_new_client_asks_a_full_member_often(void **state)
{
    (void)state;
    fixture_up(&f, 1);
    struct dbr_core *client = restart_client((int[]){0}, 1);
    assert_true(count_refusals(client, 4000) >= 8);
    sim_step_until(&f.world, f.world.now + 1000);
    assert_true(client->client->is_ready);
    assert_in_range(count_refusals(client, 20000), 4, 25);
    fixture_down(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_refused_first_dial_is_tried_again),
        cmocka_unit_test(the_connect_timeout_ends_it_and_says_what_was_tried),
        cmocka_unit_test(the_members_are_learned_and_the_pool_is_small),
        cmocka_unit_test(a_client_goes_to_those_that_it_learned),
        cmocka_unit_test(a_client_of_any_member_ends_up_at_the_leader),
        cmocka_unit_test(a_client_that_reaches_one_member_is_served_by_it),
        cmocka_unit_test(a_leader_out_of_reach_costs_no_reserve),
        cmocka_unit_test(after_a_redirect_to_a_hidden_leader_a_voter_serves),
        cmocka_unit_test(a_client_without_a_better_member_waits_quietly),
        cmocka_unit_test(silent_addresses_do_not_keep_a_client_waiting),
        cmocka_unit_test(only_a_new_client_asks_a_full_member_often),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
