/* Who sees which requests, and at which member. */
#include "base/alloc.h"
#include "core/requests.h"
#include "requests/activity_requests.h"

#include "frame/operations.h"
#include "requests/survey.h"
#include "sessions/tx/transaction.h"
#include "sim/activity.h"

#define GET "SELECT n FROM counter"

static struct fixture f;
static int leader;
static int follower;

static int up(void **state)
{
    (void)state;
    leader = tx_up(&f);
    follower = (leader + 1) % 3;
    return 0;
}

static int down(void **state)
{
    (void)state;
    fixture_down(&f);
    return 0;
}

static size_t count(int node, const char *ns)
{
    return activity_count(&f, node, DBR_REQUEST_ACTIVITY_LIST, ns);
}

static void a_transaction_is_listed_until_it_ends(void **state)
{
    static const unsigned modes[] = {0, DEBROS_TX_DEFERRED, DEBROS_TX_IMMEDIATE};
    (void)state;
    for (unsigned i = 0; i < 3 * DBR_COUNT(modes); i++) {
        tx_begin(&f, f.client, 1, modes[i / 3]);
        assert_true(tx_run(&f, f.client, 1, GET) >= 0);
        uint64_t id = activity_only(&f, follower, DBR_ACTIVITY_IDLE, GET).id;
        if (i % 3 > 0) {
            assert_int_equal(tx_run(&f, f.client, 1, "INSERT INTO t VALUES(1)"), 0);
            assert_int_equal(tx_run(&f, f.client, 1, "DELETE FROM t"), 0);
            tenant_wait(&f, 200);
            assert_true(
                activity_only(&f, leader, DBR_ACTIVITY_IDLE, "DELETE FROM t").id == id);
        }
        if (i % 3 == 1) {
            assert_int_equal(tx_commit(&f, f.client, 1), 0);
        } else {
            tx_rollback(&f, f.client, 1);
        }
        tenant_wait(&f, 200);
        assert_int_equal(count(follower, ""), 0);
    }
}

static void a_forgotten_transaction_is_listed_while_it_holds_something(void **state)
{
    (void)state;
    tx_begin(&f, f.client, 1, DEBROS_TX_DEFERRED);
    tx_begin(&f, f.client, 2, DEBROS_TX_IMMEDIATE);
    assert_int_equal(tx_run(&f, f.client, 1, "SELECT 0"), 0);
    assert_int_equal(tx_run(&f, f.client, 2, GET), 0);
    assert_int_equal(count(leader, ""), 2);
    tenant_wait(&f, DBR_ROWS_KEEP_MS);
    assert_true(activity_only(&f, leader, DBR_ACTIVITY_IDLE, GET).age_ms >=
                DBR_ROWS_KEEP_MS);
}

static void a_tenant_sees_its_own_and_an_admin_its_namespace(void **state)
{
    (void)state;
    tx_begin(&f, follower, 1, DEBROS_TX_DEFERRED);
    assert_int_equal(tx_run(&f, follower, 1, GET), 0);
    uint64_t id = activity_only(&f, leader, DBR_ACTIVITY_IDLE, GET).id;
    assert_int_equal(count(leader, "shop") + count(leader, "default"), 1);
    tenant_become(&f, "default", "admin");
    assert_int_equal(tenant_grant(&f, 0, "shop", "writer"), 0);
    assert_int_equal(count(f.client, "") + count(f.client, "shop"), 0);
    assert_int_equal(activity_cancel(&f, f.client, id), DEBROS_ENOTFOUND);
    tx_begin(&f, f.client, 2, DEBROS_TX_DEFERRED);
    assert_int_equal(tx_run(&f, f.client, 2, "SELECT 0"), 0);
    uint64_t own = activity_only(&f, f.client, DBR_ACTIVITY_IDLE, "SELECT ?").id;
    assert_int_equal(activity_cancel(&f, f.client, own), 0);
    assert_int_equal(tenant_grant(&f, 0, "shop", "admin"), 0);
    tenant_wait(&f, 500);
    assert_int_equal(count(f.client, ""), 1);
    assert_int_equal(activity_cancel(&f, f.client, id), 0);
    assert_int_equal(tx_run(&f, follower, 1, GET), DEBROS_ECANCELED);
    assert_int_equal(dbr_transaction_open_until(f.world.nodes[follower].core, 1), 0);
}

/* The question of a member names a viewer. That of a client must not. */
static void a_client_cannot_ask_in_the_name_of_another(void **state)
{
    (void)state;
    struct dbr_core *core = f.world.nodes[leader].core;
    tenant_become(&f, "shop", "writer");
    tx_begin(&f, follower, 1, DEBROS_TX_DEFERRED);
    assert_int_equal(tx_run(&f, follower, 1, GET), 0);
    struct dbr_activity_call call = {
        .cancel = {.id = activity_only(&f, leader, DBR_ACTIVITY_IDLE, GET).id,
                   .by = {core->self, DBR_CALLER_MEMBER},
                   .caller = f.world.nodes[follower].id}};
    struct dbr_operation *op =
        dbr_operation_create(core, DBR_OPERATION_REQUEST, f.world.now + 5000);
    op->request = dbr_calloc(1, sizeof(*op->request));
    op->request->type = DBR_REQUEST_ACTIVITY_CANCEL;
    op->request->target = "";
    op->request->number = call.cancel.id;
    op->request->activity = &call;
    op->stream = DBR_OPERATION_NO_LISTENER;
    op->caller = (struct dbr_caller){f.world.nodes[f.client].id, DBR_CALLER_TENANT};
    dbr_request_run(core, op, f.world.now);
    sim_drain(&f.world, leader);
    tenant_wait(&f, 500);
    assert_int_equal(call.status, DEBROS_ENOTFOUND);
    assert_int_equal(tx_run(&f, follower, 1, GET), 0);
}

static void lost_members_are_named_and_not_awaited(void **state)
{
    (void)state;
    for (int i = 1; i <= 2; i++) {
        sim_crash_node(&f.world, (follower + i) % 3, true);
    }
    for (int i = 0; i < 2; i++) {
        dbr_time began = f.world.now;
        struct sim_op *op = activity_ask(&f, follower, DBR_REQUEST_ACTIVITY_LIST, "");
        assert_true(f.world.now - began <= (i == 0 ? DBR_SURVEY_MS + 1 : 1));
        assert_non_null(strstr(op->request.detail, "and 1 more are not known"));
        sim_op_free(op);
        tenant_wait(&f, 5000);
    }
}

static void a_full_list_keeps_what_runs(void **state)
{
    (void)state;
    static struct dbr_activity items[DBR_ACTIVITIES_MAX + 3];
    struct dbr_activities list = {items, DBR_COUNT(items), 0};
    for (size_t i = 0; i < list.n; i++) {
        items[i] = (struct dbr_activity){
            .id = i, .state = DBR_ACTIVITY_WAITING, .sql = "", .age_ms = 10 + i};
    }
    items[0].state = DBR_ACTIVITY_RUNNING;
    items[1].id = 0;
    dbr_activities_order_running(&list);
    assert_true(list.n == DBR_ACTIVITIES_MAX && list.n_more == 2);
    const struct dbr_activity *last = &list.items[list.n - 1];
    assert_true(last->state == DBR_ACTIVITY_RUNNING && last->age_ms == 11);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_transaction_is_listed_until_it_ends, up, down),
        cmocka_unit_test_setup_teardown(
            a_forgotten_transaction_is_listed_while_it_holds_something, up, down),
        cmocka_unit_test_setup_teardown(a_tenant_sees_its_own_and_an_admin_its_namespace,
                                        up, down),
        cmocka_unit_test_setup_teardown(a_client_cannot_ask_in_the_name_of_another, up,
                                        down),
        cmocka_unit_test_setup_teardown(lost_members_are_named_and_not_awaited, up, down),
        cmocka_unit_test(a_full_list_keeps_what_runs),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
