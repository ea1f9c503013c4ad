#include "core/group_part.h"

#include "base/check.h"
#include "client/client.h"
#include "command/command.h"
#include "core/handles.h"
#include "core/parts.h"
#include "core/replay.h"
#include "core/sql_answers.h"
#include "directory/copies.h"
#include "frame/effects.h"
#include "frame/frame.h"
#include "frame/group_table.h"
#include "frame/groups.h"
#include "frame/replica_job.h"
#include "frame/wake.h"
#include "group/group.h"
#include "group/status.h"
#include "membership/clients.h"
#include "membership/group_view.h"
#include "membership/learner.h"
#include "membership/membership.h"
#include "membership/old_image.h"
#include "membership/tenants.h"
#include "messaging/pubsub_rights.h"
#include "requests/members/cluster_requests.h"
#include "sql/router.h"

#define CLIENT_RETRY_MS 200        /* before a refused request's first repetition */
#define LOG_SLACK       (1u << 20) /* bytes that the log grows during a checkpoint */
/* A group above 0 has this part of the log cache and of the windows of group 0. */
#define CACHE_DIVISOR 4

/* ---- Life ------------------------------------------------------------------------ */

static void set_log(struct dbr_consensus_config *log,
                    const struct dbr_core_config *config, size_t log_bytes)
{
    dbr_consensus_config_default(log);
    log->bare = config->bare;
    log->lease_ms = config->read_lease_ms;
    log->lease_clock = config->lease_clock;
    log->lease_clock_data = config->lease_clock_data;
    size_t kept = log->trailing_bytes + LOG_SLACK;
    if (log_bytes > log->snapshot_bytes + kept) {
        log->checkpoint_bytes = log_bytes - kept;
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
                        const struct dbr_core_config *config,
                        const struct dbr_replica_content *content,
                        const struct dbr_logger *logger)
{
    *replica = (struct dbr_group_replica){.transfer.logger = logger,
                                          .log_state = content->log_state,
                                          .stages = content->stages,
                                          .staging_chunk = config->staging_chunk,
                                          .has_rows = content->applied > 0,
                                          .feature_level = content->feature_level,
                                          .expiry = content->expiry,
                                          .disk = content->disk,
                                          .unreadable = content->unreadable};
    set_log(&replica->consensus, config, content->log_bytes);
    replica->consensus.logger = logger;
    replica->consensus.committed = content->committed;
    dbr_transfer_limits_default(&replica->transfer.limits);
    if (config->snapshot_rate != 0) {
        replica->transfer.limits.rate = config->snapshot_rate;
    }
    if (config->snapshot_chunk != 0) {
        replica->transfer.limits.chunk = config->snapshot_chunk;
    }
}

/* That of group 0. */
static struct dbr_group_config config_of(struct dbr_core *core)
{
    return (struct dbr_group_config){.commons = &core->groups->commons,
                                     .members = &core->membership->members,
                                     .cluster = dbr_core_cluster(core),
                                     .self = core->self,
                                     .agent = core->config.agent,
                                     .task = &core->wakeups->tasks[DBR_PART_GROUP],
                                     .router = core->router,
                                     .swarm = core->swarm,
                                     .protocols = {DBR_PROTOCOL_RAFT, DBR_PROTOCOL_SQL,
                                                   DBR_PROTOCOL_SNAPSHOT,
                                                   DBR_PROTOCOL_STAGING},
                                     .rng = core->rng,
                                     .wall_ms = &core->sql_wall_ms,
                                     .now_us = &core->now_us,
                                     .access = core->access,
                                     .cluster_access = core->access,
                                     .logger = core->config.logger,
                                     .sql_limits.no_leader_ms = core->config.no_leader_ms,
                                     .sql_limits.slow_ms = core->config.slow_ms,
                                     .election_ms = core->config.election_ms,
                                     .replace_ms = core->config.replace_ms,
                                     .voters = core->config.voters,
                                     .scrub_ms = core->config.scrub_ms,
                                     .max_retained_log = core->config.max_retained_log};
}

int dbr_group_part_create(struct dbr_core *core, dbr_time now)
{
    const struct dbr_core_config *node = &core->config;
    struct dbr_group_replica replica;
    const struct dbr_router_config router = {.access = core->access,
                                             .pending_bytes = node->max_memory,
                                             .calls = node->max_pending};
    int err = dbr_router_create(&core->router, &router);
    if (err != 0) {
        return err;
    }
    struct dbr_group_config config = config_of(core);
    if (node->mode == DBR_CORE_MEMBER) {
        const struct dbr_replica_content content = {.log_state = node->log_state,
                                                    .stages = node->stages,
                                                    .log_bytes = node->log_bytes,
                                                    .applied = node->applied,
                                                    .committed = node->committed,
                                                    .feature_level = node->feature_level,
                                                    .expiry = node->expiry,
                                                    .disk = node->disk,
                                                    .unreadable = node->unreadable};
        set_replica(&replica, node, &content, node->logger);
        return dbr_group_create(&core->group, &config, &replica, now);
    }
    config.sql_limits.retry_ms = CLIENT_RETRY_MS;
    config.sql_limits.attempts = core->config.attempts;
    config.sql_limits.retry_max_ms = core->config.retry_delay_ms;
    config.sql_limits.patience_ms = core->config.retry_delay_ms;
    return dbr_group_create(&core->group, &config, NULL, now);
}

int dbr_group_part_start(struct dbr_core *core, struct dbr_replica_job *job, dbr_time now)
{
    struct dbr_group_slot *slot = dbr_groups_take_slot(core, job->group);
    struct dbr_replica_content *content = &job->content;
    struct dbr_group_replica replica;
    struct dbr_group_config config = config_of(core);
    config.id = job->group;
    config.replica = job->number;
    config.task = slot->task;
    config.protocols.raft = DBR_PROTOCOL_RAFT_2;
    config.protocols.snapshot = DBR_PROTOCOL_SNAPSHOT_2;
    config.protocols.staging = DBR_PROTOCOL_STAGING_2;
    config.access = &slot->access;
    config.logger = &slot->logger;
    set_replica(&replica, &core->config, content, &slot->logger);
    replica.consensus.cache_bytes /= CACHE_DIVISOR;
    replica.consensus.window_bytes /= CACHE_DIVISOR;
    int err = dbr_group_create(&slot->group, &config, &replica, now);
    if (err != 0) {
        dbr_groups_free_slot(slot);
        return err;
    }
    slot->replay_end =
        content->committed > 0 ? dbr_replay_end(slot->group, content->log_state) : 0;
    if (content->access != NULL) {
        dbr_groups_set_access(slot, content->access, now);
    }
    dbr_sql_set_full(dbr_group_sql(slot->group), content->full);
    content->access = NULL;
    content->full = NULL;
    dbr_group_set_short(slot->group, core->short_of, now);
    dbr_membership_keep(core, now); /* its leader may be a member that was removed */
    return 0;
}

void dbr_group_part_destroy(struct dbr_core *core)
{
    for (size_t i = 0; i < core->groups->n_used; i++) {
        dbr_groups_free_slot(&core->groups->slots[i]);
    }
    dbr_group_destroy(core->group);
    core->group = NULL;
    dbr_router_destroy(core->router);
    core->router = NULL;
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
        const struct dbr_contact *near = dbr_contacts_near(core->contacts);
        dbr_group_set_near(core->group, near != NULL ? &near->peer : NULL,
                           near != NULL && near->votes);
        dbr_group_set_gateway(core->group, &core->route, false);
    }
}

void dbr_group_part_stream(struct dbr_core *core, const struct dbr_swarm_event *event,
                           dbr_time now)
{
    dbr_group_stream(core->group, event, now);
}

static struct dbr_group *find_group(void *core, uint32_t id)
{
    return dbr_groups_find(core, id);
}

void dbr_group_slot_stream(struct dbr_core *core, const struct dbr_swarm_event *event,
                           dbr_time now)
{
    dbr_group_route_stream(&core->groups->commons, core->swarm, event, find_group, core,
                           now);
}

void dbr_group_part_sql_stream(struct dbr_core *core, const struct dbr_swarm_event *event,
                               dbr_time now)
{
    struct dbr_peer_info info;
    dbr_wake(core, DBR_PART_GROUP); /* WRITABLE needs a flush too */
    if (event->type == DBR_SWARM_STREAM_CLOSED) {
        dbr_router_stream_closed(core->router, event->stream, event->status, now);
    } else if (event->type == DBR_SWARM_STREAM_MESSAGE &&
               dbr_swarm_peer_info(core->swarm, &event->peer, &info)) {
        struct dbr_caller from = dbr_tenants_caller(core, &event->peer, info.cls);
        if (info.cls == DBR_PEER_MEMBER && from.kind != DBR_CALLER_MEMBER) {
            dbr_router_recv_of_removed(core->router, event->stream, &event->peer,
                                       event->message, now);
        } else {
            dbr_router_recv(core->router, event->stream, &from, event->message, now);
        }
    }
}

static uint32_t bit_of(const struct dbr_core *core, const struct dbr_group *group)
{
    uint32_t id = dbr_group_id(group);
    return id == 0 ? 1U : 2U << (dbr_groups_slot(core, id) - core->groups->slots);
}

bool dbr_group_part_stop(struct dbr_core *core, dbr_time now)
{
    core->stop.handing_over = 0;
    if (core->group != NULL) {
        dbr_router_announce_stop(core->router, now);
    }
    DBR_FOREACH_GROUP(group, core)
    {
        core->stop.handing_over |= dbr_group_stop(group, now) ? bit_of(core, group) : 0;
    }
    return core->stop.handing_over != 0;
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

/* A node that stops has waited for this. */
static void handed_over(struct dbr_core *core, const struct dbr_group *group,
                        dbr_time now)
{
    core->stop.handing_over &= ~bit_of(core, group);
    if (core->is_stopping && core->stop.handing_over == 0) {
        core->stop.at = now;
    }
}

static void rare_event_of_other(struct dbr_core *core, const struct dbr_group *group,
                                const struct dbr_group_event *event, dbr_time now)
{
    if (event->type == DBR_GROUP_SERVERS) {
        dbr_membership_keep(core, now);
    } else if (event->type == DBR_GROUP_TRANSFERRED) {
        handed_over(core, group, now);
    } else if (event->type == DBR_GROUP_FAILED) {
        dbr_replicas_fail(core, dbr_group_server(group), event->status, event->detail);
    }
}

static void rare_event(struct dbr_core *core, const struct dbr_group *group,
                       const struct dbr_group_event *event, dbr_time now)
{
    dbr_wake_all(core);
    if (group != core->group) {
        rare_event_of_other(core, group, event, now);
        return;
    }
    switch (event->type) {
    case DBR_GROUP_REDIRECT:
        dbr_client_redirected(core, &event->sql->leader, event->sql->addrs,
                              event->sql->n_addrs, now);
        break;
    case DBR_GROUP_CHANGED:
        dbr_old_image_look(core, now);
        if (core->membership->removed_voters.n > 0) { /* one may have handed over */
            dbr_membership_keep(core, now);
        }
        dbr_clients_changed(core, now);
        break;
    case DBR_GROUP_SERVERS:
        dbr_membership_keep(core, now);
        break;
    case DBR_GROUP_FAULTS:
        dbr_clients_faults_changed(core, now);
        break;
    case DBR_GROUP_TRANSFERRED:
        dbr_cluster_transferred(core, event->status, now);
        handed_over(core, group, now);
        break;
    case DBR_GROUP_FAILED:
        dbr_core_fatal(core, event->status, "%s", event->detail);
        break;
    default:
        dbr_unreachable();
    }
}

/* Only the _system of group 0 has the members. Without them, the upload is refused. */
static void name_signers(const struct dbr_core *core, struct dbr_query_job *job)
{
    const struct dbr_members *members = &core->membership->members;
    if (!dbr_command_is(&job->statement, DBR_CMD_UPLOAD_BEGIN) || members->n == 0) {
        return;
    }
    job->signers = dbr_arena_calloc(&job->arena, members->n, sizeof(*job->signers));
    job->n_signers = 0;
    for (size_t i = 0; job->signers != NULL && i < members->n; i++) {
        if (!members->items[i].is_client) {
            job->signers[job->n_signers++] = members->items[i].peer;
        }
    }
}

static void group_event(struct dbr_core *core, struct dbr_group *group,
                        const struct dbr_group_event *event, dbr_time now)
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
    case DBR_GROUP_CHECKPOINT:
        dbr_core_job(core, DBR_JOB_CHECKPOINT, event->job);
        break;
    case DBR_GROUP_QUERY:
        if (group != core->group) {
            name_signers(core, event->job);
        }
        dbr_core_job(core, DBR_JOB_QUERY, event->job);
        break;
    case DBR_GROUP_BULK:
        dbr_core_job(core, DBR_JOB_BULK, event->job);
        break;
    case DBR_GROUP_DONE:
        dbr_sql_answer_take(core, event->sql, now);
        break;
    case DBR_GROUP_NEEDS_MEMBERS:
        if (group == core->group) {
            choose_voters(core, now);
        } else {
            dbr_copies_fill_assignments(core, group, now);
        }
        break;
    default:
        rare_event(core, group, event, now);
        break;
    }
}

/* These parts wait for changes of the group that are not events. */
static void wake_observers(struct dbr_core *core)
{
    dbr_wake(core, DBR_PART_CLIENT); /* it measures how long requests wait */
    if (dbr_learner_is_active(core->learner)) {
        dbr_wake(core, DBR_PART_LEARNER); /* a message of the leader ends its work */
    }
    if (core->wakeups->has_replica !=
        dbr_sql_has_replica(dbr_group_sql_view(core->group))) {
        core->wakeups->has_replica = !core->wakeups->has_replica;
        dbr_wake(core, DBR_PART_TABLES);
    }
    if (core->handles->until != 0) {
        dbr_wake(core, DBR_PART_HANDLES); /* it waits for entries to be applied */
    }
    dbr_pubsub_rights_applied(core);
}

static bool pump(struct dbr_core *core, struct dbr_group *group, dbr_time now)
{
    struct dbr_group_event event;
    bool busy = false;
    dbr_group_flush(group, now);
    while (dbr_group_poll(group, &event, now)) {
        group_event(core, group, &event, now);
        busy = true;
    }
    return busy;
}

bool dbr_group_part_pump(struct dbr_core *core, dbr_time now)
{
    bool busy = pump(core, core->group, now);
    wake_observers(core);
    return busy;
}

/* NULL: the slot is free, or its group has ended. */
static struct dbr_group *running_in(const struct dbr_core *core, size_t slot)
{
    return core->groups->slots[slot].has_ended ? NULL : core->groups->slots[slot].group;
}

bool dbr_group_slot_pump(struct dbr_core *core, size_t slot, dbr_time now)
{
    struct dbr_group *group = running_in(core, slot);
    if (group == NULL) {
        return false;
    }
    core->groups->commons.level_of_cluster = core->access->feature_level;
    bool busy = pump(core, group, now);
    dbr_copies_pumped(core, group, now);
    return busy;
}

void dbr_group_part_end(struct dbr_core *core, struct dbr_group_slot *slot, dbr_time now)
{
    /* First, so that no answer leads to a new request in it. */
    dbr_groups_end_slot(core, slot);
    dbr_group_end(slot->group, now);
    (void)pump(core, slot->group, now);
    handed_over(core, slot->group, now);
    dbr_membership_keep(core, now);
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

dbr_time dbr_group_slot_deadline(const struct dbr_core *core, size_t slot)
{
    const struct dbr_group *group = running_in(core, slot);
    return group != NULL ? dbr_group_deadline(group) : DBR_TIME_NEVER;
}

void dbr_group_slot_expire(struct dbr_core *core, size_t slot, dbr_time now)
{
    struct dbr_group *group = running_in(core, slot);
    if (group != NULL) {
        dbr_group_expire(group, now);
    }
}
