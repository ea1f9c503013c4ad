#include "fixture.h"

#include "core/request_kinds.h"
#include "frame/frame.h"
#include "frame/operations.h"
#include "frame/request.h"

static void each_kind_has_a_row_and_no_other_number(void **state)
{
    (void)state;
    for (uint32_t type = 0; type < DBR_REQUEST_KINDS; type++) {
        assert_non_null(dbr_request_kind(type));
    }
    assert_null(dbr_request_kind(DBR_REQUEST_KINDS));
    assert_null(dbr_request_kind(UINT32_MAX));
}

/* A row that says nothing of time: the deadline holds whoever has the request. */
static void what_is_left_running_times_out(void **state)
{
    static struct fixture f;
    (void)state;
    fixture_up(&f, 1);
    struct dbr_core *core = f.world.nodes[0].core;
    for (int type = 0; type < DBR_REQUEST_KINDS; type++) {
        struct sim_op *op = sim_test_op(&f.world, 0, (enum dbr_request_type)type);
        struct dbr_operation *pending =
            dbr_operation_create(core, DBR_OPERATION_REQUEST, f.world.now + 500);
        dbr_list_push_back(&f.world.nodes[0].ops, &op->link);
        pending->request = &op->request;
        pending->state = DBR_OPERATION_RUNNING;
        sim_step_until(&f.world, f.world.now + 1000);
        assert_true(op->done);
        assert_int_equal(op->request.status, DEBROS_ETIMEDOUT);
        sim_op_free(op);
    }
    fixture_down(&f);
}

/* A client's calls as well: it is told at once instead of after its timeout. */
static void a_full_disk_refuses_what_writes(void **state)
{
    static struct fixture f;
    (void)state;
    fixture_up(&f, 1);
    struct dbr_core *core = f.world.nodes[0].core;
    dbr_core_short(core, DEBROS_ENOSPC, f.world.now);
    for (int node = 0; node <= f.client; node++) {
        assert_int_equal(fixture_status(&f, node, DBR_REQUEST_INVITE, ""), DEBROS_ENOSPC);
        assert_int_equal(fixture_status(&f, node, DBR_REQUEST_NS_CREATE, "shop"),
                         DEBROS_ENOSPC);
        assert_int_equal(fixture_status(&f, node, DBR_REQUEST_NS_LIST, ""), 0);
    }
    dbr_core_short(core, 0, f.world.now);
    assert_int_equal(fixture_status(&f, f.client, DBR_REQUEST_INVITE, ""), 0);
    fixture_down(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_kind_has_a_row_and_no_other_number),
        cmocka_unit_test(what_is_left_running_times_out),
        cmocka_unit_test(a_full_disk_refuses_what_writes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
