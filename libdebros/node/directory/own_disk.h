/* What a member of a cluster with groups says of its disk, as marks in the table of
 * members (cluster/members/members.h). Placement gives a full one no replica, and a slow
 * one no leader. A mark ends late, so that a disk at its limit makes few entries. */
#ifndef DBR_DIRECTORY_OWN_DISK_H
#define DBR_DIRECTORY_OWN_DISK_H

#include <stdint.h>

#include "base/clock.h"

struct dbr_core;

#define DBR_OWN_DISK_NEEDED_MS 3600000U /* of the mark, after a replica has not fitted */

struct dbr_own_disk {
    uint64_t needed_free; /* for a replica that has not fitted, */
    dbr_time needed_until;
    dbr_time slow_until;
};

void dbr_own_disk_look(struct dbr_core *core, dbr_time now);

#endif
