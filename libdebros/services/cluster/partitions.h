/* The statements on _system for namespaces with partitions. access/partitions.h describes
 * the rows. */
#ifndef DBR_CLUSTER_PARTITIONS_H
#define DBR_CLUSTER_PARTITIONS_H

#include "cluster/commands.h"

/* `group` is as in dbr_groups_place_namespace(). In a new group, or in one above 0, all
 * partitions begin there. Else they are spread over the groups above 0, if there are any.
 */
void dbr_partitions_create(struct dbr_commands *c, const char *ns, uint32_t count,
                           uint64_t group, uint32_t max_groups);

/* The group of each partition of ?1, in their order, and then that of ?1 itself. */
extern const char dbr_partitions_groups[];

#endif
