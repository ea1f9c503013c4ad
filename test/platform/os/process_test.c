#include "os/process.h"

#include <time.h>

#include "os/clock.h"
#include "test.h"

static void the_clocks_agree(void **state)
{
    (void)state;
    uint64_t begin_us = dbr_clock_now_us();
    uint64_t boot_ms = dbr_clock_boot_ms();
    int64_t unix_s = time(NULL);
    dbr_clock_sleep_us(20000);
    boot_ms = dbr_clock_boot_ms() - boot_ms;
    assert_in_range(boot_ms, 19, (dbr_clock_now_us() - begin_us) / 1000 + 2);
    int64_t wall_s = dbr_clock_wall_ms() / 1000;
    assert_in_range(wall_s, unix_s - 1, time(NULL) + 1);
}

static void touched_memory_is_counted(void **state)
{
    (void)state;
    static volatile char memory[16U << 20];
    struct dbr_process_usage usage;
    int64_t before = dbr_process_touched_bytes();
    for (size_t i = 0; i < sizeof(memory); i += 4096) {
        memory[i] = 1;
    }
    assert_true(dbr_process_touched_bytes() > before);
    dbr_process_usage_read(&usage);
    assert_in_range(usage.resident_bytes, sizeof(memory) / 2, dbr_host_memory());
    assert_true(usage.cpu_us < 60000000);
}

static void the_name_of_the_host_is_cut_to_fit(void **state)
{
    (void)state;
    char whole[256], first[2];
    dbr_host_name(whole, sizeof(whole));
    dbr_host_name(first, sizeof(first));
    assert_int_equal(strlen(first), 1);
    assert_int_equal(first[0], whole[0]);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_clocks_agree),
        cmocka_unit_test(touched_memory_is_counted),
        cmocka_unit_test(the_name_of_the_host_is_cut_to_fit),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
