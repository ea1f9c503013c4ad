/* The log of changes at one member: what it remembers, and what it has forgotten. */
#include "sql/read/watch.h"

#include "fixture.h"
#include "sim/groups_cluster.h"
#include "sim/tenant.h"

static struct fixture f;

static void put(debros_value *key, const debros_value *value, int times)
{
    for (int i = 0; i < times; i++) {
        struct sim_op *op = sim_test_op(&f.world, f.client, DBR_REQUEST_EXEC);
        op->params[0] = *key;
        op->params[1] = *value;
        op->statements[0] =
            (debros_statement){DBR_COMMAND(DBR_CMD_KV_PUT), op->params, 2};
        assert_int_equal(sim_test_run(&f.world, op, 20000), 0);
        sim_op_free(op);
    }
}

static struct sim_op *question(int node, struct dbr_moment after, int64_t wait_ms)
{
    static uint8_t version[DBR_MOMENT_SIZE];
    struct sim_op *op = sim_test_op(&f.world, node, DBR_REQUEST_QUERY);
    debros_bytes bytes = dbr_moment_write(after, version);
    op->params[0] = (debros_value){.type = DEBROS_BLOB, .as.bytes = dbr_bytes("", 0)};
    op->params[1] = (debros_value){.type = DEBROS_INTEGER};
    op->params[2] = (debros_value){.type = DEBROS_BLOB, .as.bytes = bytes};
    op->params[3] = (debros_value){.type = DEBROS_INTEGER, .as.integer = 100};
    op->params[4] = (debros_value){.type = DEBROS_INTEGER, .as.integer = wait_ms};
    op->statements[0] =
        (debros_statement){DBR_COMMAND(DBR_CMD_KV_WATCH), op->params, DBR_WATCH_PARAMS};
    op->request.level = DEBROS_NONE;
    return op;
}

/* Asks node `node`, which the caller frees. */
static struct sim_op *ask(int node, struct dbr_moment after, int64_t wait_ms)
{
    struct sim_op *op = question(node, after, wait_ms);
    sim_test_run(&f.world, op, 60000);
    assert_true(op->done);
    return op;
}

/* Rows before the last one, and whether that says that changes are missing. */
static size_t ask_rows(int node, struct dbr_moment *after, int64_t wait_ms, bool *is_late)
{
    struct sim_op *op = ask(node, *after, wait_ms);
    assert_int_equal(op->request.status, 0);
    const debros_result *rows = &op->request.sql->results[0];
    const debros_value *last = &rows->cells[(rows->n_rows - 1) * rows->n_columns];
    size_t n = rows->n_rows - 1;
    assert_int_equal(last[0].type, DEBROS_INTEGER); /* the group */
    *is_late = last[1].as.integer != 0;
    assert_true(dbr_moment_read(after, last[2].as.bytes));
    sim_op_free(op);
    return n;
}

static debros_value blob(const void *data, size_t len)
{
    return (debros_value){.type = DEBROS_BLOB, .as.bytes = dbr_bytes(data, len)};
}

static void who_waits_in_vain_is_told_how_far_it_is(void **state)
{
    (void)state;
    bool is_late = false;
    fixture_up(&f, 1);
    debros_value key = blob("a", 1);
    put(&key, &key, 2);
    struct dbr_moment after = dbr_moment_after(2); /* the entry that makes "default" */
    assert_int_equal(ask_rows(0, &after, 50, &is_late), 1); /* twice, told once */
    assert_false(is_late);
    dbr_time now = f.world.now;
    struct dbr_moment before = after;
    assert_int_equal(ask_rows(f.client, &after, 1000, &is_late), 0);
    assert_true(f.world.now >= now + 1000);
    assert_true(dbr_moment_compare(before, after) <= 0);
    fixture_down(&f);
}

/* More than it keeps: whoever is behind has to list the keys, and goes on from there. */
static void what_is_forgotten_is_said(void **state)
{
    enum { SIZE = 1 << 20, KEYS = (DBR_WATCH_SIZE_MAX >> 20) + 1 };
    (void)state;
    bool is_late = false;
    uint8_t *data = calloc(1, SIZE);
    uint8_t names[KEYS];
    fixture_up(&f, 1);
    struct dbr_moment first = dbr_moment_after(1);
    struct dbr_moment after = first;
    debros_value value = blob(data, SIZE);
    for (int i = 0; i < KEYS; i++) {
        names[i] = (uint8_t)i;
        debros_value key = blob(&names[i], 1);
        put(&key, &value, 1);
    }
    assert_int_equal(ask_rows(0, &after, 50, &is_late), 0);
    assert_true(is_late);
    debros_value key = blob(names, 1);
    put(&key, &key, 1);
    assert_int_equal(ask_rows(0, &after, 50, &is_late), 1);
    assert_false(is_late);
    free(data);
    fixture_down(&f);
}

static void nonsense_is_refused(void **state)
{
    (void)state;
    fixture_up(&f, 1);
    struct sim_op *op = sim_test_op(&f.world, f.client, DBR_REQUEST_QUERY);
    op->params[0] = blob("a", 1);
    op->statements[0] = (debros_statement){DBR_COMMAND(DBR_CMD_KV_WATCH), op->params, 1};
    op->request.level = DEBROS_NONE;
    assert_int_equal(sim_test_run(&f.world, op, 5000), DEBROS_EINVAL);
    sim_op_free(op);
    op = ask(0, dbr_moment_after(1), -1);
    assert_int_equal(op->request.status, DEBROS_EINVAL);
    sim_op_free(op);
    fixture_down(&f);
}

static void a_follower_tells_of_a_namespace_that_was_replaced(void **state)
{
    (void)state;
    bool is_late = false;
    debros_value key = blob("a", 1);
    struct dbr_moment after = dbr_moment_after(2);
    fixture_up(&f, 3);
    int leader = fixture_leader(&f);
    int follower = (leader + 1) % 3;
    put(&key, &key, 1);
    tenant_wait(&f, 1000);
    (void)ask_rows(follower, &after, 50, &is_late);
    struct sim_op *op = question(follower, after, 30000);
    sim_op_begin(&f.world, op, 60000);
    tenant_wait(&f, 100);
    assert_false(op->done);
    f.world.blocked[leader][follower] = true; /* one job applies both entries */
    assert_int_equal(tenant_drop(&f, leader, "default", DBR_DROP_ERASE), 0);
    assert_int_equal(fixture_status(&f, leader, DBR_REQUEST_NS_CREATE, "default"), 0);
    sim_node_links_die(&f.world, follower);
    f.world.blocked[leader][follower] = false;
    tenant_wait(&f, 15000);
    assert_true(op->done);
    assert_int_equal(op->request.status, 0);
    assert_int_equal(op->request.sql->results->cells[1].as.integer, 1); /* is late */
    sim_op_free(op);
    fixture_down(&f);
}

/* A young cluster has all in its logs. So it has a leader before it has databases. */
static void a_watch_waits_for_the_databases_of_a_new_leader(void **state)
{
    (void)state;
    struct sim_op *ops[3];
    fixture_up(&f, 3);
    for (int round = 0; round < 6; round++) {
        for (int i = 0; i < 3; i++) {
            sim_crash_node(&f.world, i, true);
        }
        for (int i = 0; i < 3; i++) {
            sim_start_node(&f.world, i);
            ops[i] = question(i, dbr_moment_after(1), 100);
            ops[i]->request.deadline = f.world.now + 9000;
            dbr_list_push_back(&f.world.nodes[i].ops, &ops[i]->link);
            dbr_core_request(f.world.nodes[i].core, &ops[i]->request, f.world.now);
            sim_drain(&f.world, i);
        }
        for (int i = 0; i < 3; i++) {
            while (!ops[i]->done) { /* it has a deadline */
                tenant_wait(&f, 10);
            }
            assert_int_equal(ops[i]->request.status, 0);
            sim_op_free(ops[i]);
        }
    }
    fixture_down(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(who_waits_in_vain_is_told_how_far_it_is),
        cmocka_unit_test(what_is_forgotten_is_said),
        cmocka_unit_test(nonsense_is_refused),
        cmocka_unit_test(a_watch_waits_for_the_databases_of_a_new_leader),
        cmocka_unit_test(a_follower_tells_of_a_namespace_that_was_replaced),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
