#include "os/clock.h"

#include <time.h>

#if defined(__linux__)
#define WITH_SUSPEND CLOCK_BOOTTIME
#elif defined(__APPLE__)
#define WITH_SUSPEND CLOCK_MONOTONIC_RAW /* mach_continuous_time() */
#else
#error "Name a clock of this system that runs while the machine is suspended."
#endif

static int64_t read_ms(clockid_t clock)
{
    struct timespec now = {0};
    (void)clock_gettime(clock, &now);
    return (int64_t)now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

uint64_t dbr_clock_boot_ms(void)
{
    return (uint64_t)read_ms(WITH_SUSPEND);
}

int64_t dbr_clock_wall_ms(void)
{
    return read_ms(CLOCK_REALTIME);
}

void dbr_clock_sleep_us(uint64_t us)
{
    for (uint64_t until = dbr_clock_now_us() + us; us > 0;
         us = dbr_clock_wait_us(until)) {
        struct timespec pause = {.tv_sec = (time_t)(us / 1000000),
                                 .tv_nsec = (long)(us % 1000000) * 1000};
        (void)nanosleep(&pause, NULL);
    }
}
