/* The clocks of the process. */
#include <time.h>
#include <uv.h>

#include "driver/loop.h"

dbr_time dbr_loop_now(void)
{
    return uv_hrtime() / 1000000;
}

uint64_t dbr_loop_now_us(void)
{
    return uv_hrtime() / 1000;
}

dbr_time dbr_loop_boot_ms(void)
{
    struct timespec ts;
    clock_gettime(CLOCK_BOOTTIME, &ts);
    return ((dbr_time)ts.tv_sec * 1000) + ((dbr_time)ts.tv_nsec / 1000000);
}

int64_t dbr_loop_wall_ms(void)
{
    struct timespec ts;
    clock_gettime(CLOCK_REALTIME, &ts);
    return (int64_t)ts.tv_sec * 1000 + ts.tv_nsec / 1000000;
}
