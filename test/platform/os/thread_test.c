#include "os/thread.h"

#include "os/internal.h"
#include "test.h"

#define MARGIN (128U << 10)

/* Uses the stack down to `floor`. Returns what dbr_thread_may_run_loop() says there. */
__attribute__((noinline, no_sanitize("address"))) static bool descend(uintptr_t floor)
{
    volatile char block[32U << 10];
    block[0] = 1;
    bool may = (uintptr_t)block > floor ? descend(floor) : dbr_thread_may_run_loop();
    return may && block[0] == 1;
}

static int use_whole_stack(void *data)
{
    (void)data;
    uintptr_t low = dbr_thread_stack().low;
    return (uintptr_t)__builtin_frame_address(0) - low > DBR_THREAD_STACK - MARGIN &&
           dbr_thread_may_run_sql() && !descend(low + MARGIN);
}

static void a_thread_has_the_promised_stack(void **state)
{
    (void)state;
    assert_int_equal(dbr_thread_call(use_whole_stack, NULL, NULL), 1);
}

static void the_stack_of_the_main_thread_is_known(void **state)
{
    (void)state;
    struct dbr_stack stack = dbr_thread_stack();
    assert_true(dbr_thread_may_run_loop());
    if (stack.size <= DBR_THREAD_STACK) { /* it can be unlimited */
        assert_false(descend(stack.low + MARGIN));
    }
}

static void *tell_id_if_small(void *id)
{
    if (dbr_thread_may_run_loop() && !dbr_thread_may_run_sql()) {
        *(uintptr_t *)id = dbr_thread_self();
    }
    dbr_thread_exit();
}

static void a_small_thread_runs_no_sql(void **state)
{
    (void)state;
    struct dbr_thread thread;
    uintptr_t id = 0;
    assert_int_equal(dbr_thread_start_small(&thread, "small", tell_id_if_small, &id), 0);
    dbr_thread_join(thread);
    assert_int_equal(id, thread.id);
    assert_int_not_equal(id, dbr_thread_self());
}

__attribute__((noinline, no_sanitize("address"))) static void *ask_far_below(void *may)
{
    volatile char block[2 * DBR_THREAD_STACK];
    block[0] = 1;
    *(bool *)may = dbr_thread_may_run_loop() && block[0] == 1;
    return NULL;
}

static void only_the_top_of_a_huge_stack_counts(void **state)
{
    (void)state;
    struct dbr_thread thread;
    bool may = true;
    size_t size = (size_t)3 * DBR_THREAD_STACK;
    assert_int_equal(dbr_thread_start_with(&thread, "huge", ask_far_below, &may, size),
                     0);
    dbr_thread_join(thread);
    assert_false(may);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_thread_has_the_promised_stack),
        cmocka_unit_test(the_stack_of_the_main_thread_is_known),
        cmocka_unit_test(a_small_thread_runs_no_sql),
        cmocka_unit_test(only_the_top_of_a_huge_stack_counts),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
