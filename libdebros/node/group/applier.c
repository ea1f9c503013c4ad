/* Committed entries on their way to the databases: those of one drain are one job. */
#include "group/applier.h"

#include "base/check.h"
#include "base/failpoint.h"
#include "command/job.h"
#include "consensus/consensus.h"
#include "group/internal.h"
#include "group/news.h"
#include "sql/sql.h"

#define SHRINK_MS 3000u

static void enqueue(struct dbr_group *group, struct dbr_apply_job *job)
{
    struct dbr_applier *applier = &group->applier;
    dbr_assert(job->next == NULL);
    job->group = group->config.id;
    if (applier->first_job == NULL) {
        applier->first_job = job;
    } else {
        applier->last_job->next = job;
    }
    applier->last_job = job;
}

void dbr_applier_flush(struct dbr_group *group)
{
    if (group->applier.entries != NULL) {
        DBR_FAILPOINT("core.applier.flush");
        enqueue(group, group->applier.entries);
        group->applier.entries = NULL;
    }
}

void dbr_applier_submit(struct dbr_group *group, struct dbr_apply_job *job)
{
    dbr_applier_flush(group);
    enqueue(group, job);
}

bool dbr_applier_take_job(struct dbr_group *group, struct dbr_group_event *event)
{
    struct dbr_apply_job *job = group->applier.first_job;
    if (job == NULL) {
        return false;
    }
    group->applier.first_job = job->next;
    job->next = NULL;
    event->type = job->type == DBR_APPLY_LONG              ? DBR_GROUP_WRITER
                  : job->type == DBR_APPLY_CHECKPOINT_STEP ? DBR_GROUP_CHECKPOINT
                                                           : DBR_GROUP_APPLY;
    event->job = job;
    return true;
}

void dbr_applier_finish(struct dbr_group *group)
{
    struct dbr_group_event event;
    while (dbr_applier_take_job(group, &event)) {
        dbr_apply_job_destroy(event.job);
    }
    dbr_apply_job_destroy(group->applier.entries);
}

void dbr_applier_add(struct dbr_group *group, const struct dbr_consensus_event *event,
                     dbr_time now)
{
    DBR_FAILPOINT("core.applier.add");
    bool wanted = dbr_sql_committed(group->sql, event->index, event->term, now);
    if (group->applier.entries == NULL &&
        (group->applier.entries = dbr_apply_job_create(DBR_APPLY_ENTRIES)) != NULL) {
        group->applier.tail = &group->applier.entries->entries;
    }
    struct dbr_apply_entry *entry =
        group->applier.entries == NULL
            ? NULL
            : dbr_apply_entry_share(event->index, event->term, wanted, event->data,
                                    event->memory);
    if (entry == NULL) {
        dbr_group_fail(group, DEBROS_ENOMEM, "out of memory for a committed entry");
        return;
    }
    if (group->applier.applied >= group->applier.handed_over) {
        group->applier.moved_at = now;
    }
    *group->applier.tail = entry;
    group->applier.tail = &entry->next;
    group->applier.handed_over = event->index;
}

void dbr_applier_submit_copy(struct dbr_group *group, const struct dbr_apply_job *values)
{
    DBR_FAILPOINT("core.applier.job");
    struct dbr_apply_job *job = dbr_apply_job_create(values->type);
    if (job == NULL) {
        dbr_group_fail(group, DEBROS_ENOMEM, "out of memory for a job of the databases");
        return;
    }
    *job = *values;
    dbr_applier_submit(group, job);
}

void dbr_applier_job(struct dbr_group *group, enum dbr_apply_job_type type)
{
    dbr_applier_submit_copy(group, &(struct dbr_apply_job){.type = type});
}

void dbr_applier_checkpoint(struct dbr_group *group, uint64_t index)
{
    const struct dbr_apply_job job = {
        .type = DBR_APPLY_CHECKPOINT,
        .checkpoint = {.index = index, .has_no_repair = group->repair.has_asked_all}};
    dbr_applier_submit_copy(group, &job);
}

void dbr_applier_drive_checkpoints(struct dbr_group *group,
                                   const struct dbr_apply_job *job)
{
    struct dbr_applier *applier = &group->applier;
    bool is_step = job->type == DBR_APPLY_CHECKPOINT_STEP;
    if (is_step) {
        dbr_assert(applier->is_stepping);
        applier->is_stepping = false;
    }
    applier->needs_step = applier->needs_step || job->report.needs_step;
    if (is_step && job->step.needs_plan && !group->has_failed) {
        dbr_applier_job(group, DBR_APPLY_PLAN_WALS);
    }
    if (applier->needs_step && !applier->is_stepping && !group->has_failed) {
        applier->needs_step = false;
        applier->is_stepping = true;
        dbr_applier_job(group, DBR_APPLY_CHECKPOINT_STEP);
    }
}

void dbr_applier_plan_shrink(struct dbr_group *group, dbr_time now)
{
    if (group->applier.shrink_at == 0) {
        group->applier.shrink_at = dbr_time_add(now, SHRINK_MS);
    }
}

void dbr_applier_shrunk(struct dbr_group *group, const struct dbr_apply_job *job,
                        dbr_time now)
{
    dbr_assert(job->type == DBR_APPLY_SHRINK &&
               group->applier.shrink_at == DBR_TIME_NEVER);
    group->applier.database_size = job->report.database_size;
    group->applier.shrink_at = 0;
    if (job->upkeep.needs_shrink) {
        dbr_applier_plan_shrink(group, now);
    }
}

dbr_time dbr_applier_deadline(const struct dbr_group *group)
{
    bool is_planned = group->applier.shrink_at != 0;
    return is_planned && !group->is_stopping && !group->has_failed
               ? group->applier.shrink_at
               : DBR_TIME_NEVER;
}

void dbr_applier_expire(struct dbr_group *group, dbr_time now)
{
    if (dbr_applier_deadline(group) <= now) {
        group->applier.shrink_at = DBR_TIME_NEVER; /* one job at a time */
        dbr_applier_job(group, DBR_APPLY_SHRINK);
    }
}
