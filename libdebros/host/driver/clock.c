/* The clocks of the process. */
#include "driver/loop.h"
#include "os/clock.h"

dbr_time dbr_loop_now(void)
{
    return dbr_clock_now_us() / 1000;
}

uint64_t dbr_loop_now_us(void)
{
    return dbr_clock_now_us();
}

int64_t dbr_loop_wall_ms(void)
{
    return dbr_clock_wall_ms();
}
