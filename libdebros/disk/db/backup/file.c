#include "db/backup/file.h"

#include <string.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/reader.h"

/* No other message that an identity signs begins like this. */
#define MAGIC   "debros backup 1"
#define SIGNED  (sizeof(MAGIC) + 8 + 8 + DBR_BLAKE2B_SIZE + DBR_PUBLIC_KEY_SIZE)
#define LARGEST ((uint64_t)(UINT32_MAX - 1) * DBR_PAGE_SIZE)

/* ---- The trailer ------------------------------------------------------------------- */

static uint8_t *put(uint8_t *at, const void *data, size_t len)
{
    memcpy(at, data, len);
    return at + len;
}

static uint8_t *put_le64(uint8_t *at, uint64_t value)
{
    for (size_t i = 0; i < 8; i++) {
        *at++ = (uint8_t)(value >> (8 * i));
    }
    return at;
}

void dbr_backup_trailer_encode(uint8_t out[DBR_PAGE_SIZE],
                               const struct dbr_backup_trailer *trailer,
                               const struct dbr_keypair *key)
{
    memset(out, 0, DBR_PAGE_SIZE);
    uint8_t *at = put(out, MAGIC, sizeof(MAGIC));
    at = put_le64(at, trailer->size);
    at = put_le64(at, (uint64_t)trailer->filled_by);
    at = put(at, trailer->digest, sizeof(trailer->digest));
    at = put(at, key->public_key, sizeof(key->public_key));
    dbr_sign(at, dbr_bytes(out, SIGNED), key);
    dbr_page_seal(out, (uint32_t)(trailer->size / DBR_PAGE_SIZE) + 1);
}

bool dbr_backup_trailer_decode(struct dbr_backup_trailer *out, debros_bytes page)
{
    struct dbr_reader r;
    dbr_reader_init(&r, page);
    debros_bytes magic = dbr_reader_bytes(&r, sizeof(MAGIC));
    out->size = dbr_reader_le64(&r);
    out->filled_by = (int64_t)dbr_reader_le64(&r);
    debros_bytes digest = dbr_reader_bytes(&r, sizeof(out->digest));
    debros_bytes signer = dbr_reader_bytes(&r, sizeof(out->signer));
    debros_bytes signature = dbr_reader_bytes(&r, DBR_SIGNATURE_SIZE);
    if (r.bad || !dbr_bytes_equal(magic, dbr_bytes(MAGIC, sizeof(MAGIC))) ||
        out->size == 0 || out->size > LARGEST || out->size % DBR_PAGE_SIZE != 0) {
        return false;
    }
    memcpy(out->digest, digest.data, digest.len);
    memcpy(out->signer, signer.data, signer.len);
    return dbr_verify(signature.data, signature.len, dbr_bytes(page.data, SIGNED),
                      out->signer);
}

/* ---- The digest -------------------------------------------------------------------- */

static void hash(uint8_t out[DBR_BLAKE2B_SIZE], const void *data, size_t len)
{
    struct dbr_blake2b state;
    dbr_blake2b_begin(&state);
    dbr_blake2b_add(&state, dbr_bytes(data, len));
    dbr_blake2b_end(&state, out);
}

int dbr_backup_digest_init(struct dbr_backup_digest *d, uint64_t size)
{
    dbr_assert(size > 0);
    size_t n = (size_t)((size + DBR_BACKUP_PART - 1) / DBR_BACKUP_PART);
    *d = (struct dbr_backup_digest){.size = size, .n_parts = n, .n_missing = n};
    d->parts = dbr_calloc(n, sizeof(*d->parts));
    return d->parts == NULL ? DEBROS_ENOMEM : 0;
}

void dbr_backup_digest_finish(struct dbr_backup_digest *d)
{
    dbr_free(d->parts);
    *d = (struct dbr_backup_digest){0};
}

size_t dbr_backup_digest_part(const struct dbr_backup_digest *d, uint64_t at)
{
    if (at >= d->size || at % DBR_BACKUP_PART != 0) {
        return 0;
    }
    return d->size - at < DBR_BACKUP_PART ? (size_t)(d->size - at) : DBR_BACKUP_PART;
}

bool dbr_backup_digest_has(const struct dbr_backup_digest *d, uint64_t at)
{
    static const uint8_t zeros[DBR_BLAKE2B_SIZE];
    dbr_assert(dbr_backup_digest_part(d, at) > 0);
    return memcmp(d->parts[at / DBR_BACKUP_PART], zeros, sizeof(zeros)) != 0;
}

void dbr_backup_digest_add(struct dbr_backup_digest *d, uint64_t at, const uint8_t *part)
{
    d->n_missing -= dbr_backup_digest_has(d, at) ? 0 : 1;
    hash(d->parts[at / DBR_BACKUP_PART], part, dbr_backup_digest_part(d, at));
}

bool dbr_backup_digest_end(const struct dbr_backup_digest *d,
                           uint8_t out[DBR_BLAKE2B_SIZE])
{
    hash(out, d->parts, d->n_parts * sizeof(*d->parts));
    return d->n_missing == 0;
}
