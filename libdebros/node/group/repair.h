/* The faults of this replica's databases (command/damage.h), and their repair. */
#ifndef DBR_GROUP_REPAIR_H
#define DBR_GROUP_REPAIR_H

#include <stdbool.h>

#include "command/job.h"

struct dbr_group;

struct dbr_repair {
    struct dbr_damage damage;
    bool has_no_source;
    bool is_looking;  /* a job MEASURE is out */
    bool looks_again; /* it may be too early for the newest fault */
};

/* A job has met a fault. The databases are asked for their damage at once. */
void dbr_repair_look_now(struct dbr_group *group);
/* A job MEASURE is done. */
void dbr_repair_measured(struct dbr_group *group, const struct dbr_apply_job *job);

#endif
