/* Committed entries on their way to the databases, and how far those have come. */
#ifndef DBR_GROUP_APPLIER_H
#define DBR_GROUP_APPLIER_H

#include <stdint.h>

#include "base/clock.h"
#include "command/job.h"

struct dbr_group;
struct dbr_group_event;
struct dbr_consensus_event;

struct dbr_applier {
    struct dbr_apply_job *entries; /* of this drain */
    struct dbr_apply_entry **tail;
    struct dbr_apply_job *first_job; /* these wait for the next poll */
    struct dbr_apply_job *last_job;
    uint64_t applied;
    uint64_t handed_over; /* the last committed entry that the databases were given */
    uint64_t database_size;
    dbr_time moved_at;  /* when work came to an idle one, or some was done */
    dbr_time shrink_at; /* 0: no such job is planned */
    bool is_stepping;   /* the checkpoint thread has a job */
    bool needs_step;    /* it needs another one */
    /* The checkpoint of that thread. Its end may be heard before its start. */
    struct {
        bool has_begun;
        bool has_ended;
        uint64_t index;
        int status;
    } checkpoint;
    char bad_index[DBR_BAD_INDEX]; /* see job.h */
    struct dbr_unreadable_schemas unreadable;
};

void dbr_applier_add(struct dbr_group *group, const struct dbr_consensus_event *event,
                     dbr_time now);
/* The entries gathered so far go to the databases. */
void dbr_applier_flush(struct dbr_group *group);
/* Takes another job. It runs after the entries gathered so far. */
void dbr_applier_submit(struct dbr_group *group, struct dbr_apply_job *job);
/* The same for a copy of `values`, which owns no memory. */
void dbr_applier_submit_copy(struct dbr_group *group, const struct dbr_apply_job *values);
/* The same for a type without input. */
void dbr_applier_job(struct dbr_group *group, enum dbr_apply_job_type type);
void dbr_applier_checkpoint(struct dbr_group *group, uint64_t index);
/* The next job as an event. False: there is none. */
bool dbr_applier_take_job(struct dbr_group *group, struct dbr_group_event *event);
void dbr_applier_finish(struct dbr_group *group);

/* `job` is done: starts the jobs that it asks for (store/checkpoint/background.h). */
void dbr_applier_drive_checkpoints(struct dbr_group *group,
                                   const struct dbr_apply_job *job);

/* Some time after a write, files that are too long are cut
 * (store/checkpoint/shrink.c). */
void dbr_applier_plan_shrink(struct dbr_group *group, dbr_time now);
void dbr_applier_shrunk(struct dbr_group *group, const struct dbr_apply_job *job,
                        dbr_time now);
dbr_time dbr_applier_deadline(const struct dbr_group *group);
void dbr_applier_expire(struct dbr_group *group, dbr_time now);

#endif
