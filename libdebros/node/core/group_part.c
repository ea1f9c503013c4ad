#include "core/group_part.h"

#include "base/check.h"
#include "client/client.h"
#include "core/effects.h"
#include "core/frame.h"
#include "core/handles.h"
#include "core/parts.h"
#include "core/sql_answers.h"
#include "core/wake.h"
#include "group/group.h"
#include "group/status.h"
#include "membership/clients.h"
#include "membership/group_view.h"
#include "membership/learner.h"
#include "membership/membership.h"
#include "membership/tenants.h"
#include "messaging/pubsub_rights.h"
#include "requests/cluster_requests.h"

#define CLIENT_RETRY_MS 200 /* before a refused request's first repetition */
#define LOG_SLACK       (1u << 20) /* bytes that the log grows during a checkpoint */

/* ---- Life ------------------------------------------------------------------------ */

static void set_log(struct dbr_consensus_config *log,
                    const struct dbr_core_config *config)
{
    dbr_consensus_config_default(log);
    log->logger = config->logger;
    log->bare = config->bare;
    log->committed = config->committed;
    size_t kept = log->trailing_bytes + LOG_SLACK;
    if (config->log_bytes > log->snapshot_bytes + kept) {
        log->checkpoint_bytes = config->log_bytes - kept;
        log->snapshot_threshold *=
            (uint32_t)(log->checkpoint_bytes / log->snapshot_bytes);
    }
    if (config->snapshot_threshold != 0) {
        log->snapshot_threshold = config->snapshot_threshold;
    }
    if (config->snapshot_trailing != 0) {
        log->snapshot_trailing = config->snapshot_trailing;
    }
    if (config->snapshot_bytes != 0) {
        log->snapshot_bytes = config->snapshot_bytes;
        log->trailing_bytes = config->snapshot_bytes / 2;
    }
    if (config->log_cache_bytes != 0) {
        log->cache_bytes = config->log_cache_bytes;
        log->window_bytes = config->log_cache_bytes / 2;
    }
}

static void set_replica(struct dbr_group_replica *replica,
                        const struct dbr_core_config *config)
{
    *replica = (struct dbr_group_replica){.transfer.logger = config->logger,
                                          .log_state = config->log_state,
                                          .stages = config->stages,
                                          .staging_chunk = config->staging_chunk,
                                          .has_rows = config->applied > 0,
                                          .feature_level = config->feature_level,
                                          .expiry = config->expiry,
                                          .disk = config->disk,
                                          .unreadable = config->unreadable};
    set_log(&replica->consensus, config);
    dbr_transfer_limits_default(&replica->transfer.limits);
    if (config->snapshot_rate != 0) {
        replica->transfer.limits.rate = config->snapshot_rate;
    }
    if (config->snapshot_chunk != 0) {
        replica->transfer.limits.chunk = config->snapshot_chunk;
    }
}

int dbr_group_part_create(struct dbr_core *core, dbr_time now)
{
    struct dbr_group_replica replica;
    struct dbr_group_config config = {
        .cluster = dbr_core_cluster(core),
        .self = core->self,
        .agent = core->config.agent,
        .task = &core->wakeups->tasks[DBR_PART_GROUP],
        .swarm = core->swarm,
        .protocols = {DBR_PROTOCOL_RAFT, DBR_PROTOCOL_SQL, DBR_PROTOCOL_SNAPSHOT,
                      DBR_PROTOCOL_STAGING},
        .rng = core->rng,
        .wall_ms = &core->wall_ms,
        .now_us = &core->now_us,
        .access = core->access,
        .logger = core->config.logger,
        .sql_limits.no_leader_ms = core->config.no_leader_ms,
        .sql_limits.pending_bytes = core->config.max_memory,
        .sql_limits.slow_ms = core->config.slow_ms,
        .election_ms = core->config.election_ms,
        .replace_ms = core->config.replace_ms,
        .voters = core->config.voters,
        .max_retained_log = core->config.max_retained_log};
    if (core->config.mode == DBR_CORE_MEMBER) {
        set_replica(&replica, &core->config);
        return dbr_group_create(&core->group, &config, &replica, now);
    }
    config.sql_limits.retry_ms = CLIENT_RETRY_MS;
    config.sql_limits.attempts = core->config.attempts;
    config.sql_limits.retry_max_ms = core->config.retry_delay_ms;
    config.sql_limits.patience_ms = core->config.retry_delay_ms;
    return dbr_group_create(&core->group, &config, NULL, now);
}

void dbr_group_part_destroy(struct dbr_core *core)
{
    dbr_group_destroy(core->group);
    core->group = NULL;
}

/* ---- In -------------------------------------------------------------------------- */

void dbr_group_part_route(struct dbr_core *core)
{
    struct dbr_peer_id peer;
    if (core->config.mode == DBR_CORE_MEMBER) {
        /* The search may go through all connections, and only a learner needs it. */
        bool is_found =
            !dbr_group_is_in_group(core->group) && dbr_learner_route(core, &peer);
        dbr_group_set_gateway(core->group, is_found ? &peer : NULL,
                              is_found && dbr_group_knows_voter(core, &peer));
    } else if (core->config.mode == DBR_CORE_CLIENT) {
        const struct dbr_contact *near = dbr_contacts_near(&core->client->contacts);
        dbr_group_set_near(core->group, near != NULL ? &near->peer : NULL,
                           near != NULL && near->votes);
        dbr_group_set_gateway(core->group, &core->client->route, false);
    }
}

void dbr_group_part_stream(struct dbr_core *core, const struct dbr_swarm_event *event,
                           dbr_time now)
{
    dbr_group_stream(core->group, event, now);
}

void dbr_group_part_sql_stream(struct dbr_core *core, const struct dbr_swarm_event *event,
                               dbr_time now)
{
    struct dbr_peer_info info;
    struct dbr_sql *sql = dbr_group_sql(core->group); /* WRITABLE needs a flush too */
    if (event->type == DBR_SWARM_STREAM_CLOSED) {
        dbr_sql_stream_closed(sql, event->stream, event->status, now);
    } else if (event->type == DBR_SWARM_STREAM_MESSAGE &&
               dbr_swarm_peer_info(core->swarm, &event->peer, &info)) {
        struct dbr_caller from = dbr_tenants_caller(core, &event->peer, info.cls);
        dbr_sql_recv(sql, event->stream, &from, event->message, now);
    }
}

/* ---- Out ------------------------------------------------------------------------- */

static void choose_voters(struct dbr_core *core, dbr_time now)
{
    const struct dbr_membership *membership = core->membership;
    if (membership->is_known && !membership->is_looking &&
        membership->look_at == DBR_TIME_NEVER) {
        dbr_group_choose_voters(core->group, &membership->members, now);
    }
}

static void rare_event(struct dbr_core *core, const struct dbr_group_event *event,
                       dbr_time now)
{
    dbr_wake_all(core);
    switch (event->type) {
    case DBR_GROUP_REDIRECT:
        dbr_client_redirected(core, &event->sql->leader, event->sql->addrs,
                              event->sql->n_addrs, now);
        break;
    case DBR_GROUP_CHANGED:
        dbr_clients_changed(core, now);
        break;
    case DBR_GROUP_SERVERS:
        dbr_membership_keep(core, now);
        break;
    case DBR_GROUP_TRANSFERRED:
        dbr_cluster_transferred(core, event->status, now);
        core->stop.at = core->is_stopping ? now : core->stop.at;
        break;
    case DBR_GROUP_FAILED:
        dbr_core_fatal(core, event->status, "%s", event->detail);
        break;
    default:
        dbr_unreachable();
    }
}

static void group_event(struct dbr_core *core, const struct dbr_group_event *event,
                        dbr_time now)
{
    switch (event->type) {
    case DBR_GROUP_LOG:
        dbr_core_job(core, DBR_JOB_LOG, event->job);
        break;
    case DBR_GROUP_LOG_READ:
        dbr_core_job(core, DBR_JOB_LOG_READ, event->job);
        break;
    case DBR_GROUP_APPLY:
        dbr_core_job(core, DBR_JOB_APPLY, event->job);
        break;
    case DBR_GROUP_WRITER:
        dbr_core_job(core, DBR_JOB_WRITER, event->job);
        break;
    case DBR_GROUP_MOVE:
        dbr_core_job(core, DBR_JOB_CHECKPOINT, event->job);
        break;
    case DBR_GROUP_QUERY:
        dbr_core_job(core, DBR_JOB_QUERY, event->job);
        break;
    case DBR_GROUP_BULK:
        dbr_core_job(core, DBR_JOB_BULK, event->job);
        break;
    case DBR_GROUP_DONE:
        dbr_sql_answer_take(core, event->sql, now);
        break;
    case DBR_GROUP_NEEDS_MEMBERS:
        choose_voters(core, now);
        break;
    default:
        rare_event(core, event, now);
        break;
    }
}

/* These parts wait for changes of the group that are not events. */
static void wake_observers(struct dbr_core *core)
{
    dbr_wake(core, DBR_PART_CLIENT); /* it measures how long requests wait */
    if (core->learner->stream != 0) {
        dbr_wake(core, DBR_PART_LEARNER); /* a message of the leader ends its work */
    }
    if (core->handles->until != 0) {
        dbr_wake(core, DBR_PART_HANDLES); /* it waits for entries to be applied */
    }
    dbr_pubsub_rights_applied(core);
}

bool dbr_group_part_pump(struct dbr_core *core, dbr_time now)
{
    struct dbr_group_event event;
    bool busy = false;
    dbr_group_flush(core->group, now);
    while (dbr_group_poll(core->group, &event, now)) {
        group_event(core, &event, now);
        busy = true;
    }
    wake_observers(core);
    return busy;
}

/* ---- Time ------------------------------------------------------------------------ */

dbr_time dbr_group_part_deadline(const struct dbr_core *core)
{
    return dbr_group_deadline(core->group);
}

void dbr_group_part_expire(struct dbr_core *core, dbr_time now)
{
    dbr_group_expire(core->group, now);
}
