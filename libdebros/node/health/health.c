#include "health/health.h"

#include <inttypes.h>
#include <stdio.h>

#include "directory/group_health.h"
#include "frame/frame.h"
#include "frame/groups.h"
#include "frame/request.h"
#include "group/quorum.h"
#include "health/archive_health.h"
#include "health/checks.h"
#include "health/clock_health.h"
#include "health/host_health.h"
#include "health/peer_health.h"
#include "health/pool_health.h"
#include "health/replica_health.h"
#include "health/zone_health.h"
#include "membership/hubs.h"
#include "membership/learner.h"
#include "messaging/pubsub_link.h"

void dbr_health_limits_default(struct dbr_health_limits *limits)
{
    *limits = (struct dbr_health_limits){.loop_lag_percent = 50,
                                         .flush_us = 500000,
                                         .flush_stuck_us = 5000000,
                                         .disk_free = 256u << 20,
                                         .contact_elections = 1,
                                         .contact_lost = 3,
                                         .catch_up_elections = 2,
                                         .apply_lag = 10000,
                                         .apply_stuck_ms = 10000,
                                         .statement_ms = 5000,
                                         .queue_percent = 80};
}

static void check_pools(struct dbr_checks *v)
{
    dbr_checks_add(v, "pools", "pools", 0, 0);
    if (!dbr_pool_health(&v->checks[v->n - 1], v->arena, v->core, v->host, v->now)) {
        v->failed = true;
    }
}

static void check_groups(struct dbr_checks *v)
{
    if (v->core->access->has_groups &&
        !dbr_group_health(&v->checks[v->n++], v->arena, v->core, v->now)) {
        v->failed = true;
    }
}

static void check_hubs(struct dbr_checks *v)
{
    if (dbr_hubs_have_leaves(v->core)) {
        v->checks[v->n++] = dbr_pubsub_link_health(v->core);
    }
}

static void look_at(struct dbr_checks *v, const struct dbr_group *group)
{
    v->group = group;
    dbr_group_raft_status(group, &v->raft);
    dbr_group_replica_status(group, &v->replica);
    v->has_place = dbr_group_is_in_group(group);
    v->faults = group == v->core->group && !v->has_place
                    ? dbr_learner_faults(v->core, v->now)
                    : dbr_quorum_faults(group, v->now);
    v->raft.n_servers = dbr_group_is_replaced(group) ? 0 : v->raft.n_servers;
}

static void keep_worse(struct dbr_checks *v, const debros_check *check, uint32_t group)
{
    char text[DBR_CHECK_REASON_SIZE + 24];
    size_t i = 0;
    while (i < v->n && strcmp(v->checks[i].name, check->name) != 0) {
        i++;
    }
    if (i == v->n) {
        dbr_checks_add(v, check->name, check->unit, 0, check->limit);
    }
    debros_check *old = &v->checks[i];
    if (check->state > old->state) {
        (void)snprintf(text, sizeof(text), "group %" PRIu32 ": %s", group, check->reason);
        *old = *check;
        old->reason = dbr_arena_strdup(v->arena, text);
        v->failed = v->failed || old->reason == NULL;
    } else if (old->state == DEBROS_HEALTHY && !old->is_floor &&
               check->value > old->value) {
        old->value = check->value;
    }
}

/* A check about the data of this member shows the worst of its replicas. */
static void check_other_replicas(struct dbr_checks *v)
{
    for (const struct dbr_group *group = dbr_groups_next(v->core, v->group);
         group != NULL; group = dbr_groups_next(v->core, group)) {
        struct dbr_checks other = *v;
        other.n = 0;
        look_at(&other, group);
        dbr_health_check_disk(&other);
        dbr_health_check_apply(&other);
        dbr_health_check_schema(&other);
        dbr_health_check_copies(&other);
        dbr_health_check_catch_up(&other);
        dbr_health_check_followers(&other);
        dbr_health_check_replica(&other);
        v->failed = other.failed;
        for (size_t i = 0; i < other.n && !v->failed; i++) {
            keep_worse(v, &other.checks[i], dbr_group_id(group));
        }
    }
}

static enum debros_health_state worst(const struct dbr_checks *v)
{
    enum debros_health_state state = DEBROS_HEALTHY;
    for (size_t i = 0; i < v->n; i++) {
        state = v->checks[i].state > state ? v->checks[i].state : state;
    }
    return state;
}

int dbr_health_view(const struct dbr_core *core, struct dbr_request *request,
                    const struct dbr_caller *caller, const struct dbr_host *host,
                    dbr_time now)
{
    struct dbr_checks v = {.core = core,
                           .limits = &core->health->limits,
                           .host = host,
                           .caller = caller,
                           .arena = &request->arena,
                           .now = now,
                           .election_ms = core->config.election_ms};
    char id[DBR_PEER_ID_TEXT_SIZE];
    look_at(&v, core->group);
    dbr_health_check_loop(&v);
    dbr_health_check_flush(&v);
    dbr_health_check_disk(&v);
    dbr_health_check_permissions(&v);
    dbr_health_check_quorum(&v);
    dbr_health_check_leader(&v);
    dbr_health_check_peers(&v);
    dbr_health_check_relays(&v);
    dbr_health_check_apply(&v);
    dbr_health_check_queue(&v);
    dbr_health_check_statements(&v, caller);
    dbr_health_check_schema(&v);
    dbr_health_check_sqlite(&v);
    dbr_health_check_memory_limit(&v);
    dbr_health_check_copies(&v);
    dbr_health_check_catch_up(&v);
    dbr_health_check_followers(&v);
    check_pools(&v);
    dbr_health_check_backup(&v);
    dbr_health_check_archive(&v);
    dbr_health_check_bootstrap(&v);
    dbr_health_check_replica(&v);
    check_other_replicas(&v);
    dbr_health_check_next_start(&v);
    dbr_health_check_repairs(&v);
    dbr_health_check_voters(&v);
    dbr_health_check_clocks(&v);
    dbr_health_check_zones(&v);
    check_groups(&v);
    check_hubs(&v);
    debros_health *health = dbr_arena_calloc(v.arena, 1, sizeof(*health));
    debros_check *checks = dbr_arena_calloc(v.arena, v.n, sizeof(*checks));
    if (health == NULL || checks == NULL || v.failed) {
        return DEBROS_ENOMEM;
    }
    memcpy(checks, v.checks, v.n * sizeof(*checks));
    *health = (debros_health){
        .state = worst(&v),
        .node_id = dbr_arena_strdup(v.arena, dbr_peer_id_text(&core->self, id)),
        .checks = checks,
        .n_checks = v.n};
    request->health = health;
    return health->node_id == NULL ? DEBROS_ENOMEM : 0;
}

void dbr_health_ask_host(struct dbr_core *core)
{
    struct dbr_effect effect = {.type = DBR_CORE_MEASURE};
    if (!core->health->is_measuring) {
        core->health->is_measuring = true;
        dbr_core_effect(core, &effect);
    }
}
