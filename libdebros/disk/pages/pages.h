/* The pages of a database as the applier has them: committed ones are in memory
 * (vfs/dirty.h), in the WAL and in the database. On top of them are those of entries
 * that the log has not committed yet (proposals.h). Functions return SQLite's codes. */
#ifndef DBR_PAGES_PAGES_H
#define DBR_PAGES_PAGES_H

#include "vfs/wal_append.h"

struct dbr_page_set;
struct vfs_side;

#define DBR_PAGES_COMMITTED 0          /* below any entry: without proposals */
#define DBR_PAGES_STAGED 1 /* the same, with a stage that an entry is about to commit */
#define DBR_PAGES_NEWEST    UINT64_MAX /* with all proposals */

struct dbr_pages {
    struct vfs_side *side;
    struct dbr_wal wal;
    int *frames; /* gets the length of the WAL after each commit; may be NULL */
    bool is_shadow; /* it sees no proposals, and never commits */
};

/* The database as it is below the entry `index`: its size, and bytes of a page. A page
 * that was never written is SQLITE_IOERR_SHORT_READ, and zeroes. */
int dbr_pages_count(struct dbr_pages *pages, uint64_t index, uint32_t *out);
int dbr_pages_read(struct dbr_pages *pages, uint64_t index, uint32_t number, void *out,
                   size_t from, size_t len);
/* Bytes of the pages that hold something, as committed. */
int dbr_pages_used(struct dbr_pages *pages, uint64_t *out);
/* Bytes of the database file behind its committed end, and of the file of the WAL. */
uint64_t dbr_pages_spare_bytes(struct dbr_pages *pages);
uint64_t dbr_pages_wal_bytes(const struct dbr_pages *pages);
/* Bytes by which the next checkpoint makes the database file longer. */
uint64_t dbr_pages_missing_bytes(struct dbr_pages *pages);
/* A whole page, also one that was never written. */
int dbr_pages_get(struct dbr_pages *pages, uint64_t index, uint32_t number, uint8_t *out);

/* Writes the dirty pages to the WAL, without a flush. Until the
 * next commit, the files and the index of the WAL then have the whole database. For the
 * thread that has the connection, between two transactions of the WAL. */
int dbr_pages_write_dirty(struct dbr_pages *pages);
/* Learns what the checkpoint thread has written. */
void dbr_pages_catch_up(struct dbr_pages *pages);

/* Commits a set that is not needed afterwards: readers see it, and the database has
 * `n_pages`. Its pages stay dirty if they may. Otherwise see dbr_pages_move().
 * A stage below the set is committed with it. */
int dbr_pages_commit(struct dbr_pages *pages, struct dbr_page_set *set, uint32_t n_pages);
/* Whether that would write more than the set itself. */
bool dbr_pages_must_write_dirty(struct dbr_pages *pages, const struct dbr_page_set *set,
                                uint32_t n_pages);

/* Writes a set to the WAL as one transaction, after which the database has `n_pages`.
 * dbr_pages_show() or dbr_wal_drop() ends it. */
int dbr_pages_write(struct dbr_pages *pages, struct dbr_page_set *set, uint32_t n_pages);
/* The same for a set that is not needed afterwards. A large one gives up its room in tmp/
 * as the WAL grows, so the disk never has its pages twice. After an error, the set is
 * good only for another call, which goes on. */
int dbr_pages_move(struct dbr_pages *pages, struct dbr_page_set *set, uint32_t n_pages);
/* Readers see what was written. */
void dbr_pages_show(struct dbr_pages *pages);

#endif
