#include "base/stats/histogram.h"

const uint64_t dbr_histogram_bounds_us[DBR_HISTOGRAM_BUCKETS] = {
    50,      100,     250,      500,      1000,     2500,      5000,
    10000,   25000,   50000,    100000,   250000,   500000,    1000000,
    2500000, 5000000, 10000000, 30000000, 60000000, UINT64_MAX};

void dbr_histogram_add(struct dbr_histogram *histogram, uint64_t duration_us)
{
    size_t i = 0;
    while (duration_us > dbr_histogram_bounds_us[i]) {
        i++;
    }
    histogram->counts[i]++;
    histogram->sum_us += duration_us;
}

void dbr_histogram_merge(struct dbr_histogram *to, const struct dbr_histogram *from)
{
    for (size_t i = 0; i < DBR_HISTOGRAM_BUCKETS; i++) {
        to->counts[i] += from->counts[i];
    }
    to->sum_us += from->sum_us;
}
