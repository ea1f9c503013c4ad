#include "messaging/pubsub_rights.h"

#include "frame/frame.h"
#include "frame/operations.h"
#include "frame/wake.h"
#include "group/group.h"
#include "group/status.h"
#include "membership/group_view.h"
#include "membership/membership.h"
#include "membership/tenants.h"
#include "messaging/pubsub_link.h"
#include "sql/activity/request_log.h"
#include "sql/router.h"

/* After these waits, the present table decides: later frames of the client wait too. */
#define PATIENCE_MS 2000  /* for the leader */
#define BEHIND_MS   10000 /* for the entries that it has named */

int dbr_pubsub_rights_check(void *user, const struct dbr_peer_id *client,
                            enum dbr_pubsub_action action, debros_bytes ns,
                            debros_detail *why)
{
    static const struct {
        uint32_t right;
        const char *what;
    } needs[] = {
        [DBR_PUBSUB_TO_SUBSCRIBE] = {DBR_RIGHT_READ, "a subscription"},
        [DBR_PUBSUB_TO_LIST] = {DBR_RIGHT_READ, "the list of topics"},
        [DBR_PUBSUB_TO_PUBLISH] = {DBR_RIGHT_PUBLISH, "a message"},
        [DBR_PUBSUB_TO_ASK] = {DBR_RIGHT_PUBLISH, "request-reply"},
        [DBR_PUBSUB_TO_JOIN_GROUP] = {DBR_RIGHT_WRITE, "a queue group"},
        [DBR_PUBSUB_TO_READ_REPLIES] = {DBR_RIGHT_ADMIN, "reading the replies of others"},
    };
    const struct dbr_core *core = user;
    struct dbr_peer_info info;
    bool is_known = dbr_swarm_peer_info(core->swarm, client, &info);
    const struct dbr_caller caller =
        dbr_tenants_caller(core, client, is_known ? info.cls : DBR_PEER_STRANGER);
    if (dbr_bytes_equal(ns, dbr_bytes_str(DBR_RAW_NAMESPACE))) {
        if (core->config.open &&
            (needs[action].right & (DBR_RIGHT_READ | DBR_RIGHT_PUBLISH)) != 0) {
            return 0;
        }
        ns = dbr_bytes_str(DEBROS_RAW_TOPICS);
    }
    if (caller.kind == DBR_CALLER_TENANT && !core->access->is_current) {
        return DEBROS_EAGAIN;
    }
    if (action == DBR_PUBSUB_TO_READ_REPLIES) {
        ns = dbr_bytes_str(DBR_ALL_NAMESPACES);
    }
    return dbr_access_check(core->access, &caller, needs[action].right, ns,
                            needs[action].what, why);
}

void dbr_pubsub_rights_refused(void *user, const struct dbr_peer_id *client,
                               const char *why, dbr_time now)
{
    struct dbr_core *core = user;
    const struct dbr_caller caller = {*client, DBR_CALLER_TENANT};
    dbr_request_log_refusal(dbr_group_sql(core->group), &caller, "a pub/sub request", "",
                            why, now);
}

void dbr_pubsub_rights_refresh(void *user, dbr_time now)
{
    struct dbr_core *core = user;
    struct dbr_pubsub_rights *rights = &core->pubsub->rights;
    const struct dbr_sql_read read = {.ns = DBR_SQL_SYSTEM_NAMESPACE,
                                      .statement.sql = "SELECT 1",
                                      .level = DEBROS_LINEARIZABLE};
    struct dbr_operation *op =
        dbr_operation_create(core, DBR_OPERATION_RIGHTS, DBR_TIME_NEVER);
    *rights = (struct dbr_pubsub_rights){.until = dbr_time_add(now, PATIENCE_MS)};
    if (op != NULL &&
        dbr_router_query(core->router, op->token, &read, true, rights->until, now) == 0) {
        rights->token = op->token;
    } else {
        dbr_operation_destroy(core, op);
    }
}

static bool has_caught_up(const struct dbr_core *core)
{
    return dbr_group_has_roles_of(core, core->pubsub->rights.index) &&
           !dbr_group_is_replaying(core);
}

void dbr_pubsub_rights_answered(struct dbr_core *core, uint64_t token,
                                const struct dbr_sql_reply *reply, dbr_time now)
{
    struct dbr_pubsub_rights *rights = &core->pubsub->rights;
    if (token != rights->token) {
        return;
    }
    rights->token = 0;
    rights->index = reply != NULL && reply->status == 0 ? reply->index : 0;
    if (rights->index != 0 && rights->until != DBR_TIME_NEVER) {
        rights->until = dbr_time_add(now, BEHIND_MS);
    }
    if (!has_caught_up(core) && !dbr_group_has_replica(core->group)) {
        core->membership->look_at = now;
    }
}

void dbr_pubsub_rights_applied(struct dbr_core *core)
{
    const struct dbr_pubsub_rights *rights = &core->pubsub->rights;
    if (rights->until != DBR_TIME_NEVER && rights->token == 0 && has_caught_up(core)) {
        dbr_wake(core, DBR_PART_PUBSUB);
    }
}

bool dbr_pubsub_rights_pump(struct dbr_core *core, dbr_time now)
{
    struct dbr_pubsub_rights *rights = &core->pubsub->rights;
    if (rights->until == DBR_TIME_NEVER ||
        (now < rights->until && (rights->token != 0 || !has_caught_up(core)))) {
        return false;
    }
    if (dbr_group_is_replaying(core)) { /* a refusal would end a subscription for ever */
        dbr_pubsub_rights_refresh(core, now);
        return true;
    }
    rights->until = DBR_TIME_NEVER;
    dbr_pubsub_refreshed(core->pubsub->machine, now);
    return true;
}
