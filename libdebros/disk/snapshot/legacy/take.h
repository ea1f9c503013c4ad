/* Takes a snapshot of whole files, as before DBR_FEATURE_STAGED.
 * Between two batches, the applier opens a read transaction on each
 * database. The bulk thread copies what these see into files, while writes go on. */
#ifndef DBR_SNAPSHOT_LEGACY_TAKE_H
#define DBR_SNAPSHOT_LEGACY_TAKE_H

#include "snapshot/snapshot_store.h"
#include "snapshot/source.h"

#define DBR_SNAPSHOT_TAKES_MAX 4u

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
