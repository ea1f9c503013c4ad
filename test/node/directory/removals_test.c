/* Removals, their cancels, can-stop, and the end of groups. */
#include "membership/tenants.h"
#include "shop.h"

#include <stdio.h>

#include "cluster/server_id.h"
#include "group/internal.h"
#include "group/voters.h"
#include "membership/membership.h"
#include "sample.h"
#include "sim/groups_cluster.h"

static struct sim_world *const w = &f.world;

static int ask(int at, enum dbr_request_type type, int node)
{
    char id[DBR_PEER_ID_TEXT_SIZE];
    return fixture_status(&f, at, type, dbr_peer_id_text(&w->nodes[node].id, id));
}

static size_t count_obstacles(int a, int b)
{
    char ids[2][DBR_PEER_ID_TEXT_SIZE];
    char both[sizeof(ids)];
    (void)snprintf(both, sizeof(both), "%.52s %.52s",
                   dbr_peer_id_text(&w->nodes[a].id, ids[0]),
                   dbr_peer_id_text(&w->nodes[b].id, ids[1]));
    struct sim_op *op = fixture_ask(&f, f.client, DBR_REQUEST_CAN_STOP, both, 10000);
    assert_int_equal(op->request.status, 0);
    size_t n = op->request.n_obstacles;
    sim_op_free(op);
    return n;
}

static bool votes(int node)
{
    struct dbr_consensus_status status;
    dbr_group_raft_status(w->nodes[sim_group_leader(w, 0)].core->group, &status);
    const struct dbr_server *server =
        dbr_group_find(&status, dbr_server_id(&w->nodes[node].id));
    return server != NULL && server->role == DBR_SERVER_VOTER;
}

static int write_at(int node)
{
    return fixture_status(&f, node, DBR_REQUEST_EXEC, "UPDATE c SET n = n + 1");
}

/* Node 3 has joined, and does not get its snapshot. */
static void up_with_slow_successor(void)
{
    sim_init(w, &(struct sim_config){.seed = 42, .n_nodes = 4, .n_late = 1}, &f.result);
    sim_bring_up(w);
    f.client = 4;
    for (int i = 0; i < 100; i++) {
        assert_int_equal(write_at(0), 0);
    }
    w->nodes[3].is_bulk_held = true;
    sim_submit(w, 0, SIM_OP_INVITE, 1000);
    groups_pass(&f, 2000);
}

static void the_wrong_member_stays_until_the_lost_one_has_left(void **state)
{
    (void)state;
    fixture_up(&f, 3);
    assert_int_equal(count_obstacles(2, 2), 0);
    assert_int_equal(count_obstacles(1, 2), 1);
    w->group[1] = 1; /* its connections stay open */
    assert_int_equal(count_obstacles(2, 2), 1);
    assert_int_equal(count_obstacles(1, 1), 0);
    assert_int_equal(ask(0, DBR_REQUEST_REMOVE, 2), DEBROS_ESTATE);
    assert_int_equal(ask(0, DBR_REQUEST_FORCE_REMOVE, 2), 0);
    groups_pass(&f, 2000);
    assert_int_equal(write_at(0), 0);
    assert_int_not_equal(write_at(2), 0);
    /* It refuses that by itself, but the leader must not depend on this. */
    assert_int_equal(
        dbr_tenants_caller(w->nodes[0].core, &w->nodes[2].id, DBR_PEER_MEMBER).kind,
        DBR_CALLER_TENANT);
    assert_int_equal(ask(0, DBR_REQUEST_REMOVE, 1), 0);
    groups_pass(&f, 3000);
    assert_int_equal(count_obstacles(1, 2), 0);
    assert_int_equal(count_obstacles(0, 0), 1);
    assert_int_equal(write_at(0), 0);
}

static void a_voter_that_has_just_fallen_silent_does_not_count(void **state)
{
    shop_up(state);
    w->group[1] = 1;
    (void)ask(0, DBR_REQUEST_REMOVE, 2);
    groups_pass(&f, 2000);
    assert_int_equal(write_at(0), 0);
    assert_int_equal(shop_exec(0, INSERT), 0);
}

static void a_voter_waits_for_its_successor_without_rights(void **state)
{
    (void)state;
    up_with_slow_successor();
    assert_int_equal(ask(f.client, DBR_REQUEST_REMOVE, 0), 0); /* the leader */
    groups_pass(&f, 2000);
    assert_int_equal(ask(1, DBR_REQUEST_REMOVE, 2), DEBROS_EBUSY);
    assert_true(votes(0));
    assert_int_equal(count_obstacles(0, 0), 1);
    assert_int_equal(write_at(f.client), 0);
    groups_pass(&f, DBR_VOTERS_STALL_MS);
    assert_int_equal(ask(1, DBR_REQUEST_REMOVE, 2), DEBROS_ESTATE);
    for (int i = 1; i <= 2; i++) {
        sim_crash_node(w, i, false);
        sim_start_node(w, i);
    }
    groups_pass(&f, 4000);
    assert_int_not_equal(write_at(0), 0);
    assert_int_not_equal(ask(0, DBR_REQUEST_CANCEL_REMOVE, 0), 0);
    w->nodes[3].is_bulk_held = false;
    sim_bulk_start(w, 3);
    groups_pass(&f, 6000);
    assert_true(votes(3));
    assert_int_equal(count_obstacles(0, 0), 0);
    assert_int_equal(ask(1, DBR_REQUEST_CANCEL_REMOVE, 0), DEBROS_ESTATE);
    assert_int_equal(ask(1, DBR_REQUEST_CANCEL_REMOVE, 2), DEBROS_ENOTFOUND);
    assert_int_equal(ask(1, DBR_REQUEST_CAN_STOP, f.client), DEBROS_ENOTFOUND);
}

static void a_cancel_brings_back_the_member_and_its_key(void **state)
{
    (void)state;
    char id[DBR_PEER_ID_TEXT_SIZE];
    struct dbr_peer_id admin;
    up_with_slow_successor();
    const struct dbr_members *members = &w->nodes[1].core->membership->members;
    struct sim_op *op = sim_ns_op(w, 1, DBR_REQUEST_NS_GRANT, "*");
    dbr_peer_id_from_key(&admin, (uint8_t[32]){7});
    op->request.subject = dbr_peer_id_text(&admin, id);
    op->request.rights = DBR_RIGHTS_ALL;
    sim_op_must(w, op);
    assert_int_equal(ask(1, DBR_REQUEST_REMOVE, 0), 0);
    groups_pass(&f, 2000);
    assert_null(dbr_members_find(members, &w->nodes[f.client].id));
    assert_int_equal(ask(1, DBR_REQUEST_CANCEL_REMOVE, 0), 0);
    groups_pass(&f, 1000);
    assert_non_null(dbr_members_find(members, &w->nodes[f.client].id));
    assert_ptr_equal(dbr_members_find(members, &w->nodes[0].id), members->items);
    assert_true(votes(0));
    assert_int_equal(write_at(0), 0);
}

static bool names_a_leader(int node)
{
    struct sim_op *op = fixture_ask(&f, node, DBR_REQUEST_STATUS, "", 5000);
    assert_int_equal(op->request.status, 0);
    bool names = op->request.node_status->leader[0] != '\0';
    sim_op_free(op);
    return names;
}

/* A balancer goes by that. */
static void a_removed_voter_names_no_leader(void **state)
{
    (void)state;
    up_with_slow_successor();
    int gone = sim_group_leader(w, 0) == 2 ? 1 : 2;
    assert_int_equal(ask(0, DBR_REQUEST_REMOVE, gone), 0);
    groups_pass(&f, 2000);
    assert_true(votes(gone));
    assert_false(names_a_leader(gone));
    assert_int_equal(ask(0, DBR_REQUEST_CANCEL_REMOVE, gone), 0);
    groups_pass(&f, 2000);
    assert_true(names_a_leader(gone));
}

static void a_removed_member_refuses_requests_at_once(void **state)
{
    static const enum dbr_request_type types[] = {DBR_REQUEST_QUERY, DBR_REQUEST_EXEC,
                                                  DBR_REQUEST_NS_LIST};
    (void)state;
    fixture_up(&f, 4);
    for (int node = 3; node >= 2; node--) {
        assert_int_equal(ask(0, DBR_REQUEST_REMOVE, node), 0);
        for (size_t i = 0; i < 24; i++) {
            groups_pass(&f, 700);
            struct sim_op *op = tenant_op(&f, node, types[i % 3], "default");
            op->statements[0].sql = "SELECT 1";
            op->request.as = i % 2 == 0 ? w->nodes[f.client].id : (struct dbr_peer_id){0};
            dbr_time before = w->now;
            assert_int_equal(tenant_run(&f, op), DEBROS_EUNREACHABLE);
            /* The first one waits until the member knows. */
            assert_true(w->now < before + (i == 0 ? 9000 : 100));
        }
        assert_int_equal(fixture_status(&f, node, DBR_REQUEST_HEALTH, ""), 0);
    }
}

static void a_cancel_keeps_the_replica_of_a_group(void **state)
{
    (void)state;
    assert_int_equal(shop_up_with(4), 0);
    uint64_t replica = dbr_group_server(groups_at(&f, 2, 1));
    w->nodes[3].hanging_group = 1;
    w->nodes[3].group_hangs_until = w->now + 5000;
    assert_int_equal(ask(0, DBR_REQUEST_REMOVE, 2), 0);
    groups_pass(&f, 3000);
    assert_int_equal(count_obstacles(2, 2), 1);
    assert_int_equal(ask(0, DBR_REQUEST_CANCEL_REMOVE, 2), 0);
    groups_pass(&f, 5000);
    sim_settle(w, 20000);
    assert_int_equal(dbr_group_server(groups_at(&f, 2, 1)), replica);
    assert_null(groups_at(&f, 3, 1));
    assert_int_equal(shop_exec(2, INSERT), 0);
}

static void a_voter_that_is_behind_in_a_group_does_not_count(void **state)
{
    shop_up(state);
    int leader = groups_leader(&f, 1);
    assert_int_equal(count_obstacles(leader, leader), 0);
    w->nodes[(leader + 1) % 3].hanging_group = 1;
    w->nodes[(leader + 1) % 3].group_hangs_until = w->now + 9000;
    assert_int_equal(shop_exec(leader, INSERT), 0);
    groups_pass(&f, 2000);
    assert_int_equal(count_obstacles(leader, leader), 1);
}

static int count_healthy(void)
{
    int n = 0;
    for (int node = 0; node < 3; node++) {
        struct sim_op *op = fixture_ask(&f, node, DBR_REQUEST_HEALTH, "", 1000);
        n += op->request.health->state == DEBROS_HEALTHY;
        sim_op_free(op);
    }
    return n;
}

static void leave_room(int node, uint64_t bytes)
{
    sim_disk_set_size(w->nodes[node].disk, sim_disk_used(w->nodes[node].disk) + bytes);
    groups_pass(&f, 5000);
}

/* Its log has all entries, until the room in its open file ends. */
static void a_voter_with_a_full_disk_does_not_count(void **state)
{
    shop_up(state);
    leave_room(2, 0);
    assert_int_equal(count_obstacles(1, 1), 2);
    assert_int_equal(count_obstacles(2, 2), 0);
    assert_int_equal(count_healthy(), 0);
    leave_room(2, 1000000000);
    assert_int_equal(count_obstacles(1, 1), 0);
    assert_int_equal(count_healthy(), 3);
}

static void leave_half_of_the_reserve(int node)
{
    w->config.disk_reserve = 8U << 20U;
    sim_crash_node(w, node, false);
    sim_start_node(w, node);
    leave_room(node, w->config.disk_reserve / 2);
}

static void a_voter_below_its_reserve_does_not_replace_one_with_room(void **state)
{
    shop_up(state);
    leave_half_of_the_reserve(2);
    assert_int_equal(count_obstacles(0, 0), 2);
    assert_int_equal(count_obstacles(1, 1), 2);
    assert_int_equal(count_obstacles(2, 2), 0);
    leave_half_of_the_reserve(1); /* each of them can stop, to get a larger disk */
    assert_int_equal(count_obstacles(0, 0), 2);
    assert_int_equal(count_obstacles(1, 1), 0);
    assert_int_equal(count_obstacles(2, 2), 0);
    assert_int_equal(count_obstacles(1, 2), 2);
    leave_room(1, 1000000000);
    leave_room(2, 1000000000);
    assert_int_equal(count_obstacles(0, 0), 0);
}

static void a_leader_that_needs_a_full_disk_is_unhealthy(void **state)
{
    (void)state;
    fixture_up(&f, 3);
    int leader = fixture_leader(&f);
    leave_room((leader + 1) % 3, 4096);
    for (int lost = 0; lost <= 1; lost++) {
        w->group[(leader + 2) % 3] = lost;
        groups_pass(&f, 5000);
        assert_int_equal(fixture_leader(&f), leader);
        struct sim_op *op = fixture_ask(&f, leader, DBR_REQUEST_HEALTH, "", 1000);
        assert_int_equal(op->request.health->state,
                         lost ? DEBROS_UNHEALTHY : DEBROS_DEGRADED);
        sim_op_free(op);
    }
}

static void a_removal_does_not_rely_on_a_full_disk(void **state)
{
    (void)state;
    fixture_up(&f, 3);
    leave_room(2, 4096);
    assert_int_equal(ask(0, DBR_REQUEST_REMOVE, 1), 0);
    groups_pass(&f, 3000);
    assert_true(votes(1));
    assert_int_equal(count_obstacles(1, 1), 1);
    leave_room(2, 1000000000);
    assert_false(votes(1));
}

/* With this reserve, a disk with FILLED bytes is full, but its logs go on. */
#define FILLED (8U << 20)
static void up_with_large_reserve(int n)
{
    const struct sim_config config = {.seed = 42, .n_nodes = n, .disk_reserve = 1U << 30};
    sim_init(w, &config, &f.result);
    sim_bring_up(w);
    f.client = n;
    groups_pass(&f, 2000);
}

static void a_full_voter_leaves_although_another_one_is_full(void **state)
{
    (void)state;
    up_with_large_reserve(3);
    assert_int_equal(create_in(f.client, "shop", DEBROS_NEW_GROUP), 0);
    groups_pass(&f, 2000);
    leave_room(1, FILLED);
    leave_room(2, FILLED);
    assert_int_equal(ask(0, DBR_REQUEST_REMOVE, 2), 0);
    groups_pass(&f, 5000);
    assert_int_equal(count_obstacles(2, 2), 0);
}

static void health_asks_for_room_only_where_the_majority_needs_it(void **state)
{
    (void)state;
    up_with_large_reserve(4);
    for (int node = 1; node < 4; node++) {
        leave_room(node, FILLED);
    }
    struct sim_op *op = fixture_ask(&f, 0, DBR_REQUEST_HEALTH, "", 1000);
    const debros_check *check = op->request.health->checks;
    while (strcmp(check->name, "followers") != 0) {
        check++;
    }
    for (int node = 1; node < 4; node++) {
        char id[DBR_PEER_ID_TEXT_SIZE];
        size_t len = strlen(dbr_peer_id_text(&w->nodes[node].id, id));
        assert_int_equal(strstr(check->reason, id + len - DBR_LOG_PEER_LEN) != NULL,
                         votes(node));
    }
    sim_op_free(op);
}

static int end_group(uint64_t group, bool forgets)
{
    struct sim_op *op = tenant_op(&f, f.client, DBR_REQUEST_GROUP_END, "");
    op->request.number = group;
    op->request.want = forgets;
    return tenant_run(&f, op);
}

static void only_a_group_without_namespaces_ends(void **state)
{
    shop_up(state);
    assert_int_equal(shop_exec(f.client, INSERT), 0);
    assert_int_equal(end_group(0, true), DEBROS_ENOTFOUND);
    assert_int_equal(end_group(1, true), DEBROS_ESTATE);
    assert_int_equal(tenant_drop(&f, 0, "shop", DBR_DROP_KEEP), 0);
    assert_int_equal(end_group(1, true), DEBROS_ESTATE);
    assert_int_equal(tenant_drop(&f, 0, "shop", DBR_DROP_ERASE), 0);
    assert_int_equal(end_group(1, false), DEBROS_ECONFLICT);
    assert_int_equal(end_group(1, true), 0);
    groups_pass(&f, 3000);
    assert_int_equal(directory_at(0)->n_assignments, 0);
    assert_int_equal(shop_exec(f.client, INSERT), DEBROS_ENOTFOUND);
    assert_int_equal(create_in(0, "shop", 0), 0);
    assert_int_equal(shop_exec(f.client, "CREATE TABLE again(x)"), 0);
}

static void a_member_that_has_missed_the_end_deletes_its_replica(void **state)
{
    shop_up(state);
    assert_int_equal(shop_exec(f.client, INSERT), 0);
    groups_pass(&f, 1000);
    uint64_t number = dbr_group_server(groups_at(&f, 2, 1));
    sim_close_node(w, 2);
    groups_pass(&f, 3000);
    assert_int_equal(tenant_drop(&f, 0, "shop", DBR_DROP_ERASE), 0);
    assert_int_equal(end_group(1, true), 0);
    groups_pass(&f, 3000);
    sim_start_node(w, 2);
    groups_pass(&f, 10000);
    assert_int_equal(dbr_replicas_state(w->nodes[2].core, number), DBR_REPLICA_NONE);
    assert_int_equal(directory_at(0)->n_assignments, 0);
}

static void idle_groups_end_when_the_cluster_shrinks(void **state)
{
    (void)state;
    fixture_up(&f, 7);
    sim_set_for_all(w, "groups", 1);
    sim_rest(w, 2000, 60000);
    assert_int_equal(create_in(0, "shop", 7), 0);
    assert_int_equal(ask(0, DBR_REQUEST_REMOVE, 6), 0);
    groups_pass(&f, 1000);
    assert_int_equal(directory_at(0)->n_groups, 6);
    assert_null(dbr_directory_find(directory_at(0), 6));
}

static void restart_as(int node, const char *agent)
{
    w->nodes[node].agent = agent;
    sim_close_node(w, node);
    sim_start_node(w, node);
    groups_pass(&f, 4000);
}

static uint64_t term_of(uint32_t group)
{
    struct dbr_consensus_status status;
    dbr_group_raft_status(groups_at(&f, 1, group), &status);
    return status.term;
}

/* Each new leader would begin the snapshot for the successor again. */
static void a_removed_voter_is_not_asked_to_lead(void **state)
{
    (void)state;
    up_with_slow_successor();
    for (int i = 0; i < 3; i++) {
        restart_as(i, i == 0 ? "debros/" DEBROS_VERSION " sqlite/3.40.1 math/0"
                             : "debros/" DEBROS_VERSION " sqlite/3.46.1 math/0");
    }
    assert_int_equal(ask(f.client, DBR_REQUEST_REMOVE, 0), 0);
    groups_pass(&f, 3000);
    uint64_t term = term_of(0);
    groups_pass(&f, 12000);
    assert_true(votes(0));
    assert_int_equal(term_of(0), term);
    assert_int_equal(ask(1, DBR_REQUEST_TRANSFER, 0), DEBROS_EINVAL);
    assert_int_equal(fixture_status(&f, 1, DBR_REQUEST_TRANSFER, ""), 0);
    groups_pass(&f, 2000);
    assert_int_equal(term_of(0), term + 1);
}

/* It leads until it can hand over: not to a voter that is behind or damaged. */
static void a_removed_leader_changes_no_rights(void **state)
{
    (void)state;
    up_with_slow_successor();
    w->nodes[0].core->group->voters.ready_index = UINT64_MAX; /* it changes nothing */
    assert_int_equal(ask(f.client, DBR_REQUEST_REMOVE, 0), 0);
    assert_int_equal(sim_group_leader(w, 0), 0);
    assert_int_equal(ask(0, DBR_REQUEST_CANCEL_REMOVE, 0), DEBROS_EACCES);
    assert_int_equal(fixture_status(&f, 0, DBR_REQUEST_INVITE, ""), DEBROS_EACCES);
}

static void a_name_is_shared_until_the_removed_member_has_left(void **state)
{
    (void)state;
    up_with_slow_successor();
    for (int i = 1; i <= 2; i++) {
        w->nodes[i].member_name = "db";
        restart_as(i, NULL);
    }
    assert_int_equal(ask(0, DBR_REQUEST_REMOVE, 2), 0);
    assert_int_equal(fixture_status(&f, 0, DBR_REQUEST_CAN_STOP, "db"), DEBROS_EINVAL);
    assert_int_equal(fixture_status(&f, 0, DBR_REQUEST_REMOVE, "db"), DEBROS_EINVAL);
    w->nodes[3].is_bulk_held = false;
    sim_bulk_start(w, 3);
    groups_pass(&f, 15000);
    assert_int_equal(fixture_status(&f, 0, DBR_REQUEST_CAN_STOP, "db"), 0);
}

static void a_removal_needs_room_for_all_replicas(void **state)
{
    (void)state;
    fixture_up_as(&f, (struct sim_config){.n_nodes = 4, .agent = "debros/0.9.6"});
    for (char name[] = "a"; name[0] <= 'a' + DBR_ASSIGNMENTS_MAX; name[0]++) {
        assert_int_equal(create_in(0, name, DEBROS_NEW_GROUP), 0);
    }
    restart_as(2, "debros/0.9.5"); /* it has no reserve */
    assert_int_equal(ask(0, DBR_REQUEST_REMOVE, 3), DEBROS_ELIMIT);
    restart_as(2, NULL);
    assert_int_equal(ask(0, DBR_REQUEST_REMOVE, 3), 0);
    for (int s = 0; count_obstacles(3, 3) > 0; s++) {
        assert_true(s < 120);
        groups_pass(&f, 1000);
    }
}

#define CASE(name) cmocka_unit_test_teardown(name, shop_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(the_wrong_member_stays_until_the_lost_one_has_left),
        CASE(a_voter_that_has_just_fallen_silent_does_not_count),
        CASE(a_voter_waits_for_its_successor_without_rights),
        CASE(a_cancel_brings_back_the_member_and_its_key),
        CASE(a_removed_voter_names_no_leader),
        CASE(a_removed_member_refuses_requests_at_once),
        CASE(a_cancel_keeps_the_replica_of_a_group),
        CASE(a_voter_that_is_behind_in_a_group_does_not_count),
        CASE(a_voter_with_a_full_disk_does_not_count),
        CASE(a_voter_below_its_reserve_does_not_replace_one_with_room),
        CASE(a_leader_that_needs_a_full_disk_is_unhealthy),
        CASE(a_removal_does_not_rely_on_a_full_disk),
        CASE(a_full_voter_leaves_although_another_one_is_full),
        CASE(health_asks_for_room_only_where_the_majority_needs_it),
        CASE(only_a_group_without_namespaces_ends),
        CASE(a_member_that_has_missed_the_end_deletes_its_replica),
        CASE(idle_groups_end_when_the_cluster_shrinks),
        CASE(a_removed_voter_is_not_asked_to_lead),
        CASE(a_removed_leader_changes_no_rights),
        CASE(a_name_is_shared_until_the_removed_member_has_left),
        TEST_SOAK(CASE(a_removal_needs_room_for_all_replicas))};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
