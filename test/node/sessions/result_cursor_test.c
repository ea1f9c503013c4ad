/* Results that are read in parts while members of the cluster leave and return. */
#include "fixture.h"

#include "frame/frame.h"
#include "groups_cluster.h"
#include "sample.h"
#include "store/internal.h"
#include "tenant.h"

#define MEMBERS 3
#define FEED    7
#define ROWS    40000

static struct fixture f;
static const char *ns;
static const char fill[] =
    "CREATE TABLE big AS WITH RECURSIVE c(n) AS (SELECT 1 UNION ALL SELECT n + 1 "
    "FROM c WHERE n < 40000) SELECT n, printf('%050d', n) AS pad FROM c";

static struct {
    int64_t n;
    size_t events; /* not yet taken from the feed */
    int closed;
    int status;
} got;

static void on_event(void *data, int node, const debros_event *event)
{
    (void)data;
    (void)node;
    assert_int_equal(got.closed, 0);
    if (event->type == DEBROS_EVENT_CLOSED) {
        got.closed++;
        got.status = event->status;
        return;
    }
    got.events++;
    assert_true(got.events <= DBR_STREAM_QUEUE_EVENTS);
    for (size_t i = 0; i < event->rows->n_rows; i++) {
        assert_int_equal(event->rows->cells[2 * i].as.integer, ++got.n);
    }
}

static void up_as(struct sim_config config)
{
    f.result = (struct sim_result){0};
    sim_init(&f.world, &config, &f.result);
    sim_bring_up(&f.world);
    f.client = config.n_nodes;
    f.world.event = on_event;
    ns = "default";
    struct sim_op *op = fixture_ask(&f, f.client, DBR_REQUEST_EXEC, fill, 20000);
    assert_int_equal(op->request.status, 0);
    sim_op_free(op);
}

static void up(uint64_t seed)
{
    up_as((struct sim_config){.seed = seed, .n_nodes = MEMBERS});
}

static int read_all(int node, enum debros_level level)
{
    memset(&got, 0, sizeof(got));
    struct sim_op *op = sim_test_op(&f.world, node, DBR_REQUEST_STREAM);
    op->statements[0].sql = "SELECT n, pad FROM big ORDER BY n";
    op->request.ns = ns;
    op->request.feed = FEED;
    op->request.level = level;
    int status = sim_test_run(&f.world, op, 20000);
    sim_op_free(op);
    return status;
}

static void take_events(int node)
{
    size_t n = got.events;
    got.events = 0;
    dbr_core_drained(f.world.nodes[node].core, FEED, n, 0, f.world.now);
    sim_drain(&f.world, node);
}

static size_t count_cursors(void)
{
    size_t n = 0;
    for (int i = 0; i < f.client; i++) {
        const struct dbr_store *store = f.world.nodes[i].store;
        n += store != NULL && store->cursors.list != NULL;
    }
    return n;
}

static void everybody_reads_all_of_it(void **state)
{
    (void)state;
    up(1);
    for (int node = 0; node <= f.client; node++) {
        assert_int_equal(read_all(node, DEBROS_LINEARIZABLE), 0);
        sim_step_until(&f.world, f.world.now + 1000);
        assert_int_equal(got.events, DBR_STREAM_QUEUE_EVENTS); /* and no more */
        assert_true(got.n < ROWS);
        for (int i = 0; i < 100 && got.closed == 0; i++) {
            take_events(node);
            sim_step_until(&f.world, f.world.now + 100);
        }
        assert_int_equal(got.closed, 1);
        assert_int_equal(got.status, 0);
        assert_int_equal(got.n, ROWS);
        assert_int_equal(count_cursors(), 0);
    }
    fixture_down(&f);
}

/* The leader dies or is disconnected while the client reads. The answering member
 * continues, or the result ends with an error; no row comes twice, and none is missing in
 * between. */
static void a_new_leader_does_not_mix_states(void **state)
{
    (void)state;
    int whole = 0;
    int lost = 0;
    for (uint64_t seed = 1; seed <= 6; seed++) {
        up(seed);
        assert_int_equal(read_all(f.client, DEBROS_LINEARIZABLE), 0);
        int victim = seed % 3 == 0 ? -1 : fixture_leader(&f);
        if (seed % 3 == 1) {
            sim_crash_node(&f.world, victim, false);
            sim_restart_in(&f.world, victim, 3000);
        } else if (victim >= 0) {
            /* It is no longer the leader, but the client still reaches it. */
            (void)fixture_status(&f, victim, DBR_REQUEST_TRANSFER, NULL);
        }
        for (int i = 0; i < 1000 && got.closed == 0; i++) {
            take_events(f.client);
            sim_step_until(&f.world, f.world.now + 100);
        }
        assert_int_equal(got.closed, 1);
        if (got.status == 0) {
            assert_int_equal(got.n, ROWS);
            whole++;
        } else {
            assert_true(got.n < ROWS);
            lost++;
        }
        fixture_down(&f);
    }
    assert_true(whole >= 4);
    assert_true(lost > 0);
}

static void a_result_keeps_its_state_when_its_namespace_returns(void **state)
{
    (void)state;
    up(1);
    ns = "shop";
    tenant_wait(&f, 2000);
    assert_int_equal(fixture_status(&f, 0, DBR_REQUEST_NS_CREATE, ns), 0);
    assert_int_equal(tenant_sql(&f, 0, DBR_REQUEST_EXEC, ns, fill), 0);
    for (int erases = 0; erases < 2; erases++) {
        enum dbr_request_type back =
            erases ? DBR_REQUEST_NS_CREATE : DBR_REQUEST_NS_UNDROP;
        assert_int_equal(read_all(f.client, DEBROS_LINEARIZABLE), 0);
        tenant_wait(&f, 1000);
        assert_int_equal(tenant_drop(&f, 0, ns, erases ? DBR_DROP_ERASE : DBR_DROP_KEEP),
                         0);
        assert_int_equal(tenant_run(&f, tenant_op(&f, 0, back, ns)), 0);
        tenant_wait(&f, 1000);
        for (int i = 0; i < 100 && got.closed == 0; i++) {
            take_events(f.client);
            tenant_wait(&f, 100);
        }
        assert_int_equal(got.closed, 1);
        assert_int_equal(got.status, 0);
        assert_int_equal(got.n, ROWS);
    }
    fixture_down(&f);
}

static int64_t world_now(void *data)
{
    (void)data;
    return (int64_t)f.world.now;
}

/* The client is gone without a message. */
static void a_member_forgets_who_has_left(void **state)
{
    (void)state;
    up(3);
    for (int i = 0; i < MEMBERS; i++) {
        f.world.nodes[i].store->config.now_ms = world_now;
    }
    assert_int_equal(read_all(f.client, DEBROS_LINEARIZABLE), 0);
    assert_int_equal(count_cursors(), 1);
    sim_crash_node(&f.world, f.client, false);
    sim_step_until(&f.world, f.world.now + DBR_OWNER_RETURN_MS / 2);
    assert_int_equal(count_cursors(), 1);
    sim_step_until(&f.world, f.world.now + DBR_OWNER_RETURN_MS);
    assert_int_equal(count_cursors(), 0);
    fixture_down(&f);
}

/* `steps` events of the world after its begin. False: it has opened before. */
static bool cancel_after(int node, int steps)
{
    struct dbr_core *core = f.world.nodes[node].core;
    struct sim_op *op = sim_test_op(&f.world, node, DBR_REQUEST_STREAM);
    memset(&got, 0, sizeof(got));
    op->statements[0].sql = "SELECT n, pad FROM big";
    op->request.ns = ns;
    op->request.feed = FEED;
    op->request.level = DEBROS_WEAK;
    op->request.deadline = f.world.now + 20000;
    dbr_list_push_back(&f.world.nodes[node].ops, &op->link);
    dbr_core_request(core, &op->request, f.world.now);
    sim_drain(&f.world, node);
    for (int i = 0; i < steps && !sim_op_is_over(op); i++) {
        assert_true(sim_step(&f.world, DBR_TIME_NEVER));
    }
    dbr_core_cancel(core, &op->request, f.world.now);
    sim_drain(&f.world, node);
    bool is_canceled = op->request.status == DEBROS_ECANCELED;
    sim_op_free(op);
    if (!is_canceled) {
        dbr_core_close_feed(core, FEED, f.world.now);
        sim_drain(&f.world, node);
    }
    tenant_wait(&f, 1000);
    return is_canceled;
}

/* At the leader, followers and members without a replica, and through the last one. */
static void a_result_that_is_canceled_while_it_opens_keeps_no_slot(void **state)
{
    (void)state;
    up_as((struct sim_config){.seed = 1, .n_nodes = 7});
    struct sim_node *client = &f.world.nodes[f.client];
    client->n_members = 1;
    client->members[0] = f.world.nodes[f.client - 1].addr;
    for (int i = 0; i < f.client - 1; i++) {
        f.world.blocked[f.client][i] = true;
    }
    sim_crash_node(&f.world, f.client, false);
    sim_restart_in(&f.world, f.client, 1);
    tenant_wait(&f, 5000);
    for (int node = 0; node <= f.client; node++) {
        int steps = 0;
        while (cancel_after(node, steps)) {
            assert_int_equal(count_cursors(), 0);
            assert_true(++steps < 200);
        }
        assert_true(steps > 0);
        assert_int_equal(count_cursors(), 0);
    }
    fixture_down(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(everybody_reads_all_of_it),
        TEST_SOAK(cmocka_unit_test(a_new_leader_does_not_mix_states)),
        cmocka_unit_test(a_result_keeps_its_state_when_its_namespace_returns),
        cmocka_unit_test(a_member_forgets_who_has_left),
        TEST_SOAK(cmocka_unit_test(
            a_result_that_is_canceled_while_it_opens_keeps_no_slot)),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
