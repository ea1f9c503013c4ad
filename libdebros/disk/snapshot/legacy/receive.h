/* Receives a snapshot of whole files: chunks become files, files are hashed. Bulk
 * thread. */
#ifndef DBR_SNAPSHOT_LEGACY_RECEIVE_H
#define DBR_SNAPSHOT_LEGACY_RECEIVE_H

#include "snapshot/snapshot_store.h"

void dbr_snapshot_receive_begin(struct dbr_snapshot_store *store,
                                struct dbr_bulk_job *job);
void dbr_snapshot_receive_write(struct dbr_snapshot_store *store,
                                struct dbr_bulk_job *job);
void dbr_snapshot_receive_verify(struct dbr_snapshot_store *store,
                                 struct dbr_bulk_job *job);
/* All threads have left. The files stay. */
void dbr_snapshot_receive_finish(struct dbr_snapshot_store *store);

#endif
