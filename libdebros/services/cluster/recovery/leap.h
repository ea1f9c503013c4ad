/* Versions and lock numbers are log indexes. A log that follows a lost one must not give
 * them out again, but nobody knows how far that one had come. So it *leaps* to an index
 * that rises with the clock, faster than any group writes. Once group 0 has leapt, each
 * new group begins with a leap too.
 *
 * A lock number is the low 48 bits of an index, and 16 more bits. Programs store it as a
 * signed integer, so these 48 bits stay below 2^47. Indexes stay below 2^53, for JSON. */
#ifndef DBR_CLUSTER_RECOVERY_LEAP_H
#define DBR_CLUSTER_RECOVERY_LEAP_H

#include <stdbool.h>
#include <stdint.h>

/* What counters skip, because nobody knows how far they had come. */
#define DBR_RECOVERY_LEAP 1048576

/* A clock outside these years cannot be right. It counts as the nearer one. */
#define DBR_LEAP_FIRST_MS INT64_C(1735689600000) /* the beginning of 2025 */
#define DBR_LEAP_LAST_MS  INT64_C(3786912000000) /* of 2090 */

/* The time for the leap of a folder. It is never before the clock: the folder may be an
 * old copy, and too short a leap gives lost numbers out again. It is that of the last
 * write if this is up to a day later, or if the clock is before the years. A later write
 * may have had the wrong clock itself, which would make all further leaps too short. */
int64_t dbr_leap_time(int64_t wall_ms, int64_t written_ms);
uint64_t dbr_recovery_index_at(int64_t wall_ms);
/* The numbers of groups and replicas go on above this, when group 0 leaps to `index`. It
 * rises with the clock too, so it is above those of one recovery from another folder. */
uint64_t dbr_leap_number(uint64_t index);
/* Whether a log with this index has leapt. */
bool dbr_leap_is_made(uint64_t index);
/* Where a log goes on. `last` is its last index, and `home` one of group 0; each can be
 * 0. They count if the clock is behind. */
uint64_t dbr_leap_index(uint64_t last, uint64_t home, int64_t wall_ms);
/* Whether a log with this index has not leapt since group 0 has leapt to `home`. */
bool dbr_leap_is_behind(uint64_t index, uint64_t home);
/* Whether the entries after `index` have higher versions and lock numbers than the entry
 * `before`. */
bool dbr_leap_numbers_rise(uint64_t before, uint64_t index);

#endif
