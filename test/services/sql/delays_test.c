#include "sql/write/delays.h"

#include "test.h"

static void add(struct dbr_delays *delays, uint64_t deadline, uint64_t ms)
{
    struct dbr_delays write = {0};
    dbr_delays_note(&write, deadline);
    dbr_delays_add(delays, &write, ms);
}

static void a_slow_write_delays_only_the_keys_near_its_own(void **state)
{
    (void)state;
    struct dbr_delays delays = {0};
    struct dbr_delays write = {0};
    dbr_delays_add(&delays, &write, 60000); /* it has no keys */
    add(&delays, 500, 20);
    dbr_delays_note(&write, 10000);
    dbr_delays_note(&write, 9000000);
    dbr_delays_add(&delays, &write, 4000);
    static const uint64_t ends[][2] = {{9000, 9020},   {10000, 14000},
                                       {12000, 14000}, {15000, 15020},
                                       {50000, 50020}, {9000000, 9004000}};
    for (size_t i = 0; i < DBR_COUNT(ends); i++) {
        assert_int_equal(dbr_delays_end_of(&delays, ends[i][0]), ends[i][1]);
    }
    assert_int_equal(dbr_delays_expire(&delays, 13999), 9999);
    assert_int_equal(dbr_delays_expire(&delays, 14000), 13980);
    assert_int_equal(delays.n, 1);
}

/* With far more spans than there is room for. */
static void no_key_goes_early_and_each_goes_at_its_end(void **state)
{
    (void)state;
    struct dbr_delays delays = {0};
    for (uint64_t i = 1; i <= 200; i++) {
        add(&delays, i * i * 7919 % 100003 + 1, i * 31 % 2000);
    }
    for (uint64_t i = 1; i <= 200; i++) {
        uint64_t deadline = i * i * 7919 % 100003 + 1;
        uint64_t end = dbr_delays_end_of(&delays, deadline);
        struct dbr_delays later = delays;
        assert_true(end >= deadline + i * 31 % 2000);
        assert_true(dbr_delays_expire(&later, end - 1) < deadline);
        assert_true(dbr_delays_expire(&later, end) >= deadline);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_slow_write_delays_only_the_keys_near_its_own),
        cmocka_unit_test(no_key_goes_early_and_each_goes_at_its_end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
