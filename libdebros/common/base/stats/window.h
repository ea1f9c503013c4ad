/* Statistics of the last minute: the maximum and percentiles. There are six slots of ten
 * seconds, each with a histogram that has eight steps for each power of two. So a
 * percentile is at most one eighth too high, and never too low. The memory is fixed; it
 * needs no clock and no heap. */
#ifndef DBR_BASE_STATS_WINDOW_H
#define DBR_BASE_STATS_WINDOW_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/clock.h"

#define DBR_WINDOW_SLOTS   6u
#define DBR_WINDOW_SLOT_MS 10000u
#define DBR_WINDOW_STEPS   248u /* the last one also counts all values above 2^33 */

struct dbr_window_slot {
    uint64_t number; /* number of the ten seconds since time 0, plus one; 0: empty */
    uint64_t count;
    uint64_t max;
    uint32_t steps[DBR_WINDOW_STEPS];
};

/* Zeroed: empty. */
struct dbr_window {
    struct dbr_window_slot slots[DBR_WINDOW_SLOTS];
};

void dbr_window_add(struct dbr_window *window, uint64_t value, dbr_time now);
/* 0 if there are no values. */
uint64_t dbr_window_max(const struct dbr_window *window, dbr_time now);
uint64_t dbr_window_count(const struct dbr_window *window, dbr_time now);
/* The value that `percent` (1 to 100) percent of the values do not exceed. */
uint64_t dbr_window_percentile(const struct dbr_window *window, unsigned percent,
                               dbr_time now);

#endif
