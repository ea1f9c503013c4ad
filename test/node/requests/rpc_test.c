/* Calls between the programs of members. */
#include <stdlib.h>

#include "fixture.h"

#include "frame/frame.h"
#include "frame/request.h"
#include "requests/rpc.h"
#include "requests/rpc_frame.h"
#include "sample.h"

enum { CALLER = 1, SERVER = 2, PATIENCE_MS = 600000 };

static struct fixture f;
static char server[DBR_PEER_ID_TEXT_SIZE];

static struct sim_op *start_call(debros_bytes message)
{
    struct sim_op *op = sim_test_op(&f.world, CALLER, DBR_REQUEST_RPC_CALL);
    op->request.target = server;
    op->request.value = message;
    op->request.deadline = f.world.now + PATIENCE_MS;
    dbr_list_push_back(&f.world.nodes[CALLER].ops, &op->link);
    dbr_core_request(f.world.nodes[CALLER].core, &op->request, f.world.now);
    sim_drain(&f.world, CALLER);
    return op;
}

/* After a success, the reply is the message of the call. */
static void expect(struct sim_op *call, int status, int reason)
{
    for (int ms = 0; !call->done && ms < PATIENCE_MS; ms += 10) {
        sim_step_until(&f.world, f.world.now + 10);
    }
    assert_true(call->done);
    assert_int_equal(call->request.status, status);
    assert_int_equal(call->request.reason, reason);
    assert_true(status != 0 ||
                dbr_bytes_equal(call->request.envelope, call->request.value));
    sim_op_free(call);
}

static struct sim_op *accept_call(void)
{
    char caller[DBR_PEER_ID_TEXT_SIZE];
    struct sim_op *op = fixture_ask(&f, SERVER, DBR_REQUEST_RPC_ACCEPT, "", PATIENCE_MS);
    assert_int_equal(op->request.status, 0);
    assert_string_equal(op->request.text,
                        dbr_peer_id_text(&f.world.nodes[CALLER].id, caller));
    return op;
}

static int echo(struct sim_op *accepted)
{
    struct sim_op *op = sim_test_op(&f.world, SERVER, DBR_REQUEST_RPC_REPLY);
    op->request.index = accepted->request.index;
    op->request.number = accepted->request.number;
    op->request.value = accepted->request.envelope;
    int status = sim_test_run(&f.world, op, PATIENCE_MS);
    sim_op_free(op);
    sim_op_free(accepted);
    return status;
}

static int set_up(void **state)
{
    (void)state;
    fixture_up(&f, 3);
    dbr_peer_id_text(&f.world.nodes[SERVER].id, server);
    sim_op_free(fixture_ask(&f, SERVER, DBR_REQUEST_RPC_ACCEPT, "", 10));
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    fixture_down(&f);
    return 0;
}

static void replies_find_their_calls_in_any_order(void **state)
{
    (void)state;
    struct sim_op *slow = start_call(dbr_bytes_str("slow"));
    struct sim_op *quick = start_call(dbr_bytes_str(""));
    struct sim_op *first = accept_call();
    assert_int_equal(echo(accept_call()), 0);
    expect(quick, 0, 0);
    sim_step_until(&f.world, f.world.now + 3 * (dbr_time)DBR_RPC_IDLE_MS);
    assert_int_equal(echo(first), 0);
    expect(slow, 0, 0);
    sim_step_until(&f.world, f.world.now + 2 * (dbr_time)DBR_RPC_IDLE_MS);
    assert_true(dbr_rpc_deadline(f.world.nodes[CALLER].core) == DBR_TIME_NEVER);
}

static void only_other_members_that_accept_are_called(void **state)
{
    (void)state;
    assert_int_equal(fixture_status(&f, f.client, DBR_REQUEST_RPC_CALL, server),
                     DEBROS_ESTATE);
    assert_int_equal(fixture_status(&f, SERVER, DBR_REQUEST_RPC_CALL, server),
                     DEBROS_ENOTFOUND);
    assert_int_equal(fixture_status(&f, CALLER, DBR_REQUEST_RPC_CALL, "x"),
                     DEBROS_ENOTFOUND);
    dbr_peer_id_text(&f.world.nodes[f.client].id, server);
    expect(start_call(dbr_bytes_str("a")), DEBROS_ENOTFOUND, 0);
    dbr_peer_id_text(&f.world.nodes[0].id, server);
    expect(start_call(dbr_bytes_str("a")), DEBROS_EUNREACHABLE, 0);
}

static void a_lost_connection_repeats_no_call(void **state)
{
    (void)state;
    struct sim_op *lost = start_call(dbr_bytes_str("lost"));
    struct sim_op *accepted = accept_call();
    dbr_swarm_disconnect(f.world.nodes[CALLER].core->swarm, &f.world.nodes[SERVER].id,
                         f.world.now);
    sim_drain(&f.world, CALLER);
    expect(lost, DEBROS_EUNREACHABLE, DEBROS_REASON_OUTCOME_UNKNOWN);
    struct sim_op *next = start_call(dbr_bytes_str("it dials"));
    assert_int_equal(echo(accept_call()), 0);
    expect(next, 0, 0);
    assert_int_equal(echo(accepted), DEBROS_EUNREACHABLE);
    sim_crash_node(&f.world, SERVER, false);
    sim_step_until(&f.world, f.world.now + 30000);
    expect(start_call(dbr_bytes_str("a")), DEBROS_EUNREACHABLE, 0);
}

/* Nothing comes back, as from a member that accepts no calls. */
static void a_call_that_has_arrived_never_fails_for_certain(void **state)
{
    (void)state;
    struct sim_op *call = start_call(dbr_bytes_str("commit"));
    sim_op_free(accept_call());
    f.world.group[SERVER] = 1;
    expect(call, DEBROS_EUNREACHABLE, DEBROS_REASON_OUTCOME_UNKNOWN);
}

/* They are also more than the queue of the stream takes. */
static void a_full_inbox_refuses_the_next_call(void **state)
{
    (void)state;
    struct sim_op *calls[DBR_RPC_INBOX_SIZE / DBR_RPC_MESSAGE_MAX];
    uint8_t *large = calloc(1, DBR_RPC_MESSAGE_MAX);
    for (size_t i = 0; i < DBR_COUNT(calls); i++) {
        calls[i] = start_call(dbr_bytes(large, DBR_RPC_MESSAGE_MAX));
    }
    expect(start_call(dbr_bytes(large, DBR_RPC_MESSAGE_MAX)), DEBROS_EBUSY, 0);
    for (size_t i = 0; i < DBR_COUNT(calls); i++) {
        assert_int_equal(echo(accept_call()), 0);
    }
    for (size_t i = 0; i < DBR_COUNT(calls); i++) {
        expect(calls[i], 0, 0);
    }
    free(large);
}

#define CASE(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST_SOAK(CASE(replies_find_their_calls_in_any_order)),
        CASE(only_other_members_that_accept_are_called),
        CASE(a_lost_connection_repeats_no_call),
        TEST_SOAK(CASE(a_call_that_has_arrived_never_fails_for_certain)),
        TEST_SOAK(CASE(a_full_inbox_refuses_the_next_call)),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
