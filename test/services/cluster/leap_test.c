#include "cluster/recovery/leap.h"

#include "test.h"

#define NOW_MS  INT64_C(1800000000000)
#define YEAR_MS INT64_C(31536000000)

/* As all released programs make it of a version. */
static uint64_t lock_number(uint64_t index)
{
    return index << 16;
}

static void assert_above(uint64_t index, uint64_t before)
{
    assert_true(index > before);
    assert_true(lock_number(index) > lock_number(before));
    assert_true(index < UINT64_C(1) << 53);
}

static void numbers_rise_with_the_years_and_fit_into_signed_integers(void **state)
{
    (void)state;
    uint64_t last = UINT64_C(10000000000);
    for (int64_t ms = NOW_MS; ms < DBR_LEAP_LAST_MS; ms += YEAR_MS) {
        uint64_t index = dbr_leap_index(0, 0, ms);
        assert_above(index, last);
        last = index + 50 * YEAR_MS; /* 50,000 entries in each second */
        assert_true(lock_number(last) <= INT64_MAX);
    }
    assert_true(lock_number(dbr_leap_index(0, 0, INT64_MAX)) <= INT64_MAX);
}

static void a_clock_that_is_behind_skips_a_million_of_what_is_known(void **state)
{
    (void)state;
    uint64_t high = dbr_recovery_index_at(NOW_MS);
    assert_above(dbr_leap_index(5000000, 0, -1), 6000000);
    assert_above(dbr_leap_index(high, 0, NOW_MS - YEAR_MS), high + 1000000);
    assert_above(dbr_leap_index(0, high, 0), high + 1000000);
}

static void a_successor_of_0_9_keeps_its_high_lock_numbers(void **state)
{
    (void)state;
    uint64_t last = (uint64_t)NOW_MS / 1000 << 20;
    assert_false(dbr_leap_numbers_rise(last, dbr_recovery_index_at(NOW_MS)));
    for (int64_t ms = NOW_MS; ms < NOW_MS + 20 * YEAR_MS; ms += YEAR_MS) {
        uint64_t index = dbr_leap_index(last, dbr_recovery_index_at(ms), ms);
        assert_above(index, last + 1000000);
        last = index;
    }
}

static void one_leap_catches_up_with_group_0_on_each_scale(void **state)
{
    (void)state;
    const uint64_t logs[] = {100, (NOW_MS / 1000 - 5) * DBR_RECOVERY_LEAP,
                             dbr_recovery_index_at(NOW_MS - 1)};
    uint64_t home = dbr_recovery_index_at(NOW_MS);
    for (size_t i = 0; i < sizeof(logs) / sizeof(*logs); i++) {
        assert_false(dbr_leap_is_behind(logs[i], 0));
        assert_true(dbr_leap_is_behind(logs[i], home));
        assert_false(dbr_leap_is_behind(dbr_leap_index(logs[i], home, NOW_MS), home));
    }
}

static void the_last_write_bounds_the_clock(void **state)
{
    (void)state;
    assert_int_equal(dbr_leap_time(NOW_MS - 3600000, NOW_MS), NOW_MS);
    assert_int_equal(dbr_leap_time(1000, NOW_MS), NOW_MS);
    assert_int_equal(dbr_leap_time(NOW_MS, 0), NOW_MS);
    assert_int_equal(dbr_leap_time(NOW_MS, NOW_MS + YEAR_MS / 12), NOW_MS);
    assert_int_equal(dbr_leap_time(NOW_MS + 2 * YEAR_MS, NOW_MS), NOW_MS + 2 * YEAR_MS);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_last_write_bounds_the_clock),
        cmocka_unit_test(numbers_rise_with_the_years_and_fit_into_signed_integers),
        cmocka_unit_test(a_clock_that_is_behind_skips_a_million_of_what_is_known),
        cmocka_unit_test(a_successor_of_0_9_keeps_its_high_lock_numbers),
        cmocka_unit_test(one_leap_catches_up_with_group_0_on_each_scale),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
