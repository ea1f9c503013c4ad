#include "sessions/tx/steps.h"
#include "sessions/tx/transaction.h"
#include "sim/transactions.h"
#include "store/internal.h"

#define GET "SELECT n FROM counter"
#define ADD "UPDATE counter SET n = n + 1"

/* db/dedup/dedup.h and frame/request.h each have a struct dbr_request. */
int dbr_dedup_set_filled_by(struct dbr_db *db, int64_t build);

static struct fixture f;
static int leader;

static int up(void **state)
{
    (void)state;
    leader = tx_up(&f);
    return 0;
}

static int down(void **state)
{
    (void)state;
    fixture_down(&f);
    return 0;
}

static struct sim_op *start_for_update(debros_tx tx, const char *sql)
{
    struct sim_op *op = tx_op(&f, f.client, tx, sql);
    op->request.tx_flags = DEBROS_TX_FOR_UPDATE;
    return tx_submit(&f, op, TX_TIMEOUT_MS);
}

static void reads_are_repeated_on_a_new_snapshot(void **state)
{
    (void)state;
    tx_begin(&f, f.client, 1, DEBROS_TX_READ_ONLY);
    tx_begin(&f, f.client, 2, 0);
    assert_int_equal(tx_run(&f, f.client, 1, GET), 0);
    assert_true(tx_run(&f, f.client, 1, "SELECT abs(random() % 1000000)") >= 0);
    assert_int_equal(tx_run(&f, f.client, 2, GET), 0);
    assert_int_equal(tx_run(&f, f.client, 2, "SELECT count(*) FROM t"), 0);
    sim_crash_node(&f.world, leader, true);
    assert_int_equal(tx_run(&f, f.client, 0, "INSERT INTO t VALUES(1)"), 0);
    assert_int_equal(tx_run(&f, f.client, 1, "SELECT count(*) FROM t"), 1);
    tx_fails(&f, tx_start(&f, f.client, 2, GET), DEBROS_ECONFLICT, 0, "snapshot is gone");
    assert_int_equal(tx_commit(&f, f.client, 1), 0);
}

static void a_repeated_read_that_fails_is_a_conflict(void **state)
{
    (void)state;
    tx_begin(&f, f.client, 1, 0);
    assert_int_equal(tx_run(&f, f.client, 1, "SELECT count(*) FROM t"), 0);
    sim_crash_node(&f.world, leader, true);
    assert_int_equal(tx_run(&f, f.client, 0, "DROP TABLE t"), 0);
    tx_fails(&f, tx_start(&f, f.client, 1, GET), DEBROS_ECONFLICT, 0, "snapshot is gone");
}

static void read_committed_begins_at_its_first_write(void **state)
{
    (void)state;
    tx_begin(&f, f.client, 1, DEBROS_TX_READ_COMMITTED);
    assert_int_equal(tx_run(&f, f.client, 1, GET), 0);
    assert_int_equal(tx_run(&f, leader, 0, ADD), 0);
    tenant_wait(&f, 400000);
    tx_begin(&f, f.client, 2, 0); /* it drops old ones */
    assert_int_equal(tx_run(&f, f.client, 1, GET), 1);
    assert_int_equal(tx_run(&f, leader, 0, ADD), 0);
    assert_int_equal(tx_run(&f, f.client, 1, ADD), 0);
    assert_int_equal(tx_run(&f, f.client, 1, GET), 3);
    assert_int_equal(tx_query(&f, leader, GET), 2);
    assert_int_equal(tx_commit(&f, f.client, 1), 0);
    assert_int_equal(tx_query(&f, leader, GET), 3);
}

static void for_update_sees_the_newest_state_and_holds_it(void **state)
{
    (void)state;
    const unsigned modes[] = {0, DEBROS_TX_DEFERRED, DEBROS_TX_READ_COMMITTED};
    for (debros_tx tx = 1; tx <= 3; tx++) {
        tx_begin(&f, f.client, tx, modes[tx - 1]);
        assert_int_equal(tx_run(&f, f.client, tx, "SELECT count(*) FROM t"), 0);
        assert_int_equal(tx_run(&f, leader, 0, ADD), 0);
        assert_int_equal(tx_finish(&f, start_for_update(tx, GET)), 2 * tx - 1);
        struct sim_op *write = tx_start(&f, leader, 0, ADD);
        tenant_wait(&f, 500);
        assert_false(write->done);
        assert_int_equal(tx_commit(&f, f.client, tx), 0);
        assert_int_equal(tx_finish(&f, write), 0);
    }
    tenant_become(&f, "shop", "reader");
    tx_begin(&f, f.client, 4, DEBROS_TX_DEFERRED);
    assert_int_equal(tx_run(&f, f.client, 4, GET), 6);
    assert_int_equal(tx_finish(&f, start_for_update(4, GET)), 6);
}

static struct dbr_db *leader_db(void)
{
    const struct dbr_namespace *ns = f.world.nodes[leader].store->namespaces;
    while (strcmp(ns->name, "shop") != 0) {
        ns = ns->hh.next;
    }
    return ns->db;
}

/* Rows that the leader has changed, also those that it has rolled back. */
static int64_t count_changes(void)
{
    return sqlite3_total_changes64(leader_db()->sql);
}

static void alone_each_write_runs_once(void **state)
{
    (void)state;
    for (debros_tx tx = 1; tx <= 2; tx++) {
        int64_t before = count_changes();
        tx_begin(&f, f.client, tx, tx == 1 ? 0 : DEBROS_TX_IMMEDIATE);
        for (int i = 0; i < 30; i++) {
            assert_int_equal(tx_run(&f, f.client, tx, ADD), 0);
        }
        assert_int_equal(tx_commit(&f, f.client, tx), 0);
        assert_in_range(count_changes() - before, 30, 40); /* with the node's own rows */
    }
    assert_int_equal(tx_query(&f, (leader + 1) % 3, GET), 60);
}

static void a_trial_on_the_indexes_of_another_machine_is_replayed(void **state)
{
    (void)state;
    int64_t before = count_changes();
    tx_begin(&f, f.client, 1, DEBROS_TX_IMMEDIATE);
    for (int i = 0; i < 30; i++) {
        assert_int_equal(tx_run(&f, f.client, 1, ADD), 0);
    }
    assert_int_equal(dbr_dedup_set_filled_by(leader_db(), 1), SQLITE_OK);
    assert_int_equal(tx_commit(&f, f.client, 1), 0);
    assert_in_range(count_changes() - before, 60, 70);
    assert_int_equal(tx_query(&f, leader, GET), 30);
}

static void a_commit_needs_the_role_of_each_statement(void **state)
{
    (void)state;
    tenant_become(&f, "shop", "admin");
    tx_begin(&f, f.client, 1, DEBROS_TX_DEFERRED);
    assert_int_equal(tx_run(&f, f.client, 1, "DROP TABLE t"), 0);
    assert_int_equal(tenant_grant(&f, 0, "shop", "writer"), 0);
    assert_true(tx_commit(&f, f.client, 1) < 0);
    assert_int_equal(tx_query(&f, leader, "SELECT count(*) FROM t"), 0);
}

/* Each call adds 6 MiB to the history, and one small row to the table. */
static int64_t run_large(debros_tx tx)
{
    static const uint8_t large[6 << 20];
    struct sim_op *op = tx_op(&f, leader, tx, "INSERT INTO t VALUES(length(?))");
    op->params[0] = dbr_sql_blob(large, sizeof(large));
    op->statements[0].params = op->params;
    op->statements[0].n_params = 1;
    return tx_finish(&f, tx_submit(&f, op, TX_TIMEOUT_MS));
}

static void only_a_holder_passes_the_size_of_a_request(void **state)
{
    (void)state;
    tx_begin(&f, leader, 1, 0);
    tx_begin(&f, leader, 2, DEBROS_TX_DEFERRED);
    for (int i = 0; i < 3; i++) {
        assert_int_equal(run_large(1), i < 2 ? 0 : DEBROS_ELIMIT);
    }
    for (int i = 0; i < 4; i++) {
        assert_int_equal(run_large(2), 0);
        if (i == 1) { /* so the next call sends the history alone first */
            assert_int_equal(tx_run(&f, f.client, 0, ADD), 0);
        }
    }
    assert_int_equal(tx_commit(&f, leader, 2), 0);
    assert_int_equal(tx_query(&f, f.client, "SELECT count(*) FROM t"), 4);
}

static void a_large_holder_outlasts_many_pauses_and_a_large_result(void **state)
{
    (void)state;
    tx_begin(&f, leader, 1, DEBROS_TX_DEFERRED);
    for (int i = 0; i < 3; i++) {
        assert_int_equal(run_large(1), 0);
    }
    assert_int_equal(tx_run(&f, leader, 1, "SELECT zeroblob(6 << 20) FROM t"),
                     DEBROS_ELIMIT);
    struct sim_op *write = tx_start(&f, f.client, 0, ADD);
    for (int i = 0; i < 20; i++) {
        tenant_wait(&f, 500);
        assert_int_equal(tx_run(&f, leader, 1, GET), 0);
    }
    assert_int_equal(tx_commit(&f, leader, 1), 0);
    assert_int_equal(tx_finish(&f, write), 0);
}

static void a_write_with_too_large_a_result_has_no_effect(void **state)
{
    (void)state;
    tx_begin(&f, leader, 1, DEBROS_TX_DEFERRED);
    assert_int_equal(tx_run(&f, leader, 1, ADD), 0);
    tx_fails(&f, tx_start(&f, leader, 1, ADD " RETURNING zeroblob(17 << 20)"),
             DEBROS_ELIMIT, DEBROS_REASON_TRANSACTION_TOO_LARGE, "no effect");
    tx_fails(&f, tx_start(&f, leader, 1, "SELECT zeroblob(17 << 20)"), DEBROS_ELIMIT,
             DEBROS_REASON_RESULT_TOO_LARGE, "16 MiB");
    assert_int_equal(tx_commit(&f, leader, 1), 0);
    assert_int_equal(tx_query(&f, leader, GET), 1);
}

static void without_its_history_it_ends_with_its_lease(void **state)
{
    (void)state;
    for (debros_tx tx = 1; tx <= 2; tx++) {
        tx_begin(&f, leader, tx, DEBROS_TX_DEFERRED);
        for (int i = 0; i < 3; i++) {
            assert_int_equal(run_large(tx), 0);
        }
        assert_int_equal(tx_run(&f, f.client, 0, ADD), 0);
        tx_fails(&f,
                 tx == 1 ? tx_start(&f, leader, tx, GET)
                         : tx_start_call(&f, leader, tx, DBR_REQUEST_TX_COMMIT, 0),
                 DEBROS_ECONFLICT, DEBROS_REASON_LEASE_LOST, "replayed");
    }
    assert_int_equal(tx_query(&f, f.client, "SELECT count(*) FROM t"), 0);
}

static bool is_open(int node, debros_tx tx)
{
    return f.world.now < dbr_transaction_open_until(f.world.nodes[node].core, tx);
}

static void it_ends_with_its_role_and_with_its_age(void **state)
{
    (void)state;
    tenant_become(&f, "shop", "reader");
    tx_begin(&f, f.client, 1, 0);
    assert_int_equal(tx_run(&f, f.client, 1, GET), 0);
    assert_int_equal(tx_run(&f, f.client, 1, ADD), DEBROS_EACCES);
    assert_true(is_open(f.client, 1));
    assert_int_equal(tenant_grant(&f, 0, "shop", "writer"), 0);
    assert_int_equal(tx_run(&f, f.client, 1, ADD), 0);
    assert_int_equal(tenant_grant(&f, 0, "shop", "reader"), 0);
    assert_int_equal(tx_run(&f, f.client, 1, GET), DEBROS_EACCES);
    assert_false(is_open(f.client, 1));
    assert_int_equal(tenant_grant(&f, 0, "shop", "writer"), 0);
    tx_begin(&f, f.client, 2, 0);
    assert_int_equal(tx_run(&f, f.client, 2, ADD), 0);
    assert_int_equal(tenant_grant(&f, 0, "shop", ""), 0);
    tenant_wait(&f, 1000);
    assert_int_equal(tx_run(&f, f.client, 2, ADD), DEBROS_EACCES);
    assert_false(is_open(f.client, 2));
    tx_begin(&f, leader, 3, DEBROS_TX_DEFERRED);
    assert_in_range(dbr_transaction_open_until(f.world.nodes[leader].core, 3),
                    f.world.now + DBR_TX_AGE_MS - 1000, f.world.now + DBR_TX_AGE_MS);
}

/* Returns the number of columns, or the status. */
static int64_t describe(int node, debros_tx tx, const char *sql)
{
    struct sim_op *op = tx_op(&f, node, tx, sql);
    op->request.type = tx == 0 ? DBR_REQUEST_QUERY : DBR_REQUEST_TX_RUN;
    op->request.describes = true;
    (void)tx_await(&f, tx_submit(&f, op, TX_TIMEOUT_MS));
    int64_t result = op->request.status != 0
                         ? op->request.status
                         : (int64_t)op->request.sql->results->n_columns;
    sim_op_free(op);
    return result;
}

static void a_describe_takes_no_lease_and_leaves_no_history(void **state)
{
    (void)state;
    tx_begin(&f, f.client, 1, DEBROS_TX_IMMEDIATE);
    tx_begin(&f, leader, 2, DEBROS_TX_DEFERRED);
    const struct dbr_transaction *tx =
        dbr_transaction_find(f.world.nodes[f.client].core, 1);
    assert_int_equal(describe(f.client, 1, ADD " RETURNING n"), 1);
    assert_true(tx->lease == DBR_LEASE_NONE && !tx->has_snapshot);
    assert_int_equal(tx_run(&f, f.client, 1, "CREATE TABLE own(a, b)"), 0);
    size_t size = tx->history.size;
    assert_int_equal(describe(leader, 2, ADD), 0);
    assert_int_equal(describe(leader, 2, "SELECT * FROM own"), DEBROS_ESQL);
    assert_int_equal(tx->lease, DBR_LEASE_HELD);
    assert_int_equal(describe(f.client, 1, "SELECT * FROM own"), 2);
    sim_crash_node(&f.world, leader, true);
    assert_int_equal(describe(f.client, 1, "SELECT *, 1 FROM own"), 3);
    assert_int_equal(tx->history.size, size);
    assert_int_equal(tx_commit(&f, f.client, 1), 0);
}

static void a_describe_outlasts_a_snapshot_and_a_dropped_history(void **state)
{
    (void)state;
    tx_begin(&f, leader, 1, DEBROS_TX_DEFERRED);
    assert_int_equal(tx_run(&f, leader, 1, "CREATE TABLE own(a, b)"), 0);
    for (int i = 0; i < 3; i++) {
        assert_int_equal(run_large(1), 0);
        assert_int_equal(describe(leader, 1, "SELECT * FROM own"), 2);
        assert_int_equal(describe(leader, 1, "SELECT * FROM none"), DEBROS_ESQL);
    }
    assert_int_equal(tx_commit(&f, leader, 1), 0);
    tx_begin(&f, f.client, 2, 0);
    assert_int_equal(tx_run(&f, f.client, 2, GET), 0);
    sim_crash_node(&f.world, leader, true);
    assert_int_equal(tx_run(&f, f.client, 0, ADD), 0);
    assert_int_equal(describe(f.client, 2, GET), 1);
    assert_int_equal(tx_commit(&f, f.client, 2), 0);
}

static void a_describe_needs_the_role_reader(void **state)
{
    (void)state;
    tenant_become(&f, "shop", "reader");
    assert_int_equal(describe(f.client, 0, ADD " RETURNING n, 1"), 2);
    assert_int_equal(describe(f.client, 0, "CREATE INDEX i ON t(id)"), 0);
    assert_int_equal(tenant_grant(&f, 0, "shop", "publisher"), 0);
    assert_int_equal(describe(f.client, 0, GET), DEBROS_EACCES);
}

static void a_commit_that_is_canceled_before_it_is_sent_frees_the_lease(void **state)
{
    (void)state;
    struct sim_node *client = &f.world.nodes[f.client];
    tx_begin(&f, f.client, 1, DEBROS_TX_IMMEDIATE);
    assert_true(tx_run(&f, f.client, 1, ADD) >= 0);
    struct sim_op *op = tenant_op(&f, f.client, DBR_REQUEST_TX_COMMIT, "shop");
    op->request.tx = 1;
    op->request.deadline = f.world.now + TX_TIMEOUT_MS;
    dbr_list_push_back(&client->ops, &op->link);
    dbr_core_request(client->core, &op->request, f.world.now);
    dbr_core_cancel(client->core, &op->request, f.world.now);
    sim_drain(&f.world, f.client);
    assert_int_equal(tx_finish(&f, op), DEBROS_ECANCELED);
    dbr_time canceled_at = f.world.now;
    assert_int_equal(tx_run(&f, leader, 0, ADD), 0);
    assert_true(f.world.now - canceled_at < DBR_TX_HEARTBEAT_MS);
    assert_int_equal(tx_query(&f, leader, GET), 1);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, up, down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(reads_are_repeated_on_a_new_snapshot),
        TEST(a_repeated_read_that_fails_is_a_conflict),
        TEST(read_committed_begins_at_its_first_write),
        TEST(for_update_sees_the_newest_state_and_holds_it),
        TEST(a_commit_that_is_canceled_before_it_is_sent_frees_the_lease),
        TEST(alone_each_write_runs_once),
        TEST(a_trial_on_the_indexes_of_another_machine_is_replayed),
        TEST(a_commit_needs_the_role_of_each_statement),
        TEST(it_ends_with_its_role_and_with_its_age),
        TEST(a_describe_takes_no_lease_and_leaves_no_history),
        TEST(a_describe_outlasts_a_snapshot_and_a_dropped_history),
        TEST(a_describe_needs_the_role_reader),
        TEST(only_a_holder_passes_the_size_of_a_request),
        TEST(a_large_holder_outlasts_many_pauses_and_a_large_result),
        TEST(a_write_with_too_large_a_result_has_no_effect),
        TEST(without_its_history_it_ends_with_its_lease),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
