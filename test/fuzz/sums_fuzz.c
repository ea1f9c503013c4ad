/* db/sums, as it is and with the right checksum behind it. */
#include <string.h>

#include "base/buf.h"
#include "crypto/hash.h"
#include "fuzz.h"
#include "store/checkpoint/sums.h"

static void read_all(debros_bytes file)
{
    struct dbr_reader items;
    struct dbr_sums_item item;
    if (dbr_sums_decode(&items, file)) {
        while (dbr_sums_next(&items, &item)) {
            dbr_assert(memchr(item.name, '\0', sizeof(item.name)) != NULL);
        }
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct dbr_buf file = {0};
    read_all(dbr_bytes(data, size));
    dbr_buf_add(&file, data, size);
    dbr_buf_le32(&file, dbr_crc32c(0, data, size));
    if (!file.failed) {
        read_all(dbr_bytes(file.data, file.len));
    }
    dbr_buf_finish(&file);
    return 0;
}
