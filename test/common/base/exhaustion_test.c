#include "base/exhaustion.h"

#include "test.h"

static void what_may_pass_is_told_from_what_is_broken(void **state)
{
    (void)state;
    assert_true(dbr_is_exhaustion(DEBROS_ENOSPC) && dbr_is_exhaustion(DEBROS_ENOMEM) &&
                dbr_is_exhaustion(DEBROS_ELIMIT));
    assert_false(dbr_is_exhaustion(0) || dbr_is_exhaustion(DEBROS_EIO));
    assert_string_equal(dbr_exhaustion_text(DEBROS_ENOMEM), "out of memory");
    assert_non_null(strstr(dbr_exhaustion_text(DEBROS_ELIMIT), "ulimit -n"));
}

static void a_refusal_names_who_and_what(void **state)
{
    (void)state;
    char text[DBR_SHORTAGE_REFUSAL];
    assert_int_equal(dbr_exhaustion_refuse(text, DEBROS_ENOSPC, "the leader"),
                     DEBROS_ENOSPC);
    assert_string_equal(
        text, "the disk of the leader is full: make room, then writes continue");
    assert_int_equal(dbr_exhaustion_refuse(text, DEBROS_ENOMEM, "this node"),
                     DEBROS_ENOMEM);
    assert_string_equal(text, "this node cannot write now: out of memory");
    assert_int_equal(dbr_exhaustion_refuse(text, DEBROS_ELIMIT, "this node"),
                     DEBROS_ENOMEM);
    assert_non_null(strstr(text, "too many open files"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(what_may_pass_is_told_from_what_is_broken),
        cmocka_unit_test(a_refusal_names_who_and_what),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
