/* Requests go to whoever can answer them. */
#include "fixture.h"
#include "frame/frame.h"
#include "swarm/internal.h"

static struct fixture f;

static int count(enum debros_role role)
{
    int n = 0;
    for (int i = 0; i < f.client; i++) {
        struct sim_op *op = fixture_ask(&f, i, DBR_REQUEST_STATUS, "", 1000);
        n += op->request.node_status->role == role;
        sim_op_free(op);
    }
    return n;
}

/* A sixth member holds no replica: it sends every request on. */
static void a_learner_sends_requests_on(void **state)
{
    int learner = -1;
    (void)state;
    fixture_up(&f, 6);
    sim_step_until(&f.world, f.world.now + 2000);
    for (int i = 0; i < f.client; i++) {
        struct sim_op *op = fixture_ask(&f, i, DBR_REQUEST_STATUS, "", 1000);
        learner = op->request.node_status->role == DEBROS_ROLE_LEARNER ? i : learner;
        sim_op_free(op);
    }
    assert_true(learner >= 0);
    assert_int_equal(count(DEBROS_ROLE_LEARNER), 1);
    assert_int_equal(
        fixture_status(&f, learner, DBR_REQUEST_EXEC, "INSERT INTO t(id) VALUES(1)"), 0);
    assert_int_equal(fixture_number(&f, learner, "SELECT count(*) FROM t"), 1);
    fixture_down(&f);
}

static int member_with(enum debros_role role)
{
    int found = -1;
    for (int i = 0; i < f.client; i++) {
        struct sim_op *op = fixture_ask(&f, i, DBR_REQUEST_STATUS, "", 1000);
        found = op->request.node_status->role == role ? i : found;
        sim_op_free(op);
    }
    assert_true(found >= 0);
    return found;
}

/* The client reaches only a learner, and that only a standby which runs `agent` and is no
 * relay. */
static int write_through(const char *agent)
{
    fixture_up(&f, 6);
    int standby = member_with(DEBROS_ROLE_STANDBY);
    int learner = member_with(DEBROS_ROLE_LEARNER);
    struct dbr_swarm *swarm = f.world.nodes[learner].core->swarm;
    f.world.nodes[standby].agent = agent;
    sim_start_node(&f.world, standby);
    f.world.nodes[standby].core->swarm->relays = false;
    sim_step_until(&f.world, f.world.now + 2000);
    for (int i = 0; i < f.client; i++) {
        f.world.blocked[f.client][i] = i != learner;
        if (i != standby && i != learner) {
            f.world.blocked[learner][i] = f.world.blocked[i][learner] = true;
            dbr_swarm_disconnect(swarm, &f.world.nodes[i].id, f.world.now);
        }
    }
    sim_drain(&f.world, learner);
    f.world.nodes[f.client].n_members = 1;
    f.world.nodes[f.client].members[0] = f.world.nodes[learner].addr;
    sim_start_node(&f.world, f.client);
    sim_step_until(&f.world, f.world.now + 1500);
    int status =
        fixture_status(&f, f.client, DBR_REQUEST_EXEC, "INSERT INTO t(id) VALUES(1)");
    assert_false(dbr_swarm_is_connected(swarm, &f.world.nodes[fixture_leader(&f)].id));
    fixture_down(&f);
    return status;
}

static void no_request_goes_to_a_member_that_would_lose_the_caller(void **state)
{
    (void)state;
    assert_int_equal(write_through(NULL), 0);
    assert_int_not_equal(write_through("debros/0.4.0"), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_learner_sends_requests_on),
        cmocka_unit_test(no_request_goes_to_a_member_that_would_lose_the_caller),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
