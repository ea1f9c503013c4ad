#include "membership/tenants.h"

#include "cluster/server_id.h"
#include "cluster/expired.h"
#include "frame/effects.h"
#include "frame/frame.h"
#include "frame/groups.h"
#include "frame/operations.h"
#include "frame/protocols.h"
#include "group/group.h"
#include "group/status.h"
#include "membership/clients.h"
#include "membership/membership.h"
#include "membership/wall_clocks.h"
#include "pubsub/pubsub.h"
#include "sessions/result_cursor.h"
#include "sessions/streams/reader.h"
#include "sessions/tx/transaction.h"
#include "sessions/watch.h"
#include "sql/sql.h"
#include "swarm/swarm.h"

#define MODULE   "access"
#define AGAIN_MS 50
#define PROVE_MAX_MS 3600000
#define TELL_MS  1000
#define SWEEP_MS 10000 /* the request that erases a namespace needs no help before this  \
                        */

int dbr_tenants_create(struct dbr_core *core, dbr_time now)
{
    (void)now;
    core->tenants->classify_at = core->tenants->sweep_at = DBR_TIME_NEVER;
    core->tenants->expiry_at = core->tenants->tell_at = DBR_TIME_NEVER;
    return 0;
}

void dbr_tenants_destroy(struct dbr_core *core)
{
    dbr_access_finish(core->access);
}

/* ---- Connections ------------------------------------------------------------------- */

static bool is_tenant(const struct dbr_core *core, const struct dbr_peer_id *peer)
{
    const struct dbr_access_key *key = dbr_access_key(core->access, peer);
    return key != NULL && !key->is_operator;
}

bool dbr_tenants_only_leaves(const struct dbr_core *core, const struct dbr_peer_id *peer)
{
    struct dbr_consensus_status status;
    if (dbr_removed_voters_has(core, peer)) {
        return true;
    }
    if (!core->membership->has_removed || !core->membership->is_known ||
        dbr_members_find(&core->membership->members, peer) != NULL) {
        return false;
    }
    dbr_group_raft_status(core->group, &status);
    return dbr_group_find(&status, dbr_server_id(peer)) == NULL;
}

struct dbr_caller dbr_tenants_caller(const struct dbr_core *core,
                                     const struct dbr_peer_id *peer,
                                     enum dbr_peer_class cls)
{
    struct dbr_caller caller = {.peer = *peer, .kind = DBR_CALLER_TENANT};
    if (cls == DBR_PEER_MEMBER && !dbr_tenants_only_leaves(core, peer)) {
        caller.kind = DBR_CALLER_MEMBER;
    } else if (cls == DBR_PEER_CLIENT && !is_tenant(core, peer)) {
        caller.kind = DBR_CALLER_OPERATOR;
    }
    return caller;
}

void dbr_tenants_classify(struct dbr_core *core, const struct dbr_peer_id *peer,
                          dbr_time now)
{
    struct dbr_peer_info info;
    if (core->config.mode != DBR_CORE_MEMBER ||
        !dbr_swarm_peer_info(core->swarm, peer, &info) || info.cls == DBR_PEER_MEMBER ||
        dbr_members_find(&core->membership->members, peer) != NULL) {
        return;
    }
    if (info.connected && is_tenant(core, peer) &&
        dbr_access_admits(core->access, peer)) {
        uint32_t all =
            dbr_access_rights(core->access, peer, dbr_bytes_str(DBR_ALL_NAMESPACES));
        dbr_swarm_set_class(
            core->swarm, peer,
            (all & DBR_RIGHT_WRITE) != 0 ? DBR_PEER_CLIENT : DBR_PEER_TENANT, now);
    } else if (info.cls == DBR_PEER_STRANGER) {
        return;
    } else if (info.connected && dbr_operations_has_write_of(core, peer)) {
        /* It may have removed its own last role, and must get the answer. */
        dbr_swarm_set_class(core->swarm, peer, DBR_PEER_TENANT, now);
        core->tenants->classify_at = dbr_time_add(now, AGAIN_MS);
    } else {
        dbr_clients_removed(core, peer, now);
        dbr_swarm_set_class(core->swarm, peer, DBR_PEER_STRANGER, now);
        dbr_swarm_disconnect(core->swarm, peer, now);
    }
}

/* From the last peer to the first, because some are disconnected on the way. */
static void classify_all(struct dbr_core *core, const struct dbr_access *old,
                         dbr_time now)
{
    struct dbr_peer_info info;
    core->tenants->classify_at = DBR_TIME_NEVER;
    core->membership->listener->classes_changed(core);
    for (size_t i = dbr_swarm_connected_count(core->swarm); i-- > 0;) {
        if (!dbr_swarm_peer_at(core->swarm, i, &info) || info.cls == DBR_PEER_MEMBER) {
            continue;
        }
        /* The client subscribes again, and each subscription is checked again. */
        if (dbr_access_has_lost(old, core->access, &info.id)) {
            dbr_swarm_reset_all(core->swarm, &info.id, DBR_PROTOCOL_PUBSUB, now);
        }
        dbr_tenants_classify(core, &info.id, now);
    }
}

/* Ends what needed a right of `old` that is gone. */
static void act_on_losses(struct dbr_core *core, struct dbr_access old, dbr_time now)
{
    old.time = core->tenants->acted_time;
    core->tenants->acted_time = core->access->time;
    DBR_FOREACH_GROUP(group, core) /* a grant expires in all of them at once */
    {
        dbr_sql_access_changed(dbr_group_sql(group), now);
    }
    dbr_transactions_access_changed(core, &old);
    dbr_watches_access_changed(core, &old, now);
    dbr_stream_readers_access_changed(core, &old);
    dbr_result_cursors_access_changed(core, &old, now);
    core->membership->listener->rights_changed(core, &old, now);
    classify_all(core, &old, now);
}

/* ---- Grants that expire ------------------------------------------------------------ */

/* Each member ends a grant by the time of SQL, so also without a leader. The clock of
 * the cluster would not do: it stands while the cluster is down. The leader deletes the
 * row when its end is proven, so that the grant stays over when a clock is set back. */

/* At each full second, and not once at the end, because the wall clock can jump. */
static void plan_expiry(struct dbr_core *core, dbr_time now)
{
    core->tenants->expiry_at =
        core->access->first_expiry == 0
            ? DBR_TIME_NEVER
            : dbr_time_add(now, 1000 - (uint64_t)core->sql_wall_ms % 1000);
}

static bool has_new_expiry(const struct dbr_core *core)
{
    for (const struct dbr_access_key *key = core->access->keys; key != NULL;
         key = key->hh.next) {
        for (const struct dbr_grant *g = key->grants; g != NULL; g = g->next) {
            if (dbr_grant_has_expired(g, core->access->time) &&
                !dbr_grant_has_expired(g, core->tenants->acted_time)) {
                return true;
            }
        }
    }
    return false;
}

/* Without an agreed time, only the transaction can tell. Then the tries get rarer. */
static bool may_be_proven(struct dbr_core *core, uint64_t agreed_s, dbr_time now)
{
    struct dbr_tenants *tenants = core->tenants;
    if (agreed_s != 0 || now < tenants->prove_at) {
        return core->access->first_expiry <= agreed_s;
    }
    tenants->prove_ms = dbr_time_min(2 * tenants->prove_ms + 500, PROVE_MAX_MS);
    tenants->prove_at = dbr_time_add(now, tenants->prove_ms);
    return true;
}

/* If it fails, the next look tries again. */
static void delete_expired(struct dbr_core *core, dbr_time now)
{
    struct dbr_proven_time time = dbr_wall_clocks_prove(core, now);
    if (!may_be_proven(core, time.agreed_s, now)) {
        return;
    }
    struct dbr_operation *op =
        dbr_operation_create(core, DBR_OPERATION_END_GRANTS, DBR_TIME_NEVER);
    struct dbr_commands commands;
    struct dbr_arena arena;
    dbr_arena_init(&arena, 0);
    dbr_commands_init(&commands, &arena);
    dbr_expired_delete_grants(&commands, time);
    (void)dbr_operation_propose(core, op, &commands, now);
    dbr_arena_finish(&arena);
}

static void look_for_expiry(struct dbr_core *core, dbr_time now)
{
    bool is_due = core->access->first_expiry <= core->access->time;
    plan_expiry(core, now);
    if (is_due && has_new_expiry(core)) {
        core->tenants->prove_at = core->tenants->prove_ms = 0;
        act_on_losses(core, *core->access, now);
    }
    core->tenants->acted_time = core->access->time;
    if (is_due && !core->is_stopping && dbr_group_leads(core->group)) {
        delete_expired(core, now);
    }
}

dbr_time dbr_tenants_deadline(const struct dbr_core *core)
{
    return dbr_time_min(dbr_time_min(core->tenants->classify_at, core->tenants->tell_at),
                        core->tenants->expiry_at);
}

static void tell_host(struct dbr_core *core)
{
    core->tenants->tell_at = DBR_TIME_NEVER;
    dbr_core_effect(core, &(struct dbr_effect){.type = DBR_CORE_SETTINGS});
}

void dbr_tenants_expire(struct dbr_core *core, dbr_time now)
{
    if (core->tenants->classify_at <= now) {
        classify_all(core, core->access, now);
    }
    if (core->tenants->expiry_at <= now) {
        look_for_expiry(core, now);
    }
    if (core->tenants->tell_at <= now) {
        tell_host(core);
    }
}

/* ---- A new table ------------------------------------------------------------------- */

/* A grant that does not exist is NULL, or has no rights. */
static void log_grant(const struct dbr_core *core, const struct dbr_peer_id *peer,
                      const struct dbr_grant *was, const struct dbr_grant *g)
{
    char id[DBR_PEER_ID_TEXT_SIZE];
    if (g != NULL &&
        (was == NULL || was->rights != g->rights || was->expires != g->expires)) {
        dbr_peer_id_text(peer, id);
        dbr_log_peer(core->config.logger, DEBROS_LOG_INFO, MODULE, id,
                     "granted %s in '%s' to %s%s, by %s", dbr_roles_text(g->rights),
                     g->ns, id, g->expires != 0 ? " for a time" : "", g->by);
    } else if (g == NULL && was != NULL && was->rights != 0) {
        bool has_expired = dbr_grant_has_expired(was, core->access->time);
        dbr_peer_id_text(peer, id);
        dbr_log_peer(core->config.logger, DEBROS_LOG_INFO, MODULE, id,
                     "revoked %s in '%s' from %s%s", dbr_roles_text(was->rights), was->ns,
                     id, has_expired ? ": it has expired" : "");
    }
}

static void log_new_grants(const struct dbr_core *core, const struct dbr_access *old)
{
    const struct dbr_access_key *key;
    for (key = core->access->keys; key != NULL; key = key->hh.next) {
        for (const struct dbr_grant *g = key->grants; g != NULL; g = g->next) {
            if (dbr_access_grant(old, &key->peer, g->ns) == NULL) {
                log_grant(core, &key->peer, NULL, g);
            }
        }
    }
}

static void log_changed_grants(const struct dbr_core *core, const struct dbr_access *old)
{
    char id[DBR_PEER_ID_TEXT_SIZE];
    for (const struct dbr_access_key *key = old->keys; key != NULL; key = key->hh.next) {
        const struct dbr_access_key *left = dbr_access_key(core->access, &key->peer);
        if (key->is_operator && (left == NULL || !left->is_operator)) {
            dbr_peer_id_text(&key->peer, id);
            dbr_log_peer(core->config.logger, DEBROS_LOG_INFO, MODULE, id,
                         "revoked the admin key %s", id);
        }
        for (const struct dbr_grant *g = key->grants; g != NULL; g = g->next) {
            log_grant(core, &key->peer, g,
                      dbr_access_grant(core->access, &key->peer, g->ns));
        }
    }
}

static void notice_drops(struct dbr_core *core, const struct dbr_access *old)
{
    for (const struct dbr_access_namespace *was = old->namespaces; was != NULL;
         was = was->hh.next) {
        const struct dbr_access_namespace *ns =
            dbr_access_namespace(core->access, dbr_bytes_str(was->name));
        if (was->created != 0 && (ns == NULL || ns->created != was->created)) {
            core->membership->listener->namespace_dropped(core, was->name);
            dbr_log(core->config.logger, DEBROS_LOG_INFO, MODULE,
                    "dropped the namespace '%s'", was->name);
        }
        if (was->dropped != 0 && (ns == NULL || ns->dropped == 0)) {
            /* Its roles have allowed messages until now. */
            core->membership->listener->namespace_dropped(core, was->name);
            dbr_log(core->config.logger, DEBROS_LOG_INFO, MODULE,
                    ns != NULL && ns->created != 0 ? "the namespace '%s' is back"
                                                   : "erased the dropped namespace '%s'",
                    was->name);
        }
    }
}

/* `old` has only the grants that have changed. */
static void act_on_grants(struct dbr_core *core, const struct dbr_access *old,
                          dbr_time now)
{
    uint64_t acted_time = core->tenants->acted_time;
    act_on_losses(core, *old, now);
    core->tenants->acted_time = acted_time; /* others may have expired since then */
    if (core->access->first_expiry == 0 || core->tenants->expiry_at == DBR_TIME_NEVER) {
        plan_expiry(core, now);
    }
    for (const struct dbr_access_key *key = old->keys; key != NULL; key = key->hh.next) {
        dbr_core_effect(core,
                        &(struct dbr_effect){.type = DBR_CORE_ROLES, .peer = key->peer});
    }
}

/* The host looks at all namespaces for its backups. A new one is still empty, and can
 * wait for that. */
static void take_patch(struct dbr_core *core, struct dbr_access *patch, dbr_time now)
{
    bool is_urgent = false;
    for (const struct dbr_access_namespace *ns = patch->namespaces; ns != NULL;
         ns = ns->hh.next) {
        is_urgent = is_urgent || ns->backup != 0 ||
                    dbr_access_namespace(core->access, dbr_bytes_str(ns->name)) != NULL;
    }
    /* If that fails, membership.c reads the table. A comparison with that one will not
     * show the grants that this patch has ended before it failed. */
    bool was_current = core->access->is_current;
    if (dbr_access_patch(core->access, patch)) {
        log_changed_grants(core, patch);
    }
    if (was_current && patch->keys != NULL) {
        act_on_grants(core, patch, now);
    }
    if (patch->keys == NULL || patch->namespaces != NULL) {
        act_on_losses(core, *core->access, now);
    }
    dbr_access_destroy(patch);
    dbr_clients_members_changed(core, now);
    core->tenants->tell_at =
        dbr_time_min(core->tenants->tell_at, dbr_time_add(now, TELL_MS));
    if (is_urgent) {
        tell_host(core);
    }
}

void dbr_tenants_take(struct dbr_core *core, struct dbr_access *table, uint64_t index,
                      dbr_time now)
{
    if (index < core->access->index) {
        dbr_access_destroy(table);
        return;
    }
    if (table == NULL) {
        core->access->index = index;
        core->access->is_current = false;
        return;
    }
    if (table->is_patch) {
        take_patch(core, table, now);
        return;
    }
    struct dbr_access old = *core->access;
    *core->access = *table;
    core->access->time = old.time;
    *table = old;
    dbr_group_access_replaced(core->group, &old);
    if (old.keys != NULL) {
        log_new_grants(core, &old);
        log_changed_grants(core, &old);
        notice_drops(core, &old);
    }
    act_on_losses(core, old, now);
    plan_expiry(core, now);
    dbr_clients_members_changed(core, now);
    dbr_access_destroy(table);
    core->tenants->sweep_at =
        dbr_time_min(core->tenants->sweep_at, dbr_time_add(now, SWEEP_MS));
    tell_host(core);
}
