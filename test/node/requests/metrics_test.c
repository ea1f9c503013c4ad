/* Each counter of the core moves with its event, at the right member. */
#include "frame/frame.h"
#include "frame/operations.h"
#include "requests/metrics/codec.h"
#include "requests/metrics/lags.h"
#include "samples.h"
#include "sim/transactions.h"

#define MEMBERS 3

static struct fixture f;
static int leader;
static int follower;

static int up(void **state)
{
    (void)state;
    leader = tx_up(&f);
    follower = (leader + 1) % MEMBERS;
    return 0;
}

static int down(void **state)
{
    (void)state;
    fixture_down(&f);
    return 0;
}

static int64_t value(int node, const char *series)
{
    struct sim_op *op = fixture_ask(&f, node, DBR_REQUEST_METRICS, "", 5000);
    assert_int_equal(op->request.status, 0);
    double found = sample_of(op->request.metrics->text, series);
    sim_op_free(op);
    return (int64_t)found;
}

static int64_t total(const char *series)
{
    int64_t sum = 0;
    for (int i = 0; i < MEMBERS; i++) {
        int64_t n = value(i, series);
        sum += n > 0 ? n : 0;
    }
    return sum;
}

static int64_t lag_of(int node, int of)
{
    char id[DBR_PEER_ID_TEXT_SIZE];
    char series[128];
    (void)snprintf(series, sizeof(series), "debros_member_lag_entries{peer='%s'}",
                   dbr_peer_id_text(&f.world.nodes[of].id, id));
    return value(node, series);
}

static void a_request_counts_once_in_the_cluster(void **state)
{
    (void)state;
    const char *writes = "debros_requests_total{kind='sql_write',status='OK'}";
    const char *reads = "debros_requests_total{kind='sql_read',status='OK'}";
    const char *admin = "debros_requests_total{kind='admin',status='EEXISTS'}";
    const char *timed = "debros_request_duration_seconds_count{kind='sql_write'}";
    const char *at_once =
        "debros_request_duration_seconds_bucket{kind='sql_write',le='0.0005'}";
    int64_t before[] = {total(writes), total(reads), total(timed),
                        value(follower, writes)};
    for (int node = 0; node <= f.client; node++) {
        assert_int_equal(tx_run(&f, node, 0, "INSERT INTO t VALUES (1)"), 0);
        assert_int_equal(tx_query(&f, node, "SELECT 5"), 5);
        assert_int_equal(tx_query(&f, node, "SELECT nothing"), DEBROS_ESQL);
        /* debros_sql_run() sends a write in this way first. */
        assert_int_equal(tx_query(&f, node, "DELETE FROM t"), DEBROS_EINVAL);
        assert_int_equal(fixture_status(&f, node, DBR_REQUEST_NS_CREATE, "shop"),
                         DEBROS_EEXISTS);
    }
    assert_int_equal(total(writes), before[0] + 4);
    assert_int_equal(total(reads), before[1] + 4);
    assert_int_equal(total(timed), before[2] + 4);
    assert_true(value(follower, writes) > before[3]);
    assert_int_equal(total("debros_requests_total{kind='sql_read',status='ESQL'}"), 4);
    assert_int_equal(total("debros_requests_total{kind='sql_read',status='EINVAL'}"), 0);
    assert_int_equal(total(admin), 4);
    assert_int_equal(total(at_once), 0); /* a write takes round trips */
}

static void transactions_count_by_their_outcome(void **state)
{
    (void)state;
    const int nodes[] = {f.client, follower};
    for (size_t i = 0; i < DBR_COUNT(nodes); i++) {
        tx_begin(&f, nodes[i], 1, 0);
        assert_int_equal(tx_run(&f, nodes[i], 1, "UPDATE counter SET n = n + 1"), 0);
        assert_int_equal(tx_commit(&f, nodes[i], 1), 0);
        tx_begin(&f, nodes[i], 2, 0);
        assert_true(tx_run(&f, nodes[i], 2, "UPDATE counter SET n = n + 1 RETURNING n") >
                    0);
        assert_int_equal(tx_run(&f, leader, 0, "UPDATE counter SET n = n + 5"), 0);
        assert_int_equal(tx_commit(&f, nodes[i], 2), DEBROS_ECONFLICT);
    }
    tx_begin(&f, f.client, 3, 0);
    assert_int_equal(tx_run(&f, f.client, 3, "INSERT INTO t VALUES (1)"), 0);
    assert_int_equal(tenant_drop(&f, leader, "shop", DBR_DROP_KEEP), 0);
    assert_int_equal(tx_commit(&f, f.client, 3), DEBROS_ENOTFOUND);
    assert_int_equal(total("debros_transactions_total{outcome='committed'}"), 2);
    assert_int_equal(total("debros_transactions_total{outcome='conflict'}"), 2);
    assert_int_equal(total("debros_transactions_total{outcome='failed'}"), 1);
    assert_int_equal(total("debros_requests_total{kind='transaction',status='OK'}"), 7);
}

static void a_lost_leader_shows_without_a_quorum(void **state)
{
    (void)state;
    const char *changes = "debros_raft_leader_changes_total";
    int64_t before = value(follower, changes);
    int64_t term = value(follower, "debros_raft_term");
    assert_int_equal(total("debros_raft_is_leader"), 1);
    assert_int_equal(total("debros_raft_has_leader"), MEMBERS);
    assert_int_equal(value(follower, "debros_voters_reachable"), MEMBERS);
    assert_int_equal(value(follower, "debros_health_state{check='quorum'}"), 0);
    f.world.group[follower] = 1; /* it finds the same leader again */
    tenant_wait(&f, 10000);
    f.world.group[follower] = 0;
    tenant_wait(&f, 20000);
    assert_int_equal(value(follower, changes), before);
    sim_crash_node(&f.world, leader, false);
    tenant_wait(&f, 10000);
    assert_int_equal(value(follower, changes), before + 1);
    assert_true(value(follower, "debros_raft_term") > term);
    assert_int_equal(value(follower, "debros_health_state{check='quorum'}"), 1);
    sim_crash_node(&f.world, (follower + 1) % MEMBERS, false);
    tenant_wait(&f, 10000);
    assert_int_equal(value(follower, "debros_requests_pending"), 0);
    struct sim_op *own = tx_start(&f, follower, 0, "INSERT INTO t VALUES (1)");
    struct sim_op *clients = tx_start(&f, f.client, 0, "INSERT INTO t VALUES (2)");
    tenant_wait(&f, 1000);
    assert_int_equal(value(f.client, "debros_requests_pending"), 2);
    assert_int_equal(value(f.client, "debros_raft_has_leader"), 0);
    assert_int_equal(value(follower, "debros_voters_reachable"), 1);
    assert_int_equal(value(follower, "debros_voters"), MEMBERS);
    assert_int_equal(value(follower, "debros_health_state{check='quorum'}"), 2);
    assert_true(tx_finish(&f, own) < 0);
    assert_true(tx_finish(&f, clients) < 0);
    assert_true(
        value(follower, "debros_request_duration_seconds_sum{kind='sql_write'}") >=
        TX_TIMEOUT_MS / 1000);
}

static void an_absent_member_lags_and_gets_a_snapshot(void **state)
{
    (void)state;
    const char *sent = "debros_snapshots_total{direction='sent'}";
    int64_t before = value(leader, sent);
    int64_t commit = value(leader, "debros_raft_commit_index");
    assert_int_equal(lag_of(follower, leader), -1);
    sim_crash_node(&f.world, follower, false);
    for (int i = 0; i < 100; i++) {
        assert_int_equal(tx_run(&f, leader, 0, "INSERT INTO t VALUES(randomblob(4000))"),
                         0);
    }
    assert_true(lag_of(leader, follower) >= 100);
    assert_true(value(leader, "debros_wal_size_bytes") > 0);
    assert_true(value(leader, "debros_raft_commit_index") >= commit + 100);
    assert_true(value(leader, "debros_raft_applied_index") >= commit + 100);
    sim_start_node(&f.world, follower);
    tenant_wait(&f, 30000);
    assert_int_equal(lag_of(leader, follower), 0);
    assert_int_equal(value(leader, sent), before + 1);
    assert_int_equal(value(follower, "debros_snapshots_total{direction='received'}"), 1);
}

static void the_network_is_counted(void **state)
{
    (void)state;
    const char *sent = "debros_network_bytes_total{direction='sent'}";
    const char *received = "debros_network_bytes_total{direction='received'}";
    const char *pings = "debros_peer_rtt_seconds_count";
    int64_t before[] = {value(leader, sent), value(follower, received),
                        value(follower, sent), value(leader, pings)};
    assert_int_equal(tx_run(&f, leader, 0, "INSERT INTO t VALUES(randomblob(50000))"), 0);
    tenant_wait(&f, 1000);
    assert_true(value(leader, sent) > before[0] + 100000);
    assert_true(value(follower, received) > before[1] + 50000);
    assert_true(value(follower, sent) < before[2] + 50000);
    assert_in_range(value(leader, "debros_connections"), MEMBERS - 1, MEMBERS);
    tenant_wait(&f, 31000);
    assert_true(value(leader, pings) >= before[3] + MEMBERS - 1);
    const char *refused = "debros_swarm_refused_total{reason='handshake_failed'}";
    struct dbr_core *core = f.world.nodes[leader].core;
    assert_int_equal(value(leader, refused), 0);
    dbr_core_accepted(core, 999999, &f.world.nodes[follower].addr, f.world.now);
    dbr_core_recv(core, 999999, dbr_bytes_str("\3no\n"), f.world.now);
    assert_int_equal(value(leader, refused), 1);
}

static void a_tenant_sees_no_members_and_no_other_namespace(void **state)
{
    (void)state;
    assert_int_equal(value(f.client, "debros_namespaces"), 2);
    assert_true(value(f.client, "debros_wal_size_bytes") >= 0);
    tenant_become(&f, "shop", "reader");
    struct sim_op *op = fixture_ask(&f, f.client, DBR_REQUEST_METRICS, "", 5000);
    const char *text = op->request.metrics->text;
    assert_null(strstr(text, "12D3KooW"));
    assert_true(sample_of(text, "debros_wal_size_bytes") < 0);
    assert_int_equal((int)sample_of(text, "debros_namespaces"), 1);
    sim_op_free(op);
    assert_int_equal(tx_run(&f, f.client, 0, "DELETE FROM t"), DEBROS_EACCES);
    assert_int_equal(total("debros_requests_total{kind='sql_write',status='EACCES'}"), 1);
}

static void the_lag_costs_a_bounded_wait_and_no_read_without_streams(void **state)
{
    (void)state;
    struct dbr_core *core = f.world.nodes[leader].core;
    struct dbr_ns_usage usage = {.ns = "shop", .applied = 1};
    assert_false(dbr_lags_refresh(core, &usage, 1, f.world.now));
    usage.may_have_streams = true;
    assert_true(dbr_lags_refresh(core, &usage, 1, f.world.now));
    assert_true(dbr_lags_refresh(core, &usage, 1, f.world.now));
    /* The reader has not run yet. */
    dbr_operations_expire(core, f.world.now + DBR_METRICS_LAG_WAIT_MS);
    assert_false(dbr_lags_refresh(core, &usage, 1, f.world.now));
    for (int i = 0; i < 10; i++) {
        assert_true(tx_run(&f, f.client, 0, "UPDATE counter SET n = n + 1") >= 0);
    }
    usage.applied++;
    assert_false(dbr_lags_refresh(core, &usage, 1, f.world.now));
    usage.schema++;
    assert_true(dbr_lags_refresh(core, &usage, 1, f.world.now));
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, up, down)
    const struct CMUnitTest tests[] = {
        TEST(a_request_counts_once_in_the_cluster),
        TEST(transactions_count_by_their_outcome),
        TEST(a_lost_leader_shows_without_a_quorum),
        TEST(an_absent_member_lags_and_gets_a_snapshot),
        TEST(the_network_is_counted),
        TEST(a_tenant_sees_no_members_and_no_other_namespace),
        TEST(the_lag_costs_a_bounded_wait_and_no_read_without_streams),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
