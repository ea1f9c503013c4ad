/* Requests for keys that can be in several partitions. Each ends with a reply as one
 * namespace would give it. Each partition is in it with the state of one moment. */
#ifndef DBR_REQUESTS_PARTITIONS_MERGE_H
#define DBR_REQUESTS_PARTITIONS_MERGE_H

#include "requests/partitions/fan_out.h"

/* For a request that dbr_partitions_choose() has no name for. The reply for a watch has
 * a row for each partition: the index from which on its changes are new, and `log`. */
void dbr_merge_begin(struct dbr_core *core, struct dbr_operation *op, dbr_fan_done done,
                     dbr_time now);

#endif
