/* The values that the benchmarks of keys put, and the number of their keys. */
#ifndef DBR_BENCH_KEYS_H
#define DBR_BENCH_KEYS_H

#include "load.h"

#define OFFSETS 65536U

static uint8_t noise[OFFSETS + CLUSTER_VALUE];

static inline void prepare_values(void)
{
    for (size_t i = 0; i < sizeof(noise); i++) {
        noise[i] = (uint8_t)(draw() >> 8);
    }
}

/* A value that stays the same would cost less: the log has only what a put changes. */
static inline debros_bytes new_value(void)
{
    return (debros_bytes){noise + draw() % OFFSETS, CLUSTER_VALUE};
}

static inline uint32_t key_count(void)
{
    const char *text = getenv("KEY_COUNT"); /* NOLINT(concurrency-mt-unsafe) */
    uint32_t n = text == NULL ? 100000 : (uint32_t)strtoul(text, NULL, 10);
    dbr_assert(n > 0);
    return n;
}

#endif
