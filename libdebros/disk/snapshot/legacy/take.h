/* Takes a snapshot of whole files, as before DBR_FEATURE_STAGED.
 * Between two batches, the applier opens a read transaction on each
 * database. The bulk thread copies what these see into files, while writes go on. */
#ifndef DBR_SNAPSHOT_LEGACY_TAKE_H
#define DBR_SNAPSHOT_LEGACY_TAKE_H

#include "snapshot/snapshot_store.h"

#define DBR_SNAPSHOT_TAKES_MAX 4u

struct dbr_checks;
struct dbr_pages;
struct dbr_ranges;
struct dbr_wal;

/* One database of a snapshot. */
struct dbr_snapshot_source {
    const char *name;        /* of its namespace */
    struct dbr_pages *pages; /* the applier's; NULL: another thread has them, */
    const uint8_t *first_page; /* and this is page 1, as committed */
    /* For a snapshot by ranges: send_pages.h. */
    struct dbr_wal *wal; /* NULL: it is closed, and its file has all pages */
    struct dbr_checks *checks;
    const struct dbr_ranges *ranges;
    uint32_t n_pages;
    bool has_sum;
    uint64_t sum;
};

/* Applier thread: holds the committed state of `sources`, which are sorted by name, as
 * the snapshot at `index`. Bulk jobs name it by `number`. EBUSY: there are too many. */
int dbr_snapshot_take_begin(struct dbr_snapshot_store *store, uint64_t number,
                            uint64_t index, const struct dbr_snapshot_source *sources,
                            size_t count, debros_detail *detail);
/* Applier thread, before the databases are replaced: ends copies that are not ready. */
void dbr_snapshot_take_cancel(struct dbr_snapshot_store *store);
/* Bulk thread. */
void dbr_snapshot_take_copy(struct dbr_snapshot_store *store, struct dbr_bulk_job *job);
void dbr_snapshot_take_read(struct dbr_snapshot_store *store, struct dbr_bulk_job *job);
void dbr_snapshot_take_drop(struct dbr_snapshot_store *store, struct dbr_bulk_job *job);
/* All threads have left. Removes the copies. */
void dbr_snapshot_take_finish(struct dbr_snapshot_store *store);

#endif
