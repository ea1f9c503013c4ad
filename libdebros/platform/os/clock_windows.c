#include "os/clock.h"

#include <uv.h>

/* libuv reads QueryPerformanceCounter(), which counts standby and hibernation. */
uint64_t dbr_clock_boot_ms(void)
{
    return uv_hrtime() / 1000000;
}

int64_t dbr_clock_wall_ms(void)
{
    uv_timeval64_t now = {0};
    (void)uv_gettimeofday(&now);
    return now.tv_sec * 1000 + now.tv_usec / 1000;
}

void dbr_clock_sleep_us(uint64_t us)
{
    for (uint64_t until = dbr_clock_now_us() + us; us > 0;
         us = dbr_clock_wait_us(until)) {
        uv_sleep((unsigned)((us + 999) / 1000));
    }
}
