/* The staging machine of a group: its jobs, and its messages on streams of
 * /debros/staging. Each member sends on streams that it has opened, one for each
 * peer. They are not those of Raft, whose messages must not wait behind the pages. */
#ifndef DBR_GROUP_STAGING_PART_H
#define DBR_GROUP_STAGING_PART_H

#include "group/group.h"

/* The hook `has_pages` of the log, for a struct dbr_group. */
bool dbr_staging_part_has(void *group, uint64_t term, uint64_t number);
/* After the log was created. */
int dbr_staging_part_create(struct dbr_group *group,
                            const struct dbr_group_replica *replica, dbr_time now);
void dbr_staging_part_stream(struct dbr_group *group, const struct dbr_swarm_event *event,
                             dbr_time now);
/* For each job of the applier. True: it was one of the machine, and is destroyed. */
bool dbr_staging_part_applied(struct dbr_group *group, struct dbr_apply_job *job,
                              dbr_time now);
bool dbr_staging_part_owns(const struct dbr_bulk_job *job);
/* Handles one event of the machine, and fills `out` if it concerns the node. False: there
 * is none. */
bool dbr_staging_part_step(struct dbr_group *group, struct dbr_group_event *out,
                           dbr_time now);

#endif
