#include "test.h"

#include "base/schedule.h"

#define TASKS 37

struct rig {
    struct dbr_schedule schedule;
    struct dbr_task tasks[TASKS];
    struct dbr_task *heap[TASKS];
};

/* All tasks sleep, without a deadline. The last one is a timer. */
static void rig_init(struct rig *rig)
{
    dbr_schedule_init(&rig->schedule, rig->heap, TASKS);
    assert_true(dbr_schedule_deadline(&rig->schedule) == DBR_TIME_NEVER);
    for (size_t i = 0; i < TASKS; i++) {
        bool is_timer = i == TASKS - 1;
        dbr_schedule_add(&rig->schedule, &rig->tasks[i], is_timer);
        assert_ptr_equal(dbr_schedule_take_ready(&rig->schedule),
                         is_timer ? NULL : &rig->tasks[i]);
        assert_ptr_equal(dbr_schedule_untimed(&rig->schedule), &rig->tasks[i]);
        dbr_task_set_deadline(&rig->tasks[i], DBR_TIME_NEVER);
    }
}

static void a_task_is_ready_once_in_the_order_of_waking(void **state)
{
    struct rig rig;
    (void)state;
    rig_init(&rig);
    dbr_task_wake(&rig.tasks[5]);
    dbr_task_wake(&rig.tasks[TASKS - 1]);
    dbr_task_wake(&rig.tasks[2]);
    dbr_task_wake(&rig.tasks[5]);
    assert_int_equal(rig.schedule.n_ready, 2);
    assert_ptr_equal(dbr_schedule_take_ready(&rig.schedule), &rig.tasks[5]);
    dbr_task_wake(&rig.tasks[5]); /* during its visit */
    assert_ptr_equal(dbr_schedule_take_ready(&rig.schedule), &rig.tasks[2]);
    assert_ptr_equal(dbr_schedule_take_ready(&rig.schedule), &rig.tasks[5]);
    assert_null(dbr_schedule_take_ready(&rig.schedule));
}

static void a_visit_needs_a_new_deadline(void **state)
{
    struct rig rig;
    (void)state;
    rig_init(&rig);
    dbr_task_wake(&rig.tasks[3]);
    dbr_task_set_deadline(&rig.tasks[3], 100);
    assert_null(dbr_schedule_untimed(&rig.schedule));
    assert_ptr_equal(dbr_schedule_take_ready(&rig.schedule), &rig.tasks[3]);
    assert_ptr_equal(dbr_schedule_untimed(&rig.schedule), &rig.tasks[3]);
}

static void a_due_task_is_woken_once(void **state)
{
    struct rig rig;
    (void)state;
    rig_init(&rig);
    dbr_task_set_deadline(&rig.tasks[9], 200);
    dbr_task_set_deadline(&rig.tasks[4], 100);
    assert_null(dbr_schedule_take_due(&rig.schedule, 99));
    assert_ptr_equal(dbr_schedule_take_due(&rig.schedule, 100), &rig.tasks[4]);
    assert_null(dbr_schedule_take_due(&rig.schedule, 199));
    assert_ptr_equal(dbr_schedule_untimed(&rig.schedule), &rig.tasks[4]);
    assert_ptr_equal(dbr_schedule_take_ready(&rig.schedule), &rig.tasks[4]);
}

static void the_heap_has_the_earliest_deadline(void **state)
{
    struct rig rig;
    uint64_t x = 1;
    (void)state;
    rig_init(&rig);
    for (int round = 0; round < 5000; round++) {
        x = x * 6364136223846793005U + 1442695040888963407U;
        dbr_time at = (x >> 20) % 8 == 0 ? DBR_TIME_NEVER : (x >> 50) % 500;
        dbr_task_set_deadline(&rig.tasks[(x >> 33) % TASKS], at);
        dbr_time earliest = DBR_TIME_NEVER;
        for (size_t i = 0; i < TASKS; i++) {
            earliest = dbr_time_min(earliest, rig.tasks[i].deadline);
        }
        assert_true(dbr_schedule_deadline(&rig.schedule) == earliest);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_task_is_ready_once_in_the_order_of_waking),
        cmocka_unit_test(a_visit_needs_a_new_deadline),
        cmocka_unit_test(a_due_task_is_woken_once),
        cmocka_unit_test(the_heap_has_the_earliest_deadline),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
