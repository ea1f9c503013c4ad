/* The file log/vote: a slot is chosen only if writing it again gives the same bytes. Runs
 * with the input as it is and with right checksums in both slots. */
#include <string.h>

#include "crypto/hash.h"
#include "fuzz.h"
#include "log/vote.h"

static void choose(const uint8_t *data, size_t size)
{
    struct dbr_vote vote;
    uint8_t slot[DBR_VOTE_BLOCK];
    size_t damaged = 0;
    bool empty = false;
    if (dbr_vote_choose(&vote, dbr_bytes(data, size), &damaged, &empty) != 0) {
        return;
    }
    dbr_vote_encode(slot, &vote);
    size_t at = (size_t)(vote.seq % 2) * DBR_VOTE_BLOCK;
    dbr_assert(!empty && damaged <= 1 && at + DBR_VOTE_SLOT <= size);
    size_t n_later = vote.size == 0 ? 0 : 1U + (vote.differs != 0);
    dbr_assert(memcmp(data + at, slot, DBR_VOTE_BASE + 12 * n_later) == 0);
}

static void put_le32(uint8_t *out, uint32_t value)
{
    for (size_t byte = 0; byte < 4; byte++) {
        out[byte] = (uint8_t)(value >> (8 * byte));
    }
}

static void mend_checksums(uint8_t *slot)
{
    uint8_t *terms = slot + DBR_VOTE_SLOT;
    uint32_t len = (terms[-8] + 256U * terms[-7]) % (DBR_VOTE_BLOCK - DBR_VOTE_SLOT + 1);
    put_le32(slot + DBR_VOTE_BASE - 4, dbr_crc32c(0, slot, DBR_VOTE_BASE - 4));
    put_le32(terms - 8, len);
    put_le32(terms - 4, dbr_crc32c(0, terms, len));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static uint8_t file[2 * DBR_VOTE_BLOCK];
    choose(data, size);
    memset(file, 0, sizeof(file));
    memcpy(file, data, size < sizeof(file) ? size : sizeof(file));
    for (size_t i = 0; i < 2; i++) {
        mend_checksums(file + i * DBR_VOTE_BLOCK);
    }
    choose(file, sizeof(file));
    return 0;
}
