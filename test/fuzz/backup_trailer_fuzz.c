/* The trailer of a backup: what is accepted names whole pages, and stops being accepted
 * when a signed byte changes. */
#include <string.h>

#include "db/backup_file.h"
#include "fuzz.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct dbr_backup_trailer trailer;
    uint8_t changed[DBR_PAGE_SIZE];
    if (size > sizeof(changed) ||
        !dbr_backup_trailer_decode(&trailer, dbr_bytes(data, size))) {
        return 0;
    }
    dbr_assert(trailer.size > 0 && trailer.size % DBR_PAGE_SIZE == 0);
    memcpy(changed, data, size);
    changed[32 + trailer.digest[0] % sizeof(trailer.digest)] ^= 1;
    dbr_assert(!dbr_backup_trailer_decode(&trailer, dbr_bytes(changed, size)));
    return 0;
}
