#include "frame/operations.h"

#include <stdio.h>

#include "access/access.h"
#include "base/alloc.h"
#include "base/check.h"
#include "base/exhaustion.h"
#include "base/hash.h"
#include "cluster/commands.h"
#include "cluster/message.h"
#include "cluster/tenancy.h"
#include "command/types.h"
#include "crypto/hash.h"
#include "frame/audit.h"
#include "frame/contacts.h"
#include "frame/effects.h"
#include "frame/frame.h"
#include "frame/request.h"
#include "frame/request_kind.h"
#include "frame/stats.h"
#include "frame/wake.h"
#include "group/group.h"
#include "sql/router.h"
#include "sql/sql.h"
#include "swarm/swarm.h"

static void note_deadline(struct dbr_core *core, dbr_time deadline)
{
    if (deadline < core->operations->due_at) {
        core->operations->due_at = deadline;
        dbr_wake(core, DBR_PART_OPERATIONS);
    }
}

struct dbr_operation *dbr_operation_create(struct dbr_core *core,
                                           enum dbr_operation_kind kind,
                                           dbr_time deadline)
{
    struct dbr_operation *op = dbr_calloc(1, sizeof(*op));
    if (op == NULL) {
        return NULL;
    }
    op->token = ++core->operations->last_token;
    op->kind = kind;
    op->deadline = deadline;
    HASH_ADD(hh, core->operations->table, token, sizeof(op->token), op);
    if (!dbr_hash_added(op)) {
        dbr_free(op);
        return NULL;
    }
    note_deadline(core, deadline);
    return op;
}

void dbr_operation_set_deadline(struct dbr_core *core, struct dbr_operation *op,
                                dbr_time deadline)
{
    op->deadline = deadline;
    note_deadline(core, deadline);
}

struct dbr_operation *dbr_operation_find(const struct dbr_core *core, uint64_t token)
{
    struct dbr_operation *op;
    HASH_FIND(hh, core->operations->table, &token, sizeof(token), op);
    return op;
}

bool dbr_operations_has_write_of(const struct dbr_core *core,
                                 const struct dbr_peer_id *peer)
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

void dbr_operation_destroy(struct dbr_core *core, struct dbr_operation *op)
{
    if (op == NULL) {
        return;
    }
    if (op->state == DBR_OPERATION_HELD) {
        dbr_list_remove(&op->held);
    }
    if (op->finish != NULL) {
        op->finish(core, op);
    }
    if (op->leader_stream != 0) { /* nobody waits for the leader's answer any more */
        dbr_swarm_reset(core->swarm, op->leader_stream, core->now);
    }
    if (dbr_calls_end(&core->operations->calls, &op->share)) {
        note_deadline(core, core->now);
    }
    HASH_DELETE(hh, core->operations->table, op);
    dbr_wipe(op->seed, sizeof(op->seed));
    if (op->audit != NULL) {
        dbr_free(op->audit);
    }
    if (op->sync != NULL) {
        dbr_sql_reply_destroy(op->sync->reply);
        dbr_sql_reply_destroy(op->sync->groups);
        dbr_free(op->sync);
    }
    dbr_free(op);
}

/* The request of a peer's call belongs to this file. */
static void free_called(struct dbr_request *request)
{
    if (request != NULL) {
        dbr_sql_reply_destroy(request->sql);
        dbr_arena_finish(&request->arena);
        dbr_free(request);
    }
}

void dbr_operation_refuse(struct dbr_core *core, uint64_t stream, uint64_t id, int status,
                          const char *detail, dbr_time now)
{
    struct dbr_cluster_frame reply = {.id = id, .kind = DBR_CLUSTER_RESPONSE};
    reply.result.status = status;
    reply.result.detail = detail;
    dbr_cluster_frame_send(core->swarm, stream, &reply, now);
}

void dbr_operation_send_back(struct dbr_core *core, struct dbr_operation *op,
                             dbr_time now)
{
    struct dbr_cluster_frame reply = {.id = op->id,
                                      .kind = DBR_CLUSTER_RESPONSE,
                                      .seen = op->seen,
                                      .send_again = true,
                                      .result.status = dbr_tenancy_unseen.status};
    dbr_cluster_frame_send(core->swarm, op->stream, &reply, now);
    free_called(op->request);
    dbr_operation_destroy(core, op);
}

static void answer(struct dbr_core *core, const struct dbr_operation *op, dbr_time now)
{
    const struct dbr_request *request = op->request;
    struct dbr_cluster_frame reply = {
        .id = op->id, .kind = DBR_CLUSTER_RESPONSE, .seen = core->access->index};
    reply.result = (struct dbr_remote_result){.status = request->status,
                                              .reason = request->reason,
                                              .detail = request->detail,
                                              .node = request->node_status,
                                              .peers = request->peers,
                                              .n_peers = request->n_peers,
                                              .names = request->names,
                                              .n_names = request->n_names,
                                              .text = request->text,
                                              .rtt_us = request->rtt_us,
                                              .health = request->health,
                                              .stored = request->stored,
                                              .table = request->table};
    struct dbr_buf payload = {0};
    if (op->row->write_result != NULL) {
        op->row->write_result(&payload, request);
        reply.result.payload = dbr_bytes(payload.data, payload.len);
    }
    int err = payload.failed
                  ? DEBROS_ENOMEM
                  : dbr_cluster_frame_send(core->swarm, op->stream, &reply, now);
    dbr_buf_finish(&payload);
    if (err != 0 && err != DEBROS_ENOTFOUND) {
        bool is_short = err == DEBROS_ENOMEM;
        dbr_operation_refuse(
            core, op->stream, op->id, is_short ? err : DEBROS_ELIMIT,
            is_short ? "the member is out of memory" : "the answer is too large", now);
    }
}

void dbr_operation_done(struct dbr_core *core, struct dbr_operation *op, int status,
                        const char *detail, dbr_time now)
{
    struct dbr_request *request = op->request;
    dbr_assert(op->kind == DBR_OPERATION_REQUEST);
    char text[600];
    if (op->has_committed && status != 0 && status != DEBROS_ETIMEDOUT) {
        snprintf(text, sizeof(text), "the change has begun, but a step failed: %s",
                 detail != NULL ? detail : debros_strerror(status));
        detail = text;
        request->reason = DEBROS_REASON_OUTCOME_UNKNOWN;
    }
    request->status = dbr_public_status(status);
    dbr_core_stats_end(core, op, now);
    if (detail != NULL && detail[0] != '\0') {
        request->detail = dbr_arena_strdup(&request->arena, detail);
    }
    if (op->row != NULL && op->row->is_remote && core->config.mode == DBR_CORE_MEMBER) {
        dbr_audit_request(core, op, now);
    }
    if (op->stream != 0) {
        answer(core, op, now);
        free_called(request);
    } else {
        struct dbr_effect effect = {.type = DBR_CORE_DONE, .request = request};
        dbr_core_effect(core, &effect);
    }
    dbr_operation_destroy(core, op);
}

void dbr_operation_sql_done(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    const struct dbr_sql_reply *reply = op->request->sql;
    char text[600];
    char why[400] = "";
    bool is_lost =
        reply->status == DEBROS_EUNREACHABLE || reply->status == DEBROS_ETIMEDOUT;
    /* While a member serves this node, it does not matter why others cannot be
     * reached. */
    bool is_answered = reply->by.len > 0 || !dbr_peer_id_is_none(&core->route);
    if (core->config.mode == DBR_CORE_CLIENT && is_lost && !is_answered) {
        dbr_contacts_explain(core->contacts, why, sizeof(why));
        snprintf(text, sizeof(text), "%s: %s", reply->detail, why);
    }
    op->request->reason = reply->reason;
    dbr_operation_done(core, op, reply->status, why[0] != '\0' ? text : reply->detail,
                       now);
}

/* ---- Commands -------------------------------------------------------------------- */

/* A change takes `seen` of the one before it. If that is refused and sent again, this one
 * is too, so they keep their order. If only this one was refused, it goes on alone. */
void dbr_operation_see(struct dbr_operation *op, uint64_t index)
{
    if (!op->row->needs_seen) {
        return;
    }
    const struct dbr_operation *before = op->caller_sends_again ? NULL : op->hh.prev;
    while (before != NULL &&
           (before->seen == 0 || before->stream != op->stream ||
            strcmp(before->request->target, op->request->target) != 0 ||
            !dbr_peer_id_equal(&before->caller.peer, &op->caller.peer))) {
        before = before->hh.prev;
    }
    op->seen = before != NULL && before->seen > op->seen ? before->seen : index;
}

void dbr_operation_commands(struct dbr_commands *out, const struct dbr_operation *op,
                            const char *ns)
{
    char id[DBR_PEER_ID_TEXT_SIZE];
    dbr_commands_init(out, &op->request->arena);
    dbr_tenancy_need_admin(out, ns, dbr_peer_id_text(&op->caller.peer, id));
    if (op->row->needs_seen) {
        dbr_tenancy_need_seen(out, op->request->target, op->seen);
    }
}

const struct dbr_refusal *dbr_operation_refusal(const struct dbr_operation *op,
                                                const struct dbr_sql_reply *reply)
{
    bool is_refused = reply->status == DEBROS_ECONFLICT &&
                      op->kind == DBR_OPERATION_REQUEST &&
                      op->request->refusals != NULL && reply->failed >= 1 &&
                      reply->failed <= DBR_COMMANDS_MAX;
    return is_refused ? op->request->refusals[reply->failed - 1] : NULL;
}

void dbr_operation_explain(struct dbr_core *core, const struct dbr_operation *op,
                           struct dbr_sql_reply *reply, dbr_time now)
{
    const struct dbr_refusal *refusal = dbr_operation_refusal(op, reply);
    if (refusal == NULL) {
        return;
    }
    dbr_sql_reply_fail(reply, refusal->status, "%.64s%s%s",
                       op->row->is_for_namespace ? op->request->target : "",
                       op->row->is_for_namespace ? ": " : "", refusal->text);
    reply->reason = refusal->reason;
    if (reply->reason == DEBROS_REASON_QUOTA) {
        bool is_code = op->request->type == DBR_REQUEST_NS_CODE;
        dbr_pool_refused(is_code ? &core->operations->codes : &core->operations->grants,
                         core->config.logger, is_code ? DBR_POOL_CODES : DBR_POOL_GRANTS,
                         dbr_bytes_str(op->request->target), now);
    }
}

void dbr_operation_query(struct dbr_core *core, struct dbr_operation *op, const char *ns,
                         debros_statement statement, dbr_time now)
{
    struct dbr_sql_read read = {.ns = ns, .statement = statement};
    op->state = DBR_OPERATION_IN_SQL;
    int err = dbr_router_query(core->router, op->token, &read, true, op->deadline, now);
    if (err != 0) {
        dbr_operation_done(core, op, err, DBR_OPERATION_TOO_MANY, now);
    }
}

void dbr_operation_resume(struct dbr_core *core, struct dbr_operation *op,
                          struct dbr_sql_reply *reply, dbr_time now)
{
    void (*then)(struct dbr_core *, struct dbr_operation *, dbr_time) = op->then;
    if (reply == NULL) {
        dbr_operation_done(core, op, DEBROS_ENOMEM, "out of memory", now);
        return;
    }
    dbr_operation_explain(core, op, reply, now);
    dbr_sql_reply_destroy(op->request->sql);
    op->request->sql = reply;
    op->then = NULL;
    op->state = DBR_OPERATION_RUNNING;
    note_deadline(core, op->deadline);
    then(core, op, now);
}

int dbr_operation_propose(struct dbr_core *core, struct dbr_operation *op,
                          const struct dbr_commands *commands, dbr_time now)
{
    if (op == NULL) {
        return DEBROS_ENOMEM;
    }
    bool is_request = op->kind == DBR_OPERATION_REQUEST;
    dbr_time deadline =
        is_request ? op->deadline : dbr_time_add(now, DBR_INTERNAL_TIMEOUT_MS);
    op->state = DBR_OPERATION_IN_SQL;
    if (is_request) {
        op->request->refusals = dbr_arena_memdup(&op->request->arena, commands->refusals,
                                                 sizeof(commands->refusals));
    }
    int err = commands->failed || (is_request && op->request->refusals == NULL)
                  ? DEBROS_ENOMEM
                  : dbr_sql_exec(
                        dbr_group_sql(core->group), op->token, DBR_SQL_SYSTEM_NAMESPACE,
                        commands->statements, commands->n, commands->expect,
                        is_request ? DBR_SQL_FOR_USER : DBR_SQL_OF_NODE, deadline, now);
    if (err != 0 && is_request) {
        dbr_operation_done(core, op, err, DBR_OPERATION_TOO_MANY, now);
    } else if (err != 0) {
        dbr_operation_destroy(core, op);
    }
    return err;
}

/* ---- Time ------------------------------------------------------------------------ */

dbr_time dbr_operations_deadline(const struct dbr_core *core)
{
    return core->operations->due_at;
}

static void time_out(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    bool is_waiting = op->state == DBR_OPERATION_WAITING;
    if (op->expire != NULL) {
        op->expire(core, op, now);
    } else if (op->kind != DBR_OPERATION_REQUEST) {
        dbr_operation_destroy(core, op);
    } else {
        char text[600] = "no answer in time";
        char why[400];
        if (is_waiting) {
            dbr_contacts_explain(core->contacts, why, sizeof(why));
            snprintf(text, sizeof(text),
                     "no member of the cluster could be reached in time%s%s",
                     why[0] != '\0' ? ": " : "", why);
        }
        dbr_operation_done(core, op, is_waiting ? DEBROS_EUNREACHABLE : DEBROS_ETIMEDOUT,
                           text, now);
    }
}

static void begin_calls(struct dbr_core *core, dbr_time now)
{
    struct dbr_call_share *share;
    while ((share = dbr_calls_next(&core->operations->calls)) != NULL) {
        struct dbr_operation *op = DBR_CONTAINER_OF(share, struct dbr_operation, share);
        void (*then)(struct dbr_core *, struct dbr_operation *, dbr_time) = op->then;
        op->then = NULL;
        then(core, op, now);
    }
}

void dbr_operations_expire(struct dbr_core *core, dbr_time now)
{
    struct dbr_operation *op;
    struct dbr_operation *tmp;
    if (now < core->operations->due_at) {
        return;
    }
    core->operations->due_at = DBR_TIME_NEVER;
    HASH_ITER(hh, core->operations->table, op, tmp)
    {
        if (op->state == DBR_OPERATION_IN_SQL) {
            continue; /* it has the same deadline, and reports what it was waiting for */
        }
        if (op->deadline <= now) {
            time_out(core, op, now);
        } else {
            core->operations->due_at =
                dbr_time_min(core->operations->due_at, op->deadline);
        }
    }
    begin_calls(core, now);
}

void dbr_operations_finish(struct dbr_core *core)
{
    struct dbr_operation *op;
    struct dbr_operation *tmp;
    HASH_ITER(hh, core->operations->table, op, tmp)
    {
        if (op->stream != 0) {
            free_called(op->request);
        }
        dbr_operation_destroy(core, op);
    }
    dbr_calls_finish(&core->operations->calls);
}
