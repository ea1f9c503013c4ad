#include "command/command.h"
#include "frame/frame.h"
#include "group/group.h"
#include "sim/transactions.h"
#include "sql/internal.h"
#include "sql/lease/times.h"
#include "sql/route/state.h"

#define GET "SELECT n FROM counter"
#define ADD "UPDATE counter SET n = n + 1"
/* Less than any wait for a lease, and more than a simulated write takes. */
#define AT_ONCE_MS (DBR_LEASE_IDLE_MS / 2)

static struct fixture f;
static int leader;
static int other; /* a follower, as a second peer */

static int up(void **state)
{
    (void)state;
    leader = tx_up(&f);
    other = (leader + 1) % 3;
    return 0;
}

static int down(void **state)
{
    (void)state;
    fixture_down(&f);
    return 0;
}

static void hold(int node, debros_tx tx)
{
    tx_begin(&f, node, tx, DEBROS_TX_IMMEDIATE);
    assert_true(tx_run(&f, node, tx, GET) >= 0);
}

static void hold_without_heartbeats(int node, debros_tx tx)
{
    tx_begin_old(&f, node, tx, DEBROS_TX_IMMEDIATE);
    assert_true(tx_run(&f, node, tx, GET) >= 0);
}

static int64_t at_once(struct sim_op *op)
{
    assert_true(tx_await(&f, op) < AT_ONCE_MS);
    return tx_finish(&f, op);
}

static void others_wait_until_the_commit_and_see_it(void **state)
{
    (void)state;
    hold(f.client, 1);
    tx_begin(&f, other, 2, DEBROS_TX_IMMEDIATE);
    struct sim_op *read = tx_start(&f, other, 2, GET);
    tenant_wait(&f, 100);
    struct sim_op *write = tx_start(&f, leader, 0, "UPDATE counter SET n = n * 10");
    tenant_wait(&f, AT_ONCE_MS);
    assert_false(read->done || write->done);
    assert_int_equal(tx_run(&f, f.client, 1, ADD), 0);
    assert_int_equal(tx_commit(&f, f.client, 1), 0);
    assert_int_equal(at_once(read), 10); /* the write came later, and went first */
    assert_int_equal(at_once(write), 0);
    tx_begin(&f, leader, 3, DEBROS_TX_IMMEDIATE);
    read = tx_start(&f, leader, 3, GET);
    write = tx_start(&f, leader, 0, ADD);
    tenant_wait(&f, 100);
    assert_int_equal(tx_commit(&f, other, 2), 0); /* it has only read */
    assert_int_equal(at_once(read), 11);
    assert_int_equal(at_once(write), 0);
}

static void a_rollback_ends_the_lease_and_the_wait_for_it(void **state)
{
    (void)state;
    tx_begin(&f, f.client, 1, DEBROS_TX_DEFERRED);
    assert_int_equal(tx_run(&f, f.client, 1, GET), 0);
    assert_int_equal(at_once(tx_start(&f, leader, 0, "INSERT INTO t VALUES(1)")), 0);
    assert_int_equal(tx_run(&f, f.client, 1, ADD), 0);
    tx_begin(&f, other, 2, DEBROS_TX_DEFERRED);
    struct sim_op *waiter = tx_start(&f, other, 2, ADD);
    tenant_wait(&f, 100);
    tx_rollback(&f, other, 2);
    assert_int_equal(at_once(waiter), DEBROS_ECANCELED);
    tx_rollback(&f, f.client, 1);
    assert_int_equal(at_once(tx_start(&f, leader, 0, ADD)), 0);
    assert_int_equal(tx_query(&f, leader, GET), 1);
}

static void a_silent_holder_loses_the_lease_but_not_its_transaction(void **state)
{
    (void)state;
    hold_without_heartbeats(f.client, 1);
    assert_int_equal(tx_run(&f, f.client, 1, ADD), 0);
    struct sim_op *write = tx_start(&f, f.client, 0, "INSERT INTO t VALUES(1)");
    assert_in_range(tx_await(&f, write), AT_ONCE_MS, DBR_LEASE_IDLE_MS + AT_ONCE_MS);
    assert_int_equal(tx_finish(&f, write), 0);
    assert_int_equal(tx_run(&f, f.client, 1, GET), 1);
    assert_int_equal(tx_run(&f, other, 0, ADD), 0); /* it has waited again */
    tx_fails(&f, tx_start_call(&f, f.client, 1, DBR_REQUEST_TX_COMMIT, 0),
             DEBROS_ECONFLICT, DEBROS_REASON_LEASE_LOST, "lost its lease");
}

static void the_lease_ends_with_its_connection(void **state)
{
    (void)state;
    hold(f.client, 1);
    struct sim_op *write = tx_start(&f, other, 0, ADD);
    sim_crash_node(&f.world, f.client, false);
    assert_int_equal(at_once(write), 0);
}

static void a_timeout_in_the_queue_is_busy_and_changes_nothing(void **state)
{
    (void)state;
    hold(other, 1);
    tx_begin(&f, f.client, 2, DEBROS_TX_DEFERRED);
    struct sim_op *call = tx_submit(&f, tx_op(&f, f.client, 2, ADD), 3000);
    struct sim_op *write = tx_submit(&f, tx_op(&f, f.client, 0, ADD), 3000);
    for (int i = 0; i < 7; i++) {
        tenant_wait(&f, AT_ONCE_MS);
        assert_int_equal(tx_run(&f, other, 1, GET), 0);
    }
    tx_fails(&f, call, DEBROS_EBUSY, DEBROS_REASON_LOCKED, "database is locked");
    tx_fails(&f, write, DEBROS_EBUSY, DEBROS_REASON_LOCKED, "database is locked");
    assert_int_equal(tx_commit(&f, other, 1), 0);
    assert_int_equal(tx_run(&f, f.client, 2, ADD), 0);
    assert_int_equal(tx_commit(&f, f.client, 2), 0);
    assert_int_equal(tx_query(&f, leader, GET), 1);
}

static void many_idle_transactions_delay_others_by_one_lease(void **state)
{
    (void)state;
    struct sim_op *idle[40];
    for (debros_tx tx = 1; tx <= 40; tx++) {
        tx_begin_old(&f, f.client, tx, DEBROS_TX_IMMEDIATE);
        idle[tx - 1] = tx_submit(&f, tx_op(&f, f.client, tx, GET), 100000);
    }
    tenant_wait(&f, 100);
    for (debros_tx tx = 101; tx <= 103; tx++) {
        struct sim_op *op = tx_start(&f, f.client, 0, ADD);
        assert_true(tx_await(&f, op) < DBR_LEASE_IDLE_MS + AT_ONCE_MS);
        assert_int_equal(tx_finish(&f, op), 0);
        tx_begin(&f, other, tx, DEBROS_TX_DEFERRED);
        op = tx_start(&f, other, tx, ADD);
        assert_true(tx_await(&f, op) < DBR_LEASE_IDLE_MS + AT_ONCE_MS);
        assert_int_equal(tx_finish(&f, op), 0);
        assert_int_equal(tx_commit(&f, other, tx), 0);
    }
    for (size_t i = 0; i < 40; i++) {
        assert_true(tx_finish(&f, idle[i]) >= 0);
    }
}

static struct dbr_sql *sql_of(int node)
{
    return dbr_group_sql(f.world.nodes[node].core->group);
}

static void a_write_that_was_sent_twice_is_not_told_that_it_has_no_effect(void **state)
{
    (void)state;
    hold(other, 1);
    struct sim_op *write = tx_submit(&f, tx_op(&f, f.client, 0, ADD), 3000);
    DBR_LIST_ENTRY(sql_of(f.client)->router->own.next, struct dbr_pending, write.own)
        ->attempts++;
    for (int i = 0; i < 7; i++) {
        tenant_wait(&f, AT_ONCE_MS);
        assert_int_equal(tx_run(&f, other, 1, GET), 0);
    }
    tx_fails(&f, write, DEBROS_ETIMEDOUT, DEBROS_REASON_OUTCOME_UNKNOWN, "locked");
}

static void a_full_queue_does_not_lock_other_namespaces(void **state)
{
    (void)state;
    struct sim_op *writes[20];
    sql_of(leader)->config.limits.pending = 2 * DBR_COUNT(writes);
    hold(other, 1);
    for (size_t i = 0; i < DBR_COUNT(writes); i++) {
        writes[i] = tx_start(&f, leader, 0, ADD);
    }
    assert_int_equal(at_once(tx_start(&f, leader, 0, ADD)), DEBROS_EBUSY);
    struct sim_op *begin = tenant_op(&f, leader, DBR_REQUEST_TX_BEGIN, "default");
    begin->request.tx = 2;
    begin->request.tx_flags = DEBROS_TX_IMMEDIATE;
    assert_int_equal(tenant_run(&f, begin), 0);
    assert_int_equal(tx_run(&f, leader, 2, "SELECT 7"), 7);
    for (size_t i = 0; i < DBR_COUNT(writes); i++) {
        assert_int_equal(tx_finish(&f, writes[i]), 0);
    }
}

static void a_call_of_a_tenant_holds_the_lease_for_the_age_at_most(void **state)
{
    (void)state;
    tenant_become(&f, "shop", "writer");
    struct dbr_buf head = {0};
    dbr_tx_head_encode(&head, &(struct dbr_tx_head){.step = DBR_TX_READ, .seed = 1});
    debros_value params[] = {dbr_sql_blob(head.data, head.len), dbr_sql_text(GET)};
    struct dbr_sql_read read = {.ns = "shop",
                                .caller.peer = f.world.nodes[f.client].id,
                                .statement = {DBR_COMMAND(DBR_CMD_TX), params, 2},
                                .level = DEBROS_LINEARIZABLE,
                                .min_index = UINT32_MAX, /* so it does not end */
                                .lease = DBR_LEASE_WANTED};
    dbr_time began = f.world.now;
    assert_int_equal(dbr_router_query(sql_of(f.client)->router, 0, &read, false,
                                      began + 2 * DBR_TX_AGE_MS, began),
                     0);
    dbr_buf_finish(&head);
    assert_int_equal(tx_query(&f, f.client, GET), 0);
    struct sim_op *write = tx_submit(&f, tx_op(&f, leader, 0, ADD), 2 * DBR_TX_AGE_MS);
    tenant_wait(&f, DBR_TX_AGE_MS - 2000);
    assert_false(write->done);
    assert_true(tx_await(&f, write) < 4000);
    assert_int_equal(tx_finish(&f, write), 0);
}

static struct sim_op *start_key(enum dbr_command_type code, int64_t ttl_ms)
{
    struct sim_op *op = tx_op(&f, other, 0, DBR_COMMAND(code));
    op->params[0] = op->params[1] = dbr_sql_blob("k", 1);
    op->params[2] = (debros_value){.type = DEBROS_NULL};
    op->params[dbr_command_place(&dbr_commands[code], DBR_PARAM_TTL)] =
        dbr_sql_integer((uint64_t)ttl_ms);
    op->statements[0].params = op->params;
    op->statements[0].n_params = 3;
    return tx_submit(&f, op, TX_TIMEOUT_MS);
}

static int64_t count_keys(void)
{
    struct sim_op *op = tenant_op(&f, other, DBR_REQUEST_QUERY, "shop");
    op->params[0] = dbr_sql_blob("k", 1);
    op->statements[0] = (debros_statement){DBR_COMMAND(DBR_CMD_KV_GET), op->params, 1};
    (void)tx_await(&f, tx_submit(&f, op, TX_TIMEOUT_MS));
    assert_int_equal(op->request.status, 0);
    int64_t n = (int64_t)op->request.sql->results->n_rows;
    sim_op_free(op);
    return n;
}

static void reads_renewals_expiry_and_other_namespaces_do_not_wait(void **state)
{
    (void)state;
    assert_true(tx_finish(&f, start_key(DBR_CMD_KV_PUT_TTL, 60000)) >= 0);
    hold(f.client, 1);
    assert_int_equal(tx_run(&f, f.client, 1, ADD), 0);
    dbr_time began = f.world.now;
    assert_int_equal(tx_query(&f, other, GET), 0);
    assert_int_equal(fixture_status(&f, other, DBR_REQUEST_EXEC, "CREATE TABLE x(y)"), 0);
    assert_int_equal(fixture_status(&f, other, DBR_REQUEST_NS_CREATE, "more"), 0);
    assert_true(tx_finish(&f, start_key(DBR_CMD_KV_TOUCH, 300)) >= 0);
    assert_true(f.world.now - began < AT_ONCE_MS);
    struct sim_op *write = tx_start(&f, other, 0, ADD);
    assert_int_equal(count_keys(), 1);
    for (int i = 0; i < 3; i++) {
        assert_int_equal(tx_run(&f, f.client, 1, GET), 1);
        tenant_wait(&f, 300);
    }
    assert_int_equal(count_keys(), 0);
    assert_false(write->done);
    assert_int_equal(tx_commit(&f, f.client, 1), 0);
    assert_int_equal(at_once(write), 0);
}

static void a_reader_neither_gets_the_lease_nor_waits_for_it(void **state)
{
    (void)state;
    tenant_become(&f, "shop", "reader");
    hold(f.client, 1);
    assert_int_equal(at_once(tx_start(&f, other, 0, ADD)), 0);
    hold(other, 2);
    tx_begin(&f, f.client, 3, DEBROS_TX_IMMEDIATE);
    assert_int_equal(at_once(tx_start(&f, f.client, 3, GET)), 1);
    assert_int_equal(at_once(tx_start(&f, f.client, 3, ADD)), DEBROS_EACCES);
}

static void the_holder_goes_first_at_the_next_leader(void **state)
{
    (void)state;
    for (debros_tx tx = 1; tx <= 2; tx++) {
        leader = sim_leader(&f.world);
        other = (leader + 1) % 3;
        hold(f.client, tx);
        if (tx == 1) { /* the second one has only read */
            assert_int_equal(tx_run(&f, f.client, tx, ADD), 0);
        }
        struct sim_op *write = tx_start(&f, other, 0, ADD);
        tenant_wait(&f, 100);
        sim_crash_node(&f.world, leader, true);
        for (int ms = 0; ms < 20000 && sim_leader(&f.world) < 0; ms += 10) {
            tenant_wait(&f, 10);
        }
        tenant_wait(&f, 300);
        assert_int_equal(tx_run(&f, f.client, tx, GET), tx);
        assert_int_equal(tx_run(&f, f.client, tx, "INSERT INTO t VALUES(1)"), 0);
        assert_false(write->done);
        assert_int_equal(tx_commit(&f, f.client, tx), 0);
        assert_int_equal(at_once(write), 0);
        sim_start_node(&f.world, leader);
        tenant_wait(&f, 8000);
    }
}

static void a_holder_that_returns_too_late_hears_of_the_leader_change(void **state)
{
    (void)state;
    hold_without_heartbeats(f.client, 1);
    sim_crash_node(&f.world, leader, true);
    assert_int_equal(tx_run(&f, other, 0, ADD), 0);
    tx_fails(&f, tx_start(&f, f.client, 1, ADD), DEBROS_ECONFLICT,
             DEBROS_REASON_LEADER_CHANGED, "leader change");
    assert_int_equal(at_once(tx_start(&f, other, 0, ADD)), 0);
}

/* The next leader has a shorter log, and nobody writes. */
static void a_first_read_does_not_wait_for_lost_writes(void **state)
{
    (void)state;
    int third = 3 - leader - other;
    f.world.nodes[other].disk_hangs_until = f.world.now + 1000;
    f.world.nodes[third].disk_hangs_until = f.world.now + 1000;
    for (int i = 0; i < 4; i++) { /* each one adds a barrier */
        struct sim_op *op = tenant_op(&f, leader, DBR_REQUEST_QUERY, "shop");
        op->statements[0].sql = GET;
        op->request.level = DEBROS_STRONG;
        assert_int_equal(tx_finish(&f, tx_submit(&f, op, 50)), DEBROS_ETIMEDOUT);
    }
    assert_int_equal(tx_finish(&f, tx_submit(&f, tx_op(&f, leader, 0, ADD), 50)),
                     DEBROS_ETIMEDOUT);
    tx_begin(&f, leader, 1, DEBROS_TX_IMMEDIATE);
    /* With a PRAGMA it needs a snapshot, and cannot run as a trial. */
    struct sim_op *read = tx_start(&f, leader, 1, GET ", pragma_user_version");
    tenant_wait(&f, 100);
    assert_false(read->done);
    f.world.group[leader] = 1;
    sim_crash_node(&f.world, other, false);
    sim_crash_node(&f.world, third, false);
    sim_start_node(&f.world, other);
    sim_start_node(&f.world, third);
    tenant_wait(&f, 5000);
    f.world.group[leader] = 0;
    assert_int_equal(tx_finish(&f, read), 0);
    assert_int_equal(tx_run(&f, leader, 1, ADD), 0);
    assert_int_equal(tx_commit(&f, leader, 1), 0);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, up, down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(others_wait_until_the_commit_and_see_it),
        TEST(a_rollback_ends_the_lease_and_the_wait_for_it),
        TEST(a_silent_holder_loses_the_lease_but_not_its_transaction),
        TEST(the_lease_ends_with_its_connection),
        TEST(a_timeout_in_the_queue_is_busy_and_changes_nothing),
        TEST(many_idle_transactions_delay_others_by_one_lease),
        TEST(a_write_that_was_sent_twice_is_not_told_that_it_has_no_effect),
        TEST(a_full_queue_does_not_lock_other_namespaces),
        TEST(a_call_of_a_tenant_holds_the_lease_for_the_age_at_most),
        TEST(reads_renewals_expiry_and_other_namespaces_do_not_wait),
        TEST(a_reader_neither_gets_the_lease_nor_waits_for_it),
        TEST(the_holder_goes_first_at_the_next_leader),
        TEST(a_holder_that_returns_too_late_hears_of_the_leader_change),
        TEST(a_first_read_does_not_wait_for_lost_writes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
