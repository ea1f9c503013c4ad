#include "cluster/recovery/leap.h"

#define LOCK_SPAN   (UINT64_C(1) << 48) /* after so many indexes, lock numbers repeat */
#define FIRST_INDEX (8 * LOCK_SPAN)
#define ENTRIES_PER_MS 64
#define DAY_MS         INT64_C(86400000)

/* Successors up to 0.9.1 have leapt to the seconds since 1970, times 2^20. That is below
 * FIRST_INDEX, but has higher lock numbers. So such a log stays on its scale, which ends
 * before they would begin again. */
#define OLD_SCALE_END (7 * LOCK_SPAN - (UINT64_C(1) << 40))

static uint64_t within_the_years(int64_t wall_ms)
{
    int64_t ms = wall_ms < DBR_LEAP_LAST_MS ? wall_ms : DBR_LEAP_LAST_MS;
    return (uint64_t)(ms > DBR_LEAP_FIRST_MS ? ms : DBR_LEAP_FIRST_MS);
}

static uint64_t old_index_at(int64_t wall_ms)
{
    uint64_t index = within_the_years(wall_ms) / 1000 * DBR_RECOVERY_LEAP;
    return index < OLD_SCALE_END ? index : OLD_SCALE_END;
}

int64_t dbr_leap_time(int64_t wall_ms, int64_t written_ms)
{
    int64_t latest_ms = wall_ms < DBR_LEAP_FIRST_MS ? DBR_LEAP_LAST_MS : wall_ms + DAY_MS;
    return written_ms > wall_ms && written_ms <= latest_ms ? written_ms : wall_ms;
}

uint64_t dbr_recovery_index_at(int64_t wall_ms)
{
    return FIRST_INDEX + (within_the_years(wall_ms) - DBR_LEAP_FIRST_MS) * ENTRIES_PER_MS;
}

uint64_t dbr_leap_number(uint64_t index)
{
    uint64_t ms = index > FIRST_INDEX ? (index - FIRST_INDEX) / ENTRIES_PER_MS : 0;
    uint64_t most_ms = DBR_LEAP_LAST_MS - DBR_LEAP_FIRST_MS;
    return DBR_RECOVERY_LEAP + (ms < most_ms ? ms : most_ms) / 1000;
}

bool dbr_leap_is_made(uint64_t index)
{
    return index >= LOCK_SPAN;
}

uint64_t dbr_leap_index(uint64_t last, uint64_t home, int64_t wall_ms)
{
    bool is_old = dbr_leap_is_made(last) && last < FIRST_INDEX;
    uint64_t by_time = is_old ? old_index_at(wall_ms) : dbr_recovery_index_at(wall_ms);
    uint64_t known = last;
    if (!is_old) {
        uint64_t own = FIRST_INDEX + last % LOCK_SPAN;
        known = own > home ? own : home;
    }
    return by_time > known ? by_time : known + DBR_RECOVERY_LEAP;
}

bool dbr_leap_is_behind(uint64_t index, uint64_t home)
{
    if (home >= FIRST_INDEX && index < FIRST_INDEX) {
        int64_t ms = (int64_t)((home - FIRST_INDEX) / ENTRIES_PER_MS);
        return index < old_index_at(DBR_LEAP_FIRST_MS + ms);
    }
    return index < home;
}

bool dbr_leap_numbers_rise(uint64_t before, uint64_t index)
{
    return index >= before && index % LOCK_SPAN >= before % LOCK_SPAN;
}
