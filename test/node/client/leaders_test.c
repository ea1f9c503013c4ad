/* A client in a cluster with groups. Its group 1 is on members that do not vote in
 * group 0. */
#include <stdio.h>

#include "directory/shop.h"
#include "sample.h"

#include "client/client.h"
#include "client/leaders.h"
#include "sim/groups_cluster.h"
#include "sql/activity/stats.h"
#include "sql/internal.h"
#include "sql/route/routes.h"
#include "sql/route/state.h"

#define MEMBERS 6

static int up(void **state)
{
    (void)state;
    int err = shop_up_with(MEMBERS);
    sim_settle(&f.world, 30000);
    return err;
}

static struct dbr_core *client(void)
{
    return f.world.nodes[f.client].core;
}

static const struct dbr_routes *routes(void)
{
    return dbr_routes_view(client()->router);
}

static uint64_t forwards(void)
{
    uint64_t n = 0;
    for (int i = 0; i < f.client; i++) {
        const struct dbr_core *core = f.world.nodes[i].core;
        n += core != NULL ? dbr_router_stats(core->router)->forwards : 0;
    }
    return n;
}

static uint64_t dials(void)
{
    struct dbr_swarm_stats stats;
    dbr_swarm_get_stats(client()->swarm, &stats);
    return stats.dialed;
}

/* It knows only the address of `member`. */
static void restart_client(int member)
{
    struct sim_node *node = &f.world.nodes[f.client];
    sim_crash_node(&f.world, f.client, false);
    node->members[0] = f.world.nodes[member].addr;
    node->n_members = 1;
    sim_start_node(&f.world, f.client);
    groups_pass(&f, 300);
}

static void write_for(dbr_time ms, dbr_time pause)
{
    for (dbr_time end = f.world.now + ms; f.world.now < end; groups_pass(&f, pause)) {
        assert_int_equal(shop_exec(f.client, INSERT), 0);
    }
}

static void expect_no_forwards(void)
{
    write_for(2500, 250);
    uint64_t before = forwards();
    write_for(500, 100);
    assert_true(shop_rows(f.client, DEBROS_LINEARIZABLE) > 0);
    assert_true(shop_rows(f.client, DEBROS_AUTO) > 0);
    assert_true(shop_rows(f.client, DEBROS_NONE) > 0);
    assert_int_equal(tenant_sql(&f, f.client, DBR_REQUEST_EXEC, "default", "SELECT 1"),
                     0);
    assert_int_equal(forwards(), before);
}

static int follower(void)
{
    int node = 0;
    while (groups_at(&f, node, 1) == NULL || node == groups_leader(&f, 1)) {
        node++;
    }
    return node;
}

static void cut(int a, int b, bool is_cut)
{
    f.world.blocked[a][b] = f.world.blocked[b][a] = is_cut;
}

static struct sim_op *begin_write(const char *ns, int id, uint32_t timeout_ms)
{
    struct sim_op *op = tenant_op(&f, f.client, DBR_REQUEST_EXEC, ns);
    op->params[0] = dbr_sql_integer((uint64_t)id);
    op->statements[0] = (debros_statement){"INSERT INTO t VALUES(?)", op->params, 1};
    return begin(op, timeout_ms);
}

static void the_client_follows_the_leader(void **state)
{
    (void)state;
    assert_true(forwards() > 0);
    expect_no_forwards();
    sim_crash_node(&f.world, groups_leader(&f, 1), false);
    expect_no_forwards();
}

/* The first writes take detours, and the later ones would be faster. */
static void writes_keep_their_order_while_the_route_changes(void **state)
{
    (void)state;
    enum { N = 300 };
    struct sim_op *ops[N];
    assert_int_equal(shop_exec(0, INSERT), 0); /* this member finds the leader */
    restart_client(0);
    groups_pass(&f, 700);
    for (int i = 0; i < N; i++) {
        ops[i] = begin_write("shop", i, 10000);
        groups_pass(&f, 2);
    }
    groups_pass(&f, 1000);
    for (int i = 0; i < N; i++) {
        assert_true(ops[i]->done);
        assert_int_equal(ops[i]->request.status, 0);
        assert_int_equal(ops[i]->request.sql->results->last_insert_id, i + 2);
        sim_op_free(ops[i]);
    }
    assert_true(dbr_peer_id_equal(&routes()->groups->via,
                                  &f.world.nodes[groups_leader(&f, 1)].id));
}

static void a_leader_out_of_reach_is_dialed_ever_more_seldom(void **state)
{
    (void)state;
    f.world.nodes[groups_leader(&f, 1)].is_at_home = true;
    restart_client(0);
    groups_pass(&f, 2000);
    uint64_t before = dials();
    write_for(40000, 900);
    assert_in_range(dials() - before, 1, 5);
}

static void the_client_leaves_a_leader_that_is_cut_off(void **state)
{
    (void)state;
    expect_no_forwards();
    int leader = groups_leader(&f, 1);
    for (int i = 0; i < MEMBERS; i++) {
        cut(leader, i, i != leader);
    }
    int64_t rows = shop_rows(f.client, DEBROS_NONE);
    assert_int_equal(shop_exec(f.client, INSERT), 0);
    assert_int_equal(shop_rows(f.client, DEBROS_LINEARIZABLE), rows + 1);
}

static void reads_without_a_leader_go_to_the_near_replica(void **state)
{
    (void)state;
    int near = follower();
    restart_client(near);
    expect_no_forwards();
    struct sim_op *op = tenant_op(&f, f.client, DBR_REQUEST_QUERY, "shop");
    op->statements[0].sql = "SELECT 1";
    op->request.level = DEBROS_NONE;
    assert_int_equal(sim_test_run(&f.world, op, 10000), 0);
    assert_int_equal(sim_node_of(&f.world, &op->request.sql->by), near);
    sim_op_free(op);
}

static void a_new_client_needs_no_leader_of_group_0(void **state)
{
    (void)state;
    int near = 7; /* it has no replica of group 0 */
    assert_int_equal(shop_up_with(8), 0);
    sim_settle(&f.world, 30000);
    for (int i = 0; i < 3; i++) {
        if (groups_at(&f, i, 1) == NULL) {
            sim_crash_node(&f.world, i, false);
        }
    }
    groups_pass(&f, 2000);
    restart_client(near);
    write_for(2500, 250);
    uint64_t before = forwards();
    write_for(500, 100);
    assert_int_equal(sim_group_leader(&f.world, 0), -1);
    assert_int_equal(forwards(), before);
}

static void a_key_without_a_role_learns_no_group(void **state)
{
    (void)state;
    tenant_become(&f, "default", "writer");
    assert_int_equal(shop_exec(f.client, INSERT), DEBROS_EACCES);
    assert_null(routes()->groups);
    assert_int_equal(tenant_grant(&f, 0, "shop", "writer"), 0);
    expect_no_forwards();
}

static void a_dead_group_leaves_room_for_the_others(void **state)
{
    (void)state;
    enum { N = 64 };
    struct sim_op *ops[N];
    int n_refused = 0;
    assert_int_equal(create_in(f.client, "till", 1), 0);
    assert_int_equal(tenant_sql(&f, f.client, DBR_REQUEST_QUERY, "till", "SELECT 1"), 0);
    client()->router->config.calls = N;
    for (int i = 0; i < MEMBERS; i++) {
        f.world.nodes[i].hanging_group = 1;
        f.world.nodes[i].group_hangs_until = f.world.now + 3000;
    }
    for (int i = 0; i < N; i++) {
        ops[i] = begin_write(i % 2 == 0 ? "shop" : "till", i, 2000);
        n_refused += ops[i]->done && ops[i]->request.reason == DEBROS_REASON_QUOTA;
    }
    assert_int_equal(n_refused, N / 4);
    assert_int_equal(tenant_sql(&f, f.client, DBR_REQUEST_EXEC, "default", "SELECT 1"),
                     0);
    groups_pass(&f, 4000);
    for (int i = 0; i < N; i++) {
        sim_op_free(ops[i]);
    }
    assert_int_equal(shop_exec(f.client, INSERT), 0);
}

static void the_table_of_namespaces_has_a_limit(void **state)
{
    (void)state;
    struct dbr_routes table = {0};
    const debros_statement statement = {.sql = INSERT};
    char name[16];
    for (unsigned i = 0; i < DBR_ROUTES_NAMESPACES_MAX + 10; i++) {
        struct dbr_pending p = {
            .transaction = {.ns = name, .statements = &statement, .n_statements = 1}};
        (void)snprintf(name, sizeof(name), "n%u", i);
        assert_true(dbr_routes_keep_order(&table, &p, 1));
        p.route.counted_in->n_writes = i == 0; /* the first one has no answer yet */
    }
    assert_int_equal(HASH_COUNT(table.namespaces), DBR_ROUTES_NAMESPACES_MAX);
    assert_string_equal(table.namespaces->name, "n0");
    dbr_routes_finish(&table);
}

/* The client hears that group `id` has a leader that no other group has. */
static void tell_group(uint32_t id, dbr_time now)
{
    struct dbr_keypair key;
    struct dbr_peer_id leader;
    struct dbr_multiaddr addr = f.world.nodes[0].addr;
    char name[16];
    dbr_keypair_generate(&key, &f.world.load_rng);
    dbr_peer_id_from_key(&leader, key.public_key);
    dbr_multiaddr_cut_peer(&addr);
    assert_int_equal(dbr_multiaddr_set_peer(&addr, &leader), 0);
    (void)snprintf(name, sizeof(name), "n%u", id);
    const struct dbr_pending p = {.transaction.ns = name};
    const struct dbr_sql_reply reply = {.route_epoch = 2,
                                        .group = id,
                                        .replicas = &leader,
                                        .n_replicas = 1,
                                        .leader_addrs = &addr,
                                        .n_leader_addrs = 1};
    dbr_routes_learn(dbr_group_sql(client()->group), &p, &leader, &reply, now);
}

/* The groups from `first` on are in use, and each dial succeeds. Returns their number. */
static size_t dial_for(uint32_t first, dbr_time now)
{
    struct dbr_peer_id peers[DBR_LEADERS_MAX];
    for (struct dbr_routed_group *g = routes()->groups; g != NULL; g = g->hh.next) {
        g->used_at = g->id >= first ? now : g->used_at;
    }
    size_t n = dbr_leaders_look(peers, client(), now);
    for (size_t i = 0; i < n; i++) {
        dbr_contact_ready(dbr_contacts_find(client()->contacts, &peers[i]));
    }
    return n;
}

static size_t count_places(void)
{
    size_t n = 0;
    for (size_t i = 0; i < client()->contacts->n; i++) {
        n += client()->contacts->items[i].lead.has_place;
    }
    return n;
}

static void a_client_dials_a_bounded_number_of_leaders(void **state)
{
    (void)state;
    fixture_up(&f, 1);
    dbr_time now = f.world.now + 5000;
    for (uint32_t id = 1; id <= DBR_LEADERS_MAX + 4; id++) {
        tell_group(id, now);
    }
    assert_int_equal(dial_for(1, now), DBR_LEADERS_MAX);
    assert_int_equal(dial_for(1, now += DBR_LEADERS_YIELD_MS), 0);
    /* The leaders that are no longer in use make room. */
    assert_int_equal(dial_for(11, now += DBR_LEADERS_YIELD_MS - 1), 0);
    assert_int_equal(dial_for(11, now += 1), 4);
    assert_int_equal(count_places(), DBR_LEADERS_MAX);
    assert_int_equal(dial_for(20, now + DBR_LEADERS_IDLE_MS), 0);
    assert_int_equal(count_places(), 1);
}

#define LEADERS_TEST(name) cmocka_unit_test_setup_teardown(name, up, shop_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        LEADERS_TEST(the_client_follows_the_leader),
        LEADERS_TEST(writes_keep_their_order_while_the_route_changes),
        TEST_SOAK(LEADERS_TEST(a_leader_out_of_reach_is_dialed_ever_more_seldom)),
        TEST_SOAK(LEADERS_TEST(the_client_leaves_a_leader_that_is_cut_off)),
        TEST_SOAK(LEADERS_TEST(reads_without_a_leader_go_to_the_near_replica)),
        TEST_SOAK(cmocka_unit_test_teardown(a_new_client_needs_no_leader_of_group_0,
                                            shop_down)),
        SHOP_TEST(a_key_without_a_role_learns_no_group),
        TEST_SOAK(LEADERS_TEST(a_dead_group_leaves_room_for_the_others)),
        cmocka_unit_test(the_table_of_namespaces_has_a_limit),
        cmocka_unit_test_teardown(a_client_dials_a_bounded_number_of_leaders, shop_down)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
