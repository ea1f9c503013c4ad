#include <time.h>

#include "driver/loop.h"
#include "test.h"

static void both_units_show_one_clock(void **state)
{
    (void)state;
    dbr_time before = dbr_loop_now();
    dbr_time now = dbr_loop_now_us() / 1000;
    assert_in_range(now, before, dbr_loop_now());
}

static void the_wall_clock_is_unix_time(void **state)
{
    (void)state;
    int64_t before = (int64_t)time(NULL);
    int64_t now = dbr_loop_wall_ms() / 1000;
    assert_in_range(now, before - 1, (int64_t)time(NULL) + 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(both_units_show_one_clock),
        cmocka_unit_test(the_wall_clock_is_unix_time),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
