/* Writes that nobody waits for. The test is the applier, so that it decides how long a
 * job takes; test/process/abandon_test.py has the real threads. */
#include "sql/abandon.h"

#include "fixture.h"

#include "core/frame.h"
#include "core/request.h"
#include "applier.h"

#define ENDLESS                                                                          \
    "INSERT INTO t(id) WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n) " \
    "SELECT count(*) FROM n"

static struct fixture f;

static void run_and_give_back(struct dbr_apply_job *job)
{
    dbr_store_apply(f.world.nodes[0].store, job);
    applier_give_back(&f, 0, job);
}

/* One batch: a short write, an endless one that has `timeout_ms`, another short one. */
static struct dbr_apply_job *begin_three(struct sim_op **ops, uint32_t timeout_ms)
{
    fixture_up(&f, 1);
    sim_step_until(&f.world, f.world.now + 1000);
    ops[0] = applier_begin(&f, 0, "INSERT INTO t(id) VALUES(1)", 20000);
    ops[1] = applier_begin(&f, 0, ENDLESS, timeout_ms);
    ops[2] = applier_begin(&f, 0, "INSERT INTO t(id) VALUES(2)", 20000);
    struct dbr_apply_job *job = applier_take_job(&f, 0);
    assert_int_equal(job->n_requests, 3);
    return job;
}

static void only_the_short_ones_happen(struct sim_op **ops, struct dbr_apply_job *job,
                                       int status)
{
    for (size_t i = 0; i < 3; i++) {
        assert_int_equal(atomic_load(&job->requests[i].is_abandoned), i == 1);
    }
    run_and_give_back(job);
    for (size_t i = 0; i < 3; i++) {
        assert_int_equal(applier_end(&f, ops[i]), i == 1 ? status : 0);
    }
    assert_int_equal(fixture_number(&f, 0, "SELECT sum(id) FROM t"), 3);
    fixture_down(&f);
}

static void a_write_ends_at_its_deadline(void **state)
{
    (void)state;
    struct sim_op *ops[3];
    struct dbr_apply_job *job = begin_three(ops, 500);
    sim_step_until(&f.world, f.world.now + 400);
    assert_false(atomic_load(&job->requests[1].is_abandoned));
    sim_step_until(&f.world, f.world.now + 200);
    only_the_short_ones_happen(ops, job, DEBROS_ETIMEDOUT);
}

static void a_canceled_write_ends(void **state)
{
    (void)state;
    struct sim_op *ops[3];
    struct dbr_apply_job *job = begin_three(ops, 20000);
    dbr_core_cancel(f.world.nodes[0].core, &ops[1]->request, f.world.now);
    only_the_short_ones_happen(ops, job, DEBROS_ECANCELED);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_write_ends_at_its_deadline),
        cmocka_unit_test(a_canceled_write_ends),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
