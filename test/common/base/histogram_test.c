#include "base/stats/histogram.h"
#include "test.h"

static void a_bound_belongs_to_its_bucket(void **state)
{
    (void)state;
    struct dbr_histogram h = {0};
    for (size_t i = 0; i + 1 < DBR_HISTOGRAM_BUCKETS; i++) {
        dbr_histogram_add(&h, dbr_histogram_bounds_us[i]);
        dbr_histogram_add(&h, dbr_histogram_bounds_us[i] + 1);
    }
    for (size_t i = 0; i < DBR_HISTOGRAM_BUCKETS; i++) {
        assert_int_equal(h.counts[i], i == 0 || i + 1 == DBR_HISTOGRAM_BUCKETS ? 1 : 2);
    }
    assert_int_equal(dbr_histogram_bounds_us[0], 50);
    assert_int_equal(dbr_histogram_bounds_us[DBR_HISTOGRAM_BUCKETS - 2], 60000000);
}

static void a_merge_adds_counts_and_sums(void **state)
{
    (void)state;
    struct dbr_histogram a = {0};
    struct dbr_histogram b = {0};
    dbr_histogram_add(&a, 7);
    dbr_histogram_add(&b, 0);
    dbr_histogram_add(&b, 70000000);
    dbr_histogram_merge(&a, &b);
    assert_int_equal(a.counts[0], 2);
    assert_int_equal(a.counts[DBR_HISTOGRAM_BUCKETS - 1], 1);
    assert_int_equal(a.sum_us, 70000007);
}

static void the_finer_time_counts_unless_it_is_old(void **state)
{
    (void)state;
    uint64_t now_us = 5250;
    assert_int_equal(dbr_time_us(&now_us, 5), 5250);
    assert_int_equal(dbr_time_us(&now_us, 6), 6000);
    assert_int_equal(dbr_time_us(NULL, 5), 5000);
    assert_int_equal(dbr_time_since_us(5200, &now_us, 5), 50);
    assert_int_equal(dbr_time_since_us(5200, NULL, 5), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_bound_belongs_to_its_bucket),
        cmocka_unit_test(a_merge_adds_counts_and_sums),
        cmocka_unit_test(the_finer_time_counts_unless_it_is_old),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
