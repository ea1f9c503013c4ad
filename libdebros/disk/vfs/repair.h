/* Checks, finds and repairs the pages of one database, beside all other work on it. A
 * page is known by its number and checksum (checks.h). So none of this needs a
 * transaction, and a repair can only write what the file must have anyway.
 *
 * The database must not be opened or closed meanwhile. If it is closed, its WAL does not
 * count. Functions return 0, a shortage, EBUSY, or what they name. */
#ifndef DBR_VFS_REPAIR_H
#define DBR_VFS_REPAIR_H

#include "vfs/checks.h"
#include "vfs/vfs_file.h"

struct dbr_page_repair {
    struct dbr_checks *checks;
    struct vfs_file database;
    struct vfs_file file;
    struct dbr_wal wal;
};

/* EIO: a file is lost. Close it also after an error. */
int dbr_page_repair_open(struct dbr_page_repair *r, struct dbr_checks *checks);
/* Makes the repairs durable. */
int dbr_page_repair_close(struct dbr_page_repair *r);

uint32_t dbr_page_repair_count(struct dbr_page_repair *r);
/* Reads the newest version of the page in the files, and notes or forgets its damage.
 * EIO: it is damaged, and must have *checksum. */
int dbr_page_repair_check(struct dbr_page_repair *r, uint32_t page, uint32_t *checksum);
/* Any version of the page that has this checksum. */
bool dbr_page_repair_find(struct dbr_page_repair *r, uint32_t page, uint32_t checksum,
                          uint8_t out[DBR_PAGE_SIZE]);
/* Writes `data` where it is expected, if anywhere. EIO: the disk fails. */
int dbr_page_repair_write(struct dbr_page_repair *r, uint32_t page,
                          const uint8_t data[DBR_PAGE_SIZE]);

#endif
