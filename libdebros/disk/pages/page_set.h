/* The pages that a transaction has written, as it leaves them: in memory and, where they
 * are many, in a file of tmp/. Its table has about 12 bytes for each page. Functions
 * return SQLite's codes. */
#ifndef DBR_PAGES_PAGE_SET_H
#define DBR_PAGES_PAGE_SET_H

#include <stdbool.h>

#include "vfs/scratch.h"
#include "vfs/wal_append.h"

struct dbr_set_page {
    uint32_t number; /* 0: it was cut */
};

struct dbr_page_set {
    uint32_t n;
    struct dbr_set_page *pages; /* in the order in which they came, as in `bytes` */
    uint32_t n_places;
    uint32_t *slots; /* 2^bits of them, by the hash of a number: its place from 1, or 0 */
    unsigned bits;
    struct dbr_scratch bytes;
    /* dbr_pages_move() has got so far. */
    struct {
        uint32_t n_left; /* places that still have their bytes; 0: it has not begun */
        struct dbr_wal_end end;
    } moved;
};

/* Whether some of its pages are in tmp/. */
static inline bool dbr_page_set_is_large(const struct dbr_page_set *set)
{
    return set->bytes.file != NULL;
}

void dbr_page_set_init(struct dbr_page_set *set, struct vfs_side *side);
void dbr_page_set_clear(struct dbr_page_set *set);
/* NULL: it was not written. Valid until the next write. */
struct dbr_set_page *dbr_page_set_find(const struct dbr_page_set *set, uint32_t number);
/* The page that came after `page`, or the first one for NULL. NULL: there is none. */
const struct dbr_set_page *dbr_page_set_next(const struct dbr_page_set *set,
                                             const struct dbr_set_page *page);
/* DBR_PAGE_SIZE bytes, in the place of what the page had. */
int dbr_page_set_write(struct dbr_page_set *set, uint32_t number, const void *data);
/* Adds empty pages where it has none. SQLite does not write a new page that it has given
 * back in the same transaction. What the page holds would depend on what the file had
 * there once, and a checkpoint takes a WAL that lacks many of them for damaged. */
int dbr_page_set_fill(struct dbr_page_set *set, uint32_t from, uint32_t to);
int dbr_page_set_read(struct dbr_page_set *set, const struct dbr_set_page *page,
                      void *out, size_t from, size_t len);
/* The page without a copy, until the next write. NULL: it is in tmp/. */
const uint8_t *dbr_page_set_peek(const struct dbr_page_set *set,
                                 const struct dbr_set_page *page);
void dbr_page_set_remove(struct dbr_page_set *set, uint32_t number);
/* Forgets the pages behind the first `n_pages` of the database. */
void dbr_page_set_cut(struct dbr_page_set *set, uint32_t n_pages);

#endif
