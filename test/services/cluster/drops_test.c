#include "tables.h"

#define WEEK ((uint64_t)DBR_UNDROP_S)

static bool is_due(uint64_t agreed_s)
{
    dbr_drops_need_due(&c, "default", agreed_s);
    return run() == 0;
}

static void count(uint64_t agreed_s, uint64_t process, uint64_t monotonic_s)
{
    dbr_drops_count(&c, agreed_s, process, monotonic_s);
    assert_int_equal(run(), 0);
}

static void each_second_counts_once(void **state)
{
    (void)state;
    dbr_tenancy_drop(&c, "default");
    dbr_drops_begin(&c, "default", 0);
    count(0, 1, 5 * WEEK);
    count(0, 1, 6 * WEEK - 10);
    count(0, 1, 5 * WEEK); /* it comes late */
    count(0, 1, 6 * WEEK - 10);
    count(0, 2, 9 * WEEK);
    count(0, 2, 9 * WEEK + 9);
    assert_false(is_due(99 * WEEK));
    count(0, 2, 9 * WEEK + 10);
    assert_true(is_due(0));
}

static void the_drop_of_an_old_version_begins_when_it_is_seen(void **state)
{
    (void)state;
    dbr_tenancy_drop(&c, "default");
    count(5 * WEEK, 1, 0);
    assert_false(is_due(6 * WEEK - 1));
    assert_true(is_due(6 * WEEK));
    sql("UPDATE cluster SET value = 7 WHERE key = 'ns:default:dropped'"); /* once more */
    assert_false(is_due(6 * WEEK));
    count(6 * WEEK, 1, WEEK);
    assert_false(is_due(7 * WEEK - 1));
    assert_true(is_due(7 * WEEK));
}

/* A leader before 0.10.6 stamps a drop by its own clock. */
static void the_agreed_time_corrects_a_wrong_stamp(void **state)
{
    (void)state;
    for (uint64_t weeks = 1; weeks <= 9; weeks += 8) {
        unix_time = (int64_t)(weeks * WEEK);
        dbr_tenancy_drop(&c, "default");
        dbr_drops_begin(&c, "default", 5 * WEEK);
        assert_int_equal(run(), 0);
        assert_false(is_due(6 * WEEK - 1));
        assert_true(is_due(6 * WEEK));
        dbr_tenancy_undrop(&c, "default");
        assert_int_equal(run(), 0);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(each_second_counts_once), TEST(the_agreed_time_corrects_a_wrong_stamp),
        TEST(the_drop_of_an_old_version_begins_when_it_is_seen)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
