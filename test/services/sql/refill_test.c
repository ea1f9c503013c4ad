/* The indexes of another build, with whole nodes in virtual time. */
#include "sql/write/refill.h"

#include "db/reindex/old_replicas.h"
#include "sim/transactions.h"
#include "store/internal.h"

#define BY_INDEX "SELECT count(*) FROM d WHERE abs(a) = 1"
#define BY_TABLE "SELECT count(*) FROM d WHERE a = -1"

static struct fixture f;
static int leader;
static int follower;

static void other_abs(sqlite3_context *context, int n, sqlite3_value **values)
{
    (void)n;
    sqlite3_result_value(context, values[0]);
}

static void must(const char *sql)
{
    assert_int_equal(tx_run(&f, f.client, 0, sql), 0);
}

static void run_as_another_build(const char *sql)
{
    struct dbr_db *db = dbr_namespace_find(f.world.nodes[leader].store, "shop")->db;
    db->build = 1;
    assert_int_equal(sqlite3_create_function(db->sql, "abs", 1,
                                             SQLITE_UTF8 | SQLITE_DETERMINISTIC, NULL,
                                             other_abs, NULL, NULL),
                     SQLITE_OK);
    must(sql);
    db->is_outdated = true;
    tenant_wait(&f, 1000);
}

static int up(void **state)
{
    (void)state;
    leader = tx_up(&f);
    follower = (leader + 1) % 3;
    must("CREATE TABLE d AS SELECT -1 AS a UNION ALL SELECT 1");
    return 0;
}

static int down(void **state)
{
    (void)state;
    fixture_down(&f);
    return 0;
}

static struct sim_op *start_read(int node, const char *sql, uint32_t timeout_ms)
{
    struct sim_op *op = tenant_op(&f, node, DBR_REQUEST_QUERY, "shop");
    op->statements[0].sql = sql;
    op->request.level = DEBROS_NONE;
    return tx_submit(&f, op, timeout_ms);
}

static void only_those_wait_that_need_the_index(void **state)
{
    (void)state;
    run_as_another_build("CREATE INDEX i ON d(abs(a))");
    uint64_t n_long = f.result.seen[SIM_SEEN_LONG];
    f.world.writers_busy_until = DBR_TIME_NEVER;
    tx_fails(&f, start_read(leader, BY_INDEX, 900), DEBROS_EBUSY, DEBROS_REASON_LOCKED,
             "another SQLite");
    struct sim_op *read = start_read(follower, BY_INDEX, TX_TIMEOUT_MS);
    assert_int_equal(tx_finish(&f, start_read(follower, BY_TABLE, 900)), 1);
    struct sim_op *other = tx_op(&f, leader, 0, "CREATE TABLE other(a)");
    other->request.ns = "default";
    assert_int_equal(tx_finish(&f, tx_submit(&f, other, 900)), 0);
    tenant_wait(&f, 15000);
    assert_false(read->done);
    f.world.writers_busy_until = 0;
    assert_int_equal(tx_finish(&f, read), 2);
    assert_int_equal(f.result.seen[SIM_SEEN_LONG], n_long + 1);
}

static void a_plan_can_depend_on_a_parameter(void **state)
{
    (void)state;
    run_as_another_build("CREATE INDEX i ON d(a) WHERE abs(a) = 1");
    struct sim_op *op = tenant_op(&f, leader, DBR_REQUEST_QUERY, "shop");
    op->params[0] = (debros_value){.type = DEBROS_INTEGER, .as.integer = 1};
    op->statements[0] = (debros_statement){BY_TABLE " AND abs(a) = ?", op->params, 1};
    assert_int_equal(tx_finish(&f, tx_submit(&f, op, TX_TIMEOUT_MS)), 1);
}

static void writes_wait_and_keep_their_order(void **state)
{
    (void)state;
    run_as_another_build("CREATE INDEX i ON d(abs(a))");
    struct sim_op *first =
        tx_start(&f, leader, 0, "UPDATE counter SET n = (" BY_INDEX ")");
    struct sim_op *second = tx_start(&f, leader, 0, "UPDATE counter SET n = 10 * n");
    assert_int_equal(tx_finish(&f, first), 0);
    assert_int_equal(tx_finish(&f, second), 0);
    assert_int_equal(tx_query(&f, leader, "SELECT n FROM counter"), 20);
}

static void transactions_wait_before_they_begin(void **state)
{
    (void)state;
    for (debros_tx tx = 1; tx <= 2; tx++) {
        run_as_another_build("CREATE INDEX i ON d(abs(a))");
        tx_begin(&f, f.client, tx, tx == 1 ? DEBROS_TX_READ_ONLY : DEBROS_TX_IMMEDIATE);
        assert_int_equal(tx_run(&f, f.client, tx, tx == 1 ? "SELECT 0" : "DELETE FROM t"),
                         0);
        assert_int_equal(tx_run(&f, f.client, tx, BY_INDEX), 2);
        assert_int_equal(tx_commit(&f, f.client, tx), 0);
        must("DROP INDEX i");
    }
}

static void the_next_leader_begins_anew(void **state)
{
    (void)state;
    run_as_another_build("CREATE INDEX i ON d(abs(a))");
    f.world.writers_busy_until = DBR_TIME_NEVER;
    struct sim_op *read = start_read(follower, BY_INDEX, TX_TIMEOUT_MS);
    tenant_wait(&f, 500);
    sim_crash_node(&f.world, leader, true);
    f.world.writers_busy_until = 0;
    assert_int_equal(tx_finish(&f, read), 2);
}

static void a_broken_index_is_refused_until_it_is_dropped(void **state)
{
    (void)state;
    run_as_another_build("CREATE UNIQUE INDEX i ON d(abs(a))");
    tx_fails(&f, start_read(follower, BY_INDEX, TX_TIMEOUT_MS), DEBROS_ESQL,
             SQLITE_CORRUPT_INDEX, "index i again");
    must("CREATE TABLE other(a)");
    assert_int_equal(tx_run(&f, f.client, 0, "DELETE FROM d WHERE abs(a) = 1"),
                     DEBROS_ESQL);
    assert_int_equal(tx_query(&f, follower, BY_TABLE), 1);
    must("DROP INDEX i");
    must("CREATE INDEX i ON d(abs(a))");
    assert_int_equal(tx_query(&f, follower, BY_INDEX), 2);
}

static void set(const char *name, uint64_t value)
{
    struct sim_op *op = tenant_op(&f, leader, DBR_REQUEST_NS_SET, "shop");
    op->request.subject = name;
    op->request.number = value;
    assert_int_equal(tenant_run(&f, op), 0);
}

static void a_full_and_read_only_namespace_is_filled_too(void **state)
{
    (void)state;
    must("CREATE TABLE large AS SELECT zeroblob(1200000)");
    run_as_another_build("CREATE INDEX i ON d(abs(a))");
    set("max_size", 1 << 20);
    set("read_only", 1);
    assert_int_equal(tx_query(&f, follower, BY_INDEX), 2);
}

static void an_index_is_dropped_without_being_filled(void **state)
{
    (void)state;
    must("CREATE INDEX j ON d(a)");
    run_as_another_build("CREATE INDEX i ON d(abs(a))");
    f.world.writers_busy_until = DBR_TIME_NEVER;
    must("DROP INDEX j");
    f.world.writers_busy_until = 0;
    assert_int_equal(tx_query(&f, follower, BY_INDEX), 2);
}

static void restart_as(int node, const char *agent)
{
    sim_crash_node(&f.world, node, false);
    f.world.nodes[node].agent = agent;
    sim_start_node(&f.world, node);
    tenant_wait(&f, 4000);
}

static void must_await_update(debros_tx tx, const char *sql)
{
    tx_fails(&f, tx_submit(&f, tx_op(&f, leader, tx, sql), 3000), DEBROS_EBUSY,
             DEBROS_REASON_LOCKED, "before 0.9.6");
}

static void add_plain_word(int total)
{
    if (!dbr_old_replicas_sees_spellings()) {
        must_await_update(0, "INSERT INTO s VALUES('word')");
        must_await_update(0, "CREATE VIRTUAL TABLE other USING fts4(a)");
        return;
    }
    tx_begin(&f, leader, 1, DEBROS_TX_IMMEDIATE);
    assert_int_equal(tx_run(&f, leader, 1, "INSERT INTO s VALUES('word')"), 0);
    assert_int_equal(tx_commit(&f, leader, 1), 0);
    assert_int_equal(tx_query(&f, leader, "SELECT count(*) FROM s('word')"), total);
}

static void an_old_replica_gets_no_index_that_it_misreads(void **state)
{
    (void)state;
    static const char updated[] = "debros/0.9.7 sqlite/3.53.4 math/0000aaaa";
    must("UPDATE d SET a = 1"); /* the simulation checks the indexes at each start */
    must("CREATE VIRTUAL TABLE s USING fts5(a)");
    run_as_another_build("CREATE INDEX i ON d(abs(a))");
    restart_as(0, "debros/0.9.1 sqlite/3.40.1 math/0000aaaa");
    restart_as(1, updated);
    restart_as(2, updated);
    sim_crash_node(&f.world, 0, false);
    for (int round = 0; round < 2; round++) {
        tenant_wait(&f, 5000);
        leader = sim_leader(&f.world);
        must_await_update(0, "INSERT INTO d VALUES(-1)");
        must_await_update(0, "REINDEX");
        must_await_update(0, "CREATE INDEX j ON counter(n || '')");
        tx_fails(&f, start_read(leader, BY_INDEX, 900), DEBROS_EBUSY,
                 DEBROS_REASON_LOCKED, "before 0.9.6");
        must("CREATE TABLE IF NOT EXISTS users(name TEXT)");
        must("CREATE INDEX IF NOT EXISTS by_name ON users(lower(name))");
        must("INSERT INTO users VALUES('Ann')");
        add_plain_word(round + 1);
        tx_begin(&f, leader, 2, DEBROS_TX_IMMEDIATE);
        must_await_update(2, "INSERT INTO d VALUES(-1)");
        restart_as(1, updated); /* so nobody knows the version of the old member */
        restart_as(2, updated);
    }
    tx_begin(&f, 1, 3, DEBROS_TX_IMMEDIATE);
    assert_int_equal(tx_run(&f, 1, 3, "UPDATE counter SET n = n + 1"), 0);
    struct sim_op *write = tx_start(&f, 1, 3, "INSERT INTO d VALUES(-1)");
    tenant_wait(&f, 1000);
    assert_false(write->done);
    f.world.nodes[0].agent = updated;
    sim_start_node(&f.world, 0);
    assert_int_equal(tx_finish(&f, write), 0);
    assert_int_equal(tx_commit(&f, 1, 3), 0);
    assert_int_equal(tx_query(&f, 0, BY_INDEX), 3);
    assert_int_equal(tx_query(&f, 0, "SELECT n FROM counter"), 1);
    must("CREATE INDEX j ON counter(n || '')");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(only_those_wait_that_need_the_index, up, down),
        cmocka_unit_test_setup_teardown(a_plan_can_depend_on_a_parameter, up, down),
        cmocka_unit_test_setup_teardown(writes_wait_and_keep_their_order, up, down),
        cmocka_unit_test_setup_teardown(transactions_wait_before_they_begin, up, down),
        cmocka_unit_test_setup_teardown(the_next_leader_begins_anew, up, down),
        cmocka_unit_test_setup_teardown(a_broken_index_is_refused_until_it_is_dropped, up,
                                        down),
        cmocka_unit_test_setup_teardown(a_full_and_read_only_namespace_is_filled_too, up,
                                        down),
        cmocka_unit_test_setup_teardown(an_index_is_dropped_without_being_filled, up,
                                        down),
        cmocka_unit_test_setup_teardown(an_old_replica_gets_no_index_that_it_misreads, up,
                                        down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
