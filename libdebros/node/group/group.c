/* The entrances of a group. They wake it, and call the file that does the work. */
#include "group/group.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/failpoint.h"
#include "cluster/server_id.h"
#include "group/applied.h"
#include "group/archive/archive.h"
#include "group/internal.h"
#include "group/quorum.h"
#include "group/raft_part.h"
#include "group/assignments.h"
#include "group/snapshots.h"
#include "group/versions/sqlite_builds.h"
#include "group/staging_part.h"
#include "group/status.h"
#include "group/stream_head.h"
#include "group/streams.h"
#include "sql/router.h"

static void wake(struct dbr_group *group)
{
    dbr_task_wake(group->config.task);
}

/* ---- Life ------------------------------------------------------------------------ */

static int start_replica(struct dbr_group *group, const struct dbr_group_replica *replica,
                         dbr_time now)
{
    int err = dbr_raft_part_create(group, replica, now);
    if (err == 0) {
        group->config.commons->n_replicas++;
        dbr_archive_tell_log(group, now);
        err = dbr_staging_part_create(group, replica, now);
    }
    if (err == 0) {
        dbr_disk_part_measured(group, &replica->disk, now);
        err = dbr_sql_part_create(group);
    }
    if (err == 0) {
        struct dbr_transfer_config transfer = replica->transfer;
        transfer.n_senders = &group->config.commons->n_senders;
        err = dbr_transfer_create(&group->transfer, &transfer, now);
    }
    if (err != 0) {
        return err;
    }
    /* The log is applied again from the snapshot on. Until that is done, no database is
     * sure to contain more. */
    group->applier.applied = replica->log_state->snapshot_index;
    group->had_rows = replica->has_rows;
    group->raft.leader_heard_at = group->applier.moved_at = group->voters.look_at = now;
    dbr_scrub_init(group, now);
    dbr_feature_level_set(group, replica->feature_level);
    dbr_sql_set_expiry(group->sql, &replica->expiry);
    dbr_sqlite_builds_set_unreadable(group, &replica->unreadable, now);
    return 0;
}

int dbr_group_create(struct dbr_group **out, const struct dbr_group_config *config,
                     const struct dbr_group_replica *replica, dbr_time now)
{
    struct dbr_group *group = dbr_calloc(1, sizeof(*group));
    if (group == NULL) {
        return DEBROS_ENOMEM;
    }
    group->config = *config;
    group->server = config->id == 0 ? dbr_server_id(&config->self) : config->replica;
    int err =
        replica != NULL ? start_replica(group, replica, now) : dbr_sql_part_create(group);
    if (err != 0) {
        dbr_group_destroy(group);
        return err;
    }
    wake(group);
    if (replica != NULL) {
        dbr_sql_begin(group->sql, group->applier.applied);
        dbr_sql_applied(group->sql, NULL, group->applier.applied, now);
    }
    if (replica != NULL && replica->disk.has_fault) {
        dbr_repair_look_now(group);
    }
    *out = group;
    return 0;
}

void dbr_group_destroy(struct dbr_group *group)
{
    if (group == NULL) {
        return;
    }
    struct dbr_group_commons *commons = group->config.commons;
    commons->n_replicas -= group->consensus != NULL;
    commons->owed -= group->disk.measured.owed;
    commons->n_lost_logs -= group->disk.measured.lacks_log;
    commons->n_unreadable -= group->applier.unreadable.n > 0;
    dbr_streams_finish(group);
    dbr_transfer_destroy(group->transfer);
    dbr_sql_destroy(group->sql);
    dbr_archive_destroy(group);
    dbr_staging_destroy(group->staging);
    dbr_raft_links_finish(group);
    dbr_applier_finish(group);
    dbr_bulk_job_destroy(group->export.job);
    dbr_bulk_job_destroy(group->scrub.job);
    dbr_bulk_job_destroy(group->repair.job);
    dbr_consensus_destroy(group->consensus);
    dbr_free(group);
}

/* ---- In: the node ---------------------------------------------------------------- */

struct dbr_sql *dbr_group_sql(struct dbr_group *group)
{
    wake(group);
    return group->sql;
}

void dbr_group_set_gateway(struct dbr_group *group, const struct dbr_peer_id *peer,
                           bool votes)
{
    const struct dbr_peer_id gateway = peer != NULL ? *peer : (struct dbr_peer_id){0};
    if (!dbr_peer_id_equal(&gateway, &group->route.gateway) ||
        votes != group->route.gateway_votes) {
        group->route.gateway = gateway;
        group->route.gateway_votes = votes;
        wake(group);
    }
}

void dbr_group_set_near(struct dbr_group *group, const struct dbr_peer_id *peer,
                        bool votes)
{
    const struct dbr_peer_id near = peer != NULL ? *peer : (struct dbr_peer_id){0};
    dbr_assert(group->consensus == NULL);
    if (!dbr_peer_id_equal(&near, &group->route.near) ||
        votes != group->route.near_votes) {
        group->route.near = near;
        group->route.near_votes = votes;
        wake(group);
        dbr_router_set_near(group->config.router, peer, votes);
    }
}

void dbr_group_set_replaced(struct dbr_group *group, bool is_replaced)
{
    wake(group);
    group->is_replaced = is_replaced;
}

void dbr_group_members_changed(struct dbr_group *group, dbr_time now)
{
    wake(group);
    group->voters.look_at = now;
}

void dbr_group_choose_voters(struct dbr_group *group, const struct dbr_members *members,
                             dbr_time now)
{
    wake(group);
    dbr_voters_choose(group, members, now);
}

void dbr_group_fill_assignments(struct dbr_group *group,
                                const struct dbr_group_assignment *assignments, size_t n,
                                dbr_time now)
{
    dbr_assert(group->config.id != 0 && group->consensus != NULL);
    wake(group);
    dbr_assignments_fill(group, assignments, n, now);
}

int dbr_group_transfer(struct dbr_group *group, uint64_t server, dbr_time now)
{
    wake(group);
    server = server != 0 ? server : dbr_quorum_next_leader(group, now);
    return dbr_consensus_transfer(group->consensus, server, now);
}

/* True: another voter is becoming the leader. */
static bool hand_over(struct dbr_group *group, dbr_time now)
{
    return group->consensus != NULL && dbr_group_leads(group) &&
           dbr_consensus_transfer(group->consensus, dbr_quorum_next_leader(group, now),
                                  now) == 0;
}

void dbr_group_set_short(struct dbr_group *group, int of, dbr_time now)
{
    wake(group);
    group->short_of = of;
    dbr_disk_part_tell(group);
    if (group->consensus != NULL) {
        dbr_sql_set_short(group->sql, of);
    }
    if (of != 0) {
        (void)hand_over(group, now);
    }
}

bool dbr_group_stop(struct dbr_group *group, dbr_time now)
{
    wake(group);
    group->is_stopping = true;
    return hand_over(group, now);
}

void dbr_group_halt(struct dbr_group *group)
{
    wake(group);
    group->has_failed = true;
}

void dbr_group_end(struct dbr_group *group, dbr_time now)
{
    const struct dbr_unreadable_schemas none = {0};
    dbr_assert(group->config.id != 0);
    dbr_group_halt(group);
    group->has_ended = true;
    group->stage = DBR_STAGE_SQL;
    dbr_sql_abort(group->sql, DEBROS_ECANCELED, now);
    dbr_sql_set_route(group->sql, DBR_SQL_ROUTE_NONE, NULL, now);
    dbr_sqlite_builds_set_unreadable(group, &none, now);
    dbr_streams_reset(group, now);
}

/* ---- In: the network ------------------------------------------------------------- */

void dbr_group_stream(struct dbr_group *group, const struct dbr_swarm_event *event,
                      dbr_time now)
{
    dbr_assert(group->consensus != NULL);
    wake(group);
    if (event->protocol == group->config.protocols.raft) {
        dbr_raft_stream(group, event, now);
    } else if (event->protocol == group->config.protocols.staging) {
        dbr_staging_part_stream(group, event, now);
    } else {
        dbr_assert(event->protocol == group->config.protocols.snapshot);
        dbr_snapshots_stream(group, event, now);
    }
}

void dbr_group_route_stream(const struct dbr_group_commons *commons,
                            struct dbr_swarm *swarm, const struct dbr_swarm_event *event,
                            struct dbr_group *(*find)(void *data, uint32_t id),
                            void *data, dbr_time now)
{
    struct dbr_group *group = dbr_streams_owner(commons, event->stream);
    struct dbr_stream_head head;
    if (group != NULL) {
        dbr_group_stream(group, event, now);
        if (event->type == DBR_SWARM_STREAM_CLOSED) {
            dbr_streams_closed(group, event->stream);
        }
        return;
    }
    if (event->type == DBR_SWARM_STREAM_OPENED ||
        event->type == DBR_SWARM_STREAM_CLOSED) {
        return;
    }
    if (event->type == DBR_SWARM_STREAM_MESSAGE &&
        dbr_stream_head_decode(&head, event->message)) {
        group = find(data, head.group);
    }
    if (group == NULL || !dbr_streams_accept(group, event, &head)) {
        dbr_swarm_reset(swarm, event->stream, now);
    }
}

/* Most peers have nothing to do with a group above 0, and do not wake it. Returns the
 * server at the peer; 0: none. */
static uint64_t wake_for(struct dbr_group *group, const struct dbr_peer_id *peer)
{
    uint64_t server = dbr_group_server_of(group, peer);
    if (server != 0 || group->consensus == NULL) {
        wake(group);
    }
    return group->consensus != NULL ? server : 0;
}

void dbr_group_connected(struct dbr_group *group, const struct dbr_peer_id *peer,
                         dbr_time now)
{
    uint64_t server = wake_for(group, peer);
    if (server != 0) {
        dbr_raft_connection(group, server, peer, now);
        dbr_sql_server_connected(group->sql, server);
        dbr_repair_connected(group, peer);
    }
}

void dbr_group_disconnected(struct dbr_group *group, const struct dbr_peer_id *peer,
                            dbr_time now)
{
    uint64_t server = wake_for(group, peer);
    if (server != 0) {
        dbr_consensus_lost(group->consensus, server, now);
        dbr_raft_connection(group, server, peer, now);
    }
}

void dbr_group_identified(struct dbr_group *group, const struct dbr_peer_id *peer)
{
    if (wake_for(group, peer) != 0) {
        dbr_sqlite_builds_look(group);
    }
}

/* ---- In: jobs -------------------------------------------------------------------- */

static void job_is_back(struct dbr_group *group, uint32_t group_of_job)
{
    dbr_assert(group_of_job == group->config.id);
    wake(group);
}

void dbr_group_log_done(struct dbr_group *group, const struct dbr_log_op *op,
                        dbr_time now)
{
    DBR_FAILPOINT("core.jobs.log_done");
    job_is_back(group, op->group);
    dbr_consensus_log_done(group->consensus, op->seq, now);
}

void dbr_group_log_read_done(struct dbr_group *group, struct dbr_log_read *read,
                             dbr_time now)
{
    job_is_back(group, read->group);
    if (!dbr_archive_log_read(group, read, now)) {
        dbr_consensus_log_read(group->consensus, read, now);
    }
    dbr_log_read_finish(read);
    dbr_free(read);
}

void dbr_group_apply_done(struct dbr_group *group, struct dbr_apply_job *job,
                          dbr_time now)
{
    job_is_back(group, job->group);
    dbr_repair_applied(group, job, now);
    if (!dbr_staging_part_applied(group, job, now)) {
        dbr_applied_take(group, job, now);
    }
}

void dbr_group_query_done(struct dbr_group *group, struct dbr_query_job *job,
                          dbr_time now)
{
    job_is_back(group, job->group);
    if (job->is_damaged) {
        dbr_repair_look_now(group);
    }
    if (job->is_denied) {
        dbr_disk_part_give_way(group, now);
    }
    dbr_sql_query_done(group->sql, job, now);
}

void dbr_group_bulk_done(struct dbr_group *group, struct dbr_bulk_job *job, dbr_time now)
{
    job_is_back(group, job->group);
    if (dbr_repair_bulk_done(group, job, now)) {
        return;
    }
    if (dbr_staging_part_owns(job)) {
        dbr_staging_bulk_done(group->staging, job, now);
    } else if (job->type == DBR_BULK_SCRUB) {
        dbr_scrub_job_done(group, job, now);
    } else if (dbr_export_owns(job)) {
        dbr_export_bulk_done(group, job);
    } else if (!dbr_archive_bulk_done(group, job, now)) {
        dbr_transfer_job_done(group->transfer, job, now);
    }
}

/* ---- Out ------------------------------------------------------------------------- */

void dbr_group_flush(struct dbr_group *group, dbr_time now)
{
    group->stage = DBR_STAGE_CONSENSUS;
    if (!group->has_failed) {
        dbr_sql_part_route(group, now);
        if (group->staging != NULL) { /* lanes wait for its outcomes */
            dbr_staging_flush(group->staging, now);
        }
        dbr_sql_flush(group->sql, now);
    }
}

/* Handles one event of a machine, and fills `event` if it concerns the node. False: the
 * machine has none. */
static bool step(struct dbr_group *group, struct dbr_group_event *event, dbr_time now)
{
    if (group->stage == DBR_STAGE_SQL) {
        return dbr_sql_part_step(group, event, now);
    }
    if (group->consensus == NULL || group->has_ended) {
        return false;
    }
    if (group->stage == DBR_STAGE_TRANSFER && group->archive != NULL &&
        dbr_archive_step(group, event, now)) {
        return true;
    }
    if (group->stage == DBR_STAGE_STAGING) {
        return dbr_staging_part_step(group, event, now);
    }
    return group->stage == DBR_STAGE_CONSENSUS ? dbr_raft_part_step(group, event, now)
                                               : dbr_snapshots_step(group, event, now);
}

bool dbr_group_poll(struct dbr_group *group, struct dbr_group_event *event, dbr_time now)
{
    event->type = DBR_GROUP_NOTHING;
    while (!dbr_group_take_news(group, event) && !dbr_applier_take_job(group, event) &&
           !dbr_export_take_job(group, event) && !dbr_scrub_take_job(group, event) &&
           !dbr_repair_take_job(group, event)) {
        if (group->stage == DBR_STAGES) {
            return false;
        }
        if (!step(group, event, now)) {
            dbr_applier_flush(group); /* the entries of one stage are one job */
            group->stage++;
            continue;
        }
        dbr_task_wake(group->config.task); /* an earlier machine may have work now */
        if (event->type != DBR_GROUP_NOTHING) {
            break;
        }
    }
    return true;
}

/* ---- Time ------------------------------------------------------------------------ */

dbr_time dbr_group_deadline(const struct dbr_group *group)
{
    dbr_time at = dbr_sql_part_deadline(group);
    if (group->consensus == NULL) {
        return at;
    }
    at = dbr_time_min(at, dbr_consensus_deadline(group->consensus));
    at = dbr_time_min(at, dbr_transfer_deadline(group->transfer));
    at = dbr_time_min(at, dbr_staging_deadline(group->staging));
    at = dbr_time_min(at, dbr_scrub_deadline(group));
    at = dbr_time_min(at, dbr_archive_deadline(group));
    at = dbr_time_min(at, dbr_voters_deadline(group));
    at = dbr_time_min(at, dbr_applier_deadline(group));
    at = dbr_time_min(at, dbr_disk_part_deadline(group));
    at = dbr_time_min(at, dbr_repair_deadline(group));
    return dbr_time_min(at, dbr_resync_deadline(group));
}

void dbr_group_expire(struct dbr_group *group, dbr_time now)
{
    wake(group);
    if (group->consensus == NULL) {
        dbr_sql_part_expire(group, now);
        return;
    }
    if (dbr_consensus_deadline(group->consensus) <= now) {
        dbr_archive_tell_log(group, now);
        dbr_raft_links_tick(group, now);
        dbr_consensus_expire(group->consensus, now);
    }
    dbr_sql_part_expire(group, now);
    if (dbr_transfer_deadline(group->transfer) <= now) {
        uint64_t stream = dbr_transfer_stream(group->transfer);
        dbr_transfer_arriving(group->transfer,
                              dbr_swarm_progress_at(group->config.swarm, stream, now));
        dbr_transfer_expire(group->transfer, now);
    }
    dbr_scrub_expire(group, now);
    dbr_voters_expire(group, now);
    dbr_applier_expire(group, now);
    dbr_disk_part_expire(group, now);
    dbr_repair_expire(group, now);
    dbr_resync_expire(group, now);
}
