/* What the store hands over when it takes a snapshot, of either kind. */
#ifndef DBR_SNAPSHOT_SOURCE_H
#define DBR_SNAPSHOT_SOURCE_H

#include <stdbool.h>
#include <stdint.h>

struct dbr_checks;
struct dbr_pages;
struct dbr_ranges;
struct dbr_wal;

/* One database of a snapshot. */
struct dbr_snapshot_source {
    const char *name;          /* of its namespace */
    struct dbr_pages *pages;   /* the applier's; NULL: another thread has them, */
    const uint8_t *first_page; /* and this is page 1, as committed */
    /* For a snapshot by ranges: send_pages.h. */
    struct dbr_wal *wal; /* NULL: it is closed, and its file has all pages */
    struct dbr_checks *checks;
    const struct dbr_ranges *ranges;
    uint32_t n_pages;
    bool has_sum;
    uint64_t sum;
};

#endif
