/* An empty file says that the last run may have made promises (consensus/read_lease.h).
 * Replicas with the setting keep them after a start. Whoever else uses the folder waits
 * once, until they have ended. The caller has the lock of the folder. */
#ifndef DBR_RUNTIME_REPLICAS_LEASE_MARK_H
#define DBR_RUNTIME_REPLICAS_LEASE_MARK_H

#include "files/fs.h"

#define DBR_LEASE_MARK_FILE "read-lease"

/* After an error, the node must make no promises. */
int dbr_lease_mark_set(struct dbr_fs *fs);
/* If the file is there: sleeps for the longest promise, and removes it. */
void dbr_lease_mark_outlast(struct dbr_fs *fs);

#endif
