/* The pages of a snapshot by ranges that one receiver gets. They are numbered from 0, by
 * file and page. */
#ifndef DBR_SNAPSHOT_SELECTION_H
#define DBR_SNAPSHOT_SELECTION_H

#include "pages/ranges.h"

struct dbr_selection_source {
    uint32_t n_pages;
    struct dbr_ranges ranges;
};

struct dbr_selection_item {
    uint32_t file;
    uint32_t period; /* the pages of this one and of later ones, */
    uint32_t after;  /* behind this page */
    uint32_t count;
};

/* All zero: before the first page. */
struct dbr_selection_cursor {
    uint64_t n_passed;
    size_t item;
    uint32_t page; /* the last one that it has passed */
};

struct dbr_selection {
    const struct dbr_selection_source *sources;
    struct dbr_selection_item *items;
    size_t n_items;
    uint64_t count;
};

/* `want`: transfer/want.h. `sources` is borrowed. 0, EPROTO or ENOMEM. */
int dbr_selection_init(struct dbr_selection *selection,
                       const struct dbr_selection_source *sources, size_t n_sources,
                       debros_bytes want);
void dbr_selection_finish(struct dbr_selection *selection);
/* Passes the first `n` pages, at most all. */
void dbr_selection_seek(const struct dbr_selection *selection,
                        struct dbr_selection_cursor *cursor, uint64_t n);
/* Whether the page is selected, and `cursor` has not passed it. */
bool dbr_selection_is_ahead(const struct dbr_selection *selection,
                            const struct dbr_selection_cursor *cursor, size_t file,
                            uint32_t page);

#endif
