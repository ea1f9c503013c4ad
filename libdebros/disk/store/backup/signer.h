/* Gives the copy of a backup its trailer (db/backup/file.h). The parts are hashed while
 * the caller reads them, so the signature needs no pass of its own. A caller that asks
 * for the trailer long before the other parts gets a blank page. */
#ifndef DBR_STORE_BACKUP_SIGNER_H
#define DBR_STORE_BACKUP_SIGNER_H

#include "db/backup/file.h"
#include "files/fs.h"

struct dbr_db;
struct dbr_store;

struct dbr_signer {
    struct dbr_fs *fs;
    const struct dbr_keypair *key; /* NULL: the copy gets no trailer, or has it */
    int64_t filled_by;
    struct dbr_backup_digest digest;
};

/* `pin` reads the state that is copied. SQLite's code. */
int dbr_signer_init(struct dbr_signer *signer, const struct dbr_store *store,
                    struct dbr_db *pin);
void dbr_signer_finish(struct dbr_signer *signer); /* also of a zeroed one */
/* The copy is complete. This adds the blank page, which counts in *size. */
int dbr_signer_begin(struct dbr_signer *signer, struct dbr_file *file, uint64_t *size);
/* Like the read of files/fs.h. */
int64_t dbr_signer_read(struct dbr_signer *signer, struct dbr_file *file, uint8_t *out,
                        size_t len, uint64_t at);

#endif
