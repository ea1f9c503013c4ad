/* The sender's side of a snapshot by ranges. A *view* is the state of all databases at
 * one entry (vfs/frozen.h), and what each receiver wants of it. */
#ifndef DBR_SNAPSHOT_SEND_PAGES_H
#define DBR_SNAPSHOT_SEND_PAGES_H

#include "snapshot/snapshot_store.h"
#include "snapshot/source.h"

/* A view may save this part of the databases, and at least so many bytes. If that is not
 * enough, it ends, and the next one may save twice as much. */
#define DBR_SNAPSHOT_SAVED_SHARE 5U
#define DBR_SNAPSHOT_SAVED_LEAST (64U << 20)

/* Applier thread: as dbr_snapshot_take_begin() and dbr_snapshot_take_cancel(). */
int dbr_snapshot_view_begin(struct dbr_snapshot_store *store, uint64_t number,
                            uint64_t index, const struct dbr_snapshot_source *sources,
                            size_t count, debros_detail *detail);
void dbr_snapshot_view_cancel(struct dbr_snapshot_store *store);
/* Whether a receiver has found a wrong sum since the last call. */
bool dbr_snapshot_view_take_doubts(struct dbr_snapshot_store *store);
/* Any thread, when the disk is full: ends the views that have saved pages. */
void dbr_snapshot_view_give_room(struct dbr_snapshot_store *store);
/* Bulk thread: COPY, PLAN, READ, EXPORT and DROP. False: job->freeze is not a view. */
bool dbr_snapshot_view_run(struct dbr_snapshot_store *store, struct dbr_bulk_job *job);
/* All threads have left. */
void dbr_snapshot_view_finish(struct dbr_snapshot_store *store);

#endif
