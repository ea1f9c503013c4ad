#include "requests/activity_requests.h"

#include <stdio.h>

#include "frame/frame.h"
#include "frame/operations.h"
#include "frame/request.h"
#include "cluster/message.h"
#include "cluster/members/names.h"
#include "group/group.h"
#include "membership/membership.h"
#include "requests/survey.h"
#include "sql/activity/running.h"

#define TEXT_SIZE 400

/* ---- On the wire ------------------------------------------------------------------- */

static void put_peer(struct dbr_buf *out, const struct dbr_peer_id *peer)
{
    dbr_buf_u8(out, peer->len);
    dbr_buf_add(out, peer->bytes, peer->len);
}

static void get_peer(struct dbr_peer_id *peer, struct dbr_reader *in)
{
    debros_bytes bytes = dbr_reader_bytes(in, dbr_reader_u8(in));
    if (bytes.len > 0 && dbr_peer_id_from_bytes(peer, bytes) != 0) {
        dbr_reader_fail(in);
    }
}

/* Arguments and results begin with it. In arguments, a caller means: it was canceled. */
static void put_cancel(struct dbr_buf *out, const struct dbr_cancel *cancel)
{
    dbr_buf_le64(out, cancel->id);
    dbr_buf_u8(out, (uint8_t)cancel->by.kind);
    put_peer(out, &cancel->by.peer);
    put_peer(out, &cancel->caller);
    dbr_buf_u8(out, cancel->may_have_happened);
}

static void get_cancel(struct dbr_cancel *cancel, struct dbr_reader *in)
{
    *cancel = (struct dbr_cancel){.id = dbr_reader_le64(in)};
    uint8_t kind = dbr_reader_u8(in);
    cancel->by.kind =
        kind < DBR_CALLER_TENANT ? (enum dbr_caller_kind)kind : DBR_CALLER_TENANT;
    get_peer(&cancel->by.peer, in);
    get_peer(&cancel->caller, in);
    cancel->may_have_happened = dbr_reader_u8(in) != 0;
}

/* NULL: out of memory. */
static struct dbr_activity_call *call_of(struct dbr_request *request)
{
    if (request->activity == NULL) {
        request->activity =
            dbr_arena_calloc(&request->arena, 1, sizeof(*request->activity));
    }
    return request->activity;
}

void dbr_activity_request_write_arguments(struct dbr_buf *out,
                                          const struct dbr_request *request)
{
    put_cancel(out, &(struct dbr_cancel){.id = request->number});
}

int dbr_activity_request_read_arguments(struct dbr_request *request, debros_bytes payload)
{
    struct dbr_reader in;
    struct dbr_activity_call *call = call_of(request);
    if (call == NULL) {
        return DEBROS_ENOMEM;
    }
    dbr_reader_init(&in, payload);
    get_cancel(&call->cancel, &in);
    request->number = call->cancel.id;
    return in.bad ? DEBROS_EPROTO : 0;
}

void dbr_activity_request_write_result(struct dbr_buf *out,
                                       const struct dbr_request *request)
{
    if (request->activity != NULL) {
        put_cancel(out, &request->activity->cancel);
        dbr_activities_encode(out, &request->activity->list);
    }
}

static int decode_result(struct dbr_activity_call *out, struct dbr_arena *arena,
                         debros_bytes payload)
{
    struct dbr_reader in;
    dbr_reader_init(&in, payload);
    get_cancel(&out->cancel, &in);
    return dbr_activities_decode(&out->list, arena, &in);
}

int dbr_activity_request_read_result(struct dbr_request *request, debros_bytes payload,
                                     debros_detail *detail)
{
    struct dbr_activity_call *call = call_of(request);
    (void)detail;
    return call == NULL ? DEBROS_ENOMEM : decode_result(call, &request->arena, payload);
}

/* ---- Both -------------------------------------------------------------------------- */

/* "": all have answered. */
static const char *name_missing(char text[TEXT_SIZE], const struct dbr_core *core,
                                const struct dbr_survey *survey)
{
    char id[DBR_LABEL_SIZE];
    char others[32] = "";
    if (survey == NULL || survey->n_missing == 0) {
        return "";
    }
    if (survey->n_missing > 1) {
        (void)snprintf(others, sizeof(others), " and %u more", survey->n_missing - 1);
    }
    (void)snprintf(text, TEXT_SIZE,
                   "the requests of the member %s%s are not known: it did not answer, or "
                   "is older than libdebros 0.8",
                   dbr_member_label(id, &core->membership->members, &survey->missing),
                   others);
    return text;
}

static void ask_others(struct dbr_core *core, struct dbr_operation *op,
                       struct dbr_cancel question, dbr_time now)
{
    struct dbr_buf arguments = {0};
    put_cancel(&arguments, &question);
    if (arguments.failed) {
        dbr_operation_done(core, op, DEBROS_ENOMEM, NULL, now);
    } else {
        dbr_survey_ask(core, op, dbr_bytes(arguments.data, arguments.len), now);
    }
    dbr_buf_finish(&arguments);
}

/* ---- Lists ------------------------------------------------------------------------- */

static bool take_list(struct dbr_operation *op, const struct dbr_remote_result *result)
{
    struct dbr_request *request = op->request;
    struct dbr_activity_call answer = {0};
    return result->status == 0 &&
           decode_result(&answer, &request->arena, result->payload) == 0 &&
           dbr_activities_append(&request->activity->list, &request->arena, &answer.list);
}

static void listed(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    struct dbr_request *request = op->request;
    char text[TEXT_SIZE];
    if (request->type == DBR_REQUEST_ACTIVITY_SLOW) {
        dbr_activities_order_slow(&request->activity->list);
    } else {
        dbr_activities_order_running(&request->activity->list);
    }
    dbr_operation_done(core, op, 0, name_missing(text, core, request->survey), now);
}

static void run_list(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    struct dbr_request *request = op->request;
    struct dbr_activity_call *call = request->activity;
    struct dbr_activity_filter filter = {call->cancel.by, request->target};
    int err =
        request->type == DBR_REQUEST_ACTIVITY_SLOW
            ? dbr_running_list_slow(&call->list, &request->arena, core->router, &filter)
            : dbr_running_list(&call->list, &request->arena, core->router, &filter, now);
    if (err != 0 || request->survey == NULL) {
        dbr_operation_done(core, op, err, NULL, now);
        return;
    }
    *request->survey = (struct dbr_survey){.take = take_list, .then = listed};
    ask_others(core, op, call->cancel, now);
}

/* ---- Cancel: first who has it, then all are told ----------------------------------- */

/* The answer with the highest one counts. 0: it is not an answer to a cancel. */
static size_t weight_of(int status)
{
    static const int order[] = {DEBROS_ENOTFOUND, DEBROS_ENOMEM, DEBROS_ETIMEDOUT, 0,
                                DEBROS_ESTATE};
    size_t n = DBR_COUNT(order);
    while (n > 0 && order[n - 1] != status) {
        n--;
    }
    return n;
}

static bool take_cancel(struct dbr_operation *op, const struct dbr_remote_result *result)
{
    struct dbr_activity_call *call = op->request->activity;
    struct dbr_activity_call answer = {0};
    if (weight_of(result->status) == 0 ||
        decode_result(&answer, &op->request->arena, result->payload) != 0) {
        return false;
    }
    if (weight_of(result->status) > weight_of(call->status)) {
        call->status = result->status;
        call->cancel.caller = answer.cancel.caller;
        call->cancel.may_have_happened = answer.cancel.may_have_happened;
    }
    return true;
}

static bool take_nothing(struct dbr_operation *op, const struct dbr_remote_result *result)
{
    (void)op;
    return result->status == 0;
}

static void canceled(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    struct dbr_request *request = op->request;
    int status = request->activity->status;
    char id[DBR_ACTIVITY_ID_SIZE];
    char missing[TEXT_SIZE];
    char text[2 * TEXT_SIZE] = "";
    dbr_activity_id_text(request->number, id);
    if (status == DEBROS_ENOTFOUND) {
        const char *more = name_missing(missing, core, request->survey);
        (void)snprintf(text, sizeof(text),
                       "there is no request %s: it has ended, or this key may not see "
                       "it%s%s",
                       id, more[0] != '\0' ? "; " : "", more);
    } else if (status == DEBROS_ESTATE) {
        (void)snprintf(text, sizeof(text),
                       "the write %s is in the log already, so it cannot be canceled",
                       id);
    } else if (status == DEBROS_ETIMEDOUT) {
        request->reason = DEBROS_REASON_OUTCOME_UNKNOWN;
        (void)snprintf(
            text, sizeof(text),
            "the write %s is not sent again, but a leader may have got it before, so it "
            "may have happened",
            id);
    }
    dbr_operation_done(core, op, status, text, now);
}

/* Any of them may hold a copy of it, or be the next leader. */
static void tell_others(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    const struct dbr_activity_call *call = op->request->activity;
    if (call->status != 0 && call->status != DEBROS_ETIMEDOUT) {
        canceled(core, op, now);
        return;
    }
    dbr_cancel_learn(core->router, &call->cancel, now);
    *op->request->survey = (struct dbr_survey){.take = take_nothing, .then = canceled};
    ask_others(core, op, call->cancel, now);
}

static void run_cancel(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    struct dbr_activity_call *call = op->request->activity;
    struct dbr_survey *survey = op->request->survey;
    struct dbr_cancel question = call->cancel;
    if (!dbr_peer_id_is_none(&question.caller)) {
        dbr_cancel_learn(core->router, &question, now);
        dbr_operation_done(core, op, 0, NULL, now);
        return;
    }
    call->status = dbr_cancel_request(core->router, &call->cancel, now);
    if (survey == NULL) {
        canceled(core, op, now);
    } else if (call->status == 0 || call->status == DEBROS_ESTATE) {
        tell_others(core, op, now);
    } else {
        *survey = (struct dbr_survey){.take = take_cancel, .then = tell_others};
        ask_others(core, op, question, now);
    }
}

void dbr_activity_request_run(struct dbr_core *core, struct dbr_operation *op,
                              dbr_time now)
{
    struct dbr_request *request = op->request;
    struct dbr_activity_call *call = call_of(request);
    /* Only a member can ask in the name of another key. */
    bool is_question = op->stream != 0 && op->caller.kind == DBR_CALLER_MEMBER &&
                       call != NULL && !dbr_peer_id_is_none(&call->cancel.by.peer);
    if (!is_question && !dbr_survey_has_room(core, op)) {
        dbr_operation_done(core, op, DEBROS_EBUSY,
                           "too many calls list or cancel requests: try again", now);
        return;
    }
    if (!is_question && call != NULL) {
        call->cancel = (struct dbr_cancel){.id = request->number, .by = op->caller};
        request->survey = dbr_arena_calloc(&request->arena, 1, sizeof(*request->survey));
    }
    if (call == NULL || (!is_question && request->survey == NULL)) {
        dbr_operation_done(core, op, DEBROS_ENOMEM, NULL, now);
    } else if (request->type == DBR_REQUEST_ACTIVITY_CANCEL) {
        run_cancel(core, op, now);
    } else {
        run_list(core, op, now);
    }
}
