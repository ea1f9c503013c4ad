/* Sorts the keys of a restore into one transaction for each partition, in a limited
 * amount of memory. */
#ifndef DBR_API_RESTORE_KEYS_H
#define DBR_API_RESTORE_KEYS_H

#include "db/backup/unload.h"

#define DBR_RESTORE_KEYS_BYTES (16U << 20) /* that wait, in all partitions together */

/* Set `partitions`, and zero the rest. */
struct dbr_restore_keys {
    uint32_t partitions; /* 0: all keys have the same transaction */
    struct dbr_unload_batch *batches;
    size_t bytes;
};

void dbr_restore_keys_finish(struct dbr_restore_keys *keys);
/* Copies a put. *due: a partition that the caller must take before it adds more, or
 * UINT32_MAX. 0 or ENOMEM. */
int dbr_restore_keys_add(uint32_t *due, struct dbr_restore_keys *keys,
                         const debros_statement *put);
/* The caller finishes `out`, which can be empty. */
void dbr_restore_keys_take(struct dbr_unload_batch *out, struct dbr_restore_keys *keys,
                           uint32_t number);

static inline uint32_t dbr_restore_keys_count(const struct dbr_restore_keys *keys)
{
    return keys->partitions != 0 ? keys->partitions : 1;
}

#endif
