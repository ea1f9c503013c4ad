/* One database of a snapshot by ranges that arrives as a whole: db/in-ID-N. Its pages
 * come in order. Bulk thread. Functions return 0 or DEBROS_E*.
 *
 * If the old file is only damaged, the pages that have not changed are taken from it. */
#ifndef DBR_SNAPSHOT_WHOLE_FILE_H
#define DBR_SNAPSHOT_WHOLE_FILE_H

#include "files/fs.h"
#include "files/path.h"
#include "vfs/page.h"

/* All zero: it is closed. */
struct dbr_whole_file {
    struct dbr_fs *fs;
    struct dbr_file *file;
    char path[DBR_PATH_MAX];
    uint32_t n_pages;
    uint32_t n_window; /* pages between two syncs */
    uint32_t n_checked;
    uint64_t sum; /* of these */
};

/* Creates it if necessary. It is open after a failure too. */
int dbr_whole_file_open(struct dbr_whole_file *f, struct dbr_fs *fs, const char *path,
                        uint32_t n_pages, size_t sync_bytes);
void dbr_whole_file_close(struct dbr_whole_file *f);
/* Cuts what a crash may have spoiled. *out: the pages that stay. */
int dbr_whole_file_resume(struct dbr_whole_file *f, uint32_t *out);
int dbr_whole_file_write(struct dbr_whole_file *f, uint32_t number,
                         const uint8_t page[DBR_PAGE_SIZE]);
/* Reads the next pages, as many as `buffer` takes, and syncs after the last one. Those
 * that have not come are copied from the file `old`, which may be NULL. Their checksums
 * go to a file too (vfs/checksums.h), so that the applier need not read them again.
 * EPROTO: a page is damaged, and the file now ends before it. */
int dbr_whole_file_check(struct dbr_whole_file *f, const char *old, uint8_t *buffer,
                         size_t size);

#endif
