/* The calls of a client: which member receives them, what happens when that member is
 * lost, and their answers. The other side is remote_requests.c. */
#include "client/client_requests.h"

#include "base/hash.h"
#include "client/client.h"
#include "cluster/message.h"
#include "frame/contacts.h"
#include "frame/frame.h"
#include "frame/operations.h"
#include "frame/request.h"
#include "frame/request_kind.h"

void dbr_client_requests_take_back(struct dbr_core *core, const struct dbr_peer_id *peer,
                                   dbr_time now)
{
    struct dbr_operation *op;
    struct dbr_operation *tmp;
    HASH_ITER(hh, core->operations->table, op, tmp)
    {
        if (op->state != DBR_OPERATION_FORWARDED || !dbr_peer_id_equal(&op->peer, peer)) {
            continue;
        }
        if (!op->row->may_repeat || op->row->goes_to_keeper) {
            op->request->reason = DEBROS_REASON_OUTCOME_UNKNOWN; /* until an answer */
        }
        if (!op->row->may_repeat) {
            dbr_operation_done(core, op, DEBROS_EUNREACHABLE,
                               "the connection to the member was lost, so the request "
                               "may have been done: check that before you repeat it",
                               now);
        } else if (op->sends < core->config.attempts) {
            op->state = DBR_OPERATION_WAITING;
        } else {
            dbr_operation_done(core, op, DEBROS_EUNREACHABLE,
                               "the connection to the member was lost", now);
        }
    }
}

void dbr_client_requests_refuse(struct dbr_core *core, int status, const char *why,
                                dbr_time now)
{
    struct dbr_operation *op;
    struct dbr_operation *tmp;
    HASH_ITER(hh, core->operations->table, op, tmp)
    {
        if (op->kind == DBR_OPERATION_REQUEST && op->state == DBR_OPERATION_WAITING) {
            dbr_operation_done(core, op, status, why, now);
        }
    }
}

int dbr_client_request_send(struct dbr_core *core, struct dbr_operation *op,
                            uint64_t stream, dbr_time now)
{
    const struct dbr_request *request = op->request;
    struct dbr_buf payload = {0};
    if (op->row->write_arguments != NULL) {
        op->row->write_arguments(&payload, request);
    }
    struct dbr_cluster_frame frame = {
        .id = op->token,
        .kind = DBR_CLUSTER_REQUEST,
        .seen = op->seen,
        .call = (uint32_t)request->type,
        .target = request->target,
        .ttl_s = request->ttl_s,
        .service = request->service,
        .key = request->full_key,
        .payload = dbr_bytes(payload.data, payload.len),
        .want = request->want,
        .timeout_ms = op->deadline > now ? (uint32_t)(op->deadline - now) : 1};
    op->state = DBR_OPERATION_FORWARDED;
    int err = payload.failed ? DEBROS_ENOMEM
              : stream == 0  ? DEBROS_EUNREACHABLE
                             : dbr_cluster_frame_send(core->swarm, stream, &frame, now);
    dbr_buf_finish(&payload);
    return err;
}

/* The keeper stays as long as it is connected. It is the route of the first call. */
static const struct dbr_peer_id *choose_keeper(struct dbr_core *core)
{
    struct dbr_peer_id *keeper = &core->client->keeper;
    const struct dbr_contact *contact = dbr_contacts_find(core->contacts, keeper);
    if (contact == NULL || contact->state != DBR_CONTACT_READY) {
        *keeper = core->route;
    }
    return keeper;
}

static void send_to(struct dbr_core *core, struct dbr_operation *op,
                    const struct dbr_peer_id *member, dbr_time now)
{
    const struct dbr_contact *contact = dbr_contacts_find(core->contacts, member);
    op->peer = *member;
    op->sends++;
    dbr_operation_see(op, core->client->seen);
    int err =
        dbr_client_request_send(core, op, contact != NULL ? contact->stream : 0, now);
    if (err == DEBROS_ENOTFOUND || err == DEBROS_EUNREACHABLE) {
        op->state = DBR_OPERATION_WAITING; /* the member is lost; the event for that
                                              follows */
        op->sends--;
    } else if (err != 0) {
        dbr_operation_done(core, op, err, "the call cannot be sent", now);
    }
}

static void send_call(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    send_to(core, op, op->row->goes_to_keeper ? choose_keeper(core) : &core->route, now);
}

void dbr_client_forward(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    op->state = DBR_OPERATION_WAITING;
    if (!dbr_peer_id_is_none(&core->route)) {
        send_call(core, op, now);
    } else if (core->contacts->n == 0) {
        dbr_operation_done(
            core, op, DEBROS_ESTATE,
            "this client has no address of a member: add one to its configuration", now);
    }
}

void dbr_client_send_waiting(struct dbr_core *core, dbr_time now)
{
    struct dbr_operation *op;
    struct dbr_operation *tmp;
    if (dbr_peer_id_is_none(&core->route)) {
        return;
    }
    HASH_ITER(hh, core->operations->table, op, tmp)
    {
        if (op->kind == DBR_OPERATION_REQUEST && op->state == DBR_OPERATION_WAITING) {
            send_call(core, op, now);
        }
    }
}

static void take_result(struct dbr_request *request,
                        const struct dbr_remote_result *result)
{
    request->node_status = (debros_status *)(uintptr_t)result->node;
    request->peers = (debros_peer *)(uintptr_t)result->peers;
    request->n_peers = result->n_peers;
    request->names = (const char **)(uintptr_t)result->names;
    request->n_names = result->n_names;
    request->text = result->text;
    request->rtt_us = result->rtt_us;
    request->health = (debros_health *)(uintptr_t)result->health;
    request->stored = result->stored;
    request->table = result->table;
}

/* An old member says this only in its text. Calls from before 0.7 keep their EINVAL. */
static bool is_unknown_call(const struct dbr_request *request, int status,
                            const char *detail)
{
    return request->type >= DBR_REQUEST_NS_GRANT && status == DEBROS_EINVAL &&
           detail != NULL && strcmp(detail, "the member does not know this call") == 0;
}

/* The keeper does not have the record that is to be removed. Other clients, and all older
 * ones, may have given it to the leader. */
static bool may_be_at_route(const struct dbr_core *core, const struct dbr_operation *op,
                            int status)
{
    return op->row->goes_to_keeper && status == DEBROS_ENOTFOUND && op->sends == 1 &&
           !dbr_peer_id_is_none(&core->route) &&
           !dbr_peer_id_equal(&op->peer, &core->route);
}

static const char malformed[] = "the member's answer is malformed";

/* The answer is decoded into the arena of the request. */
void dbr_client_recv_reply(struct dbr_core *core, struct dbr_operation *op,
                           debros_bytes message, dbr_time now)
{
    struct dbr_cluster_frame frame;
    struct dbr_request *request = op->request;
    int err = dbr_cluster_frame_decode(&frame, &request->arena, message);
    if (err != 0) {
        dbr_operation_done(core, op, err, malformed, now);
        return;
    }
    if ((frame.send_again && op->row->needs_seen) ||
        (frame.result.status == DEBROS_ECONFLICT && op->row->resolve_conflict != NULL &&
         op->row->resolve_conflict(core, request, frame.result.payload))) {
        dbr_client_forward(core, op, now);
        return;
    }
    if (may_be_at_route(core, op, frame.result.status)) {
        send_to(core, op, &core->route, now);
        return;
    }
    if (is_unknown_call(request, frame.result.status, frame.result.detail)) {
        request->reason = DEBROS_REASON_OLD_VERSION;
        dbr_operation_done(core, op, DEBROS_ESTATE,
                           "the member that answered is too old for this request: update "
                           "it to libdebros " DEBROS_VERSION,
                           now);
        return;
    }
    take_result(request, &frame.result);
    if (frame.result.status == 0 && op->row->read_result != NULL) {
        debros_detail detail = {{0}};
        err = op->row->read_result(request, frame.result.payload, &detail);
        if (err != 0) {
            dbr_operation_done(core, op, err,
                               detail.text[0] != '\0' ? detail.text : malformed, now);
            return;
        }
    }
    if (frame.result.status == 0 && op->row->amend_result != NULL &&
        core->config.mode == DBR_CORE_MEMBER) {
        op->row->amend_result(core, request);
    }
    /* The refusal of a repeat says nothing about a change whose answer was lost. */
    if (frame.result.status == 0 || request->reason != DEBROS_REASON_OUTCOME_UNKNOWN) {
        request->reason = frame.result.reason;
    }
    dbr_operation_done(core, op, frame.result.status, frame.result.detail, now);
}
