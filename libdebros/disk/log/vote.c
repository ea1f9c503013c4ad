#include "vote.h"

#include <string.h>

#include "base/reader.h"
#include "crypto/hash.h"

#define MAGIC "DBVOTE01"
#define BODY  (DBR_VOTE_BASE - 4)

static uint8_t *put_le(uint8_t *out, uint64_t value, size_t len)
{
    for (size_t i = 0; i < len; i++) {
        out[i] = (uint8_t)(value >> (8 * i));
    }
    return out + len;
}

static uint8_t *put_later_field(uint8_t *out, uint64_t value, uint32_t *crc)
{
    uint8_t *end = put_le(out, value, 8);
    *crc = dbr_crc32c(*crc, out, 8);
    return put_le(end, *crc, 4);
}

/* 0: an older version has written the slot. */
static uint64_t read_later_field(struct dbr_reader *r, uint32_t *crc)
{
    uint8_t field[12];
    uint64_t value = dbr_reader_le64(r);
    (void)put_later_field(field, value, crc);
    return dbr_reader_le32(r) == *crc ? value : 0;
}

void dbr_vote_encode(uint8_t out[DBR_VOTE_SLOT], const struct dbr_vote *vote)
{
    memcpy(out, MAGIC, 8);
    uint8_t *at = put_le(out + 8, vote->seq, 8);
    at = put_le(at, vote->term, 8);
    at = put_le(at, vote->vote, 8);
    at = put_le(at, vote->segment, 8);
    at = put_le(at, vote->offset, 8);
    uint32_t crc = dbr_crc32c(0, out, BODY);
    at = put_le(at, crc, 4);
    at = put_later_field(at, vote->size, &crc);
    (void)put_later_field(at, vote->differs, &crc);
}

static bool is_empty(debros_bytes slot)
{
    for (size_t i = 0; i < slot.len; i++) {
        if (slot.data[i] != 0) {
            return false;
        }
    }
    return true;
}

static bool decode(struct dbr_vote *out, debros_bytes slot, uint64_t parity)
{
    struct dbr_reader r;
    if (slot.len < DBR_VOTE_SLOT || memcmp(slot.data, MAGIC, 8) != 0) {
        return false;
    }
    dbr_reader_init(&r, dbr_bytes(slot.data + 8, DBR_VOTE_SLOT - 8));
    out->seq = dbr_reader_le64(&r);
    out->term = dbr_reader_le64(&r);
    out->vote = dbr_reader_le64(&r);
    out->segment = dbr_reader_le64(&r);
    out->offset = dbr_reader_le64(&r);
    uint32_t crc = dbr_reader_le32(&r);
    uint32_t continued = crc;
    out->size = read_later_field(&r, &continued);
    out->differs = read_later_field(&r, &continued);
    return crc == dbr_crc32c(0, slot.data, BODY) && out->seq > 0 &&
           out->seq % 2 == parity;
}

int dbr_vote_choose(struct dbr_vote *out, debros_bytes file, size_t *damaged, bool *empty)
{
    bool found = false;
    *damaged = 0;
    *empty = is_empty(file);
    for (size_t i = 0; i < 2; i++) {
        struct dbr_vote vote;
        size_t from = i * DBR_VOTE_BLOCK < file.len ? i * DBR_VOTE_BLOCK : file.len;
        size_t len = file.len - from < DBR_VOTE_BLOCK ? file.len - from : DBR_VOTE_BLOCK;
        debros_bytes slot = dbr_bytes(file.data + from, len);
        if (decode(&vote, slot, i)) {
            *out = !found || vote.seq > out->seq ? vote : *out;
            found = true;
        } else if (!is_empty(slot)) {
            (*damaged)++;
        }
    }
    return found ? 0 : DEBROS_EIO;
}
