#include "requests/members/removal_requests.h"

#include "base/detail.h"
#include "cluster/group_end.h"
#include "cluster/groups.h"
#include "cluster/members/removals.h"
#include "cluster/message.h"
#include "cluster/server_id.h"
#include "frame/frame.h"
#include "frame/operations.h"
#include "group/quorum.h"
#include "group/status.h"
#include "membership/group_view.h"
#include "requests/members/removal_check.h"
#include "requests/members/roster.h"
#include "requests/ns_requests.h"

#define REFUSAL_MS 2000U  /* before a refusal counts: a member may just have started */
#define PASSING_MS 5000U  /* the same for a state that ends by itself */
#define LEADER_MS  30000U /* and for a leader that does not answer */

/* ---- After the commit -------------------------------------------------------------- */

/* Whether group 0 would stop with this member, as far as this node knows. */
static bool is_needed(const struct dbr_core *core, const struct dbr_peer_id *peer,
                      dbr_time now)
{
    struct dbr_consensus_status status;
    uint32_t reachable = 0;
    uint32_t voters = 0;
    dbr_group_raft_status(core->group, &status);
    dbr_quorum_count(core->group, &reachable, &voters, now);
    const struct dbr_server *server = dbr_group_find(&status, dbr_server_id(peer));
    /* A voter that has left may not have heard of that. */
    bool is_informed = dbr_time_add(dbr_group_leader_heard_at(core->group),
                                    core->config.election_ms) > now;
    return is_informed && voters > 0 && server != NULL &&
           server->role == DBR_SERVER_VOTER &&
           dbr_quorum_reaches(core->group, &status, server, now) &&
           2 * reachable <= voters + 2;
}

/* Programs before 0.9.6 stop the member when they have the answer. */
static void answer(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    if (op->request->type != DBR_REQUEST_REMOVE ||
        !is_needed(core, &op->request->roster->named->peer, now) ||
        !dbr_roster_pause(core, op, PASSING_MS, answer, now)) {
        dbr_operation_done(core, op, 0, NULL, now);
    }
}

static void committed(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    int status = op->request->sql->status;
    if (status == 0) {
        op->request->roster->since = now;
        answer(core, op, now);
    } else if (status == DEBROS_ECONFLICT) {
        dbr_operation_done(
            core, op, DEBROS_ENOTFOUND,
            op->request->roster->named->is_removed
                ? "it was removed already: `debros cluster remove` with --wait waits "
                  "until its replicas have left, and with --cancel takes the removal "
                  "back until then"
                : "it is not a member of this cluster, or it is the last one",
            now);
    } else if (status != DEBROS_EBUSY ||
               !dbr_roster_pause(core, op, LEADER_MS, dbr_removal_request_run, now)) {
        dbr_operation_sql_done(core, op, now);
    }
}

static void propose(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    const struct dbr_roster *r = op->request->roster;
    struct dbr_commands commands;
    char caller[DBR_PEER_ID_TEXT_SIZE];
    dbr_operation_commands(&commands, op, DBR_ALL_NAMESPACES);
    if (op->request->type == DBR_REQUEST_CANCEL_REMOVE) {
        dbr_removals_cancel(&commands, r->id);
        if (r->has_groups) {
            dbr_groups_keep_assignments(&commands, r->id, core->config.voters);
        }
    } else {
        dbr_removals_note(&commands, r->id, r->n_members,
                          dbr_peer_id_text(&op->caller.peer, caller));
        dbr_commands_remove(&commands, &r->named->peer, &op->caller.peer);
        if (r->has_groups) {
            dbr_group_end_surplus(&commands, r->n_members - 1, core->config.voters);
        }
    }
    op->then = committed;
    (void)dbr_operation_propose(core, op, &commands, now);
}

/* ---- The leader's verdict ---------------------------------------------------------- */

static void judged(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    const struct dbr_roster *r = op->request->roster;
    int reason = debros_detail_reason(&r->why);
    uint32_t patience_ms = r->verdict == DEBROS_ENOTLEADER       ? LEADER_MS
                           : r->verdict == DEBROS_EBUSY          ? PASSING_MS
                           : reason == DEBROS_REASON_NO_MAJORITY ? REFUSAL_MS
                                                                 : 0;
    op->request->survey = NULL;
    if (r->verdict == 0) {
        propose(core, op, now);
    } else if (!dbr_roster_pause(core, op, patience_ms, dbr_removal_request_run, now)) {
        op->request->reason = reason;
        dbr_operation_done(core, op, r->verdict, r->why.text, now);
    }
}

/* EINVAL: a leader before 0.9.6 does not know the question. */
static bool take_verdict(struct dbr_operation *op, const struct dbr_remote_result *result)
{
    struct dbr_roster *r = op->request->roster;
    if (result->status != DEBROS_EINVAL) {
        dbr_detail_set(&r->why, result->status, "%s",
                       result->detail != NULL ? result->detail : "");
        r->verdict = dbr_detail_reason(&r->why, result->reason, result->status);
    } else if (op->request->type == DBR_REQUEST_REMOVE) {
        r->verdict = 0;
    } else {
        dbr_detail_set(&r->why, DEBROS_ESTATE,
                       "the leader is too old for this request: update it to "
                       "libdebros " DEBROS_VERSION);
        r->verdict = dbr_detail_reason(&r->why, DEBROS_REASON_OLD_VERSION, DEBROS_ESTATE);
    }
    return true;
}

static void ask_leader(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    struct dbr_roster *r = op->request->roster;
    enum dbr_request_type type = op->request->type;
    const struct dbr_request question = {
        .subject = r->id,
        .note = type == DBR_REQUEST_FORCE_REMOVE    ? DBR_CHECK_FORCE
                : type == DBR_REQUEST_CANCEL_REMOVE ? DBR_CHECK_CANCEL
                                                    : "",
        .number = r->n_members};
    struct dbr_buf arguments = {0};
    struct dbr_peer_id leader;
    r->survey = (struct dbr_survey){
        .take = take_verdict, .then = judged, .call = DBR_REQUEST_CHECK_REMOVAL};
    r->verdict =
        dbr_detail_set(&r->why, DEBROS_ENOTLEADER,
                       "the leader does not answer: run `debros health`, and try again");
    op->request->survey = &r->survey;
    dbr_ns_request_write_arguments(&arguments, &question);
    if (dbr_group_leads(core->group)) {
        r->verdict = dbr_removal_check(core, &question, &r->why, now);
    } else if (!arguments.failed && dbr_group_find_leader(core, &leader)) {
        dbr_survey_ask_one(core, op, &leader, dbr_bytes(arguments.data, arguments.len),
                           now);
    }
    dbr_buf_finish(&arguments);
    if (r->survey.n_open == 0) {
        judged(core, op, now);
    }
}

static void check(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    const struct dbr_roster *r = op->request->roster;
    bool cancels = op->request->type == DBR_REQUEST_CANCEL_REMOVE;
    /* For the log, and so that a name means the same member in each try. */
    op->request->target = dbr_peer_id_text(&r->named->peer, op->request->roster->id);
    if (cancels && !r->named->is_removed) {
        dbr_operation_done(
            core, op, DEBROS_ENOTFOUND,
            "there is no removal of this member: see `debros cluster members`", now);
    } else if (cancels || (r->named->is_listed && r->n_members > 1)) {
        ask_leader(core, op, now);
    } else { /* it fails, but waits for the copies of an earlier try (directory/sync.h) */
        propose(core, op, now);
    }
}

void dbr_removal_request_run(struct dbr_core *core, struct dbr_operation *op,
                             dbr_time now)
{
    dbr_roster_read(core, op, check, now);
}
