/* A copy of a write is stuck, and another one gets the answer. Then the database forgets
 * the write, and the stuck copy goes on. It must not run. */
#include "client/client.h"
#include "directory/shop.h"
#include "sample.h"

enum { HORIZON = 20, WRITES = 3 };
enum delay { STUCK_LINE, LONELY_MEMBER, N_DELAYS };
enum loss { MANY_WRITES, MANY_REPEATS, ERASURE, N_LOSSES };

static void create_shop(int node, uint32_t group)
{
    assert_int_equal(group != 0 ? create_in(node, "shop", DEBROS_NEW_GROUP)
                                : fixture_status(&f, node, DBR_REQUEST_NS_CREATE, "shop"),
                     0);
    assert_int_equal(shop_exec(node, "CREATE TABLE t(id)"), 0);
}

static void up(uint32_t group, uint64_t horizon)
{
    fixture_up_as(&f, (struct sim_config){.n_nodes = 3, .request_horizon = horizon});
    groups_pass(&f, 2000);
    create_shop(f.client, group);
    for (int i = 0; i < 6; i++) { /* the client finds the leader */
        groups_pass(&f, 500);
        assert_int_equal(shop_exec(f.client, "DELETE FROM t"), 0);
    }
}

static struct sim_op *begin_insert(void)
{
    struct sim_op *op = tenant_op(&f, f.client, DBR_REQUEST_EXEC, "shop");
    op->statements[0].sql = INSERT;
    return begin(op, 60000);
}

static void expect(struct sim_op *op, int status, int reason)
{
    while (!op->done) { /* it has a deadline */
        groups_pass(&f, 50);
    }
    assert_int_equal(op->request.status, status);
    assert_int_equal(op->request.sql->reason, reason);
    sim_op_free(op);
}

static void block_answers(bool is_blocked)
{
    for (int i = 0; i < f.client; i++) {
        f.world.blocked[i][f.client] = is_blocked;
    }
}

static void erase(int node)
{
    assert_int_equal(tenant_drop(&f, node, "shop", DBR_DROP_ERASE), 0);
    create_shop(node, 0); /* the name stays in its group */
}

/* Members take turns, so each write has its own row among the requests. */
static void write_many(int stuck, bool with_repeats)
{
    for (int i = 0; i < 3 * HORIZON; i++) {
        assert_int_equal(shop_exec((stuck + 1 + i % 2) % 3, "UPDATE t SET id = 2"), 0);
    }
    if (with_repeats) { /* the fence of the client is young again */
        struct sim_op *op = tenant_op(&f, f.client, DBR_REQUEST_EXEC, "shop");
        op->statements[0].sql = "UPDATE t SET id = 3";
        block_answers(true);
        (void)begin(op, 60000);
        groups_pass(&f, 5500);
        block_answers(false);
        expect(op, 0, 0);
    }
}

/* Returns the rows that are too many. */
static int64_t play(uint32_t group, enum delay delay, enum loss loss)
{
    struct sim_op *ops[WRITES];
    up(group, loss == ERASURE ? 0 : HORIZON);
    int stuck = groups_leader(&f, group);
    int other = (stuck + 1) % 3;
    dbr_time end = f.world.now + 20000; /* before the copy or its connection ends */
    f.world.blocked[f.client][stuck] = delay == STUCK_LINE;
    for (int i = 0; i < f.client && delay == LONELY_MEMBER; i++) {
        f.world.blocked[i][stuck] = f.world.blocked[stuck][i] = true;
    }
    for (int i = 0; i < WRITES; i++) {
        ops[i] = begin_insert();
    }
    for (int i = 0; i < WRITES; i++) {
        expect(ops[i], 0, 0);
    }
    assert_int_equal(shop_rows(other, DEBROS_LINEARIZABLE), WRITES);
    if (loss == ERASURE) {
        erase(other);
    } else {
        write_many(stuck, loss == MANY_REPEATS);
    }
    assert_true(f.world.now < end);
    memset(f.world.blocked, 0, sizeof(f.world.blocked));
    sim_step_until(&f.world, end + 2000);
    assert_int_equal(shop_exec(f.client, INSERT), 0);
    int64_t n =
        shop_rows(other, DEBROS_LINEARIZABLE) - (loss == ERASURE ? 1 : WRITES + 1);
    fixture_down(&f);
    return n;
}

static void a_late_copy_does_not_run(void **state)
{
    (void)state;
    int n_wrong = 0;
    for (int form = 0; form < 2 * N_DELAYS * N_LOSSES; form++) {
        int group = form % 2;
        int delay = form / 2 % N_DELAYS;
        int loss = form / 2 / N_DELAYS;
        if (play((uint32_t)group, (enum delay)delay, (enum loss)loss) != 0) {
            print_error("group %d, delay %d, loss %d: it ran twice\n", group, delay,
                        loss);
            n_wrong++;
        }
    }
    assert_int_equal(n_wrong, 0);
}

static void a_write_whose_answer_is_lost_does_not_outlive_an_erasure(void **state)
{
    (void)state;
    up(0, 0);
    block_answers(true);
    struct sim_op *op = begin_insert();
    groups_pass(&f, 300);
    assert_int_equal(shop_rows(0, DEBROS_LINEARIZABLE), 1);
    write_many(0, false);
    erase(0);
    erase(0);
    groups_pass(&f, 5500); /* the client sends it again */
    block_answers(false);
    expect(op, DEBROS_ETIMEDOUT, DEBROS_REASON_OUTCOME_UNKNOWN);
    assert_int_equal(shop_rows(0, DEBROS_LINEARIZABLE), 0);
    fixture_down(&f);
}

/* The client gives up, and its caller asks again. */
static void a_drop_that_its_client_has_left_does_not_run(void **state)
{
    (void)state;
    for (int is_paused = 0; is_paused < 2; is_paused++) {
        up(0, 0);
        int stuck = groups_leader(&f, 0);
        dbr_time end = f.world.now + 15000;
        f.world.nodes[stuck].paused_until = is_paused ? end : 0;
        f.world.blocked[f.client][stuck] = !is_paused;
        assert_int_equal(tenant_drop(&f, f.client, "shop", DBR_DROP_ERASE),
                         DEBROS_EUNREACHABLE);
        erase(f.client);
        assert_int_equal(shop_exec(f.client, INSERT), 0);
        assert_true(f.world.now < end);
        f.world.blocked[f.client][stuck] = false;
        sim_step_until(&f.world, end + 3000);
        assert_int_equal(shop_rows(f.client, DEBROS_LINEARIZABLE), 1);
        fixture_down(&f);
    }
}

enum change { DROP, ERASE, ERASE_DROPPED, UNDROP, READ_ONLY, GRANT, N_CHANGES };
enum way { TO_MEMBER, TO_LEADER, N_WAYS };

static struct sim_op *change_op(int node, enum change change)
{
    static const enum dbr_request_type types[N_CHANGES] = {
        DBR_REQUEST_NS_DROP,   DBR_REQUEST_NS_DROP, DBR_REQUEST_NS_DROP,
        DBR_REQUEST_NS_UNDROP, DBR_REQUEST_NS_SET,  DBR_REQUEST_NS_GRANT};
    static char id[DBR_PEER_ID_TEXT_SIZE];
    struct sim_op *op = tenant_op(&f, node, types[change], "shop");
    op->request.number = change != DROP;
    op->request.rights = DBR_RIGHT_READ;
    op->request.subject =
        change == GRANT ? dbr_peer_id_text(&f.world.nodes[f.client].id, id) : "read_only";
    return op;
}

static struct sim_op *begin_at(int member, struct sim_op *op, uint32_t timeout_ms)
{
    struct dbr_core *core = f.world.nodes[op->node].core;
    struct dbr_peer_id route = core->route;
    op->request.deadline = f.world.now + timeout_ms;
    dbr_list_push_back(&f.world.nodes[op->node].ops, &op->link);
    core->route = op->node == f.client ? f.world.nodes[member].id : route;
    dbr_core_request(core, &op->request, f.world.now);
    core->route = route;
    sim_drain(&f.world, op->node);
    return op;
}

/* The caller gives up while its change is stuck. No connection ends. */
static bool spares_the_next_namespace(uint32_t group, enum change change, enum way way)
{
    up(group, 0);
    int leader = groups_leader(&f, 0);
    int member = (leader + 1) % 3;
    if (member == groups_leader(&f, group)) {
        member = (leader + 2) % 3;
    }
    bool *is_stuck = way == TO_MEMBER ? &f.world.blocked[f.client][member]
                                      : &f.world.blocked[member][leader];
    bool is_dropped = change == ERASE_DROPPED || change == UNDROP;
    *is_stuck = true;
    struct sim_op *op =
        begin_at(member, change_op(f.client, change), way == TO_MEMBER ? 400 : 60000);
    groups_pass(&f, 500);
    dbr_core_cancel(f.world.nodes[f.client].core, &op->request, f.world.now);
    sim_drain(&f.world, f.client);
    assert_true(op->done);
    assert_int_equal(op->request.status,
                     way == TO_MEMBER ? DEBROS_ETIMEDOUT : DEBROS_ECANCELED);
    sim_op_free(op);
    erase(leader);
    assert_int_equal(is_dropped ? tenant_drop(&f, leader, "shop", DBR_DROP_KEEP) : 0, 0);
    *is_stuck = false;
    groups_pass(&f, 3000);
    bool is_spared = (!is_dropped || tenant_run(&f, change_op(leader, UNDROP)) == 0) &&
                     shop_exec(leader, INSERT) == 0 &&
                     tenant_grant(&f, leader, "shop", "") == DEBROS_ENOTFOUND;
    fixture_down(&f);
    return is_spared;
}

static void a_late_change_spares_the_next_namespace_of_that_name(void **state)
{
    (void)state;
    int n_wrong = 0;
    for (int form = 0; form < N_CHANGES * N_WAYS; form++) {
        int change = form / N_WAYS;
        int way = form % N_WAYS;
        if (!spares_the_next_namespace((uint32_t)(change + way) % 2, (enum change)change,
                                       (enum way)way)) {
            print_error("change %d, way %d: it ran\n", change, way);
            n_wrong++;
        }
    }
    assert_int_equal(n_wrong, 0);
}

static void a_caller_that_waits_changes_a_namespace_that_is_new_to_it(void **state)
{
    enum { MEMBER, CLIENT, OLD_CLIENT, N_CALLERS };
    (void)state;
    up(0, 0);
    int leader = groups_leader(&f, 0);
    int member = (leader + 1) % 3;
    for (int caller = 0; caller < N_CALLERS; caller++) {
        f.world.blocked[leader][member] = true;
        erase(leader);
        if (caller == OLD_CLIENT) {
            f.world.nodes[f.client].core->client->seen = 0;
        }
        struct sim_op *op =
            begin_at(member, change_op(caller == MEMBER ? member : f.client, DROP), 5000);
        groups_pass(&f, 100);
        f.world.blocked[leader][member] = false;
        groups_pass(&f, 5000);
        assert_int_equal(op->request.status, 0);
        assert_int_equal(shop_exec(leader, INSERT), DEBROS_ENOTFOUND);
        sim_op_free(op);
    }
    fixture_down(&f);
}

static void a_stuck_change_does_not_delay_the_next_one(void **state)
{
    (void)state;
    up(0, 0);
    int leader = groups_leader(&f, 0);
    f.world.blocked[f.client][(leader + 1) % 3] = true;
    struct sim_op *stuck = begin_at((leader + 1) % 3, change_op(f.client, GRANT), 3000);
    erase(leader);
    assert_int_equal(tenant_run(&f, change_op(f.client, READ_ONLY)), 0);
    assert_false(stuck->done);
    groups_pass(&f, 3000);
    sim_op_free(stuck);
    fixture_down(&f);
}

/* The first changes are older than their namespace, so they are sent twice. */
static void changes_of_a_new_namespace_keep_their_order(void **state)
{
    enum { CHANGES = 30, ROUNDS = 12 };
    (void)state;
    up(0, 0);
    for (int round = 0; round < ROUNDS; round++) {
        int node = round % (f.client + 1);
        struct sim_op *ops[1 + CHANGES];
        assert_int_equal(tenant_drop(&f, node, "shop", DBR_DROP_ERASE), 0);
        ops[0] = begin(tenant_op(&f, node, DBR_REQUEST_NS_CREATE, "shop"), 9000);
        for (int i = 1; i <= CHANGES; i++) {
            ops[i] = change_op(node, GRANT);
            ops[i]->request.type = i % 2 ? DBR_REQUEST_NS_GRANT : DBR_REQUEST_NS_REVOKE;
            (void)begin(ops[i], 9000);
            groups_pass(&f, 1 + (uint32_t)round / 4);
        }
        groups_pass(&f, 2000);
        for (int i = 0; i <= CHANGES; i++) {
            assert_true(ops[i]->done);
            assert_int_equal(ops[i]->request.status, 0);
            sim_op_free(ops[i]);
        }
        assert_int_equal(tenant_grant(&f, node, "shop", ""), DEBROS_ENOTFOUND);
    }
    fixture_down(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_late_copy_does_not_run),
        cmocka_unit_test(a_write_whose_answer_is_lost_does_not_outlive_an_erasure),
        cmocka_unit_test(a_drop_that_its_client_has_left_does_not_run),
        TEST_SOAK(cmocka_unit_test(a_late_change_spares_the_next_namespace_of_that_name)),
        cmocka_unit_test(a_caller_that_waits_changes_a_namespace_that_is_new_to_it),
        cmocka_unit_test(changes_of_a_new_namespace_keep_their_order),
        cmocka_unit_test(a_stuck_change_does_not_delay_the_next_one),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
