/* Calls as they come from peers. */
#include "fixture.h"

#include "cluster/message.h"
#include "core/remote_requests.h"
#include "frame/frame.h"
#include "frame/operations.h"

static struct fixture f;

/* What a member answers to a call of `number` from a peer of this class. */
static int call(uint32_t number, enum dbr_peer_class cls)
{
    struct dbr_core *core = f.world.nodes[0].core;
    struct dbr_swarm_event event = {.type = DBR_SWARM_STREAM_MESSAGE,
                                    .peer = f.world.nodes[f.client].id,
                                    .stream = UINT64_MAX};
    struct dbr_cluster_frame frame = {.id = 7,
                                      .kind = DBR_CLUSTER_REQUEST,
                                      .call = number,
                                      .timeout_ms = UINT32_MAX,
                                      .target = "",
                                      .key = "",
                                      .service = ""};
    size_t before = HASH_COUNT(core->operations->table);
    dbr_remote_requests_recv(core, &event, &frame, cls, f.world.now);
    return (int)(HASH_COUNT(core->operations->table) - before);
}

/* Only those that are known, of peers that are listed, become requests. */
static void strangers_and_unknown_calls_start_nothing(void **state)
{
    (void)state;
    fixture_up(&f, 1);
    assert_int_equal(call(DBR_REQUEST_STATUS, DBR_PEER_STRANGER), 0);
    assert_int_equal(call(DBR_REQUEST_EXEC, DBR_PEER_CLIENT), 0); /* each runs its own */
    assert_int_equal(call(DBR_REQUEST_KINDS, DBR_PEER_CLIENT), 0);
    assert_int_equal(call(UINT32_MAX, DBR_PEER_MEMBER), 0);
    assert_int_equal(call(DBR_REQUEST_STATUS, DBR_PEER_CLIENT), 1);
    sim_drain(&f.world, 0);
    fixture_down(&f);
}

static void a_very_long_timeout_is_cut_to_ten_minutes(void **state)
{
    (void)state;
    fixture_up(&f, 1);
    struct dbr_core *core = f.world.nodes[0].core;
    dbr_time latest = 0;
    assert_int_equal(call(DBR_REQUEST_STATUS, DBR_PEER_CLIENT), 1);
    for (const struct dbr_operation *op = core->operations->table; op != NULL;
         op = op->hh.next) {
        latest = op->deadline; /* the newest is the last */
    }
    assert_in_range(latest - f.world.now, 599000, 600000);
    sim_drain(&f.world, 0);
    fixture_down(&f);
}

static bool waits_for_sql(const struct dbr_core *core)
{
    const struct dbr_operation *op = core->operations->table;
    while (op != NULL && (op->stream == 0 || op->state != DBR_OPERATION_IN_SQL)) {
        op = op->hh.next;
    }
    return op != NULL;
}

/* The client asks another member, or says that the outcome is unknown. */
static void a_member_that_stops_cancels_no_call(void **state)
{
    (void)state;
    for (int writes = 0; writes < 2; writes++) {
        fixture_up(&f, 3);
        sim_step_until(&f.world, f.world.now + 3000);
        struct sim_node *client = &f.world.nodes[f.client];
        struct dbr_core *core = f.world.nodes[0].core;
        struct sim_op *op = sim_test_op(
            &f.world, f.client, writes ? DBR_REQUEST_NS_CREATE : DBR_REQUEST_NS_LIST);
        op->request.target = "shop";
        op->request.deadline = f.world.now + 20000;
        dbr_list_push_back(&client->ops, &op->link);
        dbr_core_request(client->core, &op->request, f.world.now);
        sim_drain(&f.world, f.client);
        while (!waits_for_sql(core)) {
            assert_true(sim_step(&f.world, op->request.deadline) && !op->done);
        }
        dbr_core_abort(core, DEBROS_ECANCELED);
        dbr_core_stop(core, f.world.now);
        sim_drain(&f.world, 0);
        while (!op->done) {
            assert_true(sim_step(&f.world, op->request.deadline));
        }
        assert_int_equal(op->request.status, writes ? DEBROS_EUNREACHABLE : 0);
        assert_int_equal(op->request.reason, writes ? DEBROS_REASON_OUTCOME_UNKNOWN : 0);
        sim_op_free(op);
        fixture_down(&f);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(strangers_and_unknown_calls_start_nothing),
        cmocka_unit_test(a_very_long_timeout_is_cut_to_ten_minutes),
        cmocka_unit_test(a_member_that_stops_cancels_no_call),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
