/* Requests that peers send to this member. They are handled like requests of its own
 * application, but the answer goes to the peer. */
#include "core/remote_requests.h"

#include "base/alloc.h"
#include "base/arena.h"
#include "base/clock.h"
#include "base/hash.h"
#include "cluster/message.h"
#include "core/operations.h"
#include "core/request.h"
#include "core/request_kinds.h"
#include "core/requests.h"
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
    uint32_t timeout = frame->timeout_ms != 0 && frame->timeout_ms < TIMEOUT_MAX_MS
                           ? frame->timeout_ms
                           : DBR_INTERNAL_TIMEOUT_MS;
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
    op->caller = event->peer;
    op->stream = event->stream;
    op->id = frame->id;
    dbr_request_run(core, op, now);
}
