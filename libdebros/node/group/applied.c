#include "group/applied.h"

#include <inttypes.h>
#include <string.h>

#include "base/exhaustion.h"
#include "base/failpoint.h"
#include "group/internal.h"
#include "group/sqlite_builds.h"

/* The log may hand out more. */
static void release_entries(struct dbr_group *group, const struct dbr_apply_job *job,
                            dbr_time now)
{
    size_t n = 0;
    size_t bytes = 0;
    for (const struct dbr_apply_entry *e = job->entries; e != NULL; e = e->next) {
        n++;
        bytes += e->data.len;
    }
    dbr_consensus_applied(group->consensus, n, bytes, now);
}

static void entries_done(struct dbr_group *group, struct dbr_apply_job *job, dbr_time now)
{
    DBR_FAILPOINT("core.jobs.entries_done");
    group->applier.applied = job->applied;
    group->applier.moved_at = now;
    dbr_applier_plan_shrink(group, now);
    group->applier.database_size = job->database_size;
    /* _system has told it. */
    if (dbr_level_is_set(job->feature_level) || job->differs[0] == '\0') {
        dbr_feature_level_set(group, job->feature_level);
    }
    dbr_resync_look(group, job, now);
    dbr_sqlite_builds_set_unreadable(group, &job->unreadable, now);
    memcpy(group->applier.bad_index, job->bad_index, sizeof(group->applier.bad_index));
    dbr_sql_set_expiry(group->sql, &job->expiry);
    if (job->tells_full) {
        dbr_sql_set_full(group->sql, job->full);
        job->full = NULL;
    }
    dbr_sql_changed(group->sql, job, now);
    dbr_sql_applied(group->sql, job->outcomes, job->applied, now);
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
        dbr_sqlite_builds_set_unreadable(group, &job->unreadable, now);
        if (job->tells_full) {
            dbr_sql_set_full(group->sql, job->full);
            job->full = NULL;
        }
    }
    if (job->status == 0 || job->lane != 0) {
        dbr_sql_set_expiry(group->sql, &job->expiry);
    }
    dbr_sql_executed(group->sql, job, now);
}

/* Only the applier knows which keys expire next: not those of a held namespace. */
static void lane_done(struct dbr_group *group, struct dbr_apply_job *job, dbr_time now)
{
    if (job->type != DBR_APPLY_LONG) {
        dbr_disk_part_measured(group, &job->disk, now);
        dbr_sql_set_expiry(group->sql, &job->expiry);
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
        applier->checkpoint.index = job->is_partial ? job->applied : job->index;
    }
    if (job->type == DBR_APPLY_CHECKPOINT ? !job->has_more : job->ends_checkpoint) {
        bool is_refused = job->status == DEBROS_EBUSY && !job->is_partial;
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
    bool waits =
        job->status == DEBROS_EAGAIN || job->damaged[0] != '\0' ||
        (job->status == DEBROS_EBUSY && (job->is_partial || job->differs[0] != '\0'));
    if (job->status != 0 && !waits) {
        dbr_log(group->config.logger, DEBROS_LOG_WARN, "core", "%s", job->detail.text);
    }
    if (job->status == 0 && job->type == DBR_APPLY_RESTORE) {
        dbr_log(group->config.logger, DEBROS_LOG_INFO, "raft",
                "installed a snapshot from the leader, up to entry %" PRIu64,
                job->applied);
    }
}

void dbr_applied_take(struct dbr_group *group, struct dbr_apply_job *job, dbr_time now)
{
    if (job->lane != 0 && job->type != DBR_APPLY_EXECUTE) {
        lane_done(group, job, now);
        return;
    }
    if (job->type != DBR_APPLY_CHECKPOINT_STEP) {
        dbr_disk_part_measured(group, &job->disk, now);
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
        group->applier.database_size = job->database_size;
    } else if (job->type == DBR_APPLY_SHRINK) {
        dbr_applier_shrunk(group, job, now);
    } else if (job->type == DBR_APPLY_FREEZE) {
        dbr_transfer_frozen(group->transfer, job->freeze, job->status, now);
    } else if (job->type == DBR_APPLY_EXPORT) {
        dbr_export_frozen(group, job);
    } else if (job->type == DBR_APPLY_PREPARE) {
        if (job->descriptor.len > 0) {
            dbr_transfer_prepared(group->transfer, job->status, &job->detail, now);
        }
    } else if (job->type == DBR_APPLY_MEASURE) {
        if (job->has_more) {
            dbr_applier_plan_shrink(group, now);
        }
        if (job->damage.n_found > 0) { /* damage must not hold up the keys of others */
            dbr_sql_set_expiry(group->sql, &job->expiry);
        }
        if (job->differs[0] != '\0') { /* the start has found it, and no entry came */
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
