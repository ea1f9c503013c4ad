/* The trailer of a backup: one page behind the end of the database, where SQLite does not
 * look. In it, the member that has made the backup signs the digest of all other pages.
 * So a restore finds any damage, and a leader knows where the pages come from before
 * SQLite reads any of them. docs/internals/disk-format.md has the layout. */
#ifndef DBR_DB_BACKUP_FILE_H
#define DBR_DB_BACKUP_FILE_H

#include <stdbool.h>
#include <stdint.h>

#include "crypto/hash.h"
#include "crypto/keypair.h"
#include "vfs/page.h"

#define DBR_BACKUP_PART (1u << 20) /* bytes; the last part can be shorter */

struct dbr_backup_trailer {
    uint64_t size;     /* bytes before the trailer */
    int64_t filled_by; /* reindex.h */
    uint8_t digest[DBR_BLAKE2B_SIZE];
    uint8_t signer[DBR_PUBLIC_KEY_SIZE];
};

/* The page, with its checksum. It names `key` as the signer. */
void dbr_backup_trailer_encode(uint8_t out[DBR_PAGE_SIZE],
                               const struct dbr_backup_trailer *trailer,
                               const struct dbr_keypair *key);
/* False: it is no trailer, or its signer has not signed it. Anybody can be the signer. */
bool dbr_backup_trailer_decode(struct dbr_backup_trailer *out, debros_bytes page);

/* The digest of the digests of all parts, which can come in any order. */
struct dbr_backup_digest {
    uint64_t size;
    size_t n_parts;
    size_t n_missing;
    uint8_t (*parts)[DBR_BLAKE2B_SIZE]; /* zeros: it is missing */
};

/* 0 or ENOMEM. */
int dbr_backup_digest_init(struct dbr_backup_digest *d, uint64_t size);
void dbr_backup_digest_finish(struct dbr_backup_digest *d); /* also of a zeroed one */
/* Bytes of the part that begins at `at`; 0: none begins there. */
size_t dbr_backup_digest_part(const struct dbr_backup_digest *d, uint64_t at);
bool dbr_backup_digest_has(const struct dbr_backup_digest *d, uint64_t at);
/* `part` is the whole part at `at`. It replaces an earlier one. */
void dbr_backup_digest_add(struct dbr_backup_digest *d, uint64_t at, const uint8_t *part);
/* False: a part is missing. */
bool dbr_backup_digest_end(const struct dbr_backup_digest *d,
                           uint8_t out[DBR_BLAKE2B_SIZE]);

#endif
