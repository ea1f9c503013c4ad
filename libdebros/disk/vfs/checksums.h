/* NAME.checksums: the checksum (page.h) that each page of NAME.db must have, as le32.
 * A page that is old has a good checksum of its own, so only this list can show it.
 * 0 means: not known.
 *
 * The file has no header and can be old or torn. A start checks it against the committed
 * sum (pages/examine.h). From then on, memory has a CRC of each block that is not in the
 * cache. Any thread may call the functions between init and finish. */
#ifndef DBR_VFS_CHECKSUMS_H
#define DBR_VFS_CHECKSUMS_H

#include <stdatomic.h>

#include "files/fs.h"
#include "files/path.h"
#include "os/mutex.h"

#define DBR_CHECKSUMS_BLOCK  1024U /* pages */
#define DBR_CHECKSUMS_CACHED 2048U /* blocks of all databases: 8 MiB, for 8 GiB */
#define DBR_CHECKSUMS_OWN    16U   /* blocks that each database may have beyond that */

struct dbr_checksums_block;

struct dbr_checksums {
    struct dbr_fs *fs;
    char database[DBR_PATH_MAX];
    _Atomic size_t *n_all_cached;
    _Atomic uint32_t n_pages;
    struct dbr_mutex lock;
    struct dbr_checksums_block *blocks;
    uint32_t n_blocks; /* there is room for so many */
    uint32_t n_cached;
    uint32_t hand;   /* the block that has left the cache last */
    bool is_changed; /* since the last flush */
};

void dbr_checksums_path(char out[DBR_PATH_MAX], const char *database);
/* For a database that is not open yet: notes the checksums of `n` pages, at most a block,
 * from the number `first` on. An error only makes its first start read them. */
void dbr_checksums_append(struct dbr_fs *fs, const char *database, uint32_t first,
                          const uint8_t *pages, uint32_t n);

void dbr_checksums_init(struct dbr_checksums *c, struct dbr_fs *fs, const char *database,
                        _Atomic size_t *n_all_cached);
void dbr_checksums_finish(struct dbr_checksums *c);

/* Forgets all, and reads the file for a database of `n_pages`. What cannot be read is not
 * known. A file that cannot be opened for writes is an error. */
int dbr_checksums_load(struct dbr_checksums *c, uint32_t n_pages);
/* These two return 0, a shortage, or EIO: a block is lost, and so are pages of it. */
int dbr_checksums_get(struct dbr_checksums *c, uint32_t page, uint32_t *out);
int dbr_checksums_set(struct dbr_checksums *c, uint32_t page, uint32_t checksum);
void dbr_checksums_cut(struct dbr_checksums *c, uint32_t n_pages);
/* Makes the file durable. After an error, the next start has to read all pages. */
void dbr_checksums_flush(struct dbr_checksums *c);
/* Frees the cached blocks that the file has too. */
void dbr_checksums_release(struct dbr_checksums *c);

#endif
