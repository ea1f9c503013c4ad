#include "applier.h"
#include "base/deadline.h"
#include "sample.h"
#include "sim/tenant.h"

static struct fixture f;

/* How a write ends within two seconds. */
static int write_at(int node, int *reason)
{
    struct sim_op *op =
        fixture_ask(&f, node, DBR_REQUEST_EXEC, "INSERT INTO t(id) VALUES(1)", 2000);
    int status = op->request.status;
    *reason = op->request.reason;
    sim_op_free(op);
    return status;
}

static void a_write_that_may_still_happen_says_so(void **state)
{
    int reason;
    (void)state;
    fixture_up(&f, 3);
    int leader = fixture_leader(&f);
    f.world.group[leader] = 1; /* alone */
    assert_int_equal(write_at(leader, &reason), DEBROS_ETIMEDOUT);
    assert_int_equal(reason, DEBROS_REASON_NO_MAJORITY);
    fixture_down(&f);
}

/* Not the address at which nobody listens. */
static void one_of_two_voters_is_no_majority(void **state)
{
    (void)state;
    fixture_up(&f, 2);
    int stopped = (fixture_leader(&f) + 1) % 2;
    sim_crash_node(&f.world, stopped, false);
    sim_step_until(&f.world, f.world.now + 5000);
    static const enum dbr_request_type types[] = {
        DBR_REQUEST_EXEC, DBR_REQUEST_QUERY, DBR_REQUEST_NS_CREATE, DBR_REQUEST_NS_LIST};
    static const char *const texts[] = {"INSERT INTO t(id) VALUES(1)", "SELECT 1", "one",
                                        ""};
    for (size_t i = 0; i < 2 * DBR_COUNT(types); i++) {
        int node = i < DBR_COUNT(types) ? f.client : 1 - stopped;
        struct sim_op *op = fixture_ask(&f, node, types[i % DBR_COUNT(types)],
                                        texts[i % DBR_COUNT(types)], 3000);
        const char *why = op->request.detail;
        if (op->request.reason != DEBROS_REASON_NO_MAJORITY ||
            strstr(why, "1 of 2 voters can be reached, and 2 are needed") == NULL ||
            strstr(why, "refused") != NULL) {
            fail_msg("%zu: %s: %s", i, debros_err_name(op->request.status), why);
        }
        sim_op_free(op);
    }
    fixture_down(&f);
}

static void a_member_without_a_leader_says_so(void **state)
{
    int reason;
    (void)state;
    fixture_up(&f, 3);
    int follower = (fixture_leader(&f) + 1) % 3;
    f.world.group[follower] = 1;
    sim_step_until(&f.world, f.world.now + 15000);
    assert_int_equal(write_at(follower, &reason), DEBROS_EQUORUM);
    assert_int_equal(reason, DEBROS_REASON_NO_MAJORITY);
    fixture_down(&f);
}

/* The node thread was late. That says nothing about leaders or connections. */
static void a_request_that_has_not_started_blames_no_member(void **state)
{
    (void)state;
    fixture_up(&f, 3);
    int reason;
    assert_int_equal(write_at(f.client, &reason), 0);
    for (int i = 0; i < 8; i++) {
        int node = i / 2 < 3 ? i / 2 : f.client;
        enum dbr_request_type type = i % 2 == 0 ? DBR_REQUEST_EXEC : DBR_REQUEST_QUERY;
        struct sim_op *op = sim_test_op(&f.world, node, type);
        op->statements[0].sql = i % 2 == 0 ? "DELETE FROM t" : "SELECT 1";
        op->request.deadline = f.world.now + 1;
        dbr_list_push_back(&f.world.nodes[node].ops, &op->link);
        dbr_core_request(f.world.nodes[node].core, &op->request, f.world.now);
        dbr_core_expire(f.world.nodes[node].core, ++f.world.now);
        sim_drain(&f.world, node);
        assert_int_equal(applier_end(&f, op), DEBROS_ETIMEDOUT);
    }
    fixture_down(&f);
}

static void a_long_timeout_never_becomes_a_short_one_or_none(void **state)
{
    (void)state;
    assert_int_equal(dbr_deadline_left(DBR_TIME_NEVER, 5), DEBROS_NO_DEADLINE);
    assert_int_equal(dbr_deadline_left(5, 6), 1);
    for (dbr_time now = 0; now < 3; now++) {
        assert_int_equal(dbr_deadline_left(UINT32_MAX, now), DEBROS_NO_DEADLINE - 1);
    }
}

/* A member acts for the key of the client. */
static struct sim_op *begin_without_deadline(int node, enum dbr_request_type type)
{
    struct sim_op *op = sim_test_op(&f.world, node, type);
    op->statements[0].sql =
        type == DBR_REQUEST_EXEC ? "INSERT INTO t(id) VALUES(1)" : "SELECT 1";
    op->request.deadline = DBR_TIME_NEVER;
    op->request.as = node != f.client ? f.world.nodes[f.client].id : op->request.as;
    dbr_list_push_back(&f.world.nodes[node].ops, &op->link);
    dbr_core_request(f.world.nodes[node].core, &op->request, f.world.now);
    return op;
}

static void without_a_deadline_a_write_waits_for_its_leader(void **state)
{
    (void)state;
    fixture_up(&f, 1);
    sim_step_until(&f.world, f.world.now + 1000);
    struct sim_op *first = applier_begin(&f, 0, "INSERT INTO t(id) VALUES(2)", 1000000);
    struct dbr_apply_job *job = applier_take_job(&f, 0);
    struct sim_op *op = begin_without_deadline(f.client, DBR_REQUEST_EXEC);
    sim_drain(&f.world, f.client);
    sim_step_until(&f.world, f.world.now + 700000);
    assert_false(op->done);
    dbr_store_apply(f.world.nodes[0].store, job);
    applier_give_back(&f, 0, job);
    assert_int_equal(applier_end(&f, first), 0);
    assert_int_equal(applier_end(&f, op), 0);
    fixture_down(&f);
}

/* The client reaches a member without a majority, or none. */
static void without_a_leader_it_ends_in_the_usual_time(void **state)
{
    (void)state;
    for (int stopped = 2; stopped <= 3; stopped++) {
        fixture_up(&f, 3);
        int leader = fixture_leader(&f);
        for (int i = 1; i <= stopped; i++) {
            sim_crash_node(&f.world, (leader + i) % 3, false);
        }
        struct sim_op *op = begin_without_deadline(f.client, DBR_REQUEST_EXEC);
        sim_drain(&f.world, f.client);
        sim_step_until(&f.world, f.world.now + 25000);
        assert_false(op->done);
        assert_int_not_equal(applier_end(&f, op), 0);
        fixture_down(&f);
    }
}

/* Members give them a deadline of their own. Of six, the last one has no replica. */
static void that_also_holds_for_reads_and_for_tenants(void **state)
{
    (void)state;
    for (int i = 0; i < 4; i++) {
        int members = i < 2 ? 3 : 6;
        enum dbr_request_type type = i % 2 == 0 ? DBR_REQUEST_EXEC : DBR_REQUEST_QUERY;
        fixture_up(&f, members);
        tenant_become(&f, "default", "writer");
        tenant_wait(&f, 5000);
        sim_crash_node(&f.world, 0, false);
        sim_crash_node(&f.world, 1, false);
        struct sim_op *of_client = begin_without_deadline(f.client, type);
        sim_drain(&f.world, f.client);
        struct sim_op *of_member = begin_without_deadline(members - 1, type);
        sim_drain(&f.world, members - 1);
        tenant_wait(&f, 25000);
        assert_false(of_client->done || of_member->done);
        tenant_wait(&f, 60000);
        assert_true(of_client->done && of_member->done);
        assert_int_not_equal(applier_end(&f, of_client), 0);
        assert_int_not_equal(applier_end(&f, of_member), 0);
        fixture_down(&f);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_write_that_may_still_happen_says_so),
        cmocka_unit_test(one_of_two_voters_is_no_majority),
        cmocka_unit_test(a_member_without_a_leader_says_so),
        cmocka_unit_test(a_request_that_has_not_started_blames_no_member),
        cmocka_unit_test(a_long_timeout_never_becomes_a_short_one_or_none),
        cmocka_unit_test(without_a_deadline_a_write_waits_for_its_leader),
        cmocka_unit_test(without_a_leader_it_ends_in_the_usual_time),
        TEST_SOAK(cmocka_unit_test(that_also_holds_for_reads_and_for_tenants)),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
