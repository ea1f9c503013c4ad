/* Counts durations in fixed buckets from 50 us to 60 s. Each count only grows, as in a
 * histogram of Prometheus. */
#ifndef DBR_BASE_STATS_HISTOGRAM_H
#define DBR_BASE_STATS_HISTOGRAM_H

#include <stddef.h>
#include <stdint.h>

#include "base/clock.h"

#define DBR_HISTOGRAM_BUCKETS 20U

/* The longest duration of each bucket. The last one is UINT64_MAX. */
extern const uint64_t dbr_histogram_bounds_us[DBR_HISTOGRAM_BUCKETS];

/* Zeroed: empty. */
struct dbr_histogram {
    uint64_t sum_us;
    uint64_t counts[DBR_HISTOGRAM_BUCKETS]; /* each duration is in one bucket only */
};

void dbr_histogram_add(struct dbr_histogram *histogram, uint64_t duration_us);
void dbr_histogram_merge(struct dbr_histogram *to, const struct dbr_histogram *from);

/* `now` in microseconds. The owner of a machine may keep the same time more exactly in
 * `*now_us`; `now_us` can be NULL. */
static inline uint64_t dbr_time_us(const uint64_t *now_us, dbr_time now)
{
    return now_us != NULL && *now_us > now * 1000 ? *now_us : now * 1000;
}

static inline uint64_t dbr_time_since_us(uint64_t began_us, const uint64_t *now_us,
                                         dbr_time now)
{
    uint64_t us = dbr_time_us(now_us, now);
    return us > began_us ? us - began_us : 0;
}

#endif
