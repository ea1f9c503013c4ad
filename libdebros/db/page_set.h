/* The pages that a transaction has written, as it leaves them: in memory and, where they
 * are many, in a file of tmp/. Functions return SQLite's codes. */
#ifndef DBR_DB_PAGE_SET_H
#define DBR_DB_PAGE_SET_H

#include "base/hash.h"
#include "scratch.h"

struct dbr_set_page {
    UT_hash_handle hh; /* in the order in which they came */
    uint32_t number;
    uint32_t place; /* in `bytes`, counted in pages */
};

struct dbr_page_set {
    struct dbr_set_page *pages;
    struct dbr_scratch bytes;
};

void dbr_page_set_init(struct dbr_page_set *set, struct vfs_side *side);
void dbr_page_set_clear(struct dbr_page_set *set);
/* NULL: it was not written. */
struct dbr_set_page *dbr_page_set_find(const struct dbr_page_set *set, uint32_t number);
/* DBR_PAGE_SIZE bytes, in the place of what the page had. */
int dbr_page_set_write(struct dbr_page_set *set, uint32_t number, const void *data);
/* Adds empty pages where it has none. SQLite does not write a new page that it has given
 * back in the same transaction. What the page holds would depend on what the file had
 * there once, and a checkpoint takes a WAL that lacks many of them for damaged. */
int dbr_page_set_fill(struct dbr_page_set *set, uint32_t from, uint32_t to);
int dbr_page_set_read(struct dbr_page_set *set, const struct dbr_set_page *page,
                      void *out, size_t from, size_t len);
/* Forgets the pages behind the first `n_pages` of the database. */
void dbr_page_set_cut(struct dbr_page_set *set, uint32_t n_pages);

#endif
