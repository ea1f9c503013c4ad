/* What the whole process uses. os/process.h measures it. */
#ifndef DBR_BASE_STATS_PROCESS_USAGE_H
#define DBR_BASE_STATS_PROCESS_USAGE_H

#include <stdint.h>

/* UINT64_MAX: the system does not tell. */
struct dbr_process_usage {
    uint64_t cpu_us;
    uint64_t start_us; /* Unix time */
    uint64_t resident_bytes;
    uint64_t virtual_bytes;
    uint64_t open_fds;
    uint64_t max_fds;
    uint64_t threads;
};

#endif
