/* Streams on their way through a cluster: roles, transactions, and a full namespace. */
#include <stdio.h>

#include "frame/groups.h"
#include "group/internal.h"
#include "lib/stream_script.h"
#include "sim/transactions.h"

#define ACK    "INSERT INTO debros_ack VALUES ('1-1-7')"
#define BILL   "INSERT INTO t VALUES (1)"
#define APPEND "INSERT INTO debros_stream_s(payload) VALUES (1)"

static struct fixture f;

static struct sim_op *start(int node, const char *script)
{
    struct sim_op *op = tenant_op(&f, node, DBR_REQUEST_EXEC, "shop");
    struct dbr_request *r = &op->request;
    r->statements = stream_script(&r->n_statements, &r->arena, script);
    r->type = dbr_command_of(r->statements)->in_write ? r->type : DBR_REQUEST_QUERY;
    return tx_submit(&f, op, TX_TIMEOUT_MS);
}

static int64_t run(int node, const char *script)
{
    return tx_finish(&f, start(node, script));
}

static int up(void **state)
{
    (void)state;
    return tenant_up(&f) || run(0, "@stream.create s - -\n@consumer s c - - - -\n" APPEND
                                   "\n" APPEND "\n@stream.take s c 7 1");
}

static int down(void **state)
{
    (void)state;
    fixture_down(&f);
    return 0;
}

static void each_call_needs_its_role(void **state)
{
    (void)state;
    static const char *const roles[] = {"reader", "publisher", "writer", "admin"};
    static const struct {
        const char *script;
        const char *roles; /* their first letters */
    } calls[] = {{"@stream.read s 0 1 1", "rwa"},
                 {"@stream.list -", "rwa"},
                 {"@stream.look s c", "wa"},
                 {"@stream.taken s c 7 1 1", "rwa"},
                 {"@stream.append s t - x\n@stream.append s t - y", "pwa"},
                 {"@stream.append s t - x\nSELECT 1", "wa"},
                 {APPEND, "wa"},
                 {"@stream.take s c 8 1", "wa"},
                 {"@stream.retry 1-1-7 0", "wa"},
                 {"@stream.ack 1-1-7", "wa"},
                 {"@stream.create s - -", "a"},
                 {"@consumer s c - - - -", "a"},
                 {"@stream.capture s t 1", "a"},
                 {"@stream.trim s -", "a"},
                 {"@stream.drop s -", "a"}};
    for (size_t role = 0; role < DBR_COUNT(roles); role++) {
        tenant_become(&f, "shop", roles[role]);
        for (size_t i = 0; i < DBR_COUNT(calls); i++) {
            int64_t got = run(f.client, calls[i].script);
            bool is_allowed = strchr(calls[i].roles, roles[role][0]) != NULL;
            if (is_allowed ? got < 0 && got != DEBROS_ECONFLICT : got != DEBROS_EACCES) {
                fail_msg("%s: %s: %d", roles[role], calls[i].script, (int)got);
            }
        }
    }
}

static void a_stale_receipt_ends_the_transaction(void **state)
{
    (void)state;
    for (debros_tx tx = 1; tx <= 2; tx++) {
        tx_begin(&f, f.client, tx, 0);
        assert_int_equal(tx_run(&f, f.client, tx, BILL), 0);
    }
    assert_int_equal(tx_run(&f, f.client, 1, ACK), 0);
    assert_int_equal(tx_run(&f, f.client, 2, ACK), 0);
    assert_int_equal(run(0, "@stream.append s t - x\n@stream.take s c 8 1"), 0);
    assert_int_equal(tx_commit(&f, f.client, 2), 0);
    assert_int_equal(tx_commit(&f, f.client, 1), DEBROS_ECONFLICT);
    tx_begin(&f, f.client, 3, 0);
    assert_int_equal(tx_run(&f, f.client, 3, BILL), 0);
    tx_fails(&f, tx_start(&f, f.client, 3, ACK), DEBROS_ECONFLICT,
             DEBROS_REASON_STALE_RECEIPT, "stale");
    assert_int_equal(tx_commit(&f, f.client, 3), DEBROS_ECONFLICT);
    assert_int_equal(tx_query(&f, 0, "SELECT count(*) FROM t"), 1);
}

static void a_receipt_can_become_stale_before_the_commit(void **state)
{
    (void)state;
    tx_begin(&f, f.client, 1, 0);
    assert_int_equal(tx_run(&f, f.client, 1, ACK), 0);
    assert_int_equal(run(0, "@stream.retry 1-1-7 0\n@stream.take s c 8 1"), 0);
    tx_fails(&f, tx_start_call(&f, f.client, 1, DBR_REQUEST_TX_COMMIT, 0),
             DEBROS_ECONFLICT, DEBROS_REASON_STALE_RECEIPT, "stale");
}

static void retention_comes_with_the_commit(void **state)
{
    (void)state;
    assert_int_equal(run(0, "@stream.create s - 1"), 0);
    tx_begin(&f, f.client, 1, 0);
    assert_int_equal(tx_run(&f, f.client, 1, APPEND), 0);
    assert_int_equal(tx_run(&f, f.client, 1, ACK), 0);
    assert_int_equal(tx_commit(&f, f.client, 1), 0);
    assert_int_equal(tx_query(&f, 0, "SELECT min(seq) FROM debros_stream_s"), 3);
}

static void limit_to_1_mib(void)
{
    struct sim_op *op = tenant_op(&f, 0, DBR_REQUEST_NS_SET, "shop");
    op->request.subject = "max_size";
    op->request.number = 1U << 20U;
    assert_int_equal(tenant_run(&f, op), 0);
    tenant_wait(&f, 1000);
}

static void a_full_namespace_can_be_drained(void **state)
{
    (void)state;
    assert_int_equal(run(0, "INSERT INTO debros_stream_s(payload) VALUES "
                            "(zeroblob(600000)), (zeroblob(600000)), (1)"),
                     0);
    limit_to_1_mib();
    assert_int_equal(run(0, "@stream.append s t - x"), DEBROS_ENOSPC);
    assert_int_equal(run(0, APPEND), DEBROS_ENOSPC);
    tx_begin(&f, f.client, 1, 0);
    assert_int_equal(tx_run(&f, f.client, 1, ACK), 0);
    assert_int_equal(tx_commit(&f, f.client, 1), 0);
    assert_int_equal(run(0, "@stream.take s c 8 3"), 0);
    assert_int_equal(run(0, "@stream.ack 1-2-8\n@stream.retry 1-3-8 5"), 0);
    assert_int_equal(run(0, "INSERT INTO debros_ack VALUES ('1-3-8'), ('1-4-8')"), 0);
    assert_int_equal(run(0, "@stream.trim s 0"), 0);
    tenant_wait(&f, 1000);
    assert_int_equal(run(0, "@stream.append s t - x"), 0);
}

/* Each of ten consumers would copy the message, and the reserve has 8 MiB. */
static void a_dead_message_without_room_is_taken_again(void **state)
{
    (void)state;
    char script[100];
    assert_int_equal(run(0, "@stream.create b - -\nINSERT INTO debros_stream_b(payload) "
                            "VALUES (zeroblob(1048576)), (1)"),
                     0);
    for (int i = 0; i < 10; i++) {
        (void)snprintf(script, sizeof(script),
                       "@consumer b c%d - 1 1 -\n@stream.take b c%d 8 1", i, i);
        assert_int_equal(run(0, script), 0);
    }
    limit_to_1_mib();
    for (int i = 0; i < 10; i++) {
        (void)snprintf(script, sizeof(script), "@stream.take b c%d 9 2", i);
        assert_int_equal(run(0, script), 0);
    }
    static const char dead[] = "SELECT count(*) FROM debros_stream_b_dead";
    static const char again[] = "SELECT count(*) FROM debros_pending WHERE attempt = 2";
    assert_int_equal(tx_query(&f, 0, dead), 3);
    assert_int_equal(tx_query(&f, 0, again), 7);
    assert_int_equal(run(0, "@stream.ack 11-1-9\n@stream.drop b_dead -"), 0);
    tenant_wait(&f, 10);
    assert_int_equal(run(0, "@stream.take b c8 10 1"), 0);
    assert_int_equal(tx_query(&f, 0, dead), 2);
    assert_int_equal(tx_query(&f, 0, again), 5);
}

/* The leader of a group raises its level only while it reaches all replicas. */
static void a_new_group_has_streams_from_its_start(void **state)
{
    (void)state;
    struct sim_op *move = tenant_op(&f, 0, DBR_REQUEST_NS_MOVE, "shop");
    move->request.subject = "shop";
    (void)tx_submit(&f, move, TX_TIMEOUT_MS);
    uint32_t level = 0;
    for (dbr_time end = f.world.now + TX_TIMEOUT_MS;
         level == 0 && sim_step(&f.world, end);) {
        for (int i = 0; i < f.client && level == 0; i++) {
            const struct dbr_group *group = dbr_groups_find(f.world.nodes[i].core, 1);
            level = group != NULL ? group->feature_level.used : 0;
        }
    }
    assert_true(dbr_level_has_streams(level));
    (void)tx_await(&f, move);
    assert_int_equal(move->request.status, 0);
    sim_op_free(move);
    assert_int_equal(run(f.client, APPEND "\n" ACK), 0);
}

static void streams_wait_for_the_last_update(void **state)
{
    (void)state;
    const struct sim_config config = {.seed = 1, .n_nodes = 3, .is_old = true};
    f.result = (struct sim_result){0};
    sim_init(&f.world, &config, &f.result);
    f.world.nodes[0].agent = "debros/0.9.8";
    sim_bring_up(&f.world);
    tenant_wait(&f, 3000);
    assert_int_equal(fixture_status(&f, 1, DBR_REQUEST_NS_CREATE, "shop"), 0);
    tx_fails(&f, start(1, "@stream.create s - -"), DEBROS_ESTATE,
             DEBROS_REASON_OLD_VERSION, "on all members");
    tx_fails(&f, start(1, "@stream.read s 0 1 1"), DEBROS_ESTATE,
             DEBROS_REASON_OLD_VERSION, "on all members");
    for (int i = 0; i < config.n_nodes; i++) {
        sim_crash_node(&f.world, i, false);
        f.world.nodes[i].agent = NULL;
        sim_start_node(&f.world, i);
        tenant_wait(&f, 3000);
    }
    assert_int_equal(run(1, "@stream.create s - -"), 0);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, up, down)
    const struct CMUnitTest tests[] = {
        TEST(each_call_needs_its_role),
        TEST(a_stale_receipt_ends_the_transaction),
        TEST(a_receipt_can_become_stale_before_the_commit),
        TEST(retention_comes_with_the_commit),
        TEST(a_full_namespace_can_be_drained),
        TEST(a_dead_message_without_room_is_taken_again),
        cmocka_unit_test_teardown(streams_wait_for_the_last_update, down),
        TEST(a_new_group_has_streams_from_its_start),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
