/* The long lane, with whole nodes in virtual time. Each look at the budget counts as a
 * millisecond, and the test decides when a writer thread is done.
 * test/host/api/lanes_test.c has the real threads. */
#include "sql/write/lane.h"

#include <stdio.h>

#include "sim/transactions.h"

#include "frame/frame.h"
#include "group/group.h"
#include "sql/internal.h"
#include "sql/read/state.h"
#include "sql/read/watch.h"
#include "sql/write/state.h"

#define COUNT_TO(n)                                                                      \
    "(WITH RECURSIVE c(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM c LIMIT " #n ") "     \
    "SELECT count(*) FROM c)"
#define LONG_INSERT "INSERT INTO t SELECT " COUNT_TO(5000)
#define ROWS        "SELECT count(*) FROM t"

static struct fixture f;
static int leader;

static int up(void **state)
{
    (void)state;
    leader = tx_up(&f);
    f.world.look_ms = 1;
    return 0;
}

static int down(void **state)
{
    (void)state;
    f.world.writers_busy_until = 0;
    tenant_wait(&f, 2 * DBR_LANE_IDLE_MS);
    for (int i = 0; i < f.client; i++) {
        const struct dbr_core *core = f.world.nodes[i].core;
        assert_true(core == NULL ||
                    dbr_list_is_empty(&dbr_group_sql(core->group)->writes->lanes.list));
    }
    fixture_down(&f);
    return 0;
}

static uint64_t n_long(void)
{
    return f.result.seen[SIM_SEEN_LONG];
}

static struct sim_op *start_in(int node, const char *ns, const char *sql)
{
    struct sim_op *op = tx_op(&f, node, 0, sql);
    op->request.ns = ns;
    return tx_submit(&f, op, TX_TIMEOUT_MS);
}

/* It has run when this returns, and its thread stays busy. */
static struct sim_op *start_long(int node)
{
    f.world.writers_busy_until = DBR_TIME_NEVER;
    struct sim_op *op = tx_start(&f, node, 0, LONG_INSERT);
    tenant_wait(&f, 300);
    assert_int_equal(f.world.nodes[leader].n_writers, 1);
    return op;
}

static struct sim_op *start_kv(const char *ns, enum dbr_command_type type,
                               const char *key, int64_t ttl_ms)
{
    struct sim_op *op = tenant_op(&f, leader, DBR_REQUEST_EXEC, ns);
    const debros_value ttl = {.type = DEBROS_INTEGER, .as.integer = ttl_ms};
    bool is_touch = type == DBR_CMD_KV_TOUCH;
    op->params[0] = dbr_sql_blob(key, strlen(key));
    op->params[1] = is_touch ? ttl : dbr_sql_blob("v", 1);
    op->params[2] = is_touch ? (debros_value){.type = DEBROS_NULL} : ttl;
    op->statements[0] = (debros_statement){DBR_COMMAND(type), op->params, 3};
    return tx_submit(&f, op, TX_TIMEOUT_MS);
}

static bool has_key(const char *ns, const char *key)
{
    struct sim_op *op = tenant_op(&f, leader, DBR_REQUEST_QUERY, ns);
    op->params[0] = dbr_sql_blob(key, strlen(key));
    op->statements[0] = (debros_statement){DBR_COMMAND(DBR_CMD_KV_GET), op->params, 1};
    assert_int_equal(sim_test_run(&f.world, op, 1000), 0);
    bool is_there = op->request.sql->results[0].n_rows == 1;
    sim_op_free(op);
    return is_there;
}

static void other_namespaces_write_renew_and_expire(void **state)
{
    (void)state;
    assert_true(tx_finish(&f, start_kv("shop", DBR_CMD_KV_PUT_TTL, "first", 500)) >= 0);
    assert_true(tx_finish(&f, start_kv("default", DBR_CMD_KV_PUT_TTL, "a", 900)) >= 0);
    assert_true(tx_finish(&f, start_kv("default", DBR_CMD_KV_PUT_TTL, "b", 900)) >= 0);
    struct sim_op *slow = start_long(f.client);
    for (int i = 0; i < 60; i++) { /* enough for a checkpoint */
        struct sim_op *op = start_kv("default", DBR_CMD_KV_TOUCH, "a", 900);
        assert_true(tx_await(&f, op) < 300);
        assert_true(tx_finish(&f, op) >= 0);
        tenant_wait(&f, 50);
    }
    assert_true(has_key("default", "a"));
    assert_false(has_key("default", "b"));
    assert_int_equal(tx_query(&f, f.client, ROWS), 0);
    f.world.writers_busy_until = 0;
    assert_int_equal(tx_finish(&f, slow), 0);
    assert_int_equal(n_long(), 1); /* its client was told to wait, and sent no copy */
    tenant_wait(&f, 300);
    assert_false(has_key("shop", "first"));
    assert_int_equal(tx_query(&f, f.client, "SELECT sum(id) FROM t"), 5000);
}

static void a_renewal_that_waited_runs_before_the_expiry(void **state)
{
    (void)state;
    assert_true(tx_finish(&f, start_kv("shop", DBR_CMD_KV_PUT_TTL, "lock", 1000)) >= 0);
    struct sim_op *slow = start_long(leader);
    struct sim_op *renewal = start_kv("shop", DBR_CMD_KV_TOUCH, "lock", 60000);
    tenant_wait(&f, 3000);
    assert_false(renewal->done);
    f.world.writers_busy_until = 0;
    assert_int_equal(tx_finish(&f, slow), 0);
    assert_true(tx_finish(&f, renewal) >= 0);
    tenant_wait(&f, 1000);
    assert_true(has_key("shop", "lock"));
}

static void the_writes_of_a_namespace_keep_their_order(void **state)
{
    static const char *const texts[] = {
        "UPDATE counter SET n = n * 10 + 1",
        "UPDATE counter SET n = n * 10 + 2 WHERE " COUNT_TO(5000),
        "UPDATE counter SET n = n * 10 + 3",
        "UPDATE counter SET n = n * 10 + 4 WHERE " COUNT_TO(700),
        "UPDATE counter SET n = n * 10 + 5",
        "UPDATE counter SET n = n * 10 + 6 WHERE " COUNT_TO(5000),
        "UPDATE counter SET n = n * 10 + 7"};
    struct sim_op *ops[DBR_COUNT(texts)];
    (void)state;
    for (size_t i = 0; i < DBR_COUNT(texts); i++) {
        ops[i] = tx_start(&f, leader, 0, texts[i]);
    }
    for (size_t i = 0; i < DBR_COUNT(texts); i++) {
        assert_int_equal(tx_finish(&f, ops[i]), 0);
    }
    assert_int_equal(tx_query(&f, leader, "SELECT n FROM counter"), 1234567);
    assert_int_equal(n_long(), 2);
}

static void many_writes_below_the_budget_take_turns(void **state)
{
    struct sim_op *ops[40];
    (void)state;
    for (size_t i = 0; i < DBR_COUNT(ops); i++) {
        ops[i] = tx_start(&f, leader, 0, "INSERT INTO t SELECT " COUNT_TO(700));
    }
    struct sim_op *other = start_in(leader, "default", "INSERT INTO t(id) VALUES(1)");
    (void)tx_await(&f, other);
    assert_false(ops[10]->done);
    assert_int_equal(tx_finish(&f, other), 0);
    for (size_t i = 0; i < DBR_COUNT(ops); i++) {
        assert_int_equal(tx_finish(&f, ops[i]), 0);
    }
    assert_int_equal(tx_query(&f, leader, ROWS), DBR_COUNT(ops));
    assert_int_equal(n_long(), 0);
}

static void a_write_waits_for_its_namespace_until_its_deadline(void **state)
{
    (void)state;
    struct sim_op *slow = start_long(leader);
    struct sim_op *op = tx_submit(&f, tx_op(&f, leader, 0, "DELETE FROM counter"), 500);
    tx_fails(&f, op, DEBROS_EBUSY, DEBROS_REASON_LOCKED, "a long write held");
    f.world.writers_busy_until = 0;
    assert_int_equal(tx_finish(&f, slow), 0);
    assert_int_equal(tx_query(&f, leader, "SELECT count(*) FROM counter"), 1);
}

static void a_canceled_write_never_commits(void **state)
{
    (void)state;
    struct sim_op *slow = start_long(leader);
    struct sim_op *next = tx_start(&f, leader, 0, "INSERT INTO t VALUES(7)");
    dbr_core_cancel(f.world.nodes[leader].core, &slow->request, f.world.now);
    sim_drain(&f.world, leader);
    assert_int_equal(tx_finish(&f, slow), DEBROS_ECANCELED);
    assert_int_equal(tx_finish(&f, next), 0);
    assert_int_equal(tx_query(&f, leader, "SELECT sum(id) FROM t"), 7);
}

static void a_revoked_write_stops_and_never_commits(void **state)
{
    (void)state;
    tenant_become(&f, "shop", "writer");
    assert_int_equal(tenant_grant(&f, leader, "default", "reader"), 0);
    struct sim_op *slow = start_long(f.client);
    assert_int_equal(tenant_grant(&f, leader, "shop", ""), 0);
    tx_fails(&f, slow, DEBROS_EACCES, DEBROS_REASON_MISSING_ROLE, "");
    assert_int_equal(tx_run(&f, leader, 0, "INSERT INTO t VALUES(7)"), 0);
    assert_int_equal(tx_query(&f, leader, "SELECT sum(id) FROM t"), 7);
}

/* The statement has run with the rights of an admin. */
static void a_write_runs_again_with_a_lower_role(void **state)
{
    (void)state;
    tenant_become(&f, "shop", "admin");
    f.world.writers_busy_until = DBR_TIME_NEVER;
    struct sim_op *slow =
        tx_start(&f, f.client, 0, "CREATE TABLE u AS SELECT " COUNT_TO(5000));
    tenant_wait(&f, 300);
    assert_int_equal(tenant_grant(&f, leader, "shop", "writer"), 0);
    f.world.writers_busy_until = 0;
    assert_int_equal(tx_finish(&f, slow), DEBROS_EACCES);
    assert_int_equal(tx_query(&f, leader, "SELECT count(*) FROM u"), DEBROS_ESQL);
}

static void a_dropped_namespace_stops_its_write(void **state)
{
    (void)state;
    struct sim_op *slow = start_long(leader);
    assert_int_equal(tenant_drop(&f, leader, "shop", DBR_DROP_ERASE), 0);
    assert_int_equal(tx_finish(&f, slow), DEBROS_ENOTFOUND);
}

static void a_write_happens_once_when_its_leader_is_cut_off(void **state)
{
    (void)state;
    int old = leader;
    struct sim_op *slow = start_long(f.client);
    f.world.group[old] = 1;
    tenant_wait(&f, 3000);
    f.world.writers_busy_until = 0;
    assert_int_equal(tx_finish(&f, slow), 0);
    f.world.group[old] = 0;
    tenant_wait(&f, 10000);
    assert_int_equal(tx_run(&f, old, 0, "INSERT INTO t VALUES(1)"), 0);
    assert_int_equal(tx_query(&f, old, "SELECT sum(id) FROM t"), 5001);
}

static void a_failed_write_leaves_nothing(void **state)
{
    (void)state;
    assert_int_equal(tx_run(&f, leader, 0, "CREATE TABLE u(i CHECK(i < 4000))"), 0);
    tx_fails(&f,
             tx_start(&f, f.client, 0,
                      "INSERT OR FAIL INTO u WITH RECURSIVE c(i) AS (SELECT 1 UNION ALL "
                      "SELECT i + 1 FROM c) SELECT i FROM c"),
             DEBROS_ESQL, 275 /* SQLITE_CONSTRAINT_CHECK */, "CHECK");
    assert_int_equal(n_long(), 1);
    assert_int_equal(tx_query(&f, leader, "SELECT count(*) FROM u"), 0);
    assert_int_equal(tx_run(&f, f.client, 0, LONG_INSERT " RETURNING id"), 5000);
    assert_int_equal(tx_run(&f, leader, 0, "VACUUM"), 0);
    assert_int_equal(n_long(), 3);
    assert_int_equal(tx_run(&f, leader, 0, "SELECT debros_version()"), DEBROS_ESQL);
}

static void a_large_value_is_made_in_the_lane(void **state)
{
    static const char sql[] = "INSERT INTO t VALUES(length(randomblob(5000000)))";
    (void)state;
    tenant_become(&f, "shop", "writer");
    f.world.look_ms = 0;
    assert_int_equal(tx_run(&f, f.client, 0, sql), 0);
    assert_int_equal(n_long(), 1);
    assert_int_equal(tx_query(&f, leader, "SELECT sum(id) FROM t"), 5000000);
}

/* All members remember these deletions for watches, just before the entry `index`. */
static void check_deletions(uint64_t index, size_t n)
{
    tenant_wait(&f, 1000);
    for (int i = 0; i < f.client; i++) {
        const struct dbr_watch_log *log =
            &dbr_group_sql(f.world.nodes[i].core->group)->reads->changes;
        size_t found = 0;
        for (const struct dbr_change *c = log->table; c != NULL; c = c->hh.next) {
            found += c->is_deletion &&
                     dbr_moment_compare(c->at, dbr_moment_after(index - 1)) > 0 &&
                     dbr_moment_compare(c->at, dbr_moment_after(index)) < 0;
        }
        assert_int_equal(found, n);
    }
}

static void many_keys_are_cleared_and_expire_in_the_lane(void **state)
{
    static char keys[160][8];
    struct sim_op *ops[DBR_COUNT(keys)];
    (void)state;
    f.world.look_ms = 0;
    for (size_t i = 0; i < DBR_COUNT(keys); i++) {
        (void)snprintf(keys[i], sizeof(keys[i]), "%c%zu", i % 2 == 0 ? 'a' : 'b', i);
        ops[i] = start_kv("shop", DBR_CMD_KV_PUT_TTL, keys[i], 10000);
    }
    for (size_t i = 0; i < DBR_COUNT(keys); i++) {
        assert_true(tx_finish(&f, ops[i]) >= 0);
    }
    struct sim_op *op = tenant_op(&f, leader, DBR_REQUEST_EXEC, "shop");
    op->params[0] = dbr_sql_blob("a", 1);
    op->params[1] = dbr_sql_blob("b", 1);
    op->params[2] = (debros_value){.type = DEBROS_INTEGER, .as.integer = 1000};
    op->statements[0] = (debros_statement){DBR_COMMAND(DBR_CMD_KV_CLEAR), op->params, 3};
    f.world.look_ms = DBR_LANE_BUDGET_MS;
    f.world.writers_busy_until = f.world.now + 1000;
    (void)tx_submit(&f, op, TX_TIMEOUT_MS);
    tenant_wait(&f, 300);
    assert_int_equal(tx_finish(&f, start_in(leader, "default", "DELETE FROM t")), 0);
    (void)tx_await(&f, op);
    assert_int_equal(op->request.sql->results->rows_affected, 80);
    check_deletions(op->request.sql->index, 80);
    sim_op_free(op);
    assert_int_equal(n_long(), 1);
    tenant_wait(&f, 10000);
    assert_true(n_long() > 1);
    assert_false(has_key("shop", "b159"));
}

static void more_long_writes_than_threads_wait_for_one(void **state)
{
    static const char *const names[] = {"a", "b", "c", "d", "e", "f"};
    struct sim_op *ops[DBR_COUNT(names)];
    (void)state;
    f.world.writers_busy_until = DBR_TIME_NEVER;
    for (size_t i = 0; i < DBR_COUNT(names); i++) {
        assert_int_equal(fixture_status(&f, 0, DBR_REQUEST_NS_CREATE, names[i]), 0);
        ops[i] = start_in(leader, names[i], "CREATE TABLE u AS SELECT " COUNT_TO(5000));
    }
    assert_int_equal(tx_run(&f, f.client, 0, "INSERT INTO t VALUES(1)"), 0);
    assert_int_equal(n_long(), DBR_LANE_WRITERS);
    f.world.writers_busy_until = 0;
    for (size_t i = 0; i < DBR_COUNT(names); i++) {
        assert_int_equal(tx_finish(&f, ops[i]), 0);
    }
}

static void a_new_member_gets_a_held_namespace(void **state)
{
    (void)state;
    int other = (leader + 1) % f.client;
    sim_crash_node(&f.world, other, false);
    struct sim_op *slow = start_long(leader);
    for (int i = 0; i < 120; i++) {
        assert_int_equal(tx_finish(&f, start_in(leader, "default", "DELETE FROM t")), 0);
    }
    sim_start_node(&f.world, other);
    for (int i = 0; i < 200 && f.result.seen[SIM_SEEN_RESTORE] == 0; i++) {
        tenant_wait(&f, 100);
    }
    assert_true(f.result.seen[SIM_SEEN_RESTORE] > 0);
    assert_false(slow->done);
    f.world.writers_busy_until = 0;
    assert_int_equal(tx_finish(&f, slow), 0);
    tenant_wait(&f, 1000);
    struct sim_op *op = tenant_op(&f, other, DBR_REQUEST_QUERY, "shop");
    op->statements[0].sql = "SELECT sum(id) FROM t";
    op->request.level = DEBROS_NONE;
    assert_int_equal(tx_finish(&f, tx_submit(&f, op, 1000)), 5000);
}

/* ---- Interactive transactions ------------------------------------------------------ */

static void a_transaction_goes_on_in_the_lane(void **state)
{
    (void)state;
    tx_begin(&f, f.client, 1, 0);
    assert_int_equal(tx_run(&f, f.client, 1, "INSERT INTO t VALUES(1)"), 0);
    f.world.writers_busy_until = f.world.now + 3000;
    struct sim_op *slow = tx_start(&f, f.client, 1, LONG_INSERT);
    tenant_wait(&f, 1000);
    assert_int_equal(tx_finish(&f, start_in(leader, "default", "DELETE FROM t")), 0);
    assert_false(slow->done);
    assert_int_equal(tx_finish(&f, slow), 0);
    uint64_t before = n_long();
    assert_int_equal(tx_run(&f, f.client, 1, "SELECT sum(id) FROM t"), 5001);
    assert_int_equal(n_long(), before + 1);
    assert_int_equal(tx_query(&f, leader, ROWS), 0);
    assert_int_equal(tx_commit(&f, f.client, 1), 0);
    assert_int_equal(n_long(), before + 1); /* the commit has no replay */
    assert_int_equal(tx_query(&f, leader, "SELECT sum(id) FROM t"), 5001);
}

/* The renewal rolls the trial back. */
static void a_long_replay_gets_a_lane(void **state)
{
    (void)state;
    assert_true(tx_finish(&f, start_kv("shop", DBR_CMD_KV_PUT_TTL, "lock", 60000)) >= 0);
    tx_begin(&f, leader, 1, 0);
    assert_int_equal(tx_run(&f, leader, 1, LONG_INSERT), 0);
    assert_true(tx_finish(&f, start_kv("shop", DBR_CMD_KV_TOUCH, "lock", 60000)) >= 0);
    assert_int_equal(tx_run(&f, leader, 1, "INSERT INTO t VALUES(1)"), 0);
    assert_true(tx_finish(&f, start_kv("shop", DBR_CMD_KV_TOUCH, "lock", 60000)) >= 0);
    uint64_t before = n_long();
    assert_int_equal(tx_commit(&f, leader, 1), 0);
    assert_true(n_long() > before);
    assert_int_equal(tx_query(&f, leader, "SELECT sum(id) FROM t"), 5001);
}

/* No call passes the budget, but a rollback would lose them all. */
static void a_transaction_of_many_calls_moves_without_a_replay(void **state)
{
    (void)state;
    tx_begin(&f, f.client, 1, 0);
    for (int i = 0; i < 30; i++) {
        assert_int_equal(tx_run(&f, f.client, 1, "INSERT INTO t VALUES(1)"), 0);
    }
    assert_true(n_long() > 0);
    tenant_wait(&f, 2 * DBR_LANE_IDLE_MS);
    assert_int_equal(tx_run(&f, f.client, 1, "SELECT total_changes()"), 30);
    assert_int_equal(tx_commit(&f, f.client, 1), 0);
    assert_int_equal(tx_query(&f, leader, ROWS), 30);
}

static void the_check_of_all_foreign_keys_gets_a_lane(void **state)
{
    (void)state;
    assert_int_equal(tx_run(&f, leader, 0, "CREATE TABLE p(id INTEGER PRIMARY KEY)"), 0);
    assert_int_equal(tx_run(&f, leader, 0, "CREATE TABLE c(id REFERENCES p)"), 0);
    for (debros_tx tx = 1; tx <= 2; tx++) {
        tx_begin(&f, f.client, tx, 0);
        assert_int_equal(tx_run(&f, f.client, tx, "PRAGMA foreign_keys = OFF"), 0);
        assert_int_equal(tx_run(&f, f.client, tx, "INSERT INTO c VALUES(1)"), 0);
        assert_true(tx == 1 || tx_run(&f, f.client, tx, "INSERT INTO p VALUES(1)") == 0);
        uint64_t before = n_long();
        assert_int_equal(tx_commit(&f, f.client, tx), tx == 1 ? DEBROS_ESQL : 0);
        assert_int_equal(n_long(), before + 1);
    }
    assert_int_equal(tx_query(&f, leader, "SELECT count(*) FROM c"), 1);
    assert_int_equal(tx_run(&f, leader, 0, "INSERT INTO c VALUES(2)"), DEBROS_ESQL);
}

static void a_lease_begins_after_the_long_write(void **state)
{
    (void)state;
    struct sim_op *slow = start_long(leader);
    f.world.writers_busy_until = f.world.now + 2000;
    tx_begin(&f, f.client, 1, DEBROS_TX_IMMEDIATE);
    assert_int_equal(tx_run(&f, f.client, 1, ROWS), 1);
    assert_int_equal(tx_run(&f, f.client, 1, "DELETE FROM t"), 0);
    assert_int_equal(tx_commit(&f, f.client, 1), 0);
    assert_int_equal(tx_finish(&f, slow), 0);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, up, down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(other_namespaces_write_renew_and_expire),
        TEST(a_renewal_that_waited_runs_before_the_expiry),
        TEST(the_writes_of_a_namespace_keep_their_order),
        TEST(many_writes_below_the_budget_take_turns),
        TEST(a_write_waits_for_its_namespace_until_its_deadline),
        TEST(a_canceled_write_never_commits),
        TEST(a_revoked_write_stops_and_never_commits),
        TEST(a_write_runs_again_with_a_lower_role),
        TEST(a_dropped_namespace_stops_its_write),
        TEST(a_write_happens_once_when_its_leader_is_cut_off),
        TEST(a_failed_write_leaves_nothing),
        TEST(a_large_value_is_made_in_the_lane),
        TEST(many_keys_are_cleared_and_expire_in_the_lane),
        TEST(more_long_writes_than_threads_wait_for_one),
        TEST(a_new_member_gets_a_held_namespace),
        TEST(a_transaction_goes_on_in_the_lane),
        TEST(a_long_replay_gets_a_lane),
        TEST(a_transaction_of_many_calls_moves_without_a_replay),
        TEST(the_check_of_all_foreign_keys_gets_a_lane),
        TEST(a_lease_begins_after_the_long_write),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
