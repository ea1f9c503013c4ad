/* The streams of the cluster protocol and the receivers of their messages: a member
 * answers HELLO, JOIN and calls; a client and a joining node wait for the answers. */
#include "core/cluster_link.h"

#include "base/hash.h"
#include "client/client.h"
#include "cluster/message.h"
#include "core/remote_requests.h"
#include "frame/frame.h"
#include "frame/operations.h"
#include "membership/clients.h"
#include "membership/joins.h"
#include "membership/learner.h"
#include "membership/membership.h"
#include "membership/other_clusters.h"
#include "requests/ask_leader.h"
#include "requests/survey.h"
#include "swarm/swarm.h"

#define FRAME_ARENA_MAX (16u << 20)

static void recv_question(struct dbr_core *core, const struct dbr_swarm_event *event,
                          const struct dbr_cluster_frame *frame, dbr_time now)
{
    struct dbr_peer_info info = {0};
    if (dbr_learner_recv(core, event, frame, now) ||
        dbr_survey_recv(core, event, frame, now) ||
        dbr_ask_leader_recv(core, event, frame, now)) {
        return;
    }
    if (dbr_other_clusters_recv(core, event, frame, now)) {
        if (dbr_introductions_take(core, &event->peer, frame, now)) {
            dbr_membership_keep(core, now);
        }
        return;
    }
    dbr_swarm_peer_info(core->swarm, &event->peer, &info);
    switch (frame->kind) {
    case DBR_CLUSTER_HELLO:
        dbr_clients_recv_hello(core, event, frame, info.cls, now);
        break;
    case DBR_CLUSTER_JOIN:
        dbr_joins_recv(core, event, frame, now);
        break;
    case DBR_CLUSTER_REQUEST:
        dbr_remote_requests_recv(core, event, frame, info.cls, now);
        break;
    default:
        dbr_swarm_reset(core->swarm, event->stream, now);
        break;
    }
}

static void recv(struct dbr_core *core, const struct dbr_swarm_event *event, dbr_time now)
{
    struct dbr_arena arena;
    struct dbr_cluster_frame frame;
    dbr_arena_init(&arena, FRAME_ARENA_MAX);
    if (dbr_cluster_frame_decode(&frame, &arena, event->message) != 0) {
        dbr_swarm_reset(core->swarm, event->stream, now);
    } else if (core->config.mode == DBR_CORE_MEMBER) {
        recv_question(core, event, &frame, now);
    } else if (!dbr_client_recv(core, event, &frame, now)) {
        dbr_swarm_reset(core->swarm, event->stream, now);
    }
    dbr_arena_finish(&arena);
}

static void closed(struct dbr_core *core, const struct dbr_swarm_event *event,
                   dbr_time now)
{
    if (dbr_client_stream_closed(core, event, now) ||
        dbr_learner_stream_closed(core, event->stream, now) ||
        dbr_survey_closed(core, event->stream, now) ||
        dbr_ask_leader_closed(core, event->stream, now) ||
        dbr_other_clusters_closed(core, event->stream, now)) {
        return;
    }
    dbr_clients_stream_closed(core, event->stream);
    struct dbr_operation *op;
    struct dbr_operation *tmp;
    HASH_ITER(hh, core->operations->table, op, tmp)
    {
        if (op->stream == event->stream) {
            op->stream = DBR_OPERATION_NO_LISTENER;
        }
    }
}

void dbr_cluster_link_stream(struct dbr_core *core, const struct dbr_swarm_event *event,
                             dbr_time now)
{
    if (event->type == DBR_SWARM_STREAM_MESSAGE) {
        recv(core, event, now);
    } else if (event->type == DBR_SWARM_STREAM_CLOSED) {
        closed(core, event, now);
    }
}
