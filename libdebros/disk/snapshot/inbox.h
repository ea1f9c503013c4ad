/* The place of the snapshot that this member receives, of either kind. Bulk thread. */
#ifndef DBR_SNAPSHOT_INBOX_H
#define DBR_SNAPSHOT_INBOX_H

#include "snapshot/snapshot_store.h"

/* Removes the received files, except those of `id`, which may be NULL, and of snapshots
 * that wait for their swap. */
int dbr_snapshot_inbox_sweep(struct dbr_snapshot_store *store, const uint8_t *id);
/* The same, and notes the descriptor. */
int dbr_snapshot_inbox_claim(struct dbr_snapshot_store *store, const uint8_t *id,
                             debros_bytes descriptor);
/* Tells the job that `rest` bytes do not fit. Returns ENOSPC. */
int dbr_snapshot_inbox_lack_room(struct dbr_snapshot_store *store, uint64_t rest,
                                 struct dbr_bulk_job *job);

#endif
