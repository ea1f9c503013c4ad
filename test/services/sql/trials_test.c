/* Which answers come while a commit cannot get its majority. */
#include "base/check.h"
#include "sim/transactions.h"

#define HANG_MS 900 /* of the followers' disks */
#define SOON_MS 200

static struct fixture f;
static int leader;
static debros_tx last_tx;

static void run(const char *sql)
{
    assert_int_equal(tx_run(&f, leader, 0, sql), 0);
}

static int up(void **state)
{
    (void)state;
    leader = tx_up(&f);
    f.world.config.is_shipped = true;
    run("CREATE TABLE a(id INTEGER PRIMARY KEY, n)");
    run("INSERT INTO a VALUES (1, 0), (2, 0)");
    tenant_wait(&f, 500);
    return 0;
}

static int down(void **state)
{
    (void)state;
    fixture_down(&f);
    return 0;
}

/* The followers still answer probes. */
static void hang_followers(void)
{
    for (int i = 1; i < 3; i++) {
        f.world.nodes[(leader + i) % 3].disk_hangs_until = f.world.now + HANG_MS;
    }
}

static struct sim_op *propose(const char *ns, const char *sql)
{
    struct sim_op *op = tx_op(&f, leader, 0, sql);
    op->request.ns = ns;
    (void)tx_submit(&f, op, TX_TIMEOUT_MS);
    tenant_wait(&f, 15);
    return op;
}

static debros_tx begin(int node, unsigned mode)
{
    tx_begin(&f, node, ++last_tx, mode);
    return last_tx;
}

static void no_statement_waits_for_another_namespace(void **state)
{
    (void)state;
    struct sim_op *writes[10]; /* more than the log takes */
    hang_followers();
    for (size_t i = 0; i < DBR_COUNT(writes); i++) {
        writes[i] = propose("default", "CREATE TABLE IF NOT EXISTS b(n)");
    }
    debros_tx tx = begin(f.client, DEBROS_TX_IMMEDIATE);
    assert_int_equal(tx_run(&f, f.client, tx, "SELECT count(*) FROM a"), 2);
    struct sim_op *op = tx_start(&f, f.client, tx, "DELETE FROM a");
    (void)tx_await(&f, op);
    assert_false(writes[0]->done);
    (void)tx_await(&f, writes[0]);
    assert_in_range(op->request.sql->index, 1, writes[0]->request.sql->index - 1);
    assert_int_equal(tx_finish(&f, op), 0);
    assert_int_equal(tx_commit(&f, f.client, tx), 0);
    for (size_t i = 0; i < DBR_COUNT(writes); i++) {
        assert_int_equal(tx_finish(&f, writes[i]), 0);
    }
}

static void a_holder_sees_a_write_whose_caller_has_given_up(void **state)
{
    (void)state;
    hang_followers();
    struct sim_op *op = tx_submit(&f, tx_op(&f, leader, 0, "DELETE FROM a"), 100);
    assert_int_equal(tx_finish(&f, op), DEBROS_ETIMEDOUT);
    debros_tx tx = begin(leader, DEBROS_TX_IMMEDIATE);
    assert_int_equal(tx_run(&f, leader, tx, "SELECT count(*) FROM a"), 0);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, up, down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(no_statement_waits_for_another_namespace),
        TEST(a_holder_sees_a_write_whose_caller_has_given_up),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
