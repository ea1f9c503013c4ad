/* The trailer of a backup: what is accepted names whole pages, and stops being accepted
 * when a signed byte changes. */
#include <string.h>

#include "db/backup/file.h"
#include "fuzz.h"

/* A fuzz build accepts this signature for each message: see crypto/keypair.c. */
static bool has_fake_signature(const uint8_t *data, size_t size)
{
    size_t n = 0;
    for (size_t i = 0; i < size && n < DBR_SIGNATURE_SIZE; i++) {
        n = data[i] == 'F' ? n + 1 : 0;
    }
    return n == DBR_SIGNATURE_SIZE;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct dbr_backup_trailer trailer;
    uint8_t changed[DBR_PAGE_SIZE];
    if (size > sizeof(changed) ||
        !dbr_backup_trailer_decode(&trailer, dbr_bytes(data, size))) {
        return 0;
    }
    dbr_assert(trailer.size > 0 && trailer.size % DBR_PAGE_SIZE == 0);
    if (has_fake_signature(data, size)) {
        return 0;
    }
    memcpy(changed, data, size);
    changed[32 + trailer.digest[0] % sizeof(trailer.digest)] ^= 1;
    dbr_assert(!dbr_backup_trailer_decode(&trailer, dbr_bytes(changed, size)));
    return 0;
}
