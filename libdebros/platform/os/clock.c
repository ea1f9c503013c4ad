#include "os/clock.h"

#include <uv.h>

uint64_t dbr_clock_now_us(void)
{
    return uv_hrtime() / 1000;
}

uint64_t dbr_clock_after_ms(uint32_t ms)
{
    return dbr_clock_now_us() + (uint64_t)ms * 1000;
}

uint64_t dbr_clock_wait_us(uint64_t until_us)
{
    uint64_t now = dbr_clock_now_us();
    uint64_t left = until_us > now ? until_us - now : 0;
    return left < DBR_CLOCK_WAIT_MAX_US ? left : DBR_CLOCK_WAIT_MAX_US;
}
