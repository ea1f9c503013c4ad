#include "transfer/window.h"

#include "test.h"

#define CHUNK 1000

/* A link of `rate` bytes a millisecond, for `ms`. */
static uint64_t after(struct dbr_transfer_window *window, dbr_time *now, uint64_t rate,
                      uint32_t ms)
{
    for (dbr_time end = *now + ms; *now < end; *now += CHUNK / rate) {
        dbr_transfer_window_add(window, CHUNK, *now);
    }
    return window->bytes;
}

static void it_is_twice_the_bytes_of_the_shortest_round_trip(void **state)
{
    struct dbr_transfer_window window = {0};
    dbr_time now = 1000;
    (void)state;
    assert_int_equal(after(&window, &now, 100, 1000), 0);
    dbr_transfer_window_rtt(&window, 0);
    dbr_transfer_window_rtt(&window, 200);
    dbr_transfer_window_rtt(&window, 900);
    assert_int_equal(after(&window, &now, 100, 1000), 2 * 100 * 200);
    assert_int_equal(after(&window, &now, 500, 1000), 2 * 500 * 200);
    assert_int_equal(after(&window, &now, 10, 1000), 2 * 10 * 200);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(it_is_twice_the_bytes_of_the_shortest_round_trip),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
