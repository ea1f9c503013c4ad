#include "group/export.h"

#include "base/check.h"
#include "base/detail.h"
#include "group/internal.h"

#define OWN_NUMBERS (UINT64_C(1) << 63U) /* those of transfer/ count from 1 */

const struct dbr_export *dbr_export_of(const struct dbr_group *group)
{
    return &group->export;
}

bool dbr_export_begin(struct dbr_group *group, const char *names, bool copies)
{
    struct dbr_export *export = &group->export;
    struct dbr_apply_job *job = dbr_apply_job_create(DBR_APPLY_EXPORT);
    struct dbr_bulk_job *bulk = copies ? dbr_bulk_job_create(DBR_BULK_EXPORT) : NULL;
    dbr_assert(export->state == DBR_EXPORT_NONE && export->job == NULL);
    if (job != NULL) {
        dbr_buf_str(&job->export.names, names);
    }
    if (job == NULL || job->export.names.failed || (copies && bulk == NULL)) {
        dbr_apply_job_destroy(job);
        dbr_bulk_job_destroy(bulk);
        return false;
    }
    uint64_t n = export->n_begun + 1;
    *export = (struct dbr_export){.state = DBR_EXPORT_RUNS,
                                  .number = copies ? OWN_NUMBERS + n : 0,
                                  .job = bulk,
                                  .n_begun = n};
    job->export.freeze = export->number;
    dbr_applier_submit(group, job);
    dbr_task_wake(group->config.task);
    return true;
}

debros_bytes dbr_export_checkpoint(const struct dbr_export *export)
{
    dbr_assert(export->state == DBR_EXPORT_DONE && export->job != NULL);
    return dbr_bytes(export->job->data.data, export->job->data.len);
}

/* The one bulk job also drops the view, so the end needs no memory. */
static void drop(struct dbr_export *export)
{
    export->state = export->job != NULL ? DBR_EXPORT_ENDS : DBR_EXPORT_NONE;
    if (export->job != NULL) {
        export->job->type = DBR_BULK_DROP;
        export->is_due = true;
    }
}

void dbr_export_end(struct dbr_group *group)
{
    struct dbr_export *export = &group->export;
    if (export->state == DBR_EXPORT_DONE || export->is_due) {
        drop(export);
        dbr_task_wake(group->config.task);
    } else if (export->state == DBR_EXPORT_RUNS) {
        export->state = DBR_EXPORT_ENDS;
    }
}

static void go_on(struct dbr_export *export, int status, const debros_detail *detail,
                  bool is_done)
{
    export->status = status;
    export->detail = *detail;
    if (export->state == DBR_EXPORT_ENDS) {
        drop(export);
    } else if (status != 0 || is_done) {
        export->state = DBR_EXPORT_DONE;
    } else {
        export->is_due = true;
    }
}

void dbr_export_frozen(struct dbr_group *group, struct dbr_apply_job *job)
{
    dbr_assert(job->type == DBR_APPLY_EXPORT);
    struct dbr_export *export = &group->export;
    export->bytes = job->export.bytes;
    export->index = job->report.applied;
    export->gap_from = job->export.gap_from;
    export->gap_to = job->export.gap_to;
    uint64_t clock_ms = job->export.clock_ms;
    export->clock_ms = clock_ms != 0 ? clock_ms : job->report.expiry.clock_ms;
    if (job->status != 0) { /* there is no view */
        dbr_bulk_job_destroy(export->job);
        export->job = NULL;
    } else if (export->job != NULL) { /* it keeps the checkpoint until its end */
        export->job->data = job->export.checkpoint;
        job->export.checkpoint = (struct dbr_buf){0};
    }
    go_on(export, job->status, &job->detail, export->number == 0);
}

bool dbr_export_owns(const struct dbr_bulk_job *job)
{
    return job->freeze >= OWN_NUMBERS;
}

void dbr_export_bulk_done(struct dbr_group *group, struct dbr_bulk_job *job)
{
    struct dbr_export *export = &group->export;
    dbr_assert(export->job == NULL && job->freeze == export->number);
    if (job->type == DBR_BULK_DROP) {
        dbr_bulk_job_destroy(job);
        export->state = DBR_EXPORT_NONE;
        return;
    }
    export->job = job;
    export->copied = job->offset;
    go_on(export, job->status, &job->detail, job->done);
}

bool dbr_export_take_job(struct dbr_group *group, struct dbr_group_event *event)
{
    struct dbr_export *export = &group->export;
    if (!export->is_due || group->has_ended) {
        return false;
    }
    export->job->group = group->config.id;
    export->job->freeze = export->number;
    *event = (struct dbr_group_event){.type = DBR_GROUP_BULK, .job = export->job};
    export->job = NULL;
    export->is_due = false;
    return true;
}
