/* Lists, clears and watches over several partitions. */
#include "frame/groups.h"
#include "group/group.h"
#include "sql/internal.h"
#include "requests/partitioned.h"

#include "requests/partitions/fan_out.h"
#include "sql/read/watch.h"
#include "sql/sql.h"

#define FEED 7

/* Lists all keys page by page, and returns how many there are. */
static int list_all(size_t limit, size_t value_size)
{
    char last[32] = "";
    int n = 0;
    for (bool more = true; more;) {
        struct sim_op *op = keys_list(kv_op(f.client, DBR_REQUEST_QUERY), "k/",
                                      dbr_bytes_str(last), limit);
        assert_int_equal(sim_test_run(&f.world, op, 10000), 0);
        size_t n_rows = op->request.sql->results->n_rows;
        more = n_rows > limit || op->request.has_more;
        assert_true(n_rows > limit || !more);
        for (size_t i = 0; i < n_rows && i < limit; i++, n++) {
            const debros_value *row = keys_row(op, i);
            char key[sizeof(last)] = "";
            memcpy(key, row->as.bytes.data, row->as.bytes.len);
            assert_true(strcmp(key, last) > 0);
            assert_int_equal(row[1].type, DEBROS_BLOB);
            assert_int_equal(row[1].as.bytes.len, value_size);
            memcpy(last, key, sizeof(key));
        }
        sim_op_free(op);
    }
    return n;
}

static void pages_have_each_key_once_and_in_order(void **state)
{
    (void)state;
    char key[32];
    kv_fill(f.client, 150, "v");
    for (int i = 0; i < 90; i++) { /* far more than the share of one partition */
        (void)snprintf(key, sizeof(key), "k/0020/%d", i);
        assert_int_equal(kv_put(0, key, "v"), 0);
    }
    assert_int_equal(kv_put(0, "l", "v"), 0);
    static const size_t limits[] = {7, 100, 239, 240, 10000};
    for (size_t i = 0; i < DBR_COUNT(limits); i++) {
        assert_int_equal(list_all(limits[i], 1), 240);
    }
}

static void large_values_come_in_a_second_round(void **state)
{
    (void)state;
    static char value[1001];
    memset(value, 'v', sizeof(value) - 1);
    kv_fill(f.client, 60, value);
    assert_int_equal(list_all(7, 1000), 60);
    assert_int_equal(list_all(100, 1000), 60);
}

static int64_t clear(size_t limit, bool more)
{
    struct sim_op *op = keys_clear(kv_op(f.client, DBR_REQUEST_EXEC), "k/", limit);
    assert_int_equal(sim_test_run(&f.world, op, 10000), 0);
    int64_t n = op->request.sql->results->rows_affected;
    assert_int_equal(op->request.has_more, more);
    sim_op_free(op);
    return n;
}

static void a_clear_deletes_the_first_keys(void **state)
{
    (void)state;
    kv_fill(f.client, 50, "v");
    assert_int_equal(kv_put(0, "l", "v"), 0);
    assert_int_equal(clear(30, true), 30);
    assert_int_equal(kv_get_in(0, "kv", key_of(29)), 0);
    assert_int_equal(kv_get_in(0, "kv", key_of(30)), 'v');
    assert_int_equal(clear(100, false), 20);
    assert_int_equal(clear(100, false), 0);
    assert_int_equal(kv_count(0), 1);
    tenant_become(&f, "kv", "reader");
    assert_int_equal(
        tenant_run(&f, keys_clear(kv_op(f.client, DBR_REQUEST_EXEC), "k/", 9)),
        DEBROS_EACCES);
}

static struct {
    size_t puts, others;
    int closed_with;
} got;

static void on_event(void *data, int node, const debros_event *event)
{
    (void)data;
    (void)node;
    got.puts += event->type == DEBROS_EVENT_PUT;
    got.others += event->type != DEBROS_EVENT_PUT;
    got.closed_with = event->status;
}

static int watch(int node, const debros_watch *wish)
{
    memset(&got, 0, sizeof(got));
    f.world.event = on_event;
    return tenant_run(&f, keys_watch(kv_op(node, DBR_REQUEST_WATCH), wish, FEED));
}

static void a_watch_has_one_query_for_each_group(void **state)
{
    (void)state;
    static const debros_watch all = {0};
    const struct dbr_core *client = f.world.nodes[f.client].core;
    assert_int_equal(tenant_drop(&f, 0, "kv", DBR_DROP_ERASE), 0);
    assert_int_equal(kv_create(64), 0);
    assert_int_equal(kv_put(0, "before", "v"), 0);
    struct sim_op *list =
        begin(keys_list(kv_op(0, DBR_REQUEST_QUERY), "", dbr_bytes(NULL, 0), 10), 10000);
    assert_int_equal(f.world.nodes[0].core->n_fanned_out, DBR_FAN_WINDOW);
    kv_wait_for(list);

    assert_int_equal(watch(f.client, &all), 0);
    kv_fill(1, 200, "v");
    groups_pass(&f, 1000);
    assert_int_equal(got.puts, 200);
    assert_int_equal(got.others, 0);
    assert_true(dbr_core_sql_pending(client) <= 2);
    assert_int_equal(tenant_drop(&f, 0, "kv", DBR_DROP_KEEP), 0);
    groups_pass(&f, 1000);
    assert_int_equal(got.others, 1);
    assert_int_equal(got.closed_with, DEBROS_ENOTFOUND);
}

/* Nobody reads the feed. */
static void the_legs_of_a_watch_share_its_queue(void **state)
{
    (void)state;
    static const debros_watch all = {0};
    assert_int_equal(watch(0, &all), 0);
    kv_fill(1, 1100, "v");
    groups_pass(&f, 500);
    assert_true(got.puts <= DBR_WATCH_QUEUE_EVENTS);
    for (size_t taken = 0, rounds = 0; got.puts < 1100; rounds++) {
        assert_true(rounds < 10);
        dbr_core_drained(f.world.nodes[0].core, FEED, got.puts - taken, SIZE_MAX,
                         f.world.now);
        taken = got.puts;
        sim_drain(&f.world, 0);
        groups_pass(&f, 200);
    }
    assert_int_equal(got.puts, 1100);
}

static void a_watch_continues_after_a_version_only_within_one_prefix(void **state)
{
    (void)state;
    uint8_t version[DBR_KV_VERSION_SIZE];
    struct sim_op *op = put_op(0, "a/1/x", "v");
    assert_int_equal(sim_test_run(&f.world, op, 10000), 0);
    memcpy(version, keys_row(op, 0)->as.bytes.data, sizeof(version));
    sim_op_free(op);
    assert_int_equal(kv_put(0, "a/1/y", "v"), 0);
    debros_watch wish = {.key = dbr_bytes_str("a/1"),
                         .after = dbr_bytes(version, sizeof(version))};
    assert_int_equal(watch(f.client, &wish), DEBROS_EINVAL);
    wish.key = dbr_bytes_str("a/1/");
    assert_int_equal(watch(f.client, &wish), 0);
    groups_pass(&f, 500);
    assert_int_equal(got.puts, 1);
}

static int move(const char *names)
{
    struct sim_op *op = kv_op(f.client, DBR_REQUEST_NS_MOVE);
    op->request.subject = names;
    int status = sim_test_run(&f.world, op, 60000);
    sim_op_free(op);
    return status;
}

static void keys_roles_and_watches_follow_a_partition_and_the_parent(void **state)
{
    (void)state;
    static const debros_watch all = {0};
    static const char *const moves[] = {"kv~03", "kv", "kv~00 kv~02"};
    kv_fill(f.client, 30, "v");
    assert_int_equal(watch(f.client, &all), 0);
    for (size_t i = 0; i < DBR_COUNT(moves); i++) {
        assert_int_equal(move(moves[i]), 0);
        groups_pass(&f, 2000);
        assert_int_equal(kv_count(1), 30);
        got.puts = 0;
        kv_fill(f.client, 30, "w");
        groups_pass(&f, 1000);
        assert_int_equal(got.puts, 30);
    }
    assert_int_equal(got.closed_with, 0);
    tenant_become(&f, "kv", "writer");
    kv_fill(f.client, 30, "x");
    assert_int_equal(tenant_grant(&f, 0, "kv", "reader"), 0);
    for (int i = 0; i < 30; i++) {
        assert_int_equal(kv_put(f.client, key_of(i), "y"), DEBROS_EACCES);
    }
    assert_int_equal(tenant_drop(&f, 0, "kv", DBR_DROP_ERASE), 0);
    struct sim_op *create = create_op(0, "kv", DEBROS_ANY_GROUP);
    create->request.partitions = 8;
    assert_int_equal(tenant_run(&f, create), 0);
    assert_int_equal(kv_count(1), 0);
}

/* As if the questions of all watches had waited their whole time. */
static void end_waiting_watches(struct dbr_core *core)
{
    struct dbr_list *item;
    struct dbr_list *tmp;
    DBR_FOREACH_GROUP(group, core)
    {
        struct dbr_sql *sql = dbr_group_sql(group);
        DBR_LIST_FOREACH(item, tmp, &sql->busy)
        {
            struct dbr_pending *p = DBR_LIST_ENTRY(item, struct dbr_pending, link);
            if (p->state == DBR_PENDING_WATCHING) {
                p->deadline = sql->next_deadline = f.world.now;
            }
        }
    }
}

/* A watch before 0.10.7 takes its position along to the new group. */
static void assert_position_stays_at_the_move(void)
{
    static const uint8_t set[DBR_PARTITION_SET_SIZE] = {1U << 7U};
    static const uint8_t beginning[DBR_MOMENT_SIZE];
    const debros_value params[] = {dbr_sql_blob("none", 4),
                                   dbr_sql_integer(0),
                                   dbr_sql_blob(beginning, sizeof(beginning)),
                                   dbr_sql_integer(1),
                                   dbr_sql_integer(0),
                                   dbr_sql_blob(set, sizeof(set))};
    struct dbr_moment at;
    struct sim_op *op = tenant_op(&f, 0, DBR_REQUEST_QUERY, "kv~07");
    op->statements[0] =
        (debros_statement){DBR_COMMAND(DBR_CMD_KV_WATCH), params, DBR_COUNT(params)};
    op->request.level = DEBROS_NONE;
    assert_int_equal(sim_test_run(&f.world, op, 100), 0);
    assert_true(dbr_moment_read(&at, op->request.sql->results[0].cells[2].as.bytes));
    assert_true(at.index + 10 < op->request.sql->index);
    sim_op_free(op);
}

/* The client sleeps until the new group of partition 7 has passed the old one's index. */
static void write_after_the_move_unseen(void)
{
    int key = 0;
    while (dbr_partition_of(dbr_bytes_str(key_of(key)), 8) != 7) {
        key++;
    }
    groups_pass(&f, 500);
    dbr_time wakes = f.world.nodes[f.client].paused_until = f.world.now + 20000;
    groups_pass(&f, 10000);
    for (int i = 0; i < 60; i++) {
        assert_int_equal(kv_put(0, key_of(key), "x"), 0);
    }
    assert_true(f.world.now < wakes);
    groups_pass(&f, 10000);
}

/* The new group is slow. A watch asks through the last partition of a group. */
static void a_watch_goes_on_beside_a_partition_that_moves(void **state)
{
    (void)state;
    static const debros_watch all = {0};
    size_t n = 0;
    assert_int_equal(watch(f.client, &all), 0);
    groups_pass(&f, 200);
    for (int node = 0; node < f.client; node++) {
        f.world.nodes[node].hanging_group = 3;
        f.world.nodes[node].group_hangs_until = f.world.now + 9000;
    }
    struct sim_op *op = kv_op(0, DBR_REQUEST_NS_MOVE);
    op->request.subject = "kv~07";
    begin(op, 60000);
    groups_pass(&f, 1000);
    for (int i = 0; i < 20; i++) {
        if (dbr_partition_of(dbr_bytes_str(key_of(i)), 8) != 7) {
            assert_int_equal(kv_put(0, key_of(i), "v"), 0);
            n++;
        }
    }
    groups_pass(&f, 500);
    assert_false(op->done);
    assert_int_equal(got.puts, n);

    /* Its old group passes the first indexes of the new one. */
    for (int i = 0; i < 20; i++) {
        assert_int_equal(shop_exec(0, INSERT), 0);
        assert_int_equal(tenant_sql(&f, 0, DBR_REQUEST_EXEC, "other",
                                    "CREATE TABLE IF NOT EXISTS t(x)"),
                         0);
    }
    assert_position_stays_at_the_move();
    for (int node = 0; node < f.client; node++) {
        end_waiting_watches(f.world.nodes[node].core);
    }
    write_after_the_move_unseen();
    kv_wait_for(op);
    groups_pass(&f, 10000);
    assert_int_equal(got.others, 1); /* it must list again */
    n = got.puts;
    kv_fill(0, 20, "w");
    groups_pass(&f, 1000);
    assert_int_equal(got.puts, n + 20);
    assert_int_equal(got.closed_with, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        KV_TEST(pages_have_each_key_once_and_in_order),
        KV_TEST(large_values_come_in_a_second_round),
        KV_TEST(a_clear_deletes_the_first_keys),
        KV_TEST(a_watch_has_one_query_for_each_group),
        TEST_SOAK(KV_TEST(the_legs_of_a_watch_share_its_queue)),
        KV_TEST(a_watch_continues_after_a_version_only_within_one_prefix),
        KV_TEST(a_watch_goes_on_beside_a_partition_that_moves),
        TEST_SOAK(KV_TEST(keys_roles_and_watches_follow_a_partition_and_the_parent)),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
