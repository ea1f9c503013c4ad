#include "os/wake_pair.h"

#include "os/clock.h"
#include "test.h"

static void a_signal_stays_until_it_is_cleared(void **state)
{
    (void)state;
    struct dbr_wake_pair pair;
    assert_true(dbr_wake_pair_open(&pair));
    for (int round = 0; round < 3; round++) {
        dbr_wake_pair_clear(&pair); /* it does not block */
        assert_false(dbr_wake_pair_is_signaled(&pair));
        dbr_wake_pair_signal(&pair);
        for (int ms = 0; ms < 5000 && !dbr_wake_pair_is_signaled(&pair); ms++) {
            dbr_clock_sleep_us(1000);
        }
        assert_true(dbr_wake_pair_is_signaled(&pair));
    }
    dbr_wake_pair_close(&pair);
}

static void a_child_keeps_the_numbers_but_no_signal(void **state)
{
    (void)state;
#ifdef _WIN32
    skip(); /* it has no fork() */
#endif
    struct dbr_wake_pair pair;
    assert_true(dbr_wake_pair_open(&pair));
    const struct dbr_wake_pair numbers = pair;
    dbr_wake_pair_signal(&pair);
    assert_true(dbr_wake_pair_renew(&pair));
    assert_false(dbr_wake_pair_is_signaled(&numbers));
    dbr_wake_pair_signal(&numbers);
    assert_true(dbr_wake_pair_is_signaled(&numbers));
    dbr_wake_pair_silence(&pair);
    assert_int_equal(pair.reader, numbers.reader);
    assert_false(dbr_wake_pair_is_signaled(&pair));
    dbr_wake_pair_close(&pair);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_signal_stays_until_it_is_cleared),
        cmocka_unit_test(a_child_keeps_the_numbers_but_no_signal),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
