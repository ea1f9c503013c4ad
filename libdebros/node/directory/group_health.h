/* The health check `groups`. A member judges the groups of its own replicas itself, and
 * takes the faults of all groups from the leader of group 0 (reports.h). */
#ifndef DBR_DIRECTORY_GROUP_HEALTH_H
#define DBR_DIRECTORY_GROUP_HEALTH_H

#include "base/arena.h"
#include "base/clock.h"
#include "cluster/group_report.h"

struct dbr_core;
struct dbr_group;

/* Group 0 counts too. */
struct dbr_group_counts {
    uint64_t n_healthy;
    uint64_t n_degraded;
    uint64_t n_unhealthy;
    uint32_t worst;             /* a group, */
    enum dbr_group_fault fault; /* and its fault */
};

/* What a replica of this member sees of its group. */
enum dbr_group_fault dbr_group_health_of_replica(const struct dbr_core *core,
                                                 const struct dbr_group *group,
                                                 dbr_time now);
struct dbr_group_counts dbr_group_health_count(const struct dbr_core *core, dbr_time now);
/* False: out of memory. */
bool dbr_group_health(debros_check *out, struct dbr_arena *arena,
                      const struct dbr_core *core, dbr_time now);

#endif
