/* The figures that libuv knows on each system. */
#include "os/process.h"

#include <string.h>
#include <uv.h>

static uint64_t to_us(uv_timeval_t time)
{
    return (uint64_t)time.tv_sec * 1000000 + (uint64_t)time.tv_usec;
}

void dbr_process_usage_read(struct dbr_process_usage *out)
{
    uv_rusage_t usage;
    size_t resident = 0;
    memset(out, 0xff, sizeof(*out)); /* nothing is known */
    if (uv_getrusage(&usage) == 0) {
        out->cpu_us = to_us(usage.ru_utime) + to_us(usage.ru_stime);
    }
    if (uv_resident_set_memory(&resident) == 0) {
        out->resident_bytes = resident;
    }
}

int64_t dbr_process_touched_bytes(void)
{
    size_t resident = 0;
    return uv_resident_set_memory(&resident) == 0 ? (int64_t)resident : 0;
}
