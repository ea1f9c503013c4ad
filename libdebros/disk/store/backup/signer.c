#include "store/backup/signer.h"

#include "base/alloc.h"
#include "store/internal.h"

/* Parts that the read of the trailer hashes itself: it can overtake other reads. */
#define LATE_PARTS (4 * DBR_BACKUP_READ / DBR_BACKUP_PART)

int dbr_signer_init(struct dbr_signer *signer, const struct dbr_store *store,
                    struct dbr_db *pin)
{
    *signer = (struct dbr_signer){.fs = store->fs, .key = store->config.identity};
    return dbr_stale_all_filled_by(&signer->filled_by, pin);
}

void dbr_signer_finish(struct dbr_signer *signer)
{
    dbr_backup_digest_finish(&signer->digest);
    signer->key = NULL;
}

int dbr_signer_begin(struct dbr_signer *signer, struct dbr_file *file, uint64_t *size)
{
    struct dbr_fs *fs = signer->fs;
    uint8_t blank[DBR_PAGE_SIZE] = {0};
    int err = fs->ops->size(fs, file, size);
    if (err != 0 || signer->key == NULL) {
        return err;
    }
    uint64_t end = *size;
    *size += sizeof(blank);
    dbr_page_seal(blank, (uint32_t)(*size / DBR_PAGE_SIZE));
    err = dbr_backup_digest_init(&signer->digest, end);
    return err == 0 ? fs->ops->write(fs, file, blank, sizeof(blank), end) : err;
}

static int hash_missing(struct dbr_signer *signer, struct dbr_file *file)
{
    struct dbr_backup_digest *digest = &signer->digest;
    uint8_t *part = dbr_malloc(DBR_BACKUP_PART);
    int err = part == NULL ? DEBROS_ENOMEM : 0;
    for (uint64_t at = 0; err == 0 && at < digest->size; at += DBR_BACKUP_PART) {
        if (dbr_backup_digest_has(digest, at)) {
            continue;
        }
        size_t len = dbr_backup_digest_part(digest, at);
        int64_t got = signer->fs->ops->read(signer->fs, file, part, len, at);
        err = got < 0 ? (int)got : (size_t)got < len ? DEBROS_EIO : 0;
        if (err == 0) {
            dbr_backup_digest_add(digest, at, part);
        }
    }
    dbr_free(part);
    return err;
}

static int sign(struct dbr_signer *signer, struct dbr_file *file)
{
    uint8_t page[DBR_PAGE_SIZE];
    struct dbr_backup_trailer trailer = {.size = signer->digest.size,
                                         .filled_by = signer->filled_by};
    int err = signer->digest.n_missing <= LATE_PARTS ? hash_missing(signer, file) : 0;
    if (err == 0 && dbr_backup_digest_end(&signer->digest, trailer.digest)) {
        dbr_backup_trailer_encode(page, &trailer, signer->key);
        err = signer->fs->ops->write(signer->fs, file, page, sizeof(page), trailer.size);
    }
    dbr_signer_finish(signer); /* the trailer never changes after it was read */
    return err;
}

/* The whole parts of what a read has got, if it began with a part. */
static void hash_read(struct dbr_backup_digest *digest, debros_bytes data, uint64_t at)
{
    size_t done = 0;
    size_t len = dbr_backup_digest_part(digest, at);
    while (len > 0 && len <= data.len - done) {
        dbr_backup_digest_add(digest, at + done, data.data + done);
        done += len;
        len = dbr_backup_digest_part(digest, at + done);
    }
}

int64_t dbr_signer_read(struct dbr_signer *signer, struct dbr_file *file, uint8_t *out,
                        size_t len, uint64_t at)
{
    bool has_trailer = signer->key != NULL && at + len > signer->digest.size;
    int err = has_trailer ? sign(signer, file) : 0;
    int64_t got = err == 0 ? signer->fs->ops->read(signer->fs, file, out, len, at) : err;
    if (got > 0 && signer->key != NULL) {
        hash_read(&signer->digest, dbr_bytes(out, (size_t)got), at);
    }
    return got;
}
