/* One number for all pages of a database, by which replicas know whether they are equal:
 * the sum of what each page's number and checksum (vfs/page.h) give. So a changed page
 * costs one subtraction and one addition. */
#ifndef DBR_PAGES_PAGE_SUM_H
#define DBR_PAGES_PAGE_SUM_H

#include <stdbool.h>

#include "vfs/page.h"

struct dbr_pages;

/* What a page adds to the sum. */
uint64_t dbr_page_sum_of(uint32_t number, uint32_t checksum);
/* The reverse. False: no checksum of this page adds `sum`. */
bool dbr_page_sum_solve(uint32_t number, uint64_t sum, uint32_t *checksum);
/* The sum of the database as it is below the entry `index`. Known, or counted once, which
 * reads the whole database. SQLite's code. */
int dbr_page_sum(struct dbr_pages *pages, uint64_t index, uint64_t *out);
/* The sum of what is committed, for store/checkpoint/sums.h. False: it is not known. */
bool dbr_page_sum_get(const struct dbr_pages *pages, uint64_t *out);
void dbr_page_sum_set(struct dbr_pages *pages, uint64_t sum);
/* The sum without the pages behind `n_pages`, of the `n_before` that there were. */
int dbr_page_sum_cut(struct dbr_pages *pages, uint64_t index, uint32_t n_before,
                     uint32_t n_pages, uint64_t *sum);

#endif
