/* What becomes of each kind of job when the store is done with it. */
#include "core/jobs.h"

#include <inttypes.h>

#include "base/alloc.h"
#include "core/core.h"
#include "core/replica_part.h"
#include "dht/job.h"
#include "discovery/peer_cache.h"
#include "frame/effects.h"
#include "frame/frame.h"
#include "frame/group_table.h"
#include "frame/groups.h"
#include "frame/replica_job.h"
#include "frame/wake.h"
#include "group/group.h"
#include "group/status.h"
#include "membership/membership.h"
#include "membership/tenants.h"

static void log_done(struct dbr_core *core, void *job, dbr_time now)
{
    const struct dbr_log_op *op = job;
    dbr_group_log_done(dbr_groups_find(core, op->group), op, now);
}

/* Operations are consensus's own until then. */
static void forget_op(void *op)
{
    (void)op;
}

static void destroy_log_read(void *job)
{
    dbr_log_read_finish(job);
    dbr_free(job);
}

static void log_read_done(struct dbr_core *core, void *job, dbr_time now)
{
    struct dbr_log_read *read = job;
    dbr_group_log_read_done(dbr_groups_find(core, read->group), read, now);
}

/* Only group 0 has a part that reads its table again. */
static void take_access(struct dbr_core *core, struct dbr_apply_job *job, dbr_time now)
{
    bool goes_on = true;
    if (job->group == 0) {
        dbr_tenants_take(core, job->access, job->report.applied, now);
        dbr_membership_changed(core, now);
    } else if (job->access != NULL) {
        goes_on =
            dbr_groups_set_access(dbr_groups_slot(core, job->group), job->access, now);
    } else if (job->report.differs[0] != '\0' &&
               strcmp(job->report.resync, DBR_SQL_SYSTEM_NAMESPACE) == 0) {
        dbr_groups_slot(core, job->group)->access.is_current = false; /* until a repair */
    } else {
        goes_on = false;
    }
    if (!goes_on) {
        dbr_core_fatal(core, DEBROS_ENOMEM,
                       "group %" PRIu32 ": its roles cannot be read; restart the node",
                       job->group);
    }
    job->access = NULL;
    dbr_wake_all(core);
}

static void apply_done(struct dbr_core *core, void *data, dbr_time now)
{
    struct dbr_apply_job *job = data;
    if (dbr_group_job_changed_system(job)) { /* before anybody hears of the new state */
        take_access(core, job, now);
    }
    struct dbr_group *group = dbr_groups_find(core, job->group);
    bool lacked_system = dbr_group_lacks_system(group);
    dbr_group_apply_done(group, job, now);
    if (dbr_group_lacks_system(group) == lacked_system) {
        return;
    }
    /* Without _system it would miss a revocation. So it asks the leader for the tables,
     * as a member without a replica does. */
    if (group == core->group) {
        dbr_membership_changed(core, now);
    }
    dbr_wake_all(core);
}

static void destroy_apply(void *job)
{
    dbr_apply_job_destroy(job);
}

static void query_done(struct dbr_core *core, void *job, dbr_time now)
{
    struct dbr_query_job *query = job;
    dbr_group_query_done(dbr_groups_find(core, query->group), query, now);
}

static void destroy_query(void *job)
{
    dbr_query_job_destroy(job);
}

static void bulk_done(struct dbr_core *core, void *job, dbr_time now)
{
    struct dbr_bulk_job *bulk = job;
    dbr_group_bulk_done(dbr_groups_find(core, bulk->group), bulk, now);
}

static void destroy_bulk(void *job)
{
    dbr_bulk_job_destroy(job);
}

static void network_done(struct dbr_core *core, void *job, dbr_time now)
{
    dbr_wake(core, DBR_PART_PEER_CACHE);
    dbr_peer_cache_done(core, job, now);
}

static void destroy_network(void *job)
{
    dbr_peer_cache_job_destroy(job);
}

static void replica_done(struct dbr_core *core, void *job, dbr_time now)
{
    dbr_replica_part_done(core, job, now);
}

static void destroy_replica(void *job)
{
    dbr_replica_job_destroy(job);
}

#define GROUP_OF(type) offsetof(struct type, group)

static const struct {
    void (*done)(struct dbr_core *core, void *job, dbr_time now);
    void (*destroy)(void *job);
    size_t group_at; /* where the job has the id of its group; 0: it is the node's */
} kinds[DBR_JOB_KINDS] = {
    [DBR_JOB_LOG] = {log_done, forget_op, GROUP_OF(dbr_log_op)},
    [DBR_JOB_APPLY] = {apply_done, destroy_apply, GROUP_OF(dbr_apply_job)},
    [DBR_JOB_QUERY] = {query_done, destroy_query, GROUP_OF(dbr_query_job)},
    [DBR_JOB_WRITER] = {apply_done, destroy_apply, GROUP_OF(dbr_apply_job)},
    [DBR_JOB_CHECKPOINT] = {apply_done, destroy_apply, GROUP_OF(dbr_apply_job)},
    [DBR_JOB_BULK] = {bulk_done, destroy_bulk, GROUP_OF(dbr_bulk_job)},
    [DBR_JOB_LOG_READ] = {log_read_done, destroy_log_read, GROUP_OF(dbr_log_read)},
    [DBR_JOB_PEER_CACHE] = {network_done, destroy_network, 0},
    [DBR_JOB_REPLICA] = {replica_done, destroy_replica, 0},
};

uint32_t dbr_job_group(enum dbr_job_kind kind, const void *job)
{
    uint32_t id = 0;
    if (kinds[kind].group_at != 0) {
        memcpy(&id, (const char *)job + kinds[kind].group_at, sizeof(id));
    }
    return id;
}

void dbr_core_job_done(struct dbr_core *core, enum dbr_job_kind kind, void *job,
                       dbr_time now)
{
    uint32_t id = dbr_job_group(kind, job);
    if (id != 0 && dbr_groups_find(core, id) == NULL) {
        kinds[kind].destroy(job); /* its group has ended meanwhile */
    } else {
        kinds[kind].done(core, job, now);
    }
}

void dbr_job_destroy(enum dbr_job_kind kind, void *job)
{
    kinds[kind].destroy(job);
}
