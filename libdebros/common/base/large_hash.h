/* hash.h for a file whose tables are too large for the processor's cache. uthash doubles
 * a table when a chain has ten elements, and each element of a chain is a cache miss.
 * Here it does so earlier. */
#ifndef DBR_BASE_LARGE_HASH_H
#define DBR_BASE_LARGE_HASH_H

#include "base/hash.h"

#undef HASH_BKT_CAPACITY_THRESH
#define HASH_BKT_CAPACITY_THRESH 5u

/* After each successful HASH_ADD*. Where keys come and go, a chain of five happens by
 * chance again and again, and uthash never shrinks a table. So a table with two buckets
 * for each element does not grow. */
static inline void dbr_large_hash_limit(const UT_hash_handle *added)
{
    added->tbl->noexpand = added->tbl->num_buckets / 2 >= added->tbl->num_items;
}

#endif
