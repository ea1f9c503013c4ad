/* The table behind groups.h, for the files that start, visit and end groups. */
#ifndef DBR_FRAME_GROUP_TABLE_H
#define DBR_FRAME_GROUP_TABLE_H

#include "access/access.h"
#include "base/logger.h"
#include "frame/wake.h"
#include "group/group.h"
#include "group/status.h"

/* A group above 0. Slot `i` has the task DBR_PARTS + i. */
struct dbr_group_slot {
    uint32_t id; /* 0: the slot is free */
    struct dbr_group *group;
    /* Nobody finds or visits it. It stays until the host has given up its jobs, because
     * these point into it. */
    bool has_ended;
    uint64_t replay_end; /* see replay.h */
    struct dbr_task *task;
    struct dbr_access access;
    struct dbr_logger logger; /* names the group in each line */
    const struct dbr_logger *node_logger;
};

struct dbr_groups {
    struct dbr_group_slot slots[DBR_GROUP_SLOTS];
    size_t n_used; /* the slots behind these were never taken */
    struct dbr_group_commons commons;
    struct dbr_group_stats ended; /* these two: of the groups that have ended */
    struct dbr_staging_stats ended_staging;
};

/* Takes a slot without a group. One must be free. */
struct dbr_group_slot *dbr_groups_take_slot(struct dbr_core *core, uint32_t id);
/* From now on nobody finds its group. */
void dbr_groups_end_slot(struct dbr_core *core, struct dbr_group_slot *slot);
/* Destroys its group. */
void dbr_groups_free_slot(struct dbr_group_slot *slot);
/* Also of a group that has ended. NULL: none. */
struct dbr_group_slot *dbr_groups_slot(const struct dbr_core *core, uint32_t id);
/* Replaces the access table of the slot with `table` (taken). False: out of memory. */
bool dbr_groups_set_access(struct dbr_group_slot *slot, struct dbr_access *table,
                           dbr_time now);
/* The time of the access table of group 0 has changed. */
void dbr_groups_tell_time(struct dbr_core *core);

#endif
