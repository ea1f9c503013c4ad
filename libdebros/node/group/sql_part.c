#include "group/sql_part.h"

#include <string.h>

#include "base/check.h"
#include "group/archive/archive.h"
#include "group/internal.h"
#include "group/quorum.h"
#include "group/status.h"
#include "sql/route/reroute.h"

int dbr_sql_part_create(struct dbr_group *group)
{
    const struct dbr_sql_config config = {.swarm = group->config.swarm,
                                          .consensus = group->consensus,
                                          .staging = group->staging,
                                          .protocol = group->config.protocols.sql,
                                          .rng = group->config.rng,
                                          .self = group->config.self,
                                          .access = group->config.access,
                                          .now_us = group->config.now_us,
                                          .limits = group->config.sql_limits,
                                          .logger = group->config.logger,
                                          .group = group->config.id,
                                          .wall_ms = group->config.wall_ms,
                                          .task = group->config.task};
    return dbr_sql_create(&group->sql, group->config.router, &config);
}

dbr_time dbr_sql_part_deadline(const struct dbr_group *group)
{
    return group->has_failed ? DBR_TIME_NEVER /* it flushes no more */
                             : dbr_sql_deadline(group->sql);
}

void dbr_sql_part_expire(struct dbr_group *group, dbr_time now)
{
    if (dbr_sql_is_due(group->sql, now)) {
        uint32_t reachable;
        uint32_t voters;
        dbr_quorum_count(group, &reachable, &voters, now);
        dbr_sql_set_voters(group->sql, reachable, voters);
    }
    dbr_sql_expire(group->sql, now);
}

/* ---- Where requests go ----------------------------------------------------------- */

/* Each flush asks this, so only the id of a new leader is parsed. */
static bool find_leader(struct dbr_group_route *route,
                        const struct dbr_consensus_status *status)
{
    const char *address = status->leader_address;
    if (route->leader != status->leader) {
        if (dbr_peer_id_parse(&route->leader_peer, address, strlen(address)) != 0) {
            return false;
        }
        route->leader = status->leader;
    }
    return true;
}

/* Followers hear of a new configuration by an entry like any other. */
static void notice_servers(struct dbr_group *group,
                           const struct dbr_consensus_status *status)
{
    uint64_t sum = 0;
    for (size_t i = 0; i < status->n_servers; i++) {
        sum += status->servers[i].id * (1 + (uint64_t)status->servers[i].role);
    }
    if (sum != group->route.servers_sum) {
        group->route.servers_sum = sum;
        group->news.has_new_servers = true;
    }
}

static enum dbr_sql_route to_gateway(const struct dbr_group *group)
{
    return dbr_peer_id_is_none(&group->route.gateway) ? DBR_SQL_ROUTE_NONE
                                                      : DBR_SQL_ROUTE_PEER;
}

static bool gateway_keeps_caller(const struct dbr_group *group)
{
    return group->route.gateway_votes ||
           dbr_agent_keeps_caller(dbr_feature_level_agent(group, &group->route.gateway));
}

/* Above group 0, a spare gets no more entries, and may never hear that it has left. */
static void set_replica(struct dbr_group *group,
                        const struct dbr_consensus_status *status, dbr_time now)
{
    const struct dbr_server *self = dbr_group_find(status, group->server);
    bool serves = dbr_group_place(group, status) != NULL && dbr_group_has_rows(group);
    if (group->config.id != 0) {
        serves =
            serves && self->role != DBR_SERVER_SPARE &&
            (!group->config.commons->is_removed || status->role == DBR_CONSENSUS_LEADER);
        if (!serves && dbr_sql_has_replica(group->sql)) {
            dbr_reroute_evacuate(group->sql, now);
        }
    }
    dbr_sql_set_replica(group->sql, serves,
                        self != NULL && self->role == DBR_SERVER_VOTER);
}

static void route_member(struct dbr_group *group, dbr_time now)
{
    struct dbr_consensus_status status;
    const struct dbr_peer_id *peer = &group->route.leader_peer;
    enum dbr_sql_route route = DBR_SQL_ROUTE_NONE;
    dbr_consensus_status(group->consensus, &status);
    bool is_in_group = dbr_group_place(group, &status) != NULL;
    notice_servers(group, &status);
    if (is_in_group) {
        group->route.gateway = (struct dbr_peer_id){0};
        group->route.gateway_votes = false;
    }
    if (status.role == DBR_CONSENSUS_LEADER) {
        bool is_ready = status.ready && !dbr_group_may_lack_system(group);
        route = is_ready ? DBR_SQL_ROUTE_SELF : DBR_SQL_ROUTE_NONE;
    } else if (status.leader != 0) {
        if (find_leader(&group->route, &status) &&
            dbr_swarm_is_connected(group->config.swarm, peer)) {
            route = DBR_SQL_ROUTE_PEER;
        }
    } else if (!is_in_group) {
        route = to_gateway(group);
        peer = &group->route.gateway;
    }
    set_replica(group, &status, now);
    dbr_sql_set_route_keeps_caller(group->sql,
                                   status.leader != 0 || gateway_keeps_caller(group));
    dbr_sql_set_fresh(group->sql, status.fresh_at, status.fresh_index);
    dbr_sql_set_route(group->sql, route, peer, now);
    dbr_sql_set_given(group->sql, status.last_command, status.given_index, now);
}

void dbr_sql_part_route(struct dbr_group *group, dbr_time now)
{
    if (group->consensus != NULL) {
        route_member(group, now);
    } else {
        dbr_sql_set_route(group->sql, to_gateway(group), &group->route.gateway, now);
    }
}

/* ---- Answers --------------------------------------------------------------------- */

/* The next look at the databases shows what has become of the request. */
static void own_request_done(struct dbr_group *group, const struct dbr_sql_event *event,
                             dbr_time now)
{
    if (event->token == DBR_TOKEN_FEATURE_LEVEL) {
        dbr_assert(group->feature_level.is_raising);
        group->feature_level.is_raising = false;
    } else {
        dbr_assert(event->token == DBR_TOKEN_RESYNC && group->resync.is_asking);
        dbr_resync_answered(group, now);
    }
    dbr_sql_reply_destroy(event->reply);
}

bool dbr_sql_part_step(struct dbr_group *group, struct dbr_group_event *out, dbr_time now)
{
    struct dbr_sql_event *event = &group->sql_event;
    if (!dbr_sql_poll(group->sql, event)) {
        return false;
    }
    switch (event->type) {
    case DBR_SQL_QUERY:
        event->job->group = group->config.id;
        if (!dbr_archive_take_query(group, event->job, now)) {
            *out = (struct dbr_group_event){.type = DBR_GROUP_QUERY, .job = event->job};
        }
        break;
    case DBR_SQL_EXECUTE:
        dbr_applier_submit(group, event->execute);
        break;
    case DBR_SQL_DONE:
        if (event->token >= DBR_GROUP_OWN_TOKENS) {
            own_request_done(group, event, now);
        } else {
            *out = (struct dbr_group_event){.type = DBR_GROUP_DONE, .sql = event};
        }
        break;
    case DBR_SQL_REDIRECT:
        *out = (struct dbr_group_event){.type = DBR_GROUP_REDIRECT, .sql = event};
        break;
    }
    return true;
}
