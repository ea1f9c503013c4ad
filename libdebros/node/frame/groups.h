/* The raft groups that run in this node. Group 0 is `core->group`. Each group has a task
 * of its own, so an idle one costs a turn nothing. replicas.h adds and removes groups. */
#ifndef DBR_FRAME_GROUPS_H
#define DBR_FRAME_GROUPS_H

#include <stdint.h>

struct dbr_core;
struct dbr_group;
struct dbr_group_stats;
struct dbr_staging_stats;

/* NULL: it does not run here. A group can end between two inputs of the node, so keep its
 * id, and not the result. */
struct dbr_group *dbr_groups_find(const struct dbr_core *core, uint32_t id);
/* The running group with the next higher id. `after` NULL: group 0. NULL: none. */
struct dbr_group *dbr_groups_next(const struct dbr_core *core,
                                  const struct dbr_group *after);

/* Adds the snapshots, repairs and staged changes of the groups above 0, also of those
 * that have ended. */
void dbr_groups_count_transfers(const struct dbr_core *core,
                                struct dbr_group_stats *stats,
                                struct dbr_staging_stats *staging);

#define DBR_FOREACH_GROUP(group, core)                                                   \
    for (struct dbr_group * (group) = dbr_groups_next(core, NULL); (group) != NULL;      \
         (group) = dbr_groups_next(core, group))

#endif
