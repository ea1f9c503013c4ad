#include "vote.h"

#include <string.h>

#include "base/reader.h"
#include "consensus/log_op.h"
#include "crypto/hash.h"

#define MAGIC "DBVOTE01"
#define BODY  (DBR_VOTE_BASE - 4)

#define UNKNOWN UINT64_MAX /* `differs` of one slot */

_Static_assert(DBR_VOTE_SLOT + DBR_LOG_TERMS_SIZE_MAX <= DBR_VOTE_BLOCK, "the terms fit");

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

/* `lacking`: an older version has written the slot, or the field is damaged. */
static uint64_t read_later_field(struct dbr_reader *r, uint32_t *crc, uint64_t lacking)
{
    uint8_t field[12];
    uint64_t value = dbr_reader_le64(r);
    (void)put_later_field(field, value, crc);
    return dbr_reader_le32(r) == *crc ? value : lacking;
}

/* Their data is NULL if they are damaged. */
static debros_bytes read_terms(struct dbr_reader *r)
{
    uint32_t len = dbr_reader_le32(r);
    uint32_t crc = dbr_reader_le32(r);
    debros_bytes terms = dbr_reader_bytes(r, len);
    bool is_whole = !r->bad && len <= DBR_LOG_TERMS_SIZE_MAX &&
                    crc == dbr_crc32c(0, terms.data, terms.len);
    return is_whole ? terms : dbr_bytes(NULL, 0);
}

void dbr_vote_encode(uint8_t *out, const struct dbr_vote *vote)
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
    at = put_later_field(at, vote->differs, &crc);
    at = put_le(at, vote->terms.len, 4);
    at = put_le(at, dbr_crc32c(0, vote->terms.data, vote->terms.len), 4);
    if (vote->terms.len > 0) {
        memcpy(at, vote->terms.data, vote->terms.len);
    }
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
    dbr_reader_init(&r, dbr_bytes(slot.data + 8, slot.len - 8));
    out->seq = dbr_reader_le64(&r);
    out->term = dbr_reader_le64(&r);
    out->vote = dbr_reader_le64(&r);
    out->segment = dbr_reader_le64(&r);
    out->offset = dbr_reader_le64(&r);
    uint32_t crc = dbr_reader_le32(&r);
    uint32_t continued = crc;
    out->size = read_later_field(&r, &continued, 0);
    out->differs = read_later_field(&r, &continued, UNKNOWN);
    out->terms = read_terms(&r);
    return crc == dbr_crc32c(0, slot.data, BODY) && out->seq > 0 &&
           out->seq % 2 == parity;
}

static struct dbr_vote newer_of(const struct dbr_vote *a, const struct dbr_vote *b)
{
    struct dbr_vote newer = a->seq > b->seq ? *a : *b;
    const struct dbr_vote *older = a->seq > b->seq ? b : a;
    if (newer.terms.data == NULL) {
        newer.terms = older->terms;
    }
    if (newer.differs == UNKNOWN) {
        newer.differs = older->differs;
    }
    return newer;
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
            *out = found ? newer_of(&vote, out) : vote;
            found = true;
        } else if (!is_empty(slot)) {
            (*damaged)++;
        }
    }
    if (found && out->differs == UNKNOWN) {
        out->differs = 0;
    }
    return found ? 0 : DEBROS_EIO;
}
