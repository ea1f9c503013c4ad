#include "core/replica_part.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/exhaustion.h"
#include "core/group_part.h"
#include "frame/effects.h"
#include "frame/frame.h"
#include "frame/group_table.h"
#include "frame/groups.h"
#include "frame/replica_list.h"
#include "frame/wake.h"
#include "group/status.h"

#define MODULE "groups"

/* ---- Life ------------------------------------------------------------------------ */

int dbr_replica_part_create(struct dbr_core *core, dbr_time now)
{
    (void)now;
    core->replicas->made = core->config.replicas_made;
    for (size_t i = 0; i < core->config.n_replicas; i++) {
        if (dbr_replicas_add(core, &core->config.replicas[i]) == NULL) {
            return DEBROS_ENOMEM;
        }
    }
    core->config.replicas = NULL;
    return 0;
}

void dbr_replica_part_destroy(struct dbr_core *core)
{
    for (size_t i = 0; i < core->replicas->n; i++) {
        dbr_replica_job_destroy(core->replicas->items[i].creation);
    }
    dbr_free(core->replicas->items);
    *core->replicas = (struct dbr_replicas){0};
}

/* The slot of its group, if that is this replica. */
static struct dbr_group_slot *slot_of(const struct dbr_core *core,
                                      const struct dbr_replica *replica)
{
    struct dbr_group_slot *slot = dbr_groups_slot(core, replica->info.group);
    bool is_own = slot != NULL && dbr_group_server(slot->group) == replica->info.number;
    return is_own ? slot : NULL;
}

/* ---- Jobs on their way out ------------------------------------------------------- */

static bool may_give_job(const struct dbr_core *core)
{
    return !core->replicas->has_job && !core->is_stopping && !core->is_fatal;
}

static bool needs_job(const struct dbr_replica *replica)
{
    return replica->info.state != DBR_REPLICA_RUNNING &&
           replica->info.state != DBR_REPLICA_STOPPED;
}

/* The one whose job is due first. A creation waits for those with lower numbers, or
 * `made` on the disk would skip them. NULL: none needs a job. */
static struct dbr_replica *next_in_line(const struct dbr_replicas *all)
{
    struct dbr_replica *next = NULL;
    bool has_creation = false;
    for (size_t i = 0; i < all->n; i++) {
        struct dbr_replica *replica = &all->items[i];
        bool creates =
            replica->creation != NULL && replica->info.state != DBR_REPLICA_DELETING;
        if (needs_job(replica) && !(creates && has_creation) &&
            (next == NULL || replica->retry_at < next->retry_at)) {
            next = replica;
        }
        has_creation = has_creation || creates;
    }
    return next;
}

/* NULL: out of memory. */
static struct dbr_replica_job *take_job(struct dbr_replica *replica)
{
    const struct dbr_replica_info *info = &replica->info;
    struct dbr_replica_job *creation = replica->creation;
    replica->creation = NULL;
    if (info->state == DBR_REPLICA_DELETING) {
        dbr_replica_job_destroy(creation);
        return dbr_replica_job_create(DBR_REPLICA_DELETE, info->group, info->number);
    }
    if (creation != NULL) {
        return creation;
    }
    struct dbr_replica_job *job = dbr_replica_job_create(
        info->state == DBR_REPLICA_STARTING ? DBR_REPLICA_OPEN : DBR_REPLICA_STOP,
        info->group, info->number);
    if (job != NULL) {
        job->needs_deleted_log = replica->failure != 0;
    }
    return job;
}

/* Answers can change the list, so this ends one group at a time. False: there is none. */
static bool end_next_group(struct dbr_core *core, dbr_time now)
{
    for (size_t i = 0; i < core->replicas->n; i++) {
        const struct dbr_replica *replica = &core->replicas->items[i];
        struct dbr_group_slot *slot = slot_of(core, replica);
        if (replica->info.state > DBR_REPLICA_RUNNING && slot != NULL &&
            !slot->has_ended) {
            dbr_group_part_end(core, slot, now);
            return true;
        }
    }
    return false;
}

bool dbr_replica_part_pump(struct dbr_core *core, dbr_time now)
{
    if (end_next_group(core, now)) {
        return true;
    }
    struct dbr_replica *next = may_give_job(core) ? next_in_line(core->replicas) : NULL;
    if (next == NULL || next->retry_at > now) {
        return false;
    }
    struct dbr_replica_job *job = take_job(next);
    if (job == NULL) {
        next->retry_at = dbr_time_add(now, DBR_REPLICA_RETRY_MS);
    } else {
        core->replicas->has_job = true;
        dbr_core_job(core, DBR_JOB_REPLICA, job);
    }
    return true;
}

dbr_time dbr_replica_part_deadline(const struct dbr_core *core)
{
    const struct dbr_replica *next =
        may_give_job(core) ? next_in_line(core->replicas) : NULL;
    return next != NULL ? next->retry_at : DBR_TIME_NEVER;
}

/* ---- Jobs that are back ---------------------------------------------------------- */

static void tell(const struct dbr_core *core, const struct dbr_replica_job *job,
                 const char *what)
{
    dbr_log(core->config.logger, DEBROS_LOG_INFO, MODULE,
            "replica %" PRIu64 " of group %" PRIu32 " %s", job->number, job->group, what);
}

static void opened(struct dbr_core *core, struct dbr_replica *replica,
                   struct dbr_replica_job *job, dbr_time now)
{
    if (replica->info.state != DBR_REPLICA_STARTING || core->is_stopping ||
        core->is_fatal) {
        return;
    }
    int err = dbr_group_part_start(core, job, now);
    if (err != 0) {
        dbr_core_fatal(core, err,
                       "replica %" PRIu64 " of group %" PRIu32 " cannot start: %s",
                       job->number, job->group, debros_strerror(err));
        return;
    }
    replica->info.state = DBR_REPLICA_RUNNING;
    tell(core, job, job->type == DBR_REPLICA_CREATE ? "was created" : "runs");
}

static void succeeded(struct dbr_core *core, struct dbr_replica *replica,
                      struct dbr_replica_job *job, dbr_time now)
{
    replica->retry_at = 0;
    if (job->type == DBR_REPLICA_DELETE) {
        dbr_replicas_remove(core, replica);
        tell(core, job, "was deleted");
    } else if (job->type != DBR_REPLICA_STOP) {
        opened(core, replica, job, now);
    } else if (replica->info.state == DBR_REPLICA_STOPPING) {
        replica->info.state = DBR_REPLICA_STOPPED;
        tell(core, job, "has stopped, and its folder stays");
    }
}

/* All replicas are on one disk. If that fails, the node stops, as it does for group 0.
 * But files that nobody needs are no reason, and a move can begin again. */
static void failed(struct dbr_core *core, struct dbr_replica *replica,
                   const struct dbr_replica_job *job, dbr_time now)
{
    char folder[48] = ""; /* the store names its files without it */
    if (strstr(job->detail.text, "groups/") == NULL) {
        (void)snprintf(folder, sizeof(folder), "groups/%" PRIu32 "-%" PRIu64 ": ",
                       job->group, job->number);
    }
    if (job->seed.names != NULL) {
        dbr_log(core->config.logger, DEBROS_LOG_ERROR, MODULE, "%s%s", folder,
                job->detail.text);
        replica->info.state = DBR_REPLICA_DELETING;
        return;
    }
    if (job->needs_deleted_log) {
        dbr_core_fatal(core, replica->failure, "%s", replica->why.text);
    } else if (job->status == DEBROS_EIO && job->type == DBR_REPLICA_OPEN) {
        dbr_core_fatal_for(core, job->status, debros_detail_reason(&job->detail),
                           "%s. Only groups/%" PRIu32 "-%" PRIu64
                           " is affected: keep the rest of the folder",
                           job->detail.text, job->group, job->number);
    } else if (!dbr_is_exhaustion(job->status) && job->type != DBR_REPLICA_DELETE) {
        dbr_core_fatal_for(core, job->status, debros_detail_reason(&job->detail), "%s%s",
                           folder, job->detail.text);
    } else if (replica->retry_at == 0) {
        dbr_log(core->config.logger, DEBROS_LOG_ERROR, MODULE,
                "%s%s: the node tries again", folder, job->detail.text);
    }
    replica->retry_at = dbr_time_add(now, DBR_REPLICA_RETRY_MS);
}

void dbr_replica_part_done(struct dbr_core *core, struct dbr_replica_job *job,
                           dbr_time now)
{
    struct dbr_replica *replica = dbr_replicas_find(core, job->number);
    dbr_assert(replica != NULL && core->replicas->has_job);
    struct dbr_group_slot *slot = slot_of(core, replica);
    core->replicas->has_job = false;
    dbr_wake_all(core);
    if (slot != NULL) {
        dbr_assert(slot->has_ended);
        dbr_groups_free_slot(slot);
    }
    if (job->status == 0) {
        succeeded(core, replica, job, now);
    } else {
        failed(core, replica, job, now);
    }
    if (job->status != 0 && job->type == DBR_REPLICA_CREATE) {
        replica->creation = job;
    } else {
        dbr_replica_job_destroy(job);
    }
}
