/* Dirty pages: they are committed, but only in memory, not in the WAL. The log has their
 * changes, so a crash loses nothing. wal_dirty.h commits and writes them.
 *
 * The commits of a database have numbers. A page has a *version* for its last commit, and
 * an older one for each reader that needs it. A reader notes two numbers when it takes
 * its read lock: the newest commit, and the newest one that the WAL has. It reads the
 * pages of the commits in between from here, and all others from the files.
 *
 * A write takes the older versions too. Afterwards only the number of their frame stays
 * in memory. The frame is safe: a reader keeps later frames out of the database,
 * so the WAL cannot begin anew. So no reader holds the bytes of a page for long. */
#ifndef DBR_VFS_DIRTY_H
#define DBR_VFS_DIRTY_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/list.h"
#include "os/mutex.h"

struct dbr_dirty_page;

struct dbr_version {
    struct dbr_version *older; /* of the same page */
    struct dbr_version *next;  /* in a list of this header's functions */
    uint64_t commit;
    uint32_t page;
    uint32_t frame; /* 0: the WAL does not have it */
    bool is_taken;  /* a write reads it */
    bool has_data;
    _Alignas(16) uint8_t data[]; /* DBR_PAGE_SIZE bytes; the checksum may be an old one */
};

/* The memory of the versions of all databases. It keeps free ones, because several
 * threads commit: each of them would get its own heap of this size from malloc(). */
struct dbr_dirty_pool {
    struct dbr_mutex lock;
    struct dbr_version *free;
    _Atomic size_t n_used;
    /* The applier's. */
    size_t max;
    size_t allowed; /* less than `max`, if the disk has little room */
};

struct dbr_dirty_reader {
    struct dbr_list link;
    uint64_t commit;
    uint64_t written; /* the same as `commit`: it reads only the files */
};

/* Of one database. */
struct dbr_dirty {
    struct dbr_dirty_pool *pool;
    struct dbr_mutex lock; /* take it before that of the VFS */
    /* Changed under the lock. */
    struct dbr_dirty_page *pages;
    struct dbr_list readers;  /* that need versions; the oldest first */
    _Atomic uint64_t newest;  /* commit */
    _Atomic uint64_t written; /* the newest commit that the WAL has */
    _Atomic uint32_t n_unwritten;
    uint32_t n_pages_written; /* of the database in the files, while pages are dirty */
    bool has_leftovers;       /* readers have kept versions that are written */
};

static inline bool dbr_dirty_has_pages(const struct dbr_dirty *d)
{
    uint64_t newest = atomic_load(&d->newest);
    return atomic_load(&d->written) < newest;
}

/* A list of `n` versions. NULL: more than `max` would be in use, or out of memory. */
struct dbr_version *dbr_dirty_pool_take(struct dbr_dirty_pool *pool, size_t n,
                                        size_t max);
void dbr_dirty_pool_give(struct dbr_dirty_pool *pool, struct dbr_version *list);
/* Frees those that are not in use. */
void dbr_dirty_pool_trim(struct dbr_dirty_pool *pool);

void dbr_dirty_init(struct dbr_dirty *d, struct dbr_dirty_pool *pool);
void dbr_dirty_finish(struct dbr_dirty *d);

/* ---- Readers ---- */

/* Call it after SQLite has got its read lock. SQLite then checks that the header of the
 * index is still the one that it has read before (walTryBeginRead() of wal.c), and each
 * commit changes this header. So both agree on the commit. */
void dbr_dirty_begin_read(struct dbr_dirty *d, struct dbr_dirty_reader *reader);
/* Harmless if it has not begun. */
void dbr_dirty_end_read(struct dbr_dirty *d, struct dbr_dirty_reader *reader);

static inline bool dbr_dirty_is_needed(const struct dbr_dirty_reader *reader)
{
    return reader->written < reader->commit;
}

/* Bytes of a page as `reader` sees it, or as committed for NULL. False: the files have it
 * where SQLite looks. Otherwise `out` has the bytes, or *frame is not 0 and has them. */
bool dbr_dirty_read(struct dbr_dirty *d, const struct dbr_dirty_reader *reader,
                    uint32_t page, void *out, size_t from, size_t len, uint32_t *frame);

/* ---- With the lock ---- */

/* Makes room in the table, so that dbr_dirty_add() cannot fail. */
bool dbr_dirty_prepare(struct dbr_dirty *d, const struct dbr_version *list);
/* Takes the list as the next commit. */
void dbr_dirty_add(struct dbr_dirty *d, struct dbr_version *list);
/* The versions that are not written; of each page the oldest first. They stay as they
 * are, also without the lock, until one of the next two calls. */
struct dbr_version *dbr_dirty_take(struct dbr_dirty *d);
/* They are the frames from `frame` on, and the WAL has all up to `commit`. */
void dbr_dirty_set_written(struct dbr_dirty *d, struct dbr_version *list, uint32_t frame,
                           uint64_t commit);
void dbr_dirty_put_back(struct dbr_version *list);

#endif
