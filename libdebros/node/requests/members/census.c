#include "requests/members/census.h"

#include "base/alloc.h"
#include "cluster/members/removals.h"
#include "cluster/message.h"
#include "cluster/recovery/census_codec.h"
#include "directory/questions.h"
#include "directory/state.h"
#include "frame/frame.h"
#include "frame/request.h"
#include "group/group.h"
#include "group/status.h"
#include "membership/membership.h"
#include "requests/members/census_facts.h"
#include "requests/survey.h"
#include "swarm/swarm.h"

struct work {
    struct dbr_survey survey;
    struct dbr_census census;
    debros_survey_member *members; /* those of `census` */
    size_t n_asked;
    dbr_census_cb then;
    struct dbr_request request; /* for an operation that has none */
};

static void finish(struct dbr_core *core, struct dbr_operation *op)
{
    struct work *w = op->work;
    (void)core;
    dbr_census_finish(&w->census);
    dbr_arena_finish(&w->request.arena);
    dbr_free(w);
}

static struct dbr_peer_id peer_of(const debros_survey_member *member)
{
    struct dbr_peer_id peer = {0};
    (void)dbr_peer_id_parse(&peer, member->id, strlen(member->id));
    return peer;
}

/* ---- Answers ----------------------------------------------------------------------- */

static debros_survey_member *find(const struct work *w, const char *id)
{
    return &w->members[dbr_census_member(&w->census.survey, id) - w->members];
}

static void take_report(struct work *w, debros_survey_member *member,
                        const debros_survey *report)
{
    member->state = "foreign";
    member->data_dir = report->members->data_dir;
    if (strcmp(report->cluster_id, w->census.survey.cluster_id) == 0) {
        member->state = "answers";
        if (!member->is_listed) { /* so the tables lack its name */
            member->name = report->members->name;
        }
        dbr_census_add_report(&w->census, report);
    }
}

static bool take(struct dbr_operation *op, const struct dbr_remote_result *result)
{
    char id[DBR_PEER_ID_TEXT_SIZE];
    struct work *w = op->work;
    debros_survey_member *member = find(w, dbr_peer_id_text(&w->survey.from, id));
    const debros_survey *report = NULL;
    if (result->status == DEBROS_EINVAL) {
        member->state = "old";
    } else if (result->status == DEBROS_EACCES) {
        member->state = "foreign";
    } else if (result->status == 0 &&
               dbr_census_decode(&report, &op->request->arena, result->payload) == 0 &&
               report->n_members == 1) {
        take_report(w, member, report);
    }
    return true;
}

static void complete(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    struct work *w = op->work;
    struct dbr_request *request = op->request;
    for (size_t i = 0; i < w->census.survey.n_members; i++) {
        const struct dbr_peer_id peer = peer_of(&w->members[i]);
        if (dbr_census_is(w->members[i].state, "silent") &&
            dbr_swarm_is_connected(core->swarm, &peer)) {
            w->members[i].state = "stalled";
        }
    }
    if (dbr_census_complete(&w->census, &request->arena) == 0) {
        request->census =
            dbr_arena_memdup(&request->arena, &w->census.survey, sizeof(debros_survey));
    }
    request->survey = NULL;
    w->then(core, op, request->census != NULL ? 0 : DEBROS_ENOMEM, now);
}

static void take_successors(struct dbr_core *core, const struct dbr_operation *question,
                            struct dbr_sql_reply *reply, dbr_time now)
{
    struct dbr_operation *op = dbr_operation_find(core, question->id);
    const debros_result *rows = dbr_question_rows(reply);
    struct work *w = op != NULL ? op->work : NULL;
    if (w != NULL && rows == NULL && op->kind != DBR_OPERATION_REQUEST) {
        w->then(core, op, DEBROS_EBUSY, now); /* the node decides nothing without them */
    } else if (w != NULL) {
        if (rows != NULL) {
            dbr_census_add_successors(&w->census, rows);
        }
        complete(core, op, now);
    }
    dbr_sql_reply_destroy(reply);
}

/* ---- Questions --------------------------------------------------------------------- */

/* False: `then` does not follow. */
static bool ask_tables(struct dbr_core *core, const struct dbr_operation *op,
                       const char *sql, dbr_operation_cb then, dbr_time now)
{
    dbr_time left = op->deadline > now ? op->deadline - now : 0;
    const struct dbr_sql_read read = {
        .statement.sql = sql,
        .level = dbr_group_has_replica(core->group) ? DEBROS_NONE : DEBROS_LINEARIZABLE};
    return dbr_question_ask(core, read, op->token,
                            now + dbr_time_min(left / 2, DBR_SURVEY_MS), then,
                            now) != NULL;
}

static void ask_for_successors(struct dbr_core *core, struct dbr_operation *op,
                               dbr_time now)
{
    struct work *w = op->work;
    if (!dbr_census_has_unlisted(&w->census) ||
        !ask_tables(core, op, dbr_census_successors_query, take_successors, now)) {
        complete(core, op, now);
    }
}

static bool lacks_name(const debros_survey_member *member)
{
    return !member->is_listed && member->name[0] == '\0';
}

/* A removed member that is silent has its name only in the table `removals`. */
static void take_names(struct dbr_core *core, const struct dbr_operation *question,
                       struct dbr_sql_reply *reply, dbr_time now)
{
    struct dbr_operation *op = dbr_operation_find(core, question->id);
    const debros_result *rows = dbr_question_rows(reply);
    struct work *w = op != NULL ? op->work : NULL;
    struct dbr_members all = {0};
    bool has_rows = w != NULL && rows != NULL && dbr_members_take(&all, rows) == 0;
    for (size_t i = 0; has_rows && i < w->census.survey.n_members; i++) {
        const struct dbr_peer_id peer = peer_of(&w->members[i]);
        const struct dbr_member *row =
            lacks_name(&w->members[i]) ? dbr_members_find(&all, &peer) : NULL;
        const char *name =
            row != NULL ? dbr_arena_strdup(&op->request->arena, row->marks.name) : NULL;
        w->members[i].name = name != NULL ? name : w->members[i].name;
    }
    dbr_members_finish(&all);
    dbr_sql_reply_destroy(reply);
    if (w != NULL) {
        ask_for_successors(core, op, now);
    }
}

static void ask_for_names(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    const struct work *w = op->work;
    bool lacks_one = false;
    for (size_t i = 0; i < w->census.survey.n_members; i++) {
        lacks_one = lacks_one || lacks_name(&w->members[i]);
    }
    if (!lacks_one || op->kind != DBR_OPERATION_REQUEST ||
        !ask_tables(core, op, dbr_removals_roster_query(true), take_names, now)) {
        ask_for_successors(core, op, now);
    }
}

static void ask_more(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    struct work *w = op->work;
    while (w->n_asked < w->census.survey.n_members &&
           w->survey.n_open < DBR_CENSUS_OPEN) {
        const struct dbr_peer_id peer = peer_of(&w->members[w->n_asked++]);
        if (!dbr_peer_id_equal(&peer, &core->self)) {
            dbr_survey_reach(core, op, &peer, now);
        }
    }
    if (w->survey.n_open == 0) {
        ask_for_names(core, op, now);
    }
}

static bool has_tables(const struct dbr_core *core)
{
    return core->membership->is_known && core->access->is_current &&
           (!core->access->has_groups || core->directory->index > 0);
}

void dbr_census_begin(struct dbr_core *core, struct dbr_operation *op, dbr_census_cb then,
                      dbr_time now)
{
    bool is_busy = !has_tables(core) || !dbr_survey_has_room(core, op);
    struct work *w = is_busy ? NULL : dbr_calloc(1, sizeof(*w));
    if (w == NULL) {
        then(core, op, is_busy ? DEBROS_EBUSY : DEBROS_ENOMEM, now);
        return;
    }
    w->then = then;
    w->survey = (struct dbr_survey){.take = take,
                                    .then = ask_more,
                                    .refills = true,
                                    .call = DBR_REQUEST_SURVEY,
                                    .arguments = dbr_bytes_str("?")};
    op->work = w;
    op->finish = finish;
    op->state = DBR_OPERATION_RUNNING;
    op->request = op->request != NULL ? op->request : &w->request;
    const debros_survey *own = dbr_census_report(core, &op->request->arena);
    w->members = dbr_census_add_tables(&w->census, core, &op->request->arena);
    if (own == NULL || w->members == NULL) {
        then(core, op, DEBROS_ENOMEM, now);
        return;
    }
    op->request->survey = &w->survey;
    take_report(w, find(w, own->member), own);
    ask_more(core, op, now);
}

/* ---- The request ------------------------------------------------------------------- */

static void answer(struct dbr_core *core, struct dbr_operation *op, int status,
                   dbr_time now)
{
    const char *why = has_tables(core) ? DBR_OPERATION_TOO_MANY
                                       : "this member has not read the tables of the "
                                         "cluster yet: try again, or ask another one";
    dbr_operation_done(core, op, status, status == DEBROS_EBUSY ? why : NULL, now);
}

void dbr_census_run(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    struct dbr_request *request = op->request;
    if (request->number == 0) {
        dbr_census_begin(core, op, answer, now);
        return;
    }
    request->census = dbr_census_report(core, &request->arena);
    answer(core, op, request->census != NULL ? 0 : DEBROS_ENOMEM, now);
}

int dbr_census_read_arguments(struct dbr_request *request, debros_bytes payload)
{
    request->number = payload.len;
    return 0;
}

void dbr_census_write_result(struct dbr_buf *out, const struct dbr_request *request)
{
    if (request->census != NULL) {
        dbr_census_encode(out, request->census);
    }
}

int dbr_census_read_result(struct dbr_request *request, debros_bytes payload,
                           debros_detail *detail)
{
    (void)detail;
    return dbr_census_decode(&request->census, &request->arena, payload);
}
