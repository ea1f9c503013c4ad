#include "access/partitions.h"

#include <stdio.h>
#include <string.h>

#include "base/check.h"
#include "crypto/hash.h"

bool dbr_partitions_are_valid(uint64_t count)
{
    return count >= 2 && count <= DBR_PARTITIONS_MAX && (count & (count - 1)) == 0;
}

const char *dbr_partition_name(char out[DBR_PARTITION_NAME_SIZE], debros_bytes parent,
                               uint32_t number)
{
    dbr_assert(parent.len <= DBR_PARENT_NAME_MAX && number < DBR_PARTITIONS_MAX);
    (void)snprintf(out, DBR_PARTITION_NAME_SIZE, "%.*s%c%02u", (int)parent.len,
                   (const char *)parent.data, DBR_PARTITION_MARK, (uint8_t)number);
    return out;
}

debros_bytes dbr_partition_parent(debros_bytes name)
{
    const uint8_t *mark =
        name.len > 0 ? memchr(name.data, DBR_PARTITION_MARK, name.len) : NULL;
    return mark != NULL ? dbr_bytes(name.data, (size_t)(mark - name.data)) : name;
}

bool dbr_partition_number(uint32_t *out, debros_bytes name)
{
    size_t parent = dbr_partition_parent(name).len;
    size_t len = name.len - parent; /* of the mark and the digits */
    if (parent == 0 || parent > DBR_PARENT_NAME_MAX || len < 3 || len > 4) {
        return false;
    }
    *out = 0;
    for (size_t i = parent + 1; i < name.len; i++) {
        if (name.data[i] < '0' || name.data[i] > '9') {
            return false;
        }
        *out = 10 * *out + (uint32_t)(name.data[i] - '0');
    }
    return *out < DBR_PARTITIONS_MAX && (len == 4) == (*out >= 100);
}

debros_bytes dbr_partition_prefix(debros_bytes key)
{
    size_t n_slashes = 0;
    for (size_t i = 0; i < key.len; i++) {
        if (key.data[i] == '/' && ++n_slashes == 2) {
            return dbr_bytes(key.data, i);
        }
    }
    return key;
}

bool dbr_partition_has_one_prefix(debros_bytes start)
{
    return dbr_partition_prefix(start).len < start.len;
}

uint32_t dbr_partition_of(debros_bytes key, uint32_t count)
{
    uint8_t digest[DBR_SHA256_SIZE];
    dbr_assert(dbr_partitions_are_valid(count));
    dbr_sha256(digest, dbr_partition_prefix(key));
    return digest[0] / (DBR_PARTITIONS_MAX / count);
}
