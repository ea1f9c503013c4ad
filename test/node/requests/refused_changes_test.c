/* A request of several steps loses its majority at each moment. If its error says that
 * nothing has happened, the namespace is as it was. */
#include "requests/partitioned.h"
#include "sample.h"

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

/* Each request at node 0 ends meanwhile. */
static void crash_the_others(void)
{
    for (int i = 1; i < f.client; i++) {
        sim_crash_node(&f.world, i, false);
    }
    tenant_wait(&f, 4000);
}

static void start_the_others(void)
{
    for (int i = 1; i < f.client; i++) {
        sim_start_node(&f.world, i);
    }
    tenant_wait(&f, 5000);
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
    crash_the_others();
    assert_true(op->done);
    enum sim_outcome outcome = sim_outcome_of(&op->request);
    assert_true(!was_done || outcome == SIM_ACKED);
    start_the_others();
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
            ms += 8 * test_stride(13);
            assert_true(ms < MOMENTS_MAX);
        }
    }
}

static struct sim_op *begin_move(void)
{
    assert_int_equal(shop_up(NULL), 0);
    struct sim_op *op = tenant_op(&f, 0, DBR_REQUEST_NS_MOVE, "shop");
    op->request.subject = "shop";
    return begin(op, 3000);
}

/* Each run takes the same course, so the first one tells when the last steps are. */
static void a_move_that_has_switched_is_not_refused(void **state)
{
    (void)state;
    uint32_t end = 0;
    struct sim_op *op = begin_move();
    for (; !op->done; end++) {
        tenant_wait(&f, 1);
    }
    kv_wait_for(op);
    fixture_down(&f);
    for (uint32_t early = 40; early > 0; early -= test_is_brief() ? 20 : 1) {
        op = begin_move();
        tenant_wait(&f, end - early);
        assert_false(op->done);
        crash_the_others();
        assert_true(op->done);
        assert_int_not_equal(sim_outcome_of(&op->request), SIM_REFUSED);
        sim_op_free(op);
        fixture_down(&f);
    }
}

#define KEYS 24

static struct sim_op *read_only_op(bool value)
{
    struct sim_op *op = tenant_op(&f, 0, DBR_REQUEST_NS_SET, "kv");
    op->request.subject = "read_only";
    op->request.number = value;
    return op;
}

/* Of the second round. The first one only asks for the keys. */
static void wait_for_first_answer(const struct sim_op *op)
{
    const struct dbr_core *core = f.world.nodes[0].core;
    for (size_t most = 0; !op->done && core->n_fanned_out >= most;) {
        bool writes = op->request.reason == DEBROS_REASON_OUTCOME_UNKNOWN;
        most = writes ? core->n_fanned_out : 0;
        assert_true(sim_step(&f.world, op->request.deadline + 1000));
    }
}

/* The groups learn at different moments that the namespace is read-only. */
static enum sim_outcome clear_after_the_setting(uint32_t ms)
{
    kv_fill(0, KEYS, "v");
    struct sim_op *set = begin(read_only_op(true), 3000);
    tenant_wait(&f, ms);
    struct sim_op *op = begin(keys_clear(kv_op(0, DBR_REQUEST_EXEC), "k/", KEYS), 3000);
    wait_for_first_answer(op);
    crash_the_others();
    assert_true(op->done && set->done);
    start_the_others();
    enum sim_outcome outcome = sim_outcome_of(&op->request);
    int left = kv_count(0);
    if (outcome != SIM_UNKNOWN && left != (outcome == SIM_REFUSED ? KEYS : 0)) {
        fail_msg("%d keys are left after %u ms: %s: %s", left, ms,
                 debros_err_name(op->request.status), op->request.detail);
    }
    sim_op_free(op);
    sim_op_free(set);
    assert_int_equal(tenant_run(&f, read_only_op(false)), 0);
    return outcome;
}

static void a_refused_clear_has_deleted_in_no_partition(void **state)
{
    (void)state;
    int n[SIM_LOST + 1] = {0};
    for (uint32_t i = 0; i < 100; i += test_stride(8)) {
        n[clear_after_the_setting(i % 25)]++;
    }
    assert_true(test_is_brief() || (n[SIM_REFUSED] > 0 && n[SIM_UNKNOWN] > 0));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_refused_change_has_not_happened),
        cmocka_unit_test(a_move_that_has_switched_is_not_refused),
        TEST_SOAK(KV_TEST(a_refused_clear_has_deleted_in_no_partition)),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
