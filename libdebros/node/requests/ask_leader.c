/* Requests that only the leader can answer, on a member that is not the leader. The
 * request is sent to the leader on a new stream, and the answer fills it. */
#include "requests/ask_leader.h"

#include "base/hash.h"
#include "client/client_requests.h"
#include "cluster/message.h"
#include "frame/frame.h"
#include "frame/operations.h"
#include "frame/protocols.h"
#include "membership/group_view.h"
#include "swarm/swarm.h"

void dbr_ask_leader(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    struct dbr_peer_id leader;
    /* A request is forwarded only once, so that there are no loops. */
    if (op->stream != 0 && op->caller.kind == DBR_CALLER_MEMBER) {
        dbr_operation_done(core, op, DEBROS_ENOTLEADER, "this member is not the leader",
                           now);
        return;
    }
    if (!dbr_group_find_leader(core, &leader)) {
        dbr_operation_done(core, op, DEBROS_EQUORUM,
                           "there is no known leader: run `debros health`, and try again",
                           now);
        return;
    }
    int err = dbr_swarm_open(core->swarm, &op->leader_stream, &leader,
                             DBR_PROTOCOL_CLUSTER, now);
    if (err == 0) {
        err = dbr_client_request_send(core, op, op->leader_stream, now);
    }
    if (err != 0) {
        dbr_operation_done(core, op, err, "the leader cannot be reached", now);
    }
}

bool dbr_ask_leader_recv(struct dbr_core *core, const struct dbr_swarm_event *event,
                         const struct dbr_cluster_frame *frame, dbr_time now)
{
    struct dbr_operation *op = dbr_operation_find(core, frame->id);
    if (frame->kind != DBR_CLUSTER_RESPONSE || op == NULL || op->leader_stream == 0 ||
        op->leader_stream != event->stream) {
        return false;
    }
    op->leader_stream = 0;
    dbr_client_recv_reply(core, op, event->message, now);
    dbr_swarm_reset(core->swarm, event->stream, now);
    return true;
}

bool dbr_ask_leader_closed(struct dbr_core *core, uint64_t stream, dbr_time now)
{
    struct dbr_operation *op;
    struct dbr_operation *tmp;
    HASH_ITER(hh, core->operations->table, op, tmp)
    {
        if (op->leader_stream == stream) {
            dbr_operation_done(core, op, DEBROS_EUNREACHABLE,
                               "the connection to the leader was lost", now);
            return true;
        }
    }
    return false;
}
