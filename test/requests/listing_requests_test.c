#include "sim/tenant.h"

static struct fixture f;

static int up(void **state)
{
    (void)state;
    return tenant_up(&f);
}

static int down(void **state)
{
    (void)state;
    fixture_down(&f);
    return 0;
}

/* The number of rows that the client gets, or an error. */
static int rows(enum dbr_request_type type, const char *ns, const char *subject)
{
    struct sim_op *op = tenant_op(&f, f.client, type, ns);
    op->request.subject = subject;
    int status = sim_test_run(&f.world, op, 10000);
    int n = status != 0 ? status : (int)op->request.sql->results->n_rows;
    sim_op_free(op);
    return n;
}

static void codes_are_listed_before_and_after_the_first_one(void **state)
{
    (void)state;
    assert_int_equal(rows(DBR_REQUEST_NS_CODES, "*", ""), 0);
    struct sim_op *op = tenant_op(&f, 0, DBR_REQUEST_NS_CODE, "shop");
    op->request.rights = DBR_RIGHT_READ;
    assert_int_equal(tenant_run(&f, op), 0);
    assert_int_equal(rows(DBR_REQUEST_NS_CODES, "*", ""), 1);
    assert_int_equal(rows(DBR_REQUEST_NS_CODES, "default", ""), 0);
    assert_int_equal(rows(DBR_REQUEST_NS_CODES, "_system", ""), DEBROS_EINVAL);
    assert_int_equal(rows(DBR_REQUEST_NS_GRANTS, "", "ann"), DEBROS_EINVAL);
}

static void a_tenant_does_not_see_what_others_have_dropped(void **state)
{
    (void)state;
    assert_int_equal(tenant_drop(&f, 0, "shop", DBR_DROP_KEEP), 0);
    assert_int_equal(rows(DBR_REQUEST_NS_LIST_DROPPED, "", ""), 1);
    tenant_become(&f, "default", "admin");
    assert_int_equal(rows(DBR_REQUEST_NS_LIST_DROPPED, "", ""), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(codes_are_listed_before_and_after_the_first_one,
                                        up, down),
        cmocka_unit_test_setup_teardown(a_tenant_does_not_see_what_others_have_dropped,
                                        up, down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
