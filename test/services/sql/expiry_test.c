/* Keys expire by the leader's count: whole nodes in virtual time. */
#include "fixture.h"

#include "frame/frame.h"
#include "frame/request.h"
#include "group/group.h"
#include "groups_cluster.h"
#include "sample.h"
#include "sql/internal.h"
#include "sql/sql.h"
#include "sql/write/state.h"

static struct fixture f;

static int run(int node, const char *name, debros_value *params, size_t n)
{
    struct sim_op *op = sim_test_op(&f.world, node, DBR_REQUEST_EXEC);
    op->statements[0] = (debros_statement){name, params, n};
    int status = sim_test_run(&f.world, op, 20000);
    sim_op_free(op);
    return status;
}

static int put_for(int node, char key, int64_t ttl_ms)
{
    debros_value params[] = {{.type = DEBROS_BLOB, .as.bytes = dbr_bytes(&key, 1)},
                             {.type = DEBROS_BLOB, .as.bytes = dbr_bytes("v", 1)},
                             {.type = DEBROS_INTEGER, .as.integer = ttl_ms}};
    return run(node, DBR_COMMAND(DBR_CMD_KV_PUT_TTL), params, 3);
}

static bool is_there(int node, char key)
{
    struct sim_op *op = sim_test_op(&f.world, node, DBR_REQUEST_QUERY);
    debros_value param = {.type = DEBROS_BLOB, .as.bytes = dbr_bytes(&key, 1)};
    op->statements[0] = (debros_statement){DBR_COMMAND(DBR_CMD_KV_GET), &param, 1};
    assert_int_equal(sim_test_run(&f.world, op, 20000), 0);
    bool there = op->request.sql->results[0].n_rows == 1;
    sim_op_free(op);
    return there;
}

static void wait_ms(uint32_t ms)
{
    sim_step_until(&f.world, f.world.now + ms);
}

static void a_key_is_there_for_its_time(void **state)
{
    (void)state;
    fixture_up(&f, 3);
    assert_int_equal(put_for(f.client, 'a', 5000), 0);
    dbr_time end = f.world.now + 5000;
    assert_int_equal(put_for(f.client, 'b', 3600000), 0);
    while (f.world.now + 200 < end) {
        assert_true(is_there(f.client, 'a'));
        wait_ms(150);
    }
    wait_ms(1000);
    assert_false(is_there(f.client, 'a'));
    assert_true(is_there(f.client, 'b'));
    fixture_down(&f);
}

/* Each leader counts anew from what it knows: a key lives longer then, never shorter. */
static void a_lost_leader_takes_no_time_from_it(void **state)
{
    (void)state;
    fixture_up(&f, 3);
    assert_int_equal(put_for(f.client, 'a', 6000), 0);
    dbr_time end = f.world.now + 6000;
    for (int i = 0; i < 2; i++) {
        int leader = fixture_leader(&f);
        wait_ms(500);
        sim_crash_node(&f.world, leader, false);
        wait_ms(300);
        sim_start_node(&f.world, leader);
        assert_int_equal(put_for(f.client, 'b', 1), 0);
    }
    assert_true(f.world.now < end);
    wait_ms((uint32_t)(end - f.world.now) - 100);
    assert_true(is_there(f.client, 'a'));
    wait_ms(12000);
    assert_false(is_there(f.client, 'a'));
    fixture_down(&f);
}

static void it_ends_although_the_leaders_keep_changing(void **state)
{
    (void)state;
    for (uint32_t term_ms = 5000; term_ms <= 45000; term_ms *= 3) {
        fixture_up(&f, 3);
        assert_int_equal(put_for(f.client, 'a', 2 * (int64_t)term_ms), 0);
        dbr_time end = f.world.now + 2 * (dbr_time)term_ms;
        for (int i = 0; is_there(f.client, 'a'); i++) {
            assert_true(i < 8);
            wait_ms(term_ms);
            int leader = fixture_leader(&f);
            sim_crash_node(&f.world, leader, false);
            sim_start_node(&f.world, leader);
        }
        assert_true(f.world.now >= end);
        fixture_down(&f);
    }
}

/* A key gets the time that its write has taken on top. Other keys do not. */
static void the_delay_of_a_slow_write_is_for_its_own_key(void **state)
{
    (void)state;
    fixture_up(&f, 1);
    assert_int_equal(put_for(0, 'a', 3600000), 0);
    f.world.nodes[0].disk_hangs_until = f.world.now + 5000;
    assert_int_equal(put_for(0, 'b', 200000), 0);
    assert_int_equal(put_for(0, 'c', 1000), 0);
    wait_ms(2000);
    assert_false(is_there(0, 'c'));
    wait_ms(197000);
    assert_true(is_there(0, 'b'));
    wait_ms(2000);
    assert_false(is_there(0, 'b'));
    fixture_down(&f);
}

/* Nobody writes, all begin again: what was to end still does. */
static void it_ends_after_a_restart(void **state)
{
    (void)state;
    fixture_up(&f, 1);
    assert_int_equal(put_for(f.client, 'a', 3000), 0);
    sim_crash_node(&f.world, 0, false);
    sim_start_node(&f.world, 0);
    assert_true(is_there(f.client, 'a'));
    wait_ms(10000);
    assert_false(is_there(f.client, 'a'));
    fixture_down(&f);
}

/* The next leader knows no delays. It begins at the clock of the write instead. */
static void a_slow_write_keeps_its_time_at_the_next_leader(void **state)
{
    (void)state;
    fixture_up(&f, 1);
    f.world.nodes[0].disk_hangs_until = f.world.now + 5000;
    assert_int_equal(put_for(0, 'a', 10000), 0);
    dbr_time end = f.world.now + 10000;
    assert_int_equal(run(0, "DELETE FROM t", NULL, 0), 0);
    sim_crash_node(&f.world, 0, false);
    sim_start_node(&f.world, 0);
    wait_ms((uint32_t)(end - f.world.now) - 100);
    assert_true(is_there(0, 'a'));
    fixture_down(&f);
}

static int in_other(enum dbr_request_type type, const debros_statement *statement)
{
    struct sim_op *op = sim_ns_op(&f.world, 0, type, "other");
    op->request.number = type == DBR_REQUEST_NS_DROP ? DBR_DROP_ERASE : 0;
    op->statements[0] = statement != NULL ? *statement : (debros_statement){0};
    int status = sim_test_run(&f.world, op, 20000);
    sim_op_free(op);
    return status;
}

/* Only the erased database had a recent clock, and the leader ends before it saves. */
static void an_erasure_adds_a_minute_at_most(void **state)
{
    const debros_value params[] = {dbr_sql_blob("b", 1), dbr_sql_blob("v", 1),
                                   dbr_sql_integer(9000000)};
    const debros_statement put = {DBR_COMMAND(DBR_CMD_KV_PUT_TTL), params, 3};
    (void)state;
    fixture_up(&f, 1);
    assert_int_equal(in_other(DBR_REQUEST_NS_CREATE, NULL), 0);
    assert_int_equal(put_for(0, 'a', 200000), 0);
    for (int i = 0; i < 4; i++) {
        wait_ms(45000);
        assert_int_equal(in_other(DBR_REQUEST_EXEC, &put), 0);
    }
    dbr_group_sql(f.world.nodes[0].core->group)->writes->clock.retry_at = DBR_TIME_NEVER;
    assert_int_equal(in_other(DBR_REQUEST_NS_DROP, NULL), 0);
    wait_ms(3000);
    assert_in_range(dbr_store_expiry(f.world.nodes[0].store).clock_ms, 1, 45000);
    sim_crash_node(&f.world, 0, false);
    sim_start_node(&f.world, 0);
    wait_ms(10000);
    assert_true(is_there(0, 'a'));
    wait_ms(75000);
    assert_false(is_there(0, 'a'));
    fixture_down(&f);
}

static void many_end_at_once(void **state)
{
    (void)state;
    fixture_up(&f, 1);
    debros_value ttl = {.type = DEBROS_INTEGER, .as.integer = 2000};
    uint8_t key[2];
    for (int i = 0; i < 2500; i++) {
        key[0] = (uint8_t)(i >> 8);
        key[1] = (uint8_t)i;
        debros_value params[] = {{.type = DEBROS_BLOB, .as.bytes = dbr_bytes(key, 2)},
                                 {.type = DEBROS_BLOB}, ttl};
        assert_int_equal(run(0, DBR_COMMAND(DBR_CMD_KV_PUT_TTL), params, 3), 0);
    }
    wait_ms(4000);
    assert_true(dbr_group_sql(f.world.nodes[0].core->group)->writes->expiry.due_ms == 0);
    fixture_down(&f);
}

static void an_old_cluster_says_why_not(void **state)
{
    (void)state;
    fixture_up(&f, 1);
    dbr_sql_set_feature_level(dbr_group_sql(f.world.nodes[0].core->group),
                              DBR_FEATURE_DATES);
    assert_int_equal(put_for(f.client, 'a', 1000), DEBROS_ESTATE);
    fixture_down(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_key_is_there_for_its_time),
        cmocka_unit_test(a_lost_leader_takes_no_time_from_it),
        TEST_SOAK(cmocka_unit_test(it_ends_although_the_leaders_keep_changing)),
        cmocka_unit_test(the_delay_of_a_slow_write_is_for_its_own_key),
        cmocka_unit_test(it_ends_after_a_restart),
        cmocka_unit_test(a_slow_write_keeps_its_time_at_the_next_leader),
        cmocka_unit_test(an_erasure_adds_a_minute_at_most),
        TEST_SOAK(cmocka_unit_test(many_end_at_once)),
        cmocka_unit_test(an_old_cluster_says_why_not),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
