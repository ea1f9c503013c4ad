/* Readers and waiting takes in virtual time, also while members fail. */
#include "fixture.h"

#include <stdio.h>

#include "command/streams.h"
#include "frame/frame.h"
#include "frame/request.h"
#include "sample.h"
#include "sessions/watch.h"
#include "sql/read/watch.h"
#include "sql/route/state.h"
#include "tenant.h"

#define MEMBERS 3
#define FEED    7
#define SOON_MS 700 /* far less than a wait without a wake */

static struct fixture f;
static const char *ns;
static uint64_t last_seq[MEMBERS + 1]; /* that the reader of each node has got */
static int closed[MEMBERS + 1];        /* its status */
static struct dbr_peer_id handle;      /* members read for this key, if there is one */

static void on_event(void *data, int node, const debros_event *event)
{
    (void)data;
    if (event->type == DEBROS_EVENT_CLOSED) {
        closed[node] = event->status;
        return;
    }
    assert_int_equal(event->type, DEBROS_EVENT_STREAM_MESSAGE);
    assert_int_equal(event->stream_message->seq, ++last_seq[node]);
}

static struct sim_op *make(int node, enum dbr_request_type type)
{
    static const debros_streams call = {
        .stream = "s", .consumer = "c", .follow = true, .wait_ms = 20000};
    struct sim_op *op = sim_test_op(&f.world, node, type);
    op->request.ns = ns;
    op->request.streams = &call;
    return op;
}

static int run_command(enum dbr_command_type type, const debros_value *params, size_t n,
                       uint32_t timeout_ms)
{
    struct sim_op *op = make(f.client, DBR_REQUEST_EXEC);
    op->statements[0] = (debros_statement){DBR_COMMAND(type), params, n};
    int status = sim_test_run(&f.world, op, timeout_ms);
    sim_op_free(op);
    return status;
}

static int append(uint32_t timeout_ms)
{
    const debros_value params[] = {
        dbr_sql_text("s"), dbr_sql_text(""), {0}, dbr_sql_text("x")};
    return run_command(DBR_CMD_STREAM_APPEND, params, 4, timeout_ms);
}

static void pass(uint32_t ms)
{
    sim_step_until(&f.world, f.world.now + ms);
}

/* The consumer has an ack_wait of 5 s, and one pending message at most. */
static void up(uint64_t seed, uint32_t partitions)
{
    const debros_value stream[3] = {dbr_sql_text("s")};
    const debros_value consumer[] = {dbr_sql_text("s"), dbr_sql_text("c"),
                                     [3] = dbr_sql_integer(5000),
                                     [5] = dbr_sql_integer(1)};
    struct sim_config config = {.seed = seed, .n_nodes = MEMBERS};
    f.result = (struct sim_result){0};
    sim_init(&f.world, &config, &f.result);
    sim_bring_up(&f.world);
    f.client = MEMBERS;
    f.world.event = on_event;
    memset(last_seq, 0, sizeof(last_seq));
    memset(closed, 0, sizeof(closed));
    handle.len = 0;
    ns = partitions != 0 ? "shop" : "default";
    pass(3000);
    if (partitions != 0) {
        struct sim_op *op = tenant_op(&f, 0, DBR_REQUEST_NS_CREATE_IN, ns);
        op->request.number = 0;
        op->request.partitions = partitions;
        assert_int_equal(tenant_run(&f, op), 0);
    }
    assert_int_equal(run_command(DBR_CMD_STREAM_CREATE, stream, 3, 10000), 0);
    assert_int_equal(run_command(DBR_CMD_STREAM_CONSUMER, consumer, 6, 10000), 0);
}

static void follow(int node)
{
    const debros_value zero = dbr_sql_integer(0);
    const debros_value params[] = {dbr_sql_text("s"), zero, zero, zero};
    struct sim_op *op = make(node, DBR_REQUEST_STREAM_READ);
    op->statements[0] = (debros_statement){DBR_COMMAND(DBR_CMD_STREAM_READ), params, 4};
    op->request.feed = FEED;
    op->request.as = node != f.client ? handle : (struct dbr_peer_id){0};
    assert_int_equal(sim_test_run(&f.world, op, 10000), 0);
    sim_op_free(op);
}

static struct sim_op *begin_take(int node)
{
    struct sim_op *op = make(node, DBR_REQUEST_STREAM_TAKE);
    op->request.deadline = f.world.now + 10000;
    dbr_list_push_back(&f.world.nodes[node].ops, &op->link);
    sim_act(&f.world, node);
    dbr_core_request(f.world.nodes[node].core, &op->request, f.world.now);
    sim_drain(&f.world, node);
    pass(SOON_MS);
    assert_false(op->done);
    return op;
}

/* Returns the receipt, which is valid until the next call. */
static debros_value end_take(struct sim_op *op, int64_t seq, int64_t attempt)
{
    static char receipt[DBR_RECEIPT_SIZE];
    pass(SOON_MS);
    assert_true(op->done);
    assert_int_equal(op->request.status, 0);
    const debros_value *row = op->request.sql->results->cells;
    debros_bytes text = row[DBR_MESSAGE_RECEIPT].as.bytes;
    assert_int_equal(row[DBR_MESSAGE_SEQ].as.integer, seq);
    assert_int_equal(row[DBR_MESSAGE_ATTEMPT].as.integer, attempt);
    (void)snprintf(receipt, sizeof(receipt), "%.*s", (int)text.len, text.data);
    sim_op_free(op);
    return dbr_sql_text(receipt);
}

static uint64_t commit_index(void)
{
    struct sim_op *op = fixture_ask(&f, fixture_leader(&f), DBR_REQUEST_STATUS, "", 1000);
    uint64_t index = op->request.node_status->commit_index;
    sim_op_free(op);
    return index;
}

static void an_append_wakes_the_readers_of_all_nodes(void **state)
{
    (void)state;
    for (uint32_t partitions = 0; partitions <= 2; partitions += 2) {
        up(1, partitions);
        for (int node = 0; node <= MEMBERS; node++) {
            follow(node);
        }
        for (uint64_t seq = 1; seq <= 2; seq++) {
            pass(3000);
            assert_int_equal(append(10000), 0);
            pass(SOON_MS);
            for (int node = 0; node <= MEMBERS; node++) {
                assert_int_equal(last_seq[node], seq);
            }
        }
        fixture_down(&f);
    }
}

static void a_take_waits_without_a_write_until_there_is_work(void **state)
{
    (void)state;
    up(2, 0);
    int node = (fixture_leader(&f) + 1) % MEMBERS;
    f.world.nodes[node].clock_ms = -3600000; /* only that of the leader counts */
    uint64_t index = commit_index();
    struct sim_op *op = begin_take(f.client);
    pass(20000);
    assert_true(op->done && op->request.status == 0 && op->request.sql == NULL);
    assert_int_equal(commit_index(), index);
    sim_op_free(op);

    op = begin_take(node);
    assert_int_equal(append(10000), 0);
    (void)end_take(op, 1, 1);

    op = begin_take(node);
    pass(5000 - (2 * SOON_MS));
    debros_value params[] = {end_take(op, 1, 2), dbr_sql_integer(0)};

    op = begin_take(node);
    assert_int_equal(run_command(DBR_CMD_STREAM_RETRY, params, 2, 10000), 0);
    params[0] = end_take(op, 1, 3);

    assert_int_equal(append(10000), 0);
    op = begin_take(node);
    assert_int_equal(run_command(DBR_CMD_STREAM_ACK, params, 1, 10000), 0);
    (void)end_take(op, 2, 1);
    fixture_down(&f);
}

static struct sim_op *take_at_once(void)
{
    static const debros_streams call = {.stream = "s", .consumer = "c", .count = 1000};
    struct sim_op *op = make(f.client, DBR_REQUEST_STREAM_TAKE);
    op->request.streams = &call;
    assert_int_equal(sim_test_run(&f.world, op, 10000), 0);
    return op;
}

static void a_take_goes_on_behind_any_number_of_dead_messages(void **state)
{
    (void)state;
    const debros_value consumer[] = {dbr_sql_text("s"), dbr_sql_text("c"),
                                     [4] = dbr_sql_integer(1), dbr_sql_integer(5000)};
    up(2, 0);
    assert_int_equal(run_command(DBR_CMD_STREAM_CONSUMER, consumer, 6, 10000), 0);
    assert_int_equal(
        tenant_sql(&f, 0, DBR_REQUEST_EXEC, ns,
                   "WITH n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT 2100) "
                   "INSERT INTO debros_stream_s(payload) SELECT i FROM n"),
        0);
    for (int i = 0; i < 3; i++) {
        sim_op_free(take_at_once());
    }
    assert_int_equal(append(10000), 0);
    pass(6000);
    struct sim_op *op = take_at_once();
    assert_non_null(op->request.sql);
    (void)end_take(op, 2101, 1);
    fixture_down(&f);
}

static void a_waiting_take_survives_the_leader(void **state)
{
    (void)state;
    up(3, 0);
    struct sim_op *op = begin_take(f.client);
    sim_crash_node(&f.world, fixture_leader(&f), false);
    assert_int_equal(append(10000), 0);
    (void)end_take(op, 1, 1);
    fixture_down(&f);
}

static void a_reader_misses_nothing_while_members_fail(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= 3; seed++) {
        struct dbr_rng rng;
        dbr_rng_seed(&rng, seed);
        up(seed, 0);
        follow(f.client);
        for (int i = 0; i < 60; i++) {
            int victim = (int)dbr_rng_below(&rng, MEMBERS);
            if (i % 20 == 10) {
                sim_crash_node(&f.world, victim, false);
                sim_restart_in(&f.world, victim, 1500);
            } else if (i % 20 == 0) {
                f.world.group[victim] = 1;
            } else if (i % 20 == 8) {
                memset(f.world.group, 0, sizeof(f.world.group));
            }
            (void)append(700);
            pass(200);
        }
        pass(10000);
        assert_true(last_seq[f.client] > 10);
        assert_int_equal(
            last_seq[f.client],
            fixture_number(&f, f.client, "SELECT count(*) FROM debros_stream_s"));
        fixture_down(&f);
    }
}

static void a_restore_wakes_the_readers_of_a_stream_that_it_drops(void **state)
{
    (void)state;
    static const char *const restore[] = {"CREATE TABLE restore_is_not_finished(since)",
                                          "DROP TABLE debros_stream_s"};
    up(9, 0);
    follow(f.client);
    pass(SOON_MS);
    for (size_t i = 0; i < DBR_COUNT(restore); i++) {
        assert_int_equal(tenant_sql(&f, 0, DBR_REQUEST_EXEC, ns, restore[i]), 0);
    }
    pass(SOON_MS);
    assert_int_equal(closed[f.client], DEBROS_ENOTFOUND);
    fixture_down(&f);
}

static void become(const char *roles)
{
    tenant_become(&f, ns, roles);
    handle = f.world.nodes[f.client].id;
}

static void a_waiting_take_needs_the_role_writer(void **state)
{
    (void)state;
    up(4, 0);
    become("reader");
    assert_int_equal(tenant_run(&f, make(f.client, DBR_REQUEST_STREAM_TAKE)),
                     DEBROS_EACCES);
    fixture_down(&f);
}

static void a_waiting_take_ends_with_the_last_role(void **state)
{
    (void)state;
    up(5, 0);
    become("writer");
    struct sim_op *op = begin_take(f.client);
    f.world.group[f.client] = 1; /* it gets no answer, and is refused when it returns */
    assert_int_equal(tenant_grant(&f, 0, ns, ""), 0);
    pass(SOON_MS);
    f.world.group[f.client] = 0;
    pass(15000);
    assert_true(op->done);
    assert_int_equal(op->request.status, DEBROS_EACCES);
    sim_op_free(op);
    fixture_down(&f);
}

static void a_reader_ends_with_its_role(void **state)
{
    (void)state;
    up(6, 0);
    become("reader");
    follow(1);
    follow(f.client);
    assert_int_equal(tenant_grant(&f, 0, ns, "publisher"), 0);
    assert_int_equal(append(10000), 0);
    pass(SOON_MS);
    assert_true(closed[1] == DEBROS_EACCES && closed[f.client] == DEBROS_EACCES);
    assert_int_equal(last_seq[1] + last_seq[f.client], 0);
    fixture_down(&f);
}

static void only_large_messages_wait_for_a_full_pool(void **state)
{
    (void)state;
    struct dbr_watch_share others = {0};
    up(7, 0);
    become("writer");
    follow(1);
    dbr_watch_share_set(f.world.nodes[1].core, &others, ns, DBR_WATCH_POOL_SIZE / 2);
    assert_int_equal(tenant_sql(&f, 0, DBR_REQUEST_EXEC, ns,
                                "INSERT INTO debros_stream_s(payload) "
                                "VALUES ('a'), (zeroblob(70000)), ('b')"),
                     0);
    pass(3000);
    assert_int_equal(last_seq[1], 1);
    dbr_watch_share_set(f.world.nodes[1].core, &others, ns, 0);
    pass(SOON_MS);
    assert_int_equal(last_seq[1], 3);
    fixture_down(&f);
}

static void readers_without_a_leader_leave_room_for_others(void **state)
{
    (void)state;
    up(8, 0);
    struct sim_op *op = tenant_op(&f, 0, DBR_REQUEST_NS_CREATE_IN, "other");
    op->request.number = DEBROS_NEW_GROUP;
    assert_int_equal(tenant_run(&f, op), 0);
    become("writer");
    int node = (fixture_leader(&f) + 1) % MEMBERS;
    const struct dbr_core *core = f.world.nodes[node].core;
    follow(node);
    f.world.group[node] = 1;
    assert_int_equal(append(10000), 0);
    for (int i = 0; i < 45; i++) {
        pass(1000);
        assert_int_equal(core->stream_reads.used, 0);
        assert_int_equal(core->router->n_calls, 0);
    }
    f.world.group[node] = 0;
    pass(30000);
    assert_int_equal(last_seq[node], 1);
    fixture_down(&f);
}

static void a_removed_member_ends_its_readers_and_takes(void **state)
{
    (void)state;
    char id[DBR_PEER_ID_TEXT_SIZE];
    for (int node = 1; node < MEMBERS; node++) { /* the leader, and a follower */
        up(1, 0);
        dbr_peer_id_text(&f.world.nodes[1].id, id);
        assert_int_equal(fixture_status(&f, 0, DBR_REQUEST_TRANSFER, id), 0);
        follow(node);
        struct sim_op *take = begin_take(node);
        dbr_peer_id_text(&f.world.nodes[node].id, id);
        assert_int_equal(fixture_status(&f, 0, DBR_REQUEST_REMOVE, id), 0);
        pass(15000);
        assert_int_equal(closed[node], DEBROS_EUNREACHABLE);
        assert_true(take->done);
        assert_int_equal(take->request.status, DEBROS_EUNREACHABLE);
        sim_op_free(take);
        fixture_down(&f);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_append_wakes_the_readers_of_all_nodes),
        cmocka_unit_test(a_take_waits_without_a_write_until_there_is_work),
        cmocka_unit_test(a_take_goes_on_behind_any_number_of_dead_messages),
        cmocka_unit_test(a_waiting_take_survives_the_leader),
        cmocka_unit_test(a_reader_misses_nothing_while_members_fail),
        cmocka_unit_test(a_restore_wakes_the_readers_of_a_stream_that_it_drops),
        cmocka_unit_test(a_waiting_take_needs_the_role_writer),
        cmocka_unit_test(a_waiting_take_ends_with_the_last_role),
        cmocka_unit_test(a_reader_ends_with_its_role),
        cmocka_unit_test(only_large_messages_wait_for_a_full_pool),
        TEST_SOAK(cmocka_unit_test(readers_without_a_leader_leave_room_for_others)),
        cmocka_unit_test(a_removed_member_ends_its_readers_and_takes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
