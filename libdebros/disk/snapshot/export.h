/* Copies frozen databases to whole files in tmp/, for the founder of another group. A
 * start empties that folder. */
#ifndef DBR_SNAPSHOT_EXPORT_H
#define DBR_SNAPSHOT_EXPORT_H

#include "files/path.h"
#include "snapshot/snapshot_store.h"
#include "transfer/descriptor.h"

struct dbr_frozen;

/* In the folder of the source. `number` is that of the view. */
void dbr_snapshot_export_path(char out[DBR_PATH_MAX], uint64_t number, debros_bytes ns);

/* Bulk thread: one step of DBR_BULK_EXPORT. Its bytes are durable when it returns. */
int dbr_snapshot_export_step(struct dbr_snapshot_store *store, struct dbr_frozen *frozen,
                             const struct dbr_descriptor_file *files, size_t n_files,
                             struct dbr_bulk_job *job);
/* Removes the copies that nobody has taken. */
void dbr_snapshot_export_remove(struct dbr_snapshot_store *store, uint64_t number,
                                const struct dbr_descriptor_file *files, size_t n_files);

#endif
