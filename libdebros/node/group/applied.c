#include "group/applied.h"

#include <inttypes.h>
#include <string.h>

#include "base/exhaustion.h"
#include "base/failpoint.h"
#include "group/archive/archive.h"
#include "group/internal.h"
#include "group/versions/sqlite_builds.h"

/* The log may hand out more. */
static void release_entries(struct dbr_group *group, const struct dbr_apply_job *job,
                            dbr_time now)
{
    size_t n = 0;
    size_t bytes = 0;
    for (const struct dbr_apply_entry *e = dbr_apply_job_entries(job); e != NULL;
         e = e->next) {
        n++;
        bytes += e->data.len;
    }
    dbr_consensus_applied(group->consensus, n, bytes, now);
}

static void entries_done(struct dbr_group *group, struct dbr_apply_job *job, dbr_time now)
{
    DBR_FAILPOINT("core.jobs.entries_done");
    struct dbr_store_report *report = &job->report;
    group->applier.applied = report->applied;
    group->applier.moved_at = now;
    dbr_applier_plan_shrink(group, now);
    group->applier.database_size = report->database_size;
    /* _system has told it. */
    if (dbr_level_is_set(report->feature_level) || report->differs[0] == '\0') {
        dbr_feature_level_set(group, report->feature_level);
    }
    dbr_resync_look(group, job, now);
    dbr_sqlite_builds_set_unreadable(group, &report->unreadable, now);
    memcpy(group->applier.bad_index, report->bad_index, sizeof(group->applier.bad_index));
    dbr_sql_set_expiry(group->sql, &report->expiry);
    if (report->tells_full) {
        dbr_sql_set_full(group->sql, report->full);
        report->full = NULL;
    }
    dbr_sql_changed(group->sql, job, now);
    dbr_sql_applied(group->sql, job->outcomes, report->applied, now);
    job->outcomes = NULL;
    release_entries(group, job, now);
}

/* A checkpoint that the disk failed is no matter of trying again: a second fsync may say
 * that all is well when it is not. */
static bool may_fail(const struct dbr_apply_job *job)
{
    switch (job->type) {
    case DBR_APPLY_FREEZE:
    case DBR_APPLY_EXPORT:
    case DBR_APPLY_ARCHIVE:
        return true;
    case DBR_APPLY_CHECKPOINT:
    case DBR_APPLY_CHECKPOINT_STEP:
    case DBR_APPLY_PREPARE:
        return job->status != DEBROS_EIO;
    case DBR_APPLY_EXECUTE:
        return job->status == DEBROS_ECANCELED || job->status == DEBROS_ESQL ||
               job->status == DEBROS_EAGAIN || dbr_is_exhaustion(job->status);
    default:
        return false;
    }
}

static void execute_done(struct dbr_group *group, struct dbr_apply_job *job, dbr_time now)
{
    if (job->status == 0) {
        dbr_resync_look(group, job, now);
        dbr_sqlite_builds_set_unreadable(group, &job->report.unreadable, now);
        if (job->report.tells_full) {
            dbr_sql_set_full(group->sql, job->report.full);
            job->report.full = NULL;
        }
    }
    if (job->status == 0 || job->write.lane != 0) {
        dbr_sql_set_expiry(group->sql, &job->report.expiry);
    }
    dbr_sql_executed(group->sql, job, now);
}

/* Only the applier knows which keys expire next: not those of a held namespace. */
static void lane_done(struct dbr_group *group, struct dbr_apply_job *job, dbr_time now)
{
    if (job->type != DBR_APPLY_LONG) {
        dbr_disk_part_measured(group, &job->report.disk, now);
        dbr_sql_set_expiry(group->sql, &job->report.expiry);
        dbr_applier_drive_checkpoints(group, job); /* a lane may wait for it */
    }
    dbr_sql_lane_done(group->sql, job, now);
}

static void checkpoint_done(struct dbr_group *group, const struct dbr_apply_job *job,
                            dbr_time now)
{
    struct dbr_applier *applier = &group->applier;
    if (job->type == DBR_APPLY_CHECKPOINT) {
        applier->checkpoint.has_begun = true;
        applier->checkpoint.index =
            job->report.is_partial ? job->report.applied : job->checkpoint.index;
    }
    if (job->type == DBR_APPLY_CHECKPOINT ? !job->checkpoint.goes_on
                                          : job->step.ends_checkpoint) {
        bool is_refused = job->status == DEBROS_EBUSY && !job->report.is_partial;
        applier->checkpoint.has_ended = true;
        applier->checkpoint.status = is_refused ? DEBROS_ESTATE : job->status;
    }
    if (!applier->checkpoint.has_begun || !applier->checkpoint.has_ended) {
        return;
    }
    applier->checkpoint.has_begun = applier->checkpoint.has_ended = false;
    dbr_consensus_checkpointed(group->consensus, applier->checkpoint.status,
                               applier->checkpoint.index, now);
    if (applier->checkpoint.status == 0) {
        dbr_log(group->config.logger, DEBROS_LOG_INFO, "raft",
                "the databases are durable up to entry %" PRIu64
                ": older entries are deleted from the log",
                applier->checkpoint.index);
    }
}

static void tell_operator(const struct dbr_group *group, const struct dbr_apply_job *job)
{
    /* The store has logged a fault when it found it. */
    bool waits = job->status == DEBROS_EAGAIN || dbr_apply_job_met_damage(job) ||
                 (job->status == DEBROS_EBUSY &&
                  (job->report.is_partial || job->report.differs[0] != '\0'));
    if (job->status != 0 && !waits && job->type != DBR_APPLY_ARCHIVE) {
        dbr_log(group->config.logger, DEBROS_LOG_WARN, "core", "%s", job->detail.text);
    }
    if (job->status == 0 && job->type == DBR_APPLY_RESTORE) {
        dbr_log(group->config.logger, DEBROS_LOG_INFO, "raft",
                "installed a snapshot from the leader, up to entry %" PRIu64,
                job->report.applied);
    }
}

void dbr_applied_take(struct dbr_group *group, struct dbr_apply_job *job, dbr_time now)
{
    if (job->status == DBR_EDENIED && dbr_apply_job_is_write(job)) {
        dbr_disk_part_give_way(group, now);
    }
    if (dbr_apply_job_is_write(job) && job->type != DBR_APPLY_EXECUTE) {
        lane_done(group, job, now);
        return;
    }
    if (job->type != DBR_APPLY_CHECKPOINT_STEP) {
        dbr_disk_part_measured(group, &job->report.disk, now);
    }
    if (job->status != 0 && !may_fail(job)) {
        dbr_group_fail(group, job->status, "the database cannot go on: %s",
                       job->detail.text);
    } else if (job->type == DBR_APPLY_EXECUTE) {
        execute_done(group, job, now);
    } else if (job->type == DBR_APPLY_CHECKPOINT ||
               job->type == DBR_APPLY_CHECKPOINT_STEP) {
        checkpoint_done(group, job, now);
    } else if (job->type == DBR_APPLY_PLAN_WALS) {
        group->applier.database_size = job->report.database_size;
    } else if (job->type == DBR_APPLY_SHRINK) {
        dbr_applier_shrunk(group, job, now);
    } else if (job->type == DBR_APPLY_FREEZE) {
        dbr_transfer_frozen(group->transfer, job->snapshot.freeze, job->status, now);
    } else if (job->type == DBR_APPLY_EXPORT) {
        dbr_export_frozen(group, job);
    } else if (job->type == DBR_APPLY_ARCHIVE) {
        dbr_archive_applied(group, job, now);
    } else if (job->type == DBR_APPLY_PREPARE) {
        if (job->prepare.descriptor.len > 0) {
            dbr_transfer_prepared(group->transfer, job->status, &job->detail, now);
        }
    } else if (job->type == DBR_APPLY_MEASURE) {
        if (job->upkeep.needs_shrink) {
            dbr_applier_plan_shrink(group, now);
        }
        /* Damage must not hold up the keys of others. */
        if (job->upkeep.damage.n_found > 0) {
            dbr_sql_set_expiry(group->sql, &job->report.expiry);
        }
        /* The start has found it, and no entry came. */
        if (job->report.differs[0] != '\0') {
            dbr_resync_look(group, job, now);
        }
    } else {
        if (job->type == DBR_APPLY_RESTORE) {
            job->system_changed = true;
        }
        entries_done(group, job, now);
    }
    tell_operator(group, job);
    dbr_applier_drive_checkpoints(group, job);
    dbr_apply_job_destroy(job);
}
