/* A namespace is erased, and a new one gets its name. A slow member goes through the life
 * of the old one while it has a watch, a reader, a take and a streamed query of the new
 * one. They must get all of the new one, and nothing of the old one. */
#include "shop.h"

#include "command/streams.h"
#include "frame/operations.h"
#include "sample.h"
#include "sim/keys.h"

#define NS     "till"
#define WRITES 12
#define GAP_MS 250

enum { WATCH = 1, READER, RESULT };

struct life {
    uint64_t group;
    uint32_t partitions;
};

static struct {
    int puts;
    int messages;
    int rows;
    int others; /* such as the end, or data of the old namespace */
} got;

static void on_event(void *data, int node, const debros_event *event)
{
    (void)data;
    (void)node;
    debros_bytes value = dbr_bytes_str("new");
    if (event->type == DEBROS_EVENT_PUT && dbr_bytes_equal(event->pair->value, value)) {
        got.puts++;
    } else if (event->type == DEBROS_EVENT_STREAM_MESSAGE &&
               dbr_bytes_equal(event->stream_message->payload, value)) {
        got.messages++;
    } else if (event->type == DEBROS_EVENT_ROWS &&
               dbr_bytes_equal(event->rows->cells->as.bytes, value)) {
        got.rows++;
    } else if (event->feed != RESULT || event->type != DEBROS_EVENT_CLOSED) {
        print_message("feed %d has the event %d, status %d\n", (int)event->feed,
                      (int)event->type, event->status);
        got.others++;
    }
}

static struct sim_op *command_op(int node, enum dbr_request_type request,
                                 enum dbr_command_type type, const debros_value *params,
                                 size_t n_params)
{
    struct sim_op *op = tenant_op(&f, node, request, NS);
    op->statements[0] = (debros_statement){DBR_COMMAND(type), params, n_params};
    return op;
}

static void create(int node, struct life life, const char *sql)
{
    const debros_value params[3] = {dbr_sql_text("s")};
    const debros_value consumer[6] = {dbr_sql_text("s"), dbr_sql_text("c")};
    struct sim_op *op = create_op(node, NS, life.group);
    op->request.partitions = life.partitions;
    assert_int_equal(tenant_run(&f, op), 0);
    op = command_op(node, DBR_REQUEST_EXEC, DBR_CMD_STREAM_CREATE, params, 3);
    assert_int_equal(tenant_run(&f, op), 0);
    op = command_op(node, DBR_REQUEST_EXEC, DBR_CMD_STREAM_CONSUMER, consumer, 6);
    assert_int_equal(tenant_run(&f, op), 0);
    assert_int_equal(tenant_sql(&f, node, DBR_REQUEST_EXEC, NS, sql), 0);
}

static void write_all(int node, const char *value)
{
    const debros_value params[] = {
        dbr_sql_text("s"), dbr_sql_text(""), {0}, dbr_sql_text(value)};
    for (int i = 0; i < WRITES; i++) {
        const char key[] = {(char)('a' + i), '\0'};
        struct sim_op *op = tenant_op(&f, node, DBR_REQUEST_EXEC, NS);
        assert_int_equal(tenant_run(&f, keys_put(op, key, dbr_bytes_str(value))), 0);
        op = command_op(node, DBR_REQUEST_EXEC, DBR_CMD_STREAM_APPEND, params, 4);
        assert_int_equal(tenant_run(&f, op), 0);
        groups_pass(&f, GAP_MS);
    }
}

static void follow(int node)
{
    static const debros_watch all = {0};
    static const debros_streams call = {.stream = "s", .follow = true};
    const debros_value zero = dbr_sql_integer(0);
    const debros_value params[] = {dbr_sql_text("s"), zero, zero, zero};
    struct sim_op *op = tenant_op(&f, node, DBR_REQUEST_WATCH, NS);
    assert_int_equal(tenant_run(&f, keys_watch(op, &all, WATCH)), 0);
    op = command_op(node, DBR_REQUEST_STREAM_READ, DBR_CMD_STREAM_READ, params, 4);
    op->request.streams = &call;
    op->request.feed = READER;
    assert_int_equal(tenant_run(&f, op), 0);
}

static struct sim_op *begin_query(int node)
{
    struct sim_op *op = tenant_op(&f, node, DBR_REQUEST_STREAM, NS);
    op->statements[0].sql = "SELECT * FROM t";
    op->request.feed = RESULT;
    return begin(op, 30000);
}

static struct sim_op *begin_take(int node)
{
    static const debros_streams call = {.stream = "s", .consumer = "c", .wait_ms = 20000};
    struct sim_op *op = tenant_op(&f, node, DBR_REQUEST_STREAM_TAKE, NS);
    op->request.streams = &call;
    return begin(op, 30000);
}

static void check_take(const struct sim_op *op)
{
    assert_true(op->done);
    assert_int_equal(op->request.status, 0);
    const debros_value *row = op->request.sql->results->cells;
    assert_int_equal(row[DBR_MESSAGE_SEQ].as.integer, 1);
    assert_int_equal(row[DBR_MESSAGE_ATTEMPT].as.integer, 1);
    assert_memory_equal(row[DBR_MESSAGE_PAYLOAD].as.bytes.data, "new", 3);
}

/* Returns a member that leads no group. */
static int up(void)
{
    int node = 0;
    assert_int_equal(shop_up_with(3), 0);
    while (node == groups_leader(&f, 0) || node == groups_leader(&f, 1)) {
        node++;
    }
    memset(&got, 0, sizeof(got));
    f.world.event = on_event;
    return node;
}

static void try_lives(struct life first, struct life second, uint32_t apply_ms)
{
    int slow = up();
    int leader = groups_leader(&f, 0);
    f.world.nodes[slow].apply_ms = apply_ms;
    create(leader, first, "CREATE TABLE t AS SELECT 'old'");
    write_all(leader, "old");
    assert_int_equal(tenant_drop(&f, leader, NS, DBR_DROP_ERASE), 0);
    groups_pass(&f, GAP_MS);
    create(leader, second, "CREATE TABLE t AS SELECT 'new'");
    follow(slow);
    struct sim_op *query = begin_query(slow);
    struct sim_op *take = begin_take(slow);
    write_all(leader, "new");
    groups_pass(&f, 8000);
    f.world.nodes[slow].apply_ms = 0;
    groups_pass(&f, 12000);
    if (got.others != 0 || got.puts != WRITES || got.messages != WRITES ||
        got.rows != 1) {
        fail_msg("with jobs of %u ms: %d puts, %d messages, %d rows, %d other events",
                 apply_ms, got.puts, got.messages, got.rows, got.others);
    }
    check_take(take);
    sim_op_free(take);
    sim_op_free(query);
    fixture_down(&f);
}

static void sweep(struct life first, struct life second)
{
    static const uint32_t apply_ms[] = {200, 300, 450, 675, 1012, 1518, 2277, 3415};
    for (size_t i = 0; i < DBR_COUNT(apply_ms); i += test_stride(1)) {
        try_lives(first, second, apply_ms[i]);
    }
}

static void in_the_same_group(void **state)
{
    (void)state;
    sweep((struct life){0}, (struct life){0});
}

static void in_another_group(void **state)
{
    (void)state;
    sweep((struct life){0}, (struct life){.group = 1});
}

static void without_its_partitions(void **state)
{
    (void)state;
    sweep((struct life){.partitions = 2}, (struct life){0});
}

static void with_partitions(void **state)
{
    (void)state;
    sweep((struct life){0}, (struct life){.group = 1, .partitions = 2});
}

static void with_other_partitions(void **state)
{
    (void)state;
    sweep((struct life){.partitions = 4}, (struct life){.partitions = 2});
}

static void a_member_that_stays_behind_asks_seldom(void **state)
{
    (void)state;
    int slow = up();
    int leader = groups_leader(&f, 0);
    for (int i = 0; i < 50; i++) { /* group 0 gets the higher index */
        struct sim_op *op = tenant_op(&f, leader, DBR_REQUEST_EXEC, "default");
        assert_int_equal(tenant_run(&f, keys_put(op, "k", dbr_bytes_str("v"))), 0);
    }
    create(leader, (struct life){0}, "CREATE TABLE t(a)");
    groups_pass(&f, 1000);
    f.world.nodes[slow].apply_ms = 60000;
    assert_int_equal(tenant_drop(&f, leader, NS, DBR_DROP_ERASE), 0);
    groups_pass(&f, GAP_MS);
    create(leader, (struct life){.group = 1}, "CREATE TABLE t(a)");
    follow(slow);
    struct sim_op *take = begin_take(slow);
    const struct dbr_operations *operations = f.world.nodes[slow].core->operations;
    uint64_t before = operations->last_token;
    groups_pass(&f, 8000);
    assert_in_range(operations->last_token - before, 1, 100);
    write_all(leader, "new");
    groups_pass(&f, 3000);
    check_take(take);
    assert_true(got.messages == WRITES && got.others == 0);
    sim_op_free(take);
    fixture_down(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(in_the_same_group),
        TEST_SOAK(cmocka_unit_test(in_another_group)),
        TEST_SOAK(cmocka_unit_test(without_its_partitions)),
        TEST_SOAK(cmocka_unit_test(with_partitions)),
        TEST_SOAK(cmocka_unit_test(with_other_partitions)),
        cmocka_unit_test(a_member_that_stays_behind_asks_seldom)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
