/* Each question is an operation of its own, whose `id` is the token of the request. So it
 * also ends if the request has ended before. */
#include "requests/survey.h"

#include "cluster/message.h"
#include "cluster/server_id.h"
#include "directory/state.h"
#include "frame/frame.h"
#include "frame/operations.h"
#include "frame/protocols.h"
#include "frame/request.h"
#include "group/quorum.h"
#include "group/status.h"
#include "membership/membership.h"
#include "swarm/swarm.h"

bool dbr_survey_has_room(const struct dbr_core *core, const struct dbr_operation *op)
{
    size_t n_all = 0;
    size_t n_of_tenants = 0;
    size_t n_own = 0;
    for (const struct dbr_operation *other = core->operations->table; other != NULL;
         other = other->hh.next) {
        if (other->request != NULL && other->request->survey != NULL) {
            n_all++;
            n_of_tenants += other->caller.kind == DBR_CALLER_TENANT;
            n_own += dbr_peer_id_equal(&other->caller.peer, &op->caller.peer);
        }
    }
    return n_all < DBR_SURVEYS_MAX &&
           (op->caller.kind != DBR_CALLER_TENANT ||
            (n_of_tenants < DBR_SURVEYS_OF_TENANTS && n_own < DBR_SURVEYS_PER_TENANT));
}

static void miss(struct dbr_survey *survey, const struct dbr_peer_id *peer)
{
    survey->n_missing++;
    survey->missing = *peer;
}

/* `result` is NULL if there is none. */
static void end(struct dbr_core *core, struct dbr_operation *question,
                const struct dbr_remote_result *result, dbr_time now)
{
    struct dbr_operation *op = dbr_operation_find(core, question->id);
    struct dbr_peer_id peer = question->peer;
    dbr_operation_destroy(core, question);
    if (op == NULL) {
        return;
    }
    struct dbr_survey *survey = op->request->survey;
    survey->from = peer;
    if (result == NULL || !survey->take(op, result)) {
        miss(survey, &peer);
    }
    if (--survey->n_open == 0 || survey->refills) {
        survey->then(core, op, now);
    }
}

static void time_out(struct dbr_core *core, struct dbr_operation *question, dbr_time now)
{
    end(core, question, NULL, now);
}

/* False: it could not be sent. */
static bool send_question(struct dbr_core *core, struct dbr_operation *question,
                          const struct dbr_operation *op, dbr_time now)
{
    uint32_t call = op->request->survey->call;
    struct dbr_cluster_frame frame = {.id = question->token,
                                      .kind = DBR_CLUSTER_REQUEST,
                                      .call =
                                          call != 0 ? call : (uint32_t)op->request->type,
                                      .target = op->request->target,
                                      .payload = op->request->survey->arguments};
    uint64_t stream = 0;
    if (dbr_swarm_open(core->swarm, &stream, &question->peer, DBR_PROTOCOL_CLUSTER,
                       now) != 0) {
        return false;
    }
    question->leader_stream = stream;
    return dbr_cluster_frame_send(core->swarm, stream, &frame, now) == 0;
}

void dbr_survey_dialed(struct dbr_core *core, struct dbr_operation *question,
                       dbr_time now)
{
    const struct dbr_operation *op = dbr_operation_find(core, question->id);
    if (op == NULL || !send_question(core, question, op, now)) {
        end(core, question, NULL, now);
    }
}

static bool ask(struct dbr_core *core, const struct dbr_operation *op,
                const struct dbr_peer_id *peer, bool dials, dbr_time now)
{
    dbr_time left = op->deadline > now ? op->deadline - now : 0;
    struct dbr_operation *question = dbr_operation_create(
        core, DBR_OPERATION_SURVEY,
        now + dbr_time_min(left / 2, dials ? DBR_SURVEY_DIAL_MS : DBR_SURVEY_MS));
    struct dbr_multiaddr addr = {0};
    if (question == NULL) {
        return false;
    }
    question->id = op->token;
    question->peer = *peer;
    question->state = DBR_OPERATION_RUNNING;
    question->expire = time_out;
    if (dials) {
        dbr_multiaddr_set_peer(&addr, peer);
        dbr_swarm_connect(core->swarm, &addr, question->token, now);
    } else if (!send_question(core, question, op, now)) {
        dbr_operation_destroy(core, question);
        return false;
    }
    return true;
}

/* Of a group above 0 that has the namespace of the request, or a partition of it. */
static bool has_assignment(const struct dbr_core *core, const struct dbr_request *request,
                           const struct dbr_peer_id *peer)
{
    const struct dbr_access_namespace *ns = dbr_access_namespace(
        core->access, dbr_bytes_str(request->target != NULL ? request->target : ""));
    bool is_one = ns != NULL && ns->created != 0 && ns->partitions == 0;
    return (!is_one || ns->group != 0) &&
           dbr_directory_has_peer(&core->directory->table, is_one ? ns->group : 0, peer);
}

static void consider(struct dbr_core *core, const struct dbr_operation *op,
                     const struct dbr_peer_id *peer, dbr_time now)
{
    struct dbr_survey *survey = op->request->survey;
    struct dbr_consensus_status raft;
    dbr_group_raft_status(core->group, &raft);
    /* Outside group 0 it does not know the standbys, and asks all that it reaches. */
    bool knows_servers = dbr_group_is_in_group(core->group);
    bool is_connected = dbr_swarm_is_connected(core->swarm, peer);
    bool is_assigned = has_assignment(core, op->request, peer);
    const struct dbr_server *server =
        knows_servers ? dbr_group_find(&raft, dbr_server_id(peer)) : NULL;
    if (!is_assigned && (knows_servers ? server == NULL : !is_connected)) {
        return;
    }
    bool is_silent = server != NULL && server->role == DBR_SERVER_VOTER &&
                     !dbr_quorum_reaches(core->group, &raft, server, now);
    if (!is_silent && survey->arguments.data != NULL &&
        ask(core, op, peer, is_assigned && !is_connected, now)) {
        survey->n_open++;
    } else {
        miss(survey, peer);
    }
}

void dbr_survey_ask_one(struct dbr_core *core, struct dbr_operation *op,
                        const struct dbr_peer_id *peer, debros_bytes arguments,
                        dbr_time now)
{
    op->request->survey->arguments = arguments;
    op->request->survey->n_open += ask(core, op, peer, false, now);
    op->request->survey->arguments = (debros_bytes){0};
}

void dbr_survey_reach(struct dbr_core *core, struct dbr_operation *op,
                      const struct dbr_peer_id *peer, dbr_time now)
{
    op->request->survey->n_open += ask(core, op, peer, true, now);
}

void dbr_survey_ask(struct dbr_core *core, struct dbr_operation *op,
                    debros_bytes arguments, dbr_time now)
{
    const struct dbr_members *members = &core->membership->members;
    struct dbr_survey *survey = op->request->survey;
    op->state = DBR_OPERATION_RUNNING;
    survey->n_missing = 0;
    survey->arguments =
        dbr_bytes(dbr_arena_strndup(&op->request->arena, (const char *)arguments.data,
                                    arguments.len),
                  arguments.len);
    for (size_t i = 0; i < members->n && survey->n_open < DBR_SURVEY_MEMBERS; i++) {
        const struct dbr_member *member = &members->items[i];
        if (!member->is_client && !dbr_peer_id_equal(&member->peer, &core->self)) {
            consider(core, op, &member->peer, now);
        }
    }
    if (survey->n_open == 0) {
        survey->then(core, op, now);
    }
}

bool dbr_survey_recv(struct dbr_core *core, const struct dbr_swarm_event *event,
                     const struct dbr_cluster_frame *frame, dbr_time now)
{
    struct dbr_operation *question = dbr_operation_find(core, frame->id);
    if (frame->kind != DBR_CLUSTER_RESPONSE || question == NULL ||
        question->kind != DBR_OPERATION_SURVEY ||
        question->leader_stream != event->stream) {
        return false;
    }
    end(core, question, &frame->result, now);
    return true;
}

bool dbr_survey_closed(struct dbr_core *core, uint64_t stream, dbr_time now)
{
    for (struct dbr_operation *op = core->operations->table; op != NULL;
         op = op->hh.next) {
        if (op->kind == DBR_OPERATION_SURVEY && op->leader_stream == stream) {
            end(core, op, NULL, now);
            return true;
        }
    }
    return false;
}
