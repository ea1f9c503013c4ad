#include "conn/stack_internal.h"
#include "test.h"

static void the_first_error_stays(void **state)
{
    (void)state;
    struct dbr_stack stack = {0};
    assert_int_equal(dbr_stack_fail(&stack, DEBROS_EPROTO, "first"), DEBROS_EPROTO);
    assert_int_equal(dbr_stack_fail(&stack, DEBROS_ENOMEM, "second"), DEBROS_EPROTO);
    assert_string_equal(stack.reason, "first");
}

static void bytes_of_an_event_stay_until_they_are_released(void **state)
{
    (void)state;
    static const uint8_t more[100000];
    struct dbr_stack stack = {0};
    dbr_list_init(&stack.retired);
    assert_int_equal(dbr_stack_add_input(&stack, dbr_bytes_str("abc")), 0);
    stack.negotiator.current.data = dbr_bytes(stack.in.data, 3);
    assert_int_equal(dbr_stack_add_input(&stack, dbr_bytes(more, sizeof(more))), 0);
    assert_memory_equal(stack.negotiator.current.data.data, "abc", 3);
    assert_memory_equal(stack.in.data, "abc", 3);
    assert_int_equal(stack.in.len, 3 + sizeof(more));

    dbr_buf_consume(&stack.in, stack.in.len);
    dbr_stack_release_input(&stack);
    assert_int_equal(stack.in.cap, 0);
}

static void events_that_nobody_reads_have_a_limit(void **state)
{
    (void)state;
    static const uint8_t more[1u << 20];
    struct dbr_stack stack = {0};
    int err = 0;
    dbr_list_init(&stack.retired);
    stack.negotiator.current.data = dbr_bytes(more, 1);
    for (int i = 0; i < 8 && err == 0; i++) {
        err = dbr_stack_add_input(&stack, dbr_bytes(more, sizeof(more)));
    }
    assert_int_equal(err, DEBROS_ELIMIT);
    dbr_stack_release_input(&stack);
    dbr_buf_finish(&stack.in);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_first_error_stays),
        cmocka_unit_test(bytes_of_an_event_stay_until_they_are_released),
        cmocka_unit_test(events_that_nobody_reads_have_a_limit),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
