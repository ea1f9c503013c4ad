/* hash.h for a file whose tables are too large for the processor's cache. uthash doubles
 * a table when a chain has ten elements, and each element of a chain is a cache miss.
 * Here it does so earlier. */
#ifndef DBR_BASE_LARGE_HASH_H
#define DBR_BASE_LARGE_HASH_H

#include "base/hash.h"

#undef HASH_BKT_CAPACITY_THRESH
#define HASH_BKT_CAPACITY_THRESH 5u

#endif
