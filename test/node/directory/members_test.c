/* Members without a replica of group 0, or of the group of a request. Members 0 to 4 have
 * group 0, 5 to 7 have the group of "shop", and 8 has no replica. Only 0 and 1 are hubs,
 * and each member closes what it does not need, as in a large cluster. */
#include "sim/activity.h"

#include "shop.h"

#include "directory/group_limits.h"
#include "directory/placer.h"
#include "directory/tables_state.h"
#include "discovery/discovery.h"
#include "frame/group_table.h"
#include "frame/operations.h"
#include "frame/stats.h"
#include "membership/membership.h"
#include "sample.h"
#include "swarm/identify/server.h"

#define MEMBERS    9
#define GROUP_PEER 5
#define BARE       8
#define FEED       7

static struct {
    int puts;
    int rows;
    int closed;
    int status;
} got;

static struct dbr_core *core_at(int node)
{
    return f.world.nodes[node].core;
}

static bool are_connected(int a, int b)
{
    return dbr_swarm_is_connected(core_at(a)->swarm, &f.world.nodes[b].id);
}

static void on_event(void *data, int node, const debros_event *event)
{
    (void)data;
    (void)node;
    got.puts += event->type == DEBROS_EVENT_PUT;
    got.rows += event->type == DEBROS_EVENT_ROWS ? (int)event->rows->n_rows : 0;
    got.closed += event->type == DEBROS_EVENT_CLOSED;
    got.status = event->type == DEBROS_EVENT_CLOSED ? event->status : got.status;
}

static int up(void **state)
{
    (void)state;
    /* Joins overlap, and the youngest member gets no replica. So BARE joins later. */
    fixture_up_as(&f, (struct sim_config){.n_nodes = MEMBERS, .n_late = 1, .mesh = 2});
    sim_submit(&f.world, 0, SIM_OP_INVITE, 1000);
    groups_pass(&f, 2000);
    assert_int_equal(f.world.nodes[BARE].phase, SIM_MEMBER);
    for (int i = 0; i < MEMBERS; i++) {
        core_at(i)->bootstrap.n = 0;
        core_at(i)->discovery->limits.low_water = 1;
        core_at(i)->discovery->limits.high_water = 1;
    }
    f.world.event = on_event;
    groups_pass(&f, 2000);
    assert_int_equal(create_in(f.client, "shop", DEBROS_NEW_GROUP), 0);
    assert_int_equal(shop_exec(f.client, "CREATE TABLE t(id)"), 0);
    for (int i = 0; i < MEMBERS; i++) {
        assert_int_equal(groups_at(&f, i, 1) != NULL, i >= GROUP_PEER && i < BARE);
    }
    return 0;
}

/* ---- Every kind of request --------------------------------------------------------- */

static struct sim_op *key_op(int node, enum dbr_request_type type, const char *command,
                             size_t n_params)
{
    struct sim_op *op = tenant_op(&f, node, type, "shop");
    op->params[0] = op->params[1] = dbr_sql_blob("a", 1);
    op->statements[0] = (debros_statement){command, op->params, n_params};
    return op;
}

static void start_watch(int node)
{
    static const debros_watch all = {0};
    struct sim_op *op = key_op(node, DBR_REQUEST_WATCH, DBR_COMMAND(DBR_CMD_KV_GET), 1);
    op->request.watch = &all;
    op->request.feed = FEED;
    assert_int_equal(tenant_run(&f, op), 0);
    groups_pass(&f, 100);
    memset(&got, 0, sizeof(got));
}

static void put_is_seen(int node)
{
    int before = got.puts;
    assert_int_equal(
        tenant_run(&f, key_op(node, DBR_REQUEST_EXEC, DBR_COMMAND(DBR_CMD_KV_PUT), 2)),
        0);
    groups_pass(&f, 300);
    assert_int_equal(got.puts, before + 1);
    assert_int_equal(got.closed, 0);
}

static void close_feed(int node)
{
    dbr_core_close_feed(core_at(node), FEED, f.world.now);
    sim_drain(&f.world, node);
}

static void reads_see_a_write(int node)
{
    static const enum debros_level levels[] = {DEBROS_NONE, DEBROS_AUTO, DEBROS_WEAK,
                                               DEBROS_LINEARIZABLE, DEBROS_STRONG};
    struct sim_op *write = tx_op(&f, node, 0, "INSERT INTO t VALUES(1) RETURNING rowid");
    assert_int_equal(sim_test_run(&f.world, write, 10000), 0);
    for (size_t i = 0; i < DBR_COUNT(levels); i++) {
        struct sim_op *op = tenant_op(&f, node, DBR_REQUEST_QUERY, "shop");
        op->statements[0].sql = "SELECT max(rowid) FROM t";
        op->request.level = levels[i];
        op->request.min_index = write->request.sql->index;
        assert_int_equal(tx_finish(&f, begin(op, 10000)),
                         write->request.sql->results->cells->as.integer);
    }
    sim_op_free(write);
}

static void a_watch_sees_a_key(int node)
{
    start_watch(node);
    put_is_seen(node);
    close_feed(node);
}

static void a_cursor_reads_its_parts(int node)
{
    struct sim_op *op = tenant_op(&f, node, DBR_REQUEST_STREAM, "shop");
    op->statements[0].sql = "WITH RECURSIVE c(n) AS (SELECT 1 UNION ALL SELECT n + 1 "
                            "FROM c WHERE n < 3) SELECT zeroblob(270000) FROM c";
    op->request.feed = FEED;
    memset(&got, 0, sizeof(got));
    assert_int_equal(tenant_run(&f, op), 0);
    for (int i = 0; i < 100 && got.closed == 0; i++) {
        groups_pass(&f, 20);
        dbr_core_drained(core_at(node), FEED, 0, 0, f.world.now);
        sim_drain(&f.world, node);
    }
    assert_int_equal(got.rows, 3);
    assert_int_equal(got.status, 0);
    close_feed(node);
}

/* Another member's write waits for its lease, where the node finds and cancels it. */
static void a_transaction_holds_the_lease(int node)
{
    static debros_tx tx;
    int other = node == 3 ? 4 : 3;
    int64_t before = shop_rows(other, DEBROS_LINEARIZABLE); /* it dials the leader */
    tx_begin(&f, node, ++tx, DEBROS_TX_IMMEDIATE);
    assert_int_equal(tx_run(&f, node, tx, INSERT), 0);
    struct sim_op *waiting = tx_start(&f, other, 0, "DELETE FROM t");
    groups_pass(&f, 100);
    struct sim_op *list = activity_ask(&f, node, DBR_REQUEST_ACTIVITY_LIST, "shop");
    const struct dbr_activities *found = &list->request.activity->list;
    uint64_t id = 0;
    for (size_t i = 0; i < found->n; i++) {
        id = strcmp(found->items[i].sql, "DELETE FROM t") == 0 ? found->items[i].id : id;
    }
    assert_string_equal(list->request.detail != NULL ? list->request.detail : "", "");
    sim_op_free(list);
    assert_int_equal(activity_cancel(&f, node, id), 0);
    assert_int_equal(tx_finish(&f, waiting), DEBROS_ECANCELED);
    assert_int_equal(tx_commit(&f, node, tx), 0);
    assert_int_equal(shop_rows(node, DEBROS_LINEARIZABLE), before + 1);
}

static int write_as(int node, const struct dbr_peer_id *key)
{
    struct sim_op *op = tx_op(&f, node, 0, INSERT);
    op->request.as = *key;
    return tenant_run(&f, op);
}

static void a_role_counts_at_once(int node)
{
    struct dbr_keypair pair;
    struct dbr_peer_id key;
    char id[DBR_PEER_ID_TEXT_SIZE];
    int member = node == f.client ? BARE : node;
    dbr_keypair_generate(&pair, &f.world.load_rng);
    dbr_peer_id_from_key(&key, pair.public_key);
    struct sim_op *op = tenant_op(&f, node, DBR_REQUEST_NS_GRANT, "shop");
    op->request.subject = dbr_peer_id_text(&key, id);
    (void)dbr_roles_parse(&op->request.rights, dbr_bytes_str("writer"));
    assert_int_equal(tenant_run(&f, op), 0);
    assert_int_equal(write_as(member, &key), 0);
    op = tenant_op(&f, node, DBR_REQUEST_NS_REVOKE, "shop");
    op->request.subject = id;
    assert_int_equal(tenant_run(&f, op), 0);
    assert_int_equal(write_as(member, &key), DEBROS_EACCES);
}

static void a_namespace_comes_and_goes(int node)
{
    assert_int_equal(create_in(node, "next", 1), 0);
    assert_int_equal(tenant_sql(&f, node, DBR_REQUEST_EXEC, "next", "CREATE TABLE t(id)"),
                     0);
    assert_int_equal(tenant_drop(&f, node, "next", DBR_DROP_ERASE), 0);
    assert_int_equal(tenant_sql(&f, node, DBR_REQUEST_QUERY, "next", "SELECT 1"),
                     DEBROS_ENOTFOUND);
}

static void listings_answer(int node)
{
    static const enum dbr_request_type types[] = {
        DBR_REQUEST_NS_SHOW,    DBR_REQUEST_NS_LIST, DBR_REQUEST_NS_GRANTS,
        DBR_REQUEST_GROUP_LIST, DBR_REQUEST_MEMBERS, DBR_REQUEST_ACTIVITY_SLOW};
    for (size_t i = 0; i < DBR_COUNT(types); i++) {
        assert_int_equal(tenant_run(&f, tenant_op(&f, node, types[i], "shop")), 0);
    }
}

static void (*const kinds[])(int node) = {
    reads_see_a_write,     a_watch_sees_a_key,         a_cursor_reads_its_parts,
    a_role_counts_at_once, a_namespace_comes_and_goes, a_transaction_holds_the_lease,
    listings_answer};

static void use_all_kinds(int node)
{
    for (size_t i = 0; i < DBR_COUNT(kinds); i++) {
        kinds[i](node);
    }
}

static void every_kind_works_through_every_member(void **state)
{
    (void)state;
    int follower = groups_leader(&f, 1) == GROUP_PEER ? GROUP_PEER + 1 : GROUP_PEER;
    const int nodes[] = {BARE, follower, 0, 3, f.client};
    for (size_t i = 0; i < (test_is_brief() ? 1 : DBR_COUNT(nodes)); i++) {
        use_all_kinds(nodes[i]);
    }
}

static void requests_go_on_while_a_replica_moves(void **state)
{
    (void)state;
    char id[DBR_PEER_ID_TEXT_SIZE];
    start_watch(BARE);
    dbr_peer_id_text(&f.world.nodes[groups_leader(&f, 1)].id, id);
    assert_int_equal(fixture_status(&f, 0, DBR_REQUEST_REMOVE, id), 0);
    for (int i = 0; i < 20; i++) {
        reads_see_a_write(BARE);
        put_is_seen(BARE);
    }
    assert_true(dbr_sql_has_replica(dbr_group_sql_view(groups_at(&f, BARE, 1))));
    close_feed(BARE);
    groups_pass(&f, 8000); /* the replica that should lead takes over */
    use_all_kinds(BARE);
}

/* ---- Costs ------------------------------------------------------------------------- */

static uint64_t requests_of(int node)
{
    return core_at(node)->operations->last_token;
}

/* The DHT connects them now and then. */
static void wait_until_apart(int a, int b)
{
    for (int s = 0; are_connected(a, b); s++) {
        assert_true(s < 300);
        groups_pass(&f, 1000);
    }
}

static void a_forwarder_dials_and_lets_go(void **state)
{
    (void)state;
    int leader = groups_leader(&f, 1);
    wait_until_apart(BARE, leader);
    assert_true(are_connected(GROUP_PEER, GROUP_PEER + 1) &&
                are_connected(GROUP_PEER, GROUP_PEER + 2));
    assert_true(are_connected(BARE, sim_leader(&f.world)));
    dbr_time began = f.world.now;
    assert_int_equal(shop_exec(BARE, INSERT), 0);
    assert_true(f.world.now - began < 500);
    assert_true(are_connected(BARE, leader));

    start_watch(BARE); /* it asks again every 2.5 s, and nothing else happens */
    uint64_t before = requests_of(BARE);
    groups_pass(&f, 20000);
    assert_in_range(requests_of(BARE) - before, 7, 12);
    close_feed(BARE);
    wait_until_apart(BARE, leader);
    assert_int_equal(shop_exec(BARE, INSERT), 0);
}

static void a_member_that_reaches_no_replica_asks_the_leader_of_group_0(void **state)
{
    (void)state;
    struct dbr_directory *table = &core_at(BARE)->directory->table;
    groups_pass(&f, 500);
    table->n_assignments = 0;
    assert_int_equal(shop_exec(BARE, INSERT), 0);
}

static void a_change_costs_a_member_only_its_rows(void **state)
{
    (void)state;
    static const debros_statement fill = {
        .sql = "WITH RECURSIVE c(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM c WHERE n < "
               "1000) INSERT INTO cluster SELECT 'ns:a-long-name-' || n || ':size', n "
               "FROM c"};
    struct dbr_core *core = core_at(BARE);
    assert_int_equal(dbr_sql_exec(dbr_group_sql(groups_at(&f, 0, 0)), GROUPS_TOKEN,
                                  DBR_SQL_SYSTEM_NAMESPACE, &fill, 1, NULL,
                                  DBR_SQL_OF_NODE, f.world.now + 1000, f.world.now),
                     0);
    sim_drain(&f.world, 0);
    groups_pass(&f, 300);
    size_t whole = core->directory->tables->own.rows.len;
    uint64_t before = core->stats->received_bytes;
    assert_true(whole > 40000);
    assert_int_equal(create_in(0, "next", 1), 0);
    groups_pass(&f, 100);
    assert_int_equal(dbr_access_group(core->access, dbr_bytes_str("next")), 1);
    assert_in_range(core->stats->received_bytes - before, 1, whole / 4);

    /* Neither time nor a new leader makes it read them again. */
    assert_int_equal(fixture_status(&f, 0, DBR_REQUEST_TRANSFER, ""), 0);
    for (int s = 0; s < (test_is_brief() ? 7 : 70); s++) { /* the DHT sends less */
        groups_pass(&f, 1000);
        assert_in_range(core->stats->received_bytes - before, 0, whole * 3 / 4);
        before = core->stats->received_bytes;
    }
    assert_true(core->membership->is_fed);
}

/* ---- Group 0 is away --------------------------------------------------------------- */

static void crash(int from, int to)
{
    for (int i = from; i < to; i++) {
        sim_crash_node(&f.world, i, false);
    }
}

static void start(int from, int to)
{
    for (int i = from; i < to; i++) {
        sim_start_node(&f.world, i);
    }
}

static void stop(int from, int to)
{
    for (int i = from; i < to; i++) {
        f.world.nodes[i].is_stopping = true;
        dbr_core_stop(core_at(i), f.world.now);
        sim_drain(&f.world, i);
    }
}

static void members_restart_while_group_0_is_lost(void **state)
{
    (void)state;
    groups_pass(&f, 1000);
    crash(0, GROUP_PEER);
    assert_int_equal(shop_exec(BARE, INSERT), 0);
    stop(GROUP_PEER, MEMBERS);
    groups_pass(&f, 15000);
    assert_true(groups_leader(&f, 1) >= GROUP_PEER);
    assert_true(core_at(BARE)->access->is_current);
    assert_int_equal(shop_exec(BARE, INSERT), 0);
    assert_int_equal(shop_rows(GROUP_PEER, DEBROS_LINEARIZABLE), 2);
    a_watch_sees_a_key(BARE);

    start(0, GROUP_PEER);
    groups_pass(&f, 15000);
    a_role_counts_at_once(BARE);
    assert_true(core_at(BARE)->membership->is_fed);
}

static void forget_peer_cache(int node)
{
    struct dbr_fs *fs = sim_disk_fs(f.world.nodes[node].disk);
    sim_disk_revive(f.world.nodes[node].disk);
    (void)fs->ops->remove(fs, DBR_PEER_CACHE_DB_FILE);
    (void)fs->ops->remove(fs, DBR_PEER_CACHE_DB_FILE "-wal");
}

static void a_member_without_tables_serves_its_group_and_asks_a_group_peer(void **state)
{
    (void)state;
    int node = groups_leader(&f, 1) == GROUP_PEER ? GROUP_PEER + 1 : GROUP_PEER;
    groups_pass(&f, 1000);
    crash(0, GROUP_PEER);
    crash(node, node + 1);
    forget_peer_cache(node);
    start(node, node + 1);
    assert_int_equal(shop_exec(node, INSERT), 0);
    assert_false(core_at(node)->access->is_current);
    groups_pass(&f, 5000);
    assert_true(core_at(node)->access->is_current);
}

/* As in a large cluster: its first read comes late, and others wait for whole copies. */
static void the_copy_on_disk_is_not_used_while_the_leader_is_asked(void **state)
{
    (void)state;
    stop(BARE, MEMBERS); /* that flushes the copy */
    groups_pass(&f, 3000);
    crash(BARE, MEMBERS);
    assert_int_equal(create_in(0, "one", 1), 0);
    assert_int_equal(create_in(0, "two", 1), 0);
    start(BARE, MEMBERS);
    struct dbr_core *core = core_at(BARE);
    dbr_time take_at = core->directory->tables->follower.take_at;
    assert_true(take_at != DBR_TIME_NEVER);
    core->membership->look_at = take_at;
    core_at(sim_leader(&f.world))->directory->tables->source.whole_at = take_at + 500;
    groups_pass(&f, (uint32_t)(take_at + 200 - f.world.now));
    assert_true(core->membership->is_fed);
    assert_false(core->access->is_current);
    groups_pass(&f, 500);
    assert_int_equal(dbr_access_group(core->access, dbr_bytes_str("two")), 1);
}

/* ---- Feature levels ---------------------------------------------------------------- */

static void set_level_of_group_0(uint32_t level)
{
    static const char sql[] = "UPDATE cluster SET value = ?1 WHERE key = 'rules'";
    const debros_value value = dbr_sql_integer(level);
    const debros_statement statement = {sql, &value, 1};
    assert_int_equal(dbr_sql_exec(dbr_group_sql(groups_at(&f, 0, 0)), GROUPS_TOKEN,
                                  DBR_SQL_SYSTEM_NAMESPACE, &statement, 1, NULL,
                                  DBR_SQL_OF_NODE, f.world.now + 1000, f.world.now),
                     0);
    sim_drain(&f.world, 0);
}

/* This program has the newest level, so the test takes group 0 one level back. */
static void group_0_waits_for_the_programs_of_all_replicas(void **state)
{
    (void)state;
    dbr_swarm_set_agent(core_at(GROUP_PEER)->swarm, "debros/0.8.0", f.world.now);
    sim_drain(&f.world, GROUP_PEER);
    groups_pass(&f, DBR_IDENTIFY_PUSH_DELAY_MS + 600);
    set_level_of_group_0(DBR_FEATURE_GRANT_TTL);
    groups_pass(&f, 3000);
    assert_int_equal(core_at(0)->access->feature_level, DBR_FEATURE_GRANT_TTL);
    assert_int_equal(core_at(GROUP_PEER + 1)->groups->commons.level_of_cluster,
                     DBR_FEATURE_GRANT_TTL);
    dbr_swarm_set_agent(core_at(GROUP_PEER)->swarm, "debros/" DEBROS_VERSION,
                        f.world.now);
    sim_drain(&f.world, GROUP_PEER);
    groups_pass(&f, 3000);
    assert_int_equal(core_at(0)->access->feature_level, DBR_FEATURE_KNOWN);
}

static size_t count_places(const struct dbr_core *core)
{
    struct dbr_place places[2 * MEMBERS];
    size_t n_online = 0;
    assert_true(core->membership->members.n <= DBR_COUNT(places));
    for (size_t i = dbr_placer_list(places, core); i-- > 0;) {
        n_online += places[i].is_online;
    }
    return n_online;
}

static void a_program_below_the_level_of_the_cluster_gets_no_replica(void **state)
{
    (void)state;
    struct dbr_core *core = core_at(sim_leader(&f.world));
    assert_int_equal(count_places(core), MEMBERS);
    core->access->feature_level++;
    assert_int_equal(count_places(core), 0);
    core->access->feature_level--;
}

/* As after a crash, when its own join is applied again. */
static void a_member_with_an_older_table_is_not_removed(void **state)
{
    (void)state;
    struct dbr_core *core = core_at(GROUP_PEER);
    const struct dbr_membership right = *core->membership;
    core->membership->members = (struct dbr_members){0};
    core->membership->index = core->directory->index - 1;
    core->membership->is_looking = true;
    dbr_group_limits_look(core, f.world.now);
    assert_false(core->groups->commons.is_removed);
    core->membership->index++;
    dbr_group_limits_look(core, f.world.now);
    assert_true(core->groups->commons.is_removed);
    *core->membership = right;
}

#define MEMBERS_TEST(name) cmocka_unit_test_setup_teardown(name, up, shop_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        MEMBERS_TEST(every_kind_works_through_every_member),
        TEST_SOAK(MEMBERS_TEST(requests_go_on_while_a_replica_moves)),
        TEST_SOAK(MEMBERS_TEST(a_forwarder_dials_and_lets_go)),
        TEST_SOAK(
            MEMBERS_TEST(a_member_that_reaches_no_replica_asks_the_leader_of_group_0)),
        MEMBERS_TEST(a_member_with_an_older_table_is_not_removed),
        MEMBERS_TEST(a_change_costs_a_member_only_its_rows),
        TEST_SOAK(MEMBERS_TEST(members_restart_while_group_0_is_lost)),
        MEMBERS_TEST(a_member_without_tables_serves_its_group_and_asks_a_group_peer),
        MEMBERS_TEST(the_copy_on_disk_is_not_used_while_the_leader_is_asked),
        TEST_SOAK(MEMBERS_TEST(a_program_below_the_level_of_the_cluster_gets_no_replica)),
        TEST_SOAK(MEMBERS_TEST(group_0_waits_for_the_programs_of_all_replicas))};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
