/* The partitions of a key-value store (docs/use/partitions.md). Partition 5 of `sessions`
 * is the hidden namespace `sessions~05`; the number is decimal, with at least two digits.
 * `sessions` is its *parent*. The rows of _system:
 *
 *   namespaces            the parent and each partition; a drop removes them together
 *   ns:PARENT:partitions  their count. It stays until the last database is erased
 *   at:PARTITION          its group, as for any namespace
 *
 * Only the parent has other `ns:` rows, and `may:` rows. They count for its partitions,
 * and each group that has one of these copies them. */
#ifndef DBR_ACCESS_PARTITIONS_H
#define DBR_ACCESS_PARTITIONS_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"

#define DBR_PARTITIONS_MAX      256U
#define DBR_PARTITION_MARK      '~'
#define DBR_PARTITION_NAME_SIZE 64U /* with its NUL, like that of any namespace */
#define DBR_PARENT_NAME_MAX     59U /* leaves room for "~255" */

/* A power of two from 2 to DBR_PARTITIONS_MAX. */
bool dbr_partitions_are_valid(uint64_t count);

/* `parent` has at most DBR_PARENT_NAME_MAX bytes. Returns `out`. */
const char *dbr_partition_name(char out[DBR_PARTITION_NAME_SIZE], debros_bytes parent,
                               uint32_t number);
/* The name before the mark; the whole name if it has none. */
debros_bytes dbr_partition_parent(debros_bytes name);
/* False: dbr_partition_name() makes no such name. It does not check the parent's bytes.
 */
bool dbr_partition_number(uint32_t *out, debros_bytes name);

/* The bytes of the key before its second '/'; the whole key if it has none. */
debros_bytes dbr_partition_prefix(debros_bytes key);
/* Whether all keys that begin with `start` have the same prefix. */
bool dbr_partition_has_one_prefix(debros_bytes start);
/* The first bits of SHA-256 of the key's prefix. `count` is valid. */
uint32_t dbr_partition_of(debros_bytes key, uint32_t count);

/* A set of partitions has one bit for each: number i is bit i % 8 of byte i / 8. */
#define DBR_PARTITION_SET_SIZE (DBR_PARTITIONS_MAX / 8)

static inline bool dbr_partition_set_has(const uint8_t *set, uint32_t number)
{
    return (set[number / 8] >> number % 8 & 1) != 0;
}

static inline void dbr_partition_set_put(uint8_t *set, uint32_t number, bool is_in)
{
    unsigned bit = 1U << number % 8;
    set[number / 8] = (uint8_t)(is_in ? set[number / 8] | bit : set[number / 8] & ~bit);
}

#endif
