/* A number for each page of a database, which is 0 at first. It takes 4 bytes for each
 * page of the runs of 64 pages that have a number, and lists them in their order. */
#ifndef DBR_PAGES_PAGE_MAP_H
#define DBR_PAGES_PAGE_MAP_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* All zeroes: it is empty. */
struct dbr_page_map {
    uint32_t **runs; /* NULL: all of its pages have 0 */
    size_t n_runs;
};

void dbr_page_map_finish(struct dbr_page_map *map);
uint32_t dbr_page_map_get(const struct dbr_page_map *map, uint32_t page);
/* False: out of memory. This cannot happen for a page that has had a number. */
bool dbr_page_map_set(struct dbr_page_map *map, uint32_t page, uint32_t value);
/* The first page from `page` on that has a number; 0: none. */
uint32_t dbr_page_map_next(const struct dbr_page_map *map, uint32_t page);

#endif
