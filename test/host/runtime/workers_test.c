#include "runtime/node.h"
#include "runtime/workers/workers.h"
#include "test.h"

/* A start that failed has made queues and no workers, or none of both, as in a client. */
static void what_nobody_is_going_to_run_is_dropped(void **state)
{
    static debros_node node;
    struct dbr_log_op op = {.type = DBR_LOG_APPEND};
    (void)state;
    dbr_workers_close(&node);
    dbr_workers_init_replica(&node.workers.first, &node, &node.gauges);
    dbr_chain_init(&node.workers.queue[DBR_JOB_BULK],
                   offsetof(struct dbr_bulk_job, next));
    dbr_workers_add(&node, DBR_JOB_LOG, &op); /* the core's */
    dbr_workers_add(&node, DBR_JOB_APPLY, dbr_apply_job_create(DBR_APPLY_CHECKPOINT));
    dbr_workers_add(&node, DBR_JOB_BULK, dbr_bulk_job_create(DBR_BULK_COPY));
    dbr_workers_close(&node);
    for (size_t i = 0; i < DBR_JOB_KINDS; i++) {
        assert_null(node.workers.queue[i].head);
    }
    assert_null(node.workers.first.queue[DBR_JOB_APPLY].head);
    dbr_workers_stop(&node);
}

static void one_long_time_is_not_yet_a_slow_disk(void **state)
{
    (void)state;
    _Atomic uint32_t average = 100;
    uint64_t now = dbr_loop_now_us();
    dbr_workers_measure(&average, now - 1000);
    assert_true(dbr_workers_is_short(&average));
    for (int i = 0; i < 32; i++) {
        dbr_workers_measure(&average, now - 1000);
    }
    assert_false(dbr_workers_is_short(&average));
    dbr_workers_measure(&average, 0); /* years: counts as a second */
    assert_in_range(atomic_load(&average), 100000, 130000);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(what_nobody_is_going_to_run_is_dropped),
        cmocka_unit_test(one_long_time_is_not_yet_a_slow_disk),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
