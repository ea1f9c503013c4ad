/* The pages of a file that SQLite has open, and that may be a backup. They come through
 * SQLite's own descriptor: to close a second one would end the locks of the process. */
#ifndef DBR_DB_BACKUP_PAGES_H
#define DBR_DB_BACKUP_PAGES_H

#include "db/backup/file.h"
#include "db/backup/source.h"

struct dbr_backup_pages {
    bool is_backup;                    /* nobody has changed it, and each page is right */
    bool is_signed;                    /* a trailer follows its pages */
    struct dbr_backup_trailer trailer; /* of a backup: its size and its digest */
};

uint64_t dbr_backup_pages_size(sqlite3 *sql);
bool dbr_backup_pages_read(sqlite3 *sql, uint8_t *out, size_t len, uint64_t at);
/* Reads all pages of a backup. Other files have no checksums, and pass at once. So does a
 * backup that SQLite has changed. EINVAL: it is damaged; ECANCELED, ENOMEM, EIO. */
int dbr_backup_pages_check(struct dbr_backup_pages *out, const struct dbr_source *source,
                           debros_detail *detail);
/* Gives page 1 of a new backup a change counter that no other file has, and its checksum.
 * Each write of SQLite raises the counter, so damage cannot pass for an edit. */
void dbr_backup_pages_mark(uint8_t first[DBR_PAGE_SIZE]);
/* See dbr_source_renew_checksums(). SQLite's code. */
int dbr_backup_pages_renew(sqlite3 *sql);

#endif
