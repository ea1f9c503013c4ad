/* A member's part in the recoveries of cluster/recovery/recovery.h.
 *
 * - After its start, its replicas take no request until group 0 has said that their
 *   groups have no successor. Nor does a sole voter send entries. If group 0 is silent,
 *   they go on after a few election timeouts.
 * - It stops the replicas that the cluster has given up, and a sole voter whose folder is
 *   an old copy. Their folders stay.
 * - It asks for the successors that `debros cluster recover` has requested:
 *   recovery_requests.h.
 * - It reports the groups that it leads to a group 0 that was recovered. */
#ifndef DBR_RECOVERY_RECOVERY_PART_H
#define DBR_RECOVERY_RECOVERY_PART_H

#include "base/clock.h"

struct dbr_core;

int dbr_recovery_create(struct dbr_core *core, dbr_time now);
/* For a member that has started without replicas. Call it again and again. */
void dbr_recovery_watch_replicas(struct dbr_core *core, dbr_time now);
void dbr_recovery_destroy(struct dbr_core *core);
dbr_time dbr_recovery_deadline(const struct dbr_core *core);
void dbr_recovery_expire(struct dbr_core *core, dbr_time now);

#endif
