#include "membership/tenants.h"

#include "core/effects.h"
#include "core/frame.h"
#include "core/operations.h"
#include "core/parts.h"
#include "core/request_kinds.h"
#include "membership/clients.h"
#include "membership/membership.h"
#include "pubsub/pubsub.h"
#include "requests/pubsub_link.h"
#include "sql/sql.h"

#define MODULE   "access"
#define AGAIN_MS 50
#define SWEEP_MS 10000 /* the request that erases a namespace needs no help before this  \
                        */

int dbr_tenants_create(struct dbr_core *core, dbr_time now)
{
    (void)now;
    core->tenants->classify_at = core->tenants->sweep_at = DBR_TIME_NEVER;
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

struct dbr_caller dbr_tenants_caller(const struct dbr_core *core,
                                     const struct dbr_peer_id *peer,
                                     enum dbr_peer_class cls)
{
    struct dbr_caller caller = {.peer = *peer, .kind = DBR_CALLER_TENANT};
    if (cls == DBR_PEER_MEMBER) {
        caller.kind = DBR_CALLER_MEMBER;
    } else if (cls == DBR_PEER_CLIENT && !is_tenant(core, peer)) {
        caller.kind = DBR_CALLER_OPERATOR;
    }
    return caller;
}

static bool waits_for_write(const struct dbr_core *core, const struct dbr_peer_id *peer)
{
    for (const struct dbr_operation *op = core->operations->table; op != NULL;
         op = op->hh.next) {
        if (op->row != NULL && op->row->writes &&
            dbr_peer_id_equal(&op->caller.peer, peer)) {
            return true;
        }
    }
    return false;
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
    if (info.connected && is_tenant(core, peer)) {
        uint32_t all =
            dbr_access_rights(core->access, peer, dbr_bytes_str(DBR_ALL_NAMESPACES));
        dbr_swarm_set_class(
            core->swarm, peer,
            (all & DBR_RIGHT_WRITE) != 0 ? DBR_PEER_CLIENT : DBR_PEER_TENANT, now);
    } else if (info.cls == DBR_PEER_STRANGER) {
        return;
    } else if (info.connected && waits_for_write(core, peer)) {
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
    core->pubsub->gossip.has_new_rights = true;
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

dbr_time dbr_tenants_deadline(const struct dbr_core *core)
{
    return core->tenants->classify_at;
}

void dbr_tenants_expire(struct dbr_core *core, dbr_time now)
{
    if (core->tenants->classify_at <= now) {
        classify_all(core, core->access, now);
    }
}

/* ---- A new table ------------------------------------------------------------------- */

static void log_grants(const struct dbr_core *core, const struct dbr_access *old)
{
    char id[DBR_PEER_ID_TEXT_SIZE];
    const struct dbr_access_key *key;
    for (key = core->access->keys; key != NULL; key = key->hh.next) {
        for (const struct dbr_grant *g = key->grants; g != NULL; g = g->next) {
            const struct dbr_grant *was = dbr_access_grant(old, &key->peer, g->ns);
            if (was == NULL || was->rights != g->rights) {
                dbr_peer_id_text(&key->peer, id);
                dbr_log_peer(core->config.logger, DEBROS_LOG_INFO, MODULE, id,
                             "granted %s in '%s' to %s, by %s", dbr_roles_text(g->rights),
                             g->ns, id, g->by);
            }
        }
    }
    for (key = old->keys; key != NULL; key = key->hh.next) {
        for (const struct dbr_grant *g = key->grants; g != NULL; g = g->next) {
            if (dbr_access_grant(core->access, &key->peer, g->ns) == NULL) {
                dbr_peer_id_text(&key->peer, id);
                dbr_log_peer(core->config.logger, DEBROS_LOG_INFO, MODULE, id,
                             "revoked %s in '%s' from %s", dbr_roles_text(g->rights),
                             g->ns, id);
            }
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
            dbr_pubsub_forget(core->pubsub->machine, dbr_bytes_str(was->name));
            dbr_log(core->config.logger, DEBROS_LOG_INFO, MODULE,
                    "dropped the namespace '%s'", was->name);
        }
        if (was->dropped != 0 && (ns == NULL || ns->dropped == 0)) {
            dbr_log(core->config.logger, DEBROS_LOG_INFO, MODULE,
                    ns != NULL && ns->created != 0 ? "the namespace '%s' is back"
                                                   : "erased the dropped namespace '%s'",
                    was->name);
        }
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
    struct dbr_access old = *core->access;
    *core->access = *table;
    *table = old;
    if (old.keys != NULL) {
        log_grants(core, &old);
        notice_drops(core, &old);
    }
    dbr_sql_access_changed(core->sql, now);
    classify_all(core, &old, now);
    dbr_clients_members_changed(core, now);
    dbr_access_destroy(table);
    core->tenants->sweep_at =
        dbr_time_min(core->tenants->sweep_at, dbr_time_add(now, SWEEP_MS));
    dbr_core_effect(core, &(struct dbr_effect){.type = DBR_CORE_SETTINGS});
}
