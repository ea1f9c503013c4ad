/* A request of several steps loses its majority at each moment. If its error says that
 * nothing has happened, the namespace is as it was. */
#include "requests/partitioned.h"

#define MOMENTS_MAX 3000 /* ms */

static const struct form {
    enum dbr_request_type type;
    uint64_t number;
    uint32_t partitions;
} forms[] = {
    {DBR_REQUEST_NS_CREATE, 0, 0},
    {DBR_REQUEST_NS_CREATE_IN, 1, 0},
    {DBR_REQUEST_NS_CREATE_IN, DEBROS_ANY_GROUP, 2},
    {DBR_REQUEST_NS_DROP, DBR_DROP_ERASE, 0},
};

static bool exists(const char *ns)
{
    int status = tenant_sql(&f, 0, DBR_REQUEST_QUERY, ns, "SELECT 1");
    assert_true(status == 0 || status == DEBROS_ENOTFOUND);
    return status == 0;
}

/* True: the request had ended before that moment. */
static bool lose_majority_after(const struct form *form, uint32_t ms)
{
    bool drops = form->type == DBR_REQUEST_NS_DROP;
    assert_int_equal(shop_up(NULL), 0);
    const char *ns = drops ? "shop" : "new";
    struct sim_op *op = tenant_op(&f, 0, form->type, ns);
    op->request.number = form->number;
    op->request.partitions = form->partitions;
    begin(op, 3000);
    tenant_wait(&f, ms);
    bool was_done = op->done;
    for (int i = 1; i < f.client; i++) {
        sim_crash_node(&f.world, i, false);
    }
    tenant_wait(&f, 4000);
    assert_true(op->done);
    enum sim_outcome outcome = sim_outcome_of(&op->request);
    assert_true(!was_done || outcome == SIM_ACKED);
    for (int i = 1; i < f.client; i++) {
        sim_start_node(&f.world, i);
    }
    tenant_wait(&f, 5000);
    if (outcome != SIM_UNKNOWN && (exists(ns) != drops) != (outcome == SIM_ACKED)) {
        fail_msg("form %d after %u ms: %s: %s", (int)(form - forms), ms,
                 debros_err_name(op->request.status), op->request.detail);
    }
    sim_op_free(op);
    fixture_down(&f);
    return was_done;
}

static void a_refused_change_has_not_happened(void **state)
{
    (void)state;
    for (size_t i = 0; i < DBR_COUNT(forms); i++) {
        uint32_t ms = 0;
        while (!lose_majority_after(&forms[i], ms)) {
            ms += 8 * test_stride(7);
            assert_true(ms < MOMENTS_MAX);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_refused_change_has_not_happened),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
