/* Committed pages that wait in memory for their write to the WAL. The log has their
 * changes, so a crash loses nothing. wal_waiting.h commits and writes them.
 *
 * The commits of a database have numbers. A page has a *version* for its last commit, and
 * an older one for each reader that needs it. A reader notes two numbers when it takes
 * its read lock: the newest commit, and the newest one that the WAL has. It reads the
 * pages of the commits in between from here, and all others from the files.
 *
 * A write takes the older versions too. Afterwards only the number of their frame stays
 * in memory. The frame is safe: a reader keeps later frames from moving to the database,
 * so the WAL cannot begin anew. So no reader holds the bytes of a page for long. */
#ifndef DBR_VFS_WAITING_H
#define DBR_VFS_WAITING_H

#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/list.h"

struct dbr_waiting_page;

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
struct dbr_waiting_pool {
    pthread_mutex_t lock;
    struct dbr_version *free;
    _Atomic size_t n_used;
    /* The applier's. */
    size_t max;
    size_t allowed; /* less than `max`, if the disk has little room */
};

struct dbr_waiting_reader {
    struct dbr_list link;
    uint64_t commit;
    uint64_t written; /* the same as `commit`: it reads only the files */
};

/* Of one database. */
struct dbr_waiting {
    struct dbr_waiting_pool *pool;
    pthread_mutex_t lock; /* take it before that of the VFS */
    /* Changed under the lock. */
    struct dbr_waiting_page *pages;
    struct dbr_list readers;  /* that need versions; the oldest first */
    _Atomic uint64_t newest;  /* commit */
    _Atomic uint64_t written; /* the newest commit that the WAL has */
    _Atomic uint32_t n_unwritten;
    uint32_t n_pages_written; /* of the database in the files, while pages wait */
    bool has_leftovers;       /* readers have kept versions that are written */
};

static inline bool dbr_waiting_has_pages(const struct dbr_waiting *w)
{
    uint64_t newest = atomic_load(&w->newest);
    return atomic_load(&w->written) < newest;
}

/* A list of `n` versions. NULL: more than `max` would be in use, or out of memory. */
struct dbr_version *dbr_waiting_pool_take(struct dbr_waiting_pool *pool, size_t n,
                                          size_t max);
void dbr_waiting_pool_give(struct dbr_waiting_pool *pool, struct dbr_version *list);
/* Frees those that are not in use. */
void dbr_waiting_pool_trim(struct dbr_waiting_pool *pool);

void dbr_waiting_init(struct dbr_waiting *w, struct dbr_waiting_pool *pool);
void dbr_waiting_finish(struct dbr_waiting *w);

/* ---- Readers ---- */

/* Call it after SQLite has got its read lock. SQLite then checks that the header of the
 * index is still the one that it has read before (walTryBeginRead() of wal.c), and each
 * commit changes this header. So both agree on the commit. */
void dbr_waiting_begin_read(struct dbr_waiting *w, struct dbr_waiting_reader *reader);
/* Harmless if it has not begun. */
void dbr_waiting_end_read(struct dbr_waiting *w, struct dbr_waiting_reader *reader);

static inline bool dbr_waiting_is_needed(const struct dbr_waiting_reader *reader)
{
    return reader->written < reader->commit;
}

/* Bytes of a page as `reader` sees it, or as committed for NULL. False: the files have it
 * where SQLite looks. Otherwise `out` has the bytes, or *frame is not 0 and has them. */
bool dbr_waiting_read(struct dbr_waiting *w, const struct dbr_waiting_reader *reader,
                      uint32_t page, void *out, size_t from, size_t len, uint32_t *frame);

/* ---- With the lock ---- */

/* Makes room in the table, so that dbr_waiting_add() cannot fail. */
bool dbr_waiting_prepare(struct dbr_waiting *w, const struct dbr_version *list);
/* Takes the list as the next commit. */
void dbr_waiting_add(struct dbr_waiting *w, struct dbr_version *list);
/* The versions that are not written; of each page the oldest first. They stay as they
 * are, also without the lock, until one of the next two calls. */
struct dbr_version *dbr_waiting_take(struct dbr_waiting *w);
/* They are the frames from `frame` on, and the WAL has all up to `commit`. */
void dbr_waiting_set_written(struct dbr_waiting *w, struct dbr_version *list,
                             uint32_t frame, uint64_t commit);
void dbr_waiting_put_back(struct dbr_version *list);

#endif
