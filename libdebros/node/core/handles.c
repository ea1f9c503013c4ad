#include "core/handles.h"

#include "access/losses.h"
#include "base/detail.h"
#include "core/remote_requests.h"
#include "core/request_kinds.h"
#include "core/requests.h"
#include "frame/frame.h"
#include "frame/operations.h"
#include "frame/stats.h"
#include "frame/wake.h"
#include "group/group.h"
#include "group/status.h"
#include "membership/group_view.h"
#include "membership/membership.h"
#include "messaging/pubsub_link.h"
#include "sessions/tx/transaction.h"
#include "sql/activity/request_log.h"
#include "sql/router.h"

#define PATIENCE_MS 2000 /* for a newer table */
/* Between two questions of a member without a replica: each one fetches all grants. */
#define FETCH_MS 250

/* Who checks the rights of a request. */
enum rule {
    RULE_NEVER,  /* nobody, so it is refused */
    RULE_REMOTE, /* core/remote_requests.c */
    RULE_SQL,    /* sql/authorize.c, where it runs */
    RULE_PUBSUB
};

/* What is known of the access table. */
enum table {
    TABLE_UNCONFIRMED,
    TABLE_CONFIRMED, /* it has all changes from before the request */
    TABLE_BEHIND,    /* it has not reached the leader's in time */
    TABLE_NO_LEADER  /* nobody could confirm that */
};

static enum rule rule_of(enum dbr_request_type type)
{
    switch (type) {
    case DBR_REQUEST_EXEC:
    case DBR_REQUEST_QUERY:
    case DBR_REQUEST_WATCH:
    case DBR_REQUEST_STREAM:
    case DBR_REQUEST_STREAM_READ:
    case DBR_REQUEST_STREAM_TAKE:
    case DBR_REQUEST_TX_BEGIN:
    case DBR_REQUEST_TX_RUN:
    case DBR_REQUEST_TX_COMMIT:
    case DBR_REQUEST_TX_ROLLBACK:
        return RULE_SQL;
    case DBR_REQUEST_SUBSCRIBE:
    case DBR_REQUEST_PUBLISH:
    case DBR_REQUEST_TOPICS:
    case DBR_REQUEST_ASK:
        return RULE_PUBSUB;
    case DBR_REQUEST_DHT_PUT: /* a client signs its value */
        return RULE_NEVER;
    default: /* a client dials with its own key for ping and identify */
        return dbr_request_kind(type)->is_remote ? RULE_REMOTE : RULE_NEVER;
    }
}

/* ---- The rights -------------------------------------------------------------------- */

static bool is_raw(const char *ns)
{
    return strcmp(ns, DEBROS_RAW_TOPICS) == 0 || strcmp(ns, DBR_RAW_NAMESPACE) == 0;
}

static bool needs_private_key(const struct dbr_request *request)
{
    bool sends = request->type == DBR_REQUEST_PUBLISH || request->type == DBR_REQUEST_ASK;
    return rule_of(request->type) == RULE_NEVER || (sends && is_raw(request->ns));
}

static int check_pubsub(struct dbr_core *core, const struct dbr_request *request,
                        debros_detail *why)
{
    bool is_gossip = is_raw(request->ns);
    debros_bytes ns = dbr_bytes_str(is_gossip ? DBR_RAW_NAMESPACE : request->ns);
    if (request->type == DBR_REQUEST_SUBSCRIBE) {
        /* The name of a raw topic is never that of a reply topic. */
        bool is_name = strcmp(request->ns, DEBROS_RAW_TOPICS) == 0;
        const char *group = request->wish.group != NULL ? request->wish.group : "";
        const struct dbr_interest interest = {
            .ns = ns,
            .pattern = dbr_bytes_str(is_name ? "" : request->target),
            .group = dbr_bytes_str(group)};
        return dbr_pubsub_check_interest(core->pubsub->machine, &request->as, &interest,
                                         why);
    }
    if (request->type == DBR_REQUEST_PUBLISH && request->n_posts == 0) {
        return 0;
    }
    bool lists = request->type == DBR_REQUEST_TOPICS;
    return dbr_pubsub_rights_check(
        core, &request->as, lists ? DBR_PUBSUB_TO_LIST : DBR_PUBSUB_TO_PUBLISH, ns, why);
}

/* What the table of this member says. */
static int check(struct dbr_core *core, const struct dbr_request *request,
                 debros_detail *why)
{
    if (request->type == DBR_REQUEST_TX_ROLLBACK) {
        return 0; /* it only gives something back */
    }
    if (!core->access->is_current) {
        return dbr_detail_set(why, DEBROS_EBUSY,
                              "this member has not read the roles yet: try again");
    }
    if (!dbr_access_admits(core->access, &request->as)) {
        return dbr_access_refuse_unknown(why);
    }
    return rule_of(request->type) == RULE_PUBSUB ? check_pubsub(core, request, why) : 0;
}

/* An unknown key gets no line in the log: anybody can make up keys. */
static void refuse(struct dbr_core *core, struct dbr_operation *op, int err,
                   const debros_detail *why, dbr_time now)
{
    op->request->reason = debros_detail_reason(why);
    if (op->request->reason == DEBROS_REASON_MISSING_ROLE) {
        dbr_request_log_refusal(dbr_group_sql(core->group), &op->caller,
                                "a pub/sub request", "", why->text, now);
    }
    if (op->request->type == DBR_REQUEST_TX_COMMIT || err == DEBROS_EACCES) {
        dbr_transaction_refuse_call(core, op, now);
    }
    dbr_operation_done(core, op, err, why->text, now);
}

/* ---- Requests ---------------------------------------------------------------------- */

static struct dbr_operation *held_at(struct dbr_list *item)
{
    return DBR_LIST_ENTRY(item, struct dbr_operation, held);
}

/* The requests of one key for SQL must not overtake each other, nor those for pub/sub. */
static bool is_behind_held(const struct dbr_core *core, const struct dbr_operation *op)
{
    const struct dbr_list *held = &core->handles->held;
    enum rule rule = rule_of(op->request->type);
    for (struct dbr_list *item = held->prev; item != held && rule != RULE_REMOTE;
         item = item->prev) {
        const struct dbr_operation *other = held_at(item);
        if (dbr_peer_id_equal(&other->caller.peer, &op->caller.peer) &&
            rule_of(other->request->type) == rule) {
            return true;
        }
    }
    return false;
}

static void enter(struct dbr_core *core, struct dbr_operation *op, enum table table,
                  dbr_time now)
{
    const struct dbr_request *request = op->request;
    const struct dbr_access_key *key = dbr_access_key(core->access, &request->as);
    debros_detail why;
    int err = check(core, request, &why);
    if (err == DEBROS_EACCES && table == TABLE_BEHIND) {
        err = dbr_detail_set(&why, DEBROS_EBUSY,
                             "this member is behind its leader, and may lack the newest "
                             "roles: try again, or use another member");
    }
    bool needs_newer = request->type == DBR_REQUEST_WHOAMI
                           ? table != TABLE_CONFIRMED
                           : err != 0 && table == TABLE_UNCONFIRMED;
    op->caller.kind =
        key != NULL && key->is_operator ? DBR_CALLER_OPERATOR : DBR_CALLER_TENANT;
    if (needs_newer || is_behind_held(core, op)) {
        op->state = DBR_OPERATION_HELD;
        dbr_list_init(&op->held);
        dbr_list_push_back(&core->handles->held, &op->held);
        dbr_wake(core, DBR_PART_HANDLES);
    } else if (err != 0) {
        refuse(core, op, err, &why, now);
    } else if (rule_of(request->type) == RULE_REMOTE) {
        op->row = dbr_request_kind(request->type);
        dbr_remote_requests_admit(core, op, now);
    } else {
        dbr_request_run(core, op, now);
    }
}

void dbr_handles_request(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    op->caller = (struct dbr_caller){op->request->as, DBR_CALLER_TENANT};
    dbr_core_stats_begin(core, op, now);
    if (core->config.mode != DBR_CORE_MEMBER || needs_private_key(op->request)) {
        dbr_operation_done(core, op, DEBROS_EACCES, DBR_NEEDS_PRIVATE_KEY, now);
    } else {
        enter(core, op, TABLE_UNCONFIRMED, now);
    }
}

/* ---- The question ------------------------------------------------------------------ */

/* If it fails, the wait ends with its time. */
static void ask(struct dbr_core *core, dbr_time now)
{
    struct dbr_handles *handles = core->handles;
    const struct dbr_sql_read read = {.ns = DBR_SQL_SYSTEM_NAMESPACE,
                                      .statement.sql = "SELECT 1",
                                      .level = DEBROS_LINEARIZABLE};
    struct dbr_operation *op =
        dbr_operation_create(core, DBR_OPERATION_RIGHTS, DBR_TIME_NEVER);
    handles->question = core->operations->last_token;
    handles->is_answered = false;
    handles->until = dbr_time_add(now, PATIENCE_MS);
    if (op != NULL && dbr_router_query(core->router, op->token, &read, true,
                                       handles->until, now) != 0) {
        dbr_operation_destroy(core, op);
    }
}

static bool has_caught_up(const struct dbr_core *core)
{
    const struct dbr_handles *handles = core->handles;
    return handles->is_answered && dbr_group_has_roles_of(core, handles->index);
}

void dbr_handles_answered(struct dbr_core *core, uint64_t token,
                          const struct dbr_sql_reply *reply, dbr_time now)
{
    struct dbr_handles *handles = core->handles;
    if (token != handles->question || reply == NULL || reply->status != 0) {
        return;
    }
    handles->is_answered = true;
    handles->index = reply->index;
    if (!has_caught_up(core) && !dbr_group_has_replica(core->group)) {
        core->membership->look_at = now;
        handles->ask_at = dbr_time_add(now, FETCH_MS);
    }
}

static void release(struct dbr_core *core, enum table table, dbr_time now)
{
    struct dbr_handles *handles = core->handles;
    struct dbr_list waiting;
    struct dbr_list *item;
    dbr_list_init(&waiting);
    while ((item = dbr_list_pop_front(&handles->held)) != NULL) {
        dbr_list_push_back(&waiting, item);
    }
    handles->until = 0;
    while ((item = dbr_list_pop_front(&waiting)) != NULL) {
        struct dbr_operation *op = held_at(item);
        op->state = DBR_OPERATION_RUNNING;
        enter(core, op, op->token <= handles->question ? table : TABLE_UNCONFIRMED, now);
    }
}

dbr_time dbr_handles_deadline(const struct dbr_core *core)
{
    const struct dbr_handles *handles = core->handles;
    if (handles->until != 0) {
        return has_caught_up(core) ? 0 : handles->until;
    }
    return dbr_list_is_empty(&handles->held) ? DBR_TIME_NEVER : handles->ask_at;
}

void dbr_handles_expire(struct dbr_core *core, dbr_time now)
{
    if (dbr_handles_deadline(core) > now) {
        return;
    }
    if (core->handles->until == 0) {
        ask(core, now);
    } else if (has_caught_up(core)) {
        release(core, TABLE_CONFIRMED, now);
    } else {
        release(core, dbr_group_reaches_leader(core) ? TABLE_BEHIND : TABLE_NO_LEADER,
                now);
    }
}
