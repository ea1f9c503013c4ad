/* Watches on keys while members of the cluster leave and return. */
#include "fixture.h"

#include "frame/request.h"

#define MEMBERS 3
#define KEYS    8
#define FEED    7

static struct fixture f;

/* What the watch has reported for each key; -1: it does not exist. */
static struct {
    int64_t values[KEYS];
    size_t events; /* not yet taken from the feed */
    size_t all;
    int again;
    int closed;
    int status;
} got;

static void on_event(void *data, int node, const debros_event *event)
{
    (void)data;
    (void)node;
    got.events++;
    got.all++;
    if (event->type == DEBROS_EVENT_PUT) {
        memcpy(&got.values[event->pair->key.data[0] - 'a'], event->pair->value.data,
               sizeof(int64_t));
    } else if (event->type == DEBROS_EVENT_DELETE) {
        got.values[event->pair->key.data[0] - 'a'] = -1;
    } else if (event->type == DEBROS_EVENT_LIST_AGAIN) {
        got.again++;
    } else {
        got.closed++;
        got.status = event->status;
    }
}

static void up(uint64_t seed)
{
    struct sim_config config = {.seed = seed, .n_nodes = MEMBERS};
    f.result = (struct sim_result){0};
    sim_init(&f.world, &config, &f.result);
    sim_bring_up(&f.world);
    f.client = MEMBERS;
    f.world.event = on_event;
    memset(&got, 0, sizeof(got));
    memset(got.values, 0xff, sizeof(got.values));
}

static int watch(int node)
{
    static const debros_watch all = {0};
    struct sim_op *op = sim_test_op(&f.world, node, DBR_REQUEST_WATCH);
    op->params[0] = (debros_value){.type = DEBROS_BLOB, .as.bytes = dbr_bytes("a", 1)};
    op->statements[0] = (debros_statement){DBR_COMMAND(DBR_CMD_KV_GET), op->params, 1};
    op->request.watch = &all;
    op->request.feed = FEED;
    int status = sim_test_run(&f.world, op, 20000);
    sim_op_free(op);
    return status;
}

/* value < 0: deletes the key. */
static int change(char key, int64_t value, uint32_t timeout_ms)
{
    struct sim_op *op = sim_test_op(&f.world, f.client, DBR_REQUEST_EXEC);
    op->params[0] = (debros_value){.type = DEBROS_BLOB, .as.bytes = dbr_bytes(&key, 1)};
    op->params[1] = (debros_value){.type = DEBROS_BLOB,
                                   .as.bytes = dbr_bytes(&value, sizeof(value))};
    op->statements[0] =
        value < 0 ? (debros_statement){DBR_COMMAND(DBR_CMD_KV_DELETE), op->params, 1}
                  : (debros_statement){DBR_COMMAND(DBR_CMD_KV_PUT), op->params, 2};
    int status = sim_test_run(&f.world, op, timeout_ms);
    sim_op_free(op);
    return status;
}

static int64_t read_value(char key)
{
    int64_t value = -1;
    struct sim_op *op = sim_test_op(&f.world, f.client, DBR_REQUEST_QUERY);
    op->params[0] = (debros_value){.type = DEBROS_BLOB, .as.bytes = dbr_bytes(&key, 1)};
    op->statements[0] = (debros_statement){DBR_COMMAND(DBR_CMD_KV_GET), op->params, 1};
    assert_int_equal(sim_test_run(&f.world, op, 60000), 0);
    if (op->request.sql->results[0].n_rows == 1) {
        memcpy(&value, op->request.sql->results[0].cells[1].as.bytes.data, sizeof(value));
    }
    sim_op_free(op);
    return value;
}

static void take_events(int node)
{
    dbr_core_drained(f.world.nodes[node].core, FEED, got.events, 0, f.world.now);
    got.events = 0;
    sim_drain(&f.world, node);
}

static void assert_up_to_date(void)
{
    sim_step_until(&f.world, f.world.now + 10000);
    for (int i = 0; i < KEYS; i++) {
        assert_int_equal(got.values[i], read_value((char)('a' + i)));
    }
    assert_int_equal(got.again, 0);
    assert_int_equal(got.closed, 0);
}

/* While keys are written, one member after the other dies and returns, or is
 * disconnected, also the one that serves the client. Whatever the result of each write
 * was, the watch reports the final state. */
static void no_last_state_is_missed(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= 6; seed++) {
        struct dbr_rng rng;
        dbr_rng_seed(&rng, seed);
        up(seed);
        assert_int_equal(watch(f.client), 0);
        for (int64_t i = 0; i < 60; i++) {
            int victim = (int)(dbr_rng_u64(&rng) % MEMBERS);
            char key = (char)('a' + dbr_rng_u64(&rng) % KEYS);
            if (i % 20 == 10) {
                sim_crash_node(&f.world, victim, false);
                sim_restart_in(&f.world, victim, 3000);
            } else if (i % 20 == 0) {
                f.world.group[victim] = 1;
            } else if (i % 20 == 8) {
                memset(f.world.group, 0, sizeof(f.world.group));
            }
            (void)change(key, i % 5 == 4 ? -1 : i, 700);
            take_events(f.client);
        }
        assert_up_to_date();
        fixture_down(&f);
    }
}

static void who_takes_nothing_is_sent_nothing_more(void **state)
{
    (void)state;
    up(42);
    assert_int_equal(watch(1), 0);
    for (int64_t i = 0; i < 3 * (int64_t)DBR_WATCH_QUEUE_EVENTS / 2; i++) {
        assert_int_equal(change((char)('a' + i % KEYS), i, 10000), 0);
    }
    assert_true(got.all <= DBR_WATCH_QUEUE_EVENTS);
    size_t before = got.all;
    take_events(1);
    assert_up_to_date();
    assert_true(got.all <= before + 2 * KEYS); /* its own databases may lag behind */
    dbr_core_close_feed(f.world.nodes[1].core, FEED, f.world.now);
    sim_drain(&f.world, 1);
    before = got.all;
    assert_int_equal(change('a', 1, 10000), 0);
    sim_step_until(&f.world, f.world.now + 1000);
    assert_int_equal(got.all, before);
    fixture_down(&f);
}

static void a_removed_member_ends_its_watches(void **state)
{
    (void)state;
    char id[DBR_PEER_ID_TEXT_SIZE];
    up(1);
    int leader = fixture_leader(&f);
    int node = (leader + 1) % MEMBERS;
    assert_int_equal(watch(node), 0);
    dbr_peer_id_text(&f.world.nodes[node].id, id);
    assert_int_equal(fixture_status(&f, leader, DBR_REQUEST_REMOVE, id), 0);
    sim_step_until(&f.world, f.world.now + 15000);
    assert_int_equal(got.closed, 1);
    assert_int_equal(got.status, DEBROS_EUNREACHABLE);
    fixture_down(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(no_last_state_is_missed),
        cmocka_unit_test(who_takes_nothing_is_sent_nothing_more),
        cmocka_unit_test(a_removed_member_ends_its_watches),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
