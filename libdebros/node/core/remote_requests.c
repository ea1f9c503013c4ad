/* Requests that peers send to this member. They are handled like requests of its own
 * application, but the answer goes to the peer. */
#include "core/remote_requests.h"

#include "base/alloc.h"
#include "base/arena.h"
#include "base/clock.h"
#include "base/hash.h"
#include "base/reader.h"
#include "cluster/listings.h"
#include "cluster/message.h"
#include "cluster/tenancy.h"
#include "core/request_kinds.h"
#include "core/requests.h"
#include "frame/frame.h"
#include "frame/operations.h"
#include "frame/request.h"
#include "frame/stats.h"
#include "frame/wake.h"
#include "membership/tenants.h"
#include "swarm/swarm.h"

#define TIMEOUT_MAX_MS 600000

/* Returns 0, ENOMEM, or an error that the request kind reports for its payload. */
static int copy_call(struct dbr_request *request, const struct dbr_cluster_frame *frame)
{
    struct dbr_arena *arena = &request->arena;
    const struct dbr_request_kind *kind = dbr_request_kind(frame->call);
    request->type = (enum dbr_request_type)frame->call;
    request->ttl_s = frame->ttl_s;
    request->want = frame->want;
    request->target = dbr_arena_strdup(arena, frame->target);
    request->key = dbr_arena_strdup(arena, frame->key);
    request->service =
        frame->service[0] != '\0' ? dbr_arena_strdup(arena, frame->service) : NULL;
    if (request->target == NULL || request->key == NULL ||
        (request->service == NULL && frame->service[0] != '\0')) {
        return DEBROS_ENOMEM;
    }
    if (kind->read_arguments == NULL) {
        return 0;
    }
    debros_bytes payload = frame->payload;
    payload.data = dbr_arena_memdup(arena, payload.data, payload.len);
    return payload.data != NULL || payload.len == 0
               ? kind->read_arguments(request, payload)
               : DEBROS_ENOMEM;
}

/* The namespace in which the caller needs its right. */
static const char *scope(const struct dbr_operation *op)
{
    return op->row->is_for_namespace ? op->request->target : DBR_ALL_NAMESPACES;
}

static void run_with(struct dbr_core *core, struct dbr_operation *op, uint32_t rights,
                     dbr_time now)
{
    debros_detail why;
    uint32_t needs = op->row->needs != 0 ? op->row->needs : DBR_RIGHT_ADMIN;
    int err =
        dbr_roles_check(rights, needs, dbr_bytes_str(scope(op)), "this request", &why);
    if (err != 0) {
        op->request->reason = debros_detail_reason(&why);
        dbr_operation_done(core, op, err, why.text, now);
    } else if (op->row->writes && op->share.turn == NULL &&
               !dbr_calls_take_turn(&core->operations->calls, &op->share)) {
        op->state = DBR_OPERATION_RUNNING;
        op->then = dbr_request_run;
    } else {
        dbr_request_run(core, op, now);
    }
}

static void run_with_grants(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    const struct dbr_sql_reply *reply = op->request->sql;
    uint32_t all = 0;
    if (reply->status != 0) {
        dbr_operation_sql_done(core, op, now);
        return;
    }
    for (size_t i = 0; dbr_listing_has_rows(reply) && i < reply->results->n_rows; i++) {
        const debros_value *value = &reply->results->cells[2 * i + 1];
        struct dbr_reader fields;
        uint32_t rights = 0;
        if (value->type == DEBROS_TEXT) {
            dbr_reader_init(&fields, value->as.bytes);
            (void)dbr_roles_parse(&rights, dbr_reader_until(&fields, ' '));
        }
        all |= rights;
    }
    run_with(core, op, all, now);
}

/* False: the request has ended. */
static bool take_share(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    struct dbr_pool *pool = &core->operations->calls.pool;
    debros_bytes ns = dbr_pool_payer(pool, core->access, &op->caller, scope(op));
    debros_detail why;
    int err = dbr_pool_take(&op->share.slot, pool, ns, 0, &why);
    if (err == 0) {
        return true;
    }
    op->request->reason = debros_detail_reason(&why);
    if (op->request->reason == DEBROS_REASON_QUOTA) {
        dbr_pool_refused(&pool->log, core->config.logger, pool->kind, ns, now);
    }
    dbr_operation_done(core, op, err, why.text, now);
    return false;
}

/* The table of this member can be behind. So the leader's table decides about requests
 * that change something or need the leader anyway. The others work without a quorum. */
static void authorize(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    const struct dbr_peer_id *peer = &op->caller.peer;
    uint32_t needs = op->row->needs;
    if (op->caller.kind != DBR_CALLER_TENANT) {
        dbr_request_run(core, op, now);
    } else if (!dbr_access_admits(core->access, peer)) {
        run_with(core, op, 0, now);
    } else if (needs == DBR_ANY_ROLE) {
        dbr_request_run(core, op, now);
    } else if (needs == DBR_RIGHT_ADMIN || op->row->is_for_namespace) {
        char id[DBR_PEER_ID_TEXT_SIZE];
        debros_value params[] = {dbr_sql_text(scope(op)),
                                 dbr_sql_text(dbr_peer_id_text(peer, id))};
        op->then = run_with_grants;
        dbr_operation_query(core, op, DBR_SQL_SYSTEM_NAMESPACE,
                            (debros_statement){dbr_listing_rights, params, 2}, now);
    } else {
        run_with(core, op,
                 dbr_access_rights(core->access, peer, dbr_bytes_str(scope(op))), now);
    }
}

void dbr_remote_requests_pinged(struct dbr_core *core, struct dbr_operation *op,
                                int status, dbr_time now)
{
    /* EPROTO is an answer too: the client does not know pings. */
    bool has_answered = status == 0 || status == DEBROS_EPROTO;
    if (has_answered && op->stream != DBR_OPERATION_NO_LISTENER && now < op->deadline) {
        authorize(core, op, now);
    } else {
        dbr_operation_done(core, op, DEBROS_EUNREACHABLE,
                           "nothing was changed, because the member could not ping the "
                           "client in time: try again",
                           now);
    }
}

/* A change may have waited for hours, on a line or while this process was stopped. Its
 * client has then left, and asked another member. So it must show that it is there. */
static void ping_client(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    op->state = DBR_OPERATION_RUNNING;
    dbr_swarm_ping_stream(core->swarm, op->stream, op->token, now);
}

bool dbr_remote_requests_repeat(struct dbr_core *core, struct dbr_operation *op,
                                const struct dbr_sql_reply *reply, dbr_time now)
{
    if (dbr_operation_refusal(op, reply) != &dbr_tenancy_unseen ||
        reply->index <= op->seen || op->stream == DBR_OPERATION_NO_LISTENER) {
        return false;
    }
    dbr_wake_all(core);
    dbr_operation_see(op, reply->index);
    op->then = NULL;
    op->state = DBR_OPERATION_RUNNING;
    dbr_operation_set_deadline(core, op, op->deadline);
    if (op->caller_sends_again) {
        dbr_operation_send_back(core, op, now);
    } else if (op->stream != 0) {
        ping_client(core, op, now);
    } else {
        dbr_request_run(core, op, now);
    }
    return true;
}

void dbr_remote_requests_admit(struct dbr_core *core, struct dbr_operation *op,
                               dbr_time now)
{
    if (op->caller.kind == DBR_CALLER_TENANT && !take_share(core, op, now)) {
        return;
    }
    if (op->row->writes && op->stream != 0) {
        ping_client(core, op, now);
    } else {
        authorize(core, op, now);
    }
}

void dbr_remote_requests_recv(struct dbr_core *core, const struct dbr_swarm_event *event,
                              const struct dbr_cluster_frame *frame,
                              enum dbr_peer_class cls, dbr_time now)
{
    if (cls == DBR_PEER_STRANGER) {
        dbr_operation_refuse(core, event->stream, frame->id, DEBROS_EACCES,
                             "the cluster does not know this key", now);
        return;
    }
    const struct dbr_request_kind *kind = dbr_request_kind(frame->call);
    if (kind == NULL || !kind->is_remote) {
        dbr_operation_refuse(core, event->stream, frame->id, DEBROS_EINVAL,
                             "the member does not know this call", now);
        return;
    }
    uint32_t timeout = frame->timeout_ms == 0               ? DBR_INTERNAL_TIMEOUT_MS
                       : frame->timeout_ms < TIMEOUT_MAX_MS ? frame->timeout_ms
                                                            : TIMEOUT_MAX_MS;
    struct dbr_request *request = dbr_calloc(1, sizeof(*request));
    struct dbr_operation *op = dbr_operation_create(core, DBR_OPERATION_REQUEST,
                                                    dbr_time_to_answer(now, timeout));
    int err = request != NULL ? copy_call(request, frame) : DEBROS_ENOMEM;
    if (op == NULL || err != 0) {
        dbr_operation_refuse(core, event->stream, frame->id,
                             op == NULL ? DEBROS_ENOMEM : err,
                             err == DEBROS_EPROTO ? "the payload of the call is malformed"
                                                  : "the member is out of memory",
                             now);
        dbr_operation_destroy(core, op);
        if (request != NULL) {
            dbr_arena_finish(&request->arena);
        }
        dbr_free(request);
        return;
    }
    request->deadline = op->deadline;
    op->request = request;
    op->row = kind;
    op->caller = dbr_tenants_caller(core, &event->peer, cls);
    op->stream = event->stream;
    op->id = frame->id;
    op->caller_sends_again = frame->seen != 0 && frame->seen < INT64_MAX;
    dbr_operation_see(op, op->caller_sends_again ? frame->seen : core->access->index);
    dbr_core_stats_begin(core, op, now);
    dbr_remote_requests_admit(core, op, now);
}
