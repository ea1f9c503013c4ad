/* Requests go to whoever can answer them. */
#include "fixture.h"
#include "frame/frame.h"
#include "sim/groups_cluster.h"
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

struct path {
    int learner;
    int standby;
};

static void lose_voters(struct path path)
{
    for (int i = 0; i < f.client; i++) {
        if (i != path.standby && i != path.learner) {
            f.world.blocked[path.learner][i] = f.world.blocked[i][path.learner] = true;
            dbr_swarm_disconnect(f.world.nodes[path.learner].core->swarm,
                                 &f.world.nodes[i].id, f.world.now);
        }
    }
    sim_drain(&f.world, path.learner);
}

/* A standby runs `agent`, and is no relay. */
static struct path up_with_standby(const char *agent)
{
    fixture_up(&f, 6);
    struct path path = {member_with(DEBROS_ROLE_LEARNER),
                        member_with(DEBROS_ROLE_STANDBY)};
    f.world.nodes[path.standby].agent = agent;
    sim_start_node(&f.world, path.standby);
    f.world.nodes[path.standby].core->swarm->relays = false;
    sim_step_until(&f.world, f.world.now + 2000);
    return path;
}

static void let_client_reach_only(int member)
{
    for (int i = 0; i < f.client; i++) {
        f.world.blocked[f.client][i] = i != member;
    }
    f.world.nodes[f.client].n_members = 1;
    f.world.nodes[f.client].members[0] = f.world.nodes[member].addr;
    sim_start_node(&f.world, f.client);
    sim_step_until(&f.world, f.world.now + 1500);
}

/* The client reaches only a learner, and that only the standby. */
static int write_through(const char *agent)
{
    struct path path = up_with_standby(agent);
    struct dbr_swarm *swarm = f.world.nodes[path.learner].core->swarm;
    lose_voters(path);
    let_client_reach_only(path.learner);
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

/* The learner passes it on, gets no answer, and then has only the old standby. */
static void a_write_that_was_passed_on_is_not_refused(void **state)
{
    (void)state;
    struct path path = up_with_standby("debros/0.4.0");
    let_client_reach_only(path.learner);
    assert_int_equal(fixture_number(&f, f.client, "SELECT count(*) FROM t"), 0);
    int leader = fixture_leader(&f);
    for (int i = 0; i < f.client; i++) {
        f.world.blocked[i][path.learner] = i != path.standby;
    }
    struct sim_op *op = sim_test_op(&f.world, f.client, DBR_REQUEST_EXEC);
    op->statements[0].sql = "INSERT INTO t(id) VALUES(1)";
    sim_op_begin(&f.world, op, 10000);
    sim_step_until(&f.world, f.world.now + 300);
    assert_int_equal(fixture_number(&f, leader, "SELECT count(*) FROM t"), 1);
    assert_false(op->done);
    lose_voters(path);
    sim_step_until(&f.world, f.world.now + 11000);
    assert_true(op->done);
    assert_int_equal(op->request.status, DEBROS_ETIMEDOUT);
    assert_int_equal(op->request.reason, DEBROS_REASON_OUTCOME_UNKNOWN);
    sim_op_free(op);
    fixture_down(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_learner_sends_requests_on),
        cmocka_unit_test(no_request_goes_to_a_member_that_would_lose_the_caller),
        cmocka_unit_test(a_write_that_was_passed_on_is_not_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
