/* A holder of the lease pauses while its namespace or its leader moves.
 * directory/moves_test.c has the other requests. */
#include "frame/frame.h"
#include "sample.h"
#include "sim/groups.h"
#include "sim/groups_cluster.h"
#include "sim/transactions.h"
#include "sql/internal.h"
#include "sql/lease/times.h"

#define ADD     "UPDATE counter SET n = n + 1 RETURNING n"
#define MEMBERS 5
#define STRIDE  ((int)test_stride(4))

static struct fixture f;

static struct {
    int node;
    debros_tx tx;
    int64_t n;
    struct sim_op *rival;
} held;

static int up(void **state)
{
    (void)state;
    fixture_up(&f, MEMBERS);
    tenant_wait(&f, 2000);
    return fixture_status(&f, 0, DBR_REQUEST_NS_CREATE, "shop") ||
           tx_run(&f, f.client, 0, "CREATE TABLE counter AS SELECT 0 AS n");
}

static int down(void **state)
{
    (void)state;
    fixture_down(&f);
    return 0;
}

static int leader(void)
{
    return sim_group_leader(&f.world, sim_group_of(&f.world, "shop"));
}

static void hold(int node, unsigned flags)
{
    held.node = node;
    held.tx += 2;
    tx_begin(&f, node, held.tx, DEBROS_TX_IMMEDIATE | flags);
    held.n = tx_run(&f, node, held.tx, ADD);
    tx_begin(&f, f.client, held.tx + 1, DEBROS_TX_IMMEDIATE);
    held.rival = tx_start(&f, f.client, held.tx + 1, ADD);
}

static void still_holds(void)
{
    tenant_wait(&f, DBR_LEASE_IDLE_MS + 500);
    assert_false(held.rival->done);
    assert_int_equal(tx_commit(&f, held.node, held.tx), 0);
    assert_int_equal(tx_finish(&f, held.rival), held.n + 1);
    assert_int_equal(tx_commit(&f, f.client, held.tx + 1), 0);
}

static struct sim_op *start_move(void)
{
    struct sim_op *op = tenant_op(&f, f.client, DBR_REQUEST_NS_MOVE, "");
    op->request.subject = "shop";
    return tx_submit(&f, op, TX_TIMEOUT_MS);
}

static void must(struct sim_op *op)
{
    assert_true(tx_finish(&f, op) >= 0);
}

static void a_pause_outlasts_a_move(void **state)
{
    (void)state;
    for (int node = f.client; node >= 0; node -= STRIDE) {
        hold(node, 0);
        must(start_move());
        still_holds();
    }
}

static void a_pause_outlasts_a_canceled_move(void **state)
{
    (void)state;
    hold(f.client, 0);
    for (int node = 0; node < MEMBERS; node++) {
        f.world.nodes[node].is_bulk_held = true; /* the copy stands still */
    }
    struct sim_op *move = start_move();
    tenant_wait(&f, 3000);
    assert_int_not_equal(
        dbr_access_namespace(f.world.nodes[leader()].core->access, dbr_bytes_str("shop"))
            ->moving,
        0);
    assert_int_equal(tenant_run(&f, tenant_op(&f, 0, DBR_REQUEST_NS_MOVE_CANCEL, "shop")),
                     0);
    still_holds();
    assert_int_equal(tx_finish(&f, move), DEBROS_ECANCELED);
}

/* Returns how long the first write after the switch takes. */
static dbr_time write_after_move(void)
{
    uint32_t source = sim_group_of(&f.world, "shop");
    struct sim_op *move = start_move();
    while (!move->done && sim_group_of(&f.world, "shop") <= source) {
        tenant_wait(&f, 10);
    }
    struct sim_op *write = tx_start(&f, f.client, 0, ADD);
    dbr_time ms = tx_await(&f, write);
    must(write);
    must(move);
    return ms;
}

static void the_target_waits_only_if_the_lease_is_in_use(void **state)
{
    (void)state;
    assert_in_range(write_after_move(), 0, DBR_LEASE_IDLE_MS - 1);
    hold(f.client, 0);
    still_holds();
    assert_in_range(write_after_move(), DBR_LEASE_IDLE_MS, 2 * DBR_LEASE_IDLE_MS);
}

static void a_pause_outlasts_the_replicas(void **state)
{
    (void)state;
    char ids[2][DBR_PEER_ID_TEXT_SIZE];
    must(start_move());
    for (int i = 0; i < 3; i += STRIDE) {
        int from = leader();
        int to = 0;
        while (groups_at(&f, to, 1) != NULL) {
            to++;
        }
        hold(f.client, 0);
        struct sim_op *op = tenant_op(&f, f.client, DBR_REQUEST_GROUP_MOVE, "");
        op->request.number = 1;
        op->request.subject = dbr_peer_id_text(&f.world.nodes[from].id, ids[0]);
        op->request.note = dbr_peer_id_text(&f.world.nodes[to].id, ids[1]);
        assert_int_equal(tenant_run(&f, op), 0);
        for (int ms = 0; groups_at(&f, from, 1) != NULL; ms += 10) {
            assert_true(ms < 15000);
            tenant_wait(&f, 10);
        }
        /* The new voter could be the next leader. */
        assert_non_null(dbr_group_sql(groups_at(&f, to, 1))->leases.table);
        still_holds();
    }
}

static void stop_leader(int holder, unsigned flags)
{
    int old = leader();
    hold(holder, flags);
    f.world.nodes[old].is_stopping = true;
    dbr_core_stop(f.world.nodes[old].core, f.world.now);
    sim_drain(&f.world, old);
    tenant_wait(&f, 1000);
    assert_int_not_equal(leader(), old);
    still_holds();
    tenant_wait(&f, 2000);
}

static void a_pause_outlasts_a_planned_leader_change(void **state)
{
    (void)state;
    for (int i = 1; i < MEMBERS; i += STRIDE) {
        hold((leader() + i) % MEMBERS, DEBROS_TX_REMOTE);
        assert_int_equal(fixture_status(&f, f.client, DBR_REQUEST_TRANSFER, ""), 0);
        still_holds();
    }
    for (int group = 0; group <= 1; group++) {
        stop_leader(f.client, 0);
        for (int i = 1; i < MEMBERS; i += STRIDE) {
            stop_leader((leader() + i) % MEMBERS, DEBROS_TX_REMOTE);
        }
        must(start_move());
    }
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, up, down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_pause_outlasts_a_move),
        TEST(a_pause_outlasts_a_canceled_move),
        TEST(the_target_waits_only_if_the_lease_is_in_use),
        TEST(a_pause_outlasts_the_replicas),
        TEST(a_pause_outlasts_a_planned_leader_change),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
