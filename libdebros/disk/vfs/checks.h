/* No read of a database returns a page other than the one that was written. Its file is
 * checked by checksums.h, and its WAL by the checksums of the frames in memory. A page
 * that fails is noted as damaged, until repair.h finds it good again.
 *
 * A file without a struct dbr_checks, such as a copy, has only the checksums in its
 * pages. */
#ifndef DBR_VFS_CHECKS_H
#define DBR_VFS_CHECKS_H

#include "base/buf.h"
#include "base/hash.h"
#include "vfs/checksums.h"
#include "vfs/page.h"

#define DBR_CHECKS_DAMAGED 4096U /* pages are noted, at most */

struct dbr_vfs;
struct frozen_file;
struct vfs_node;

struct dbr_checks {
    UT_hash_handle hh; /* by the path of the database */
    struct dbr_vfs *vfs;
    struct vfs_node *node;      /* NULL: the database is not open */
    struct frozen_file *parked; /* frozen.h; guarded by the `frozen_lock` of the VFS */
    struct dbr_checksums checksums;
    /* False: the checksums may be wrong, so a page that differs is only noted. */
    bool is_trusted;
    /* A file is missing or was cut, while it was open. All reads fail. */
    atomic_bool is_lost;
    struct dbr_mutex writing; /* held while a page and its checksum change */
    /* Changed with the mutex of the VFS. */
    struct dbr_buf damaged; /* uint32_t each */
    _Atomic uint32_t n_damaged;
    _Atomic uint64_t n_repaired;
};

/* ---- The applier, while the database is not open ---- */

/* False: out of memory. Finish it also then. */
bool dbr_checks_init(struct dbr_checks *c, struct dbr_vfs *vfs, const char *database);
void dbr_checks_finish(struct dbr_checks *c);
/* Begins anew with the files as they are. Only an empty database is trusted. */
int dbr_checks_load(struct dbr_checks *c);

/* ---- Any thread ---- */

void dbr_checks_note(struct dbr_checks *c, uint32_t page);
/* The page is good again. */
void dbr_checks_forget(struct dbr_checks *c, uint32_t page);
/* The notes were made with wrong checksums. */
void dbr_checks_forget_all(struct dbr_checks *c);
/* The damaged page at this place of the list; 0 behind its end. */
uint32_t dbr_checks_damaged(struct dbr_checks *c, uint32_t at);
struct dbr_checks_counts {
    uint32_t n_damaged;
    uint64_t n_repaired;
};
struct dbr_checks_counts dbr_checks_count(struct dbr_checks *c); /* at one moment */
void dbr_checks_lose(struct dbr_checks *c);
/* Whether a page or a loss of any database was noted since the last call. */
bool dbr_checks_take_news(struct dbr_vfs *vfs);

/* The database whose damage has last made a read of this thread fail, or NULL. This tells
 * damage from other errors, through all layers of SQLite. */
struct dbr_checks *dbr_checks_met(void);
void dbr_checks_set_met(struct dbr_checks *c);
/* A temporary file has no database. If one was damaged since then, this one is met. */
void dbr_checks_blame(struct dbr_checks *c);

/* Reads a page of the database file. ENOTFOUND: it was never written, and `out` has
 * zeros. EIO: it is damaged, which is not noted. Or a shortage. */
int dbr_checks_read(struct dbr_checks *c, struct dbr_file *file, uint32_t page,
                    uint8_t out[DBR_PAGE_SIZE]);

/* ---- For the VFS; they do nothing special if the node has no checks ---- */

/* These two read as above, and note damage. `frame` counts from 1. */
int dbr_vfs_read_page(struct vfs_node *node, struct dbr_file *file, uint32_t page,
                      uint8_t out[DBR_PAGE_SIZE]);
int dbr_vfs_read_frame(struct vfs_node *node, struct dbr_file *file, uint32_t frame,
                       uint8_t out[DBR_PAGE_SIZE]);
/* Notes the page, which may be 0, and the words of dbr_vfs_damage(). Returns EIO. */
int dbr_vfs_note_damage(struct vfs_node *node, uint32_t page, bool is_in_wal,
                        uint64_t offset);
/* If `path` is a database that is open, or its WAL, the database is lost. */
void dbr_vfs_note_missing(struct dbr_vfs *vfs, const char *path);
/* Returns `err`, the result of work on a temporary file. */
int dbr_vfs_note_temporary(struct dbr_vfs *vfs, int err);
/* The size of the database file. EIO also if it is lost. */
int dbr_vfs_database_size(struct vfs_node *node, struct dbr_file *file, uint64_t *out);
/* `data` has its checksum. */
int dbr_vfs_store_page(struct vfs_node *node, struct dbr_file *file, uint32_t page,
                       const uint8_t data[DBR_PAGE_SIZE]);
/* Before the database file is cut. */
void dbr_vfs_forget_pages(struct vfs_node *node, uint64_t size);

#endif
