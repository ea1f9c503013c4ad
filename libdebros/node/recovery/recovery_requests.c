#include "recovery/recovery_requests.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/alloc.h"
#include "base/check.h"
#include "cluster/groups.h"
#include "cluster/recovery/guard.h"
#include "cluster/recovery/recovery.h"
#include "directory/questions.h"
#include "directory/state.h"
#include "frame/effects.h"
#include "frame/frame.h"
#include "frame/replicas.h"
#include "frame/request.h"
#include "group/group.h"
#include "requests/members/census.h"

#define SILENT_ELECTIONS 5    /* timeouts in which the lost group has not answered */
#define ANSWER_ELECTIONS 2    /* timeouts for each answer of group 0, */
#define ANSWER_MS        1000 /* or this, if it is more */

struct request {
    struct dbr_recovery_request what;
    bool is_probing;
    bool is_proposing;
    bool is_decided;
    bool is_unborn; /* its leader has said that it has never taken a request */
};

struct dbr_recovery_requests {
    /* Group 0 has answered without a break from `heard_since` to `heard_at`. */
    dbr_time heard_since;
    dbr_time heard_at; /* 0: the time begins with its next answer */
    bool is_asking;
    bool is_surveying;
    size_t n;
    struct request items[];
};

int dbr_recovery_requests_create(struct dbr_core *core)
{
    size_t n = core->config.n_recovery_requests;
    if (n == 0) {
        return 0;
    }
    struct dbr_recovery_requests *all =
        dbr_calloc(1, sizeof(*all) + n * sizeof(*all->items));
    if (all == NULL) {
        return DEBROS_ENOMEM;
    }
    all->n = n;
    for (size_t i = 0; i < n; i++) {
        all->items[i].what = core->config.recovery_requests[i];
    }
    core->config.recovery_requests = NULL;
    core->directory->recovery_requests = all;
    return 0;
}

void dbr_recovery_requests_destroy(struct dbr_core *core)
{
    dbr_free(core->directory->recovery_requests);
    core->directory->recovery_requests = NULL;
}

static dbr_time after_elections(const struct dbr_core *core, dbr_time from, uint64_t n)
{
    return dbr_time_add(from, n * core->config.election_ms);
}

static dbr_time answer_deadline(const struct dbr_core *core, dbr_time from)
{
    dbr_time at = after_elections(core, from, ANSWER_ELECTIONS);
    return at > from + ANSWER_MS ? at : from + ANSWER_MS;
}

static bool is_open(const struct request *request)
{
    return !request->is_decided && !request->is_proposing;
}

static void decide(struct dbr_core *core, struct request *request, const char *how)
{
    dbr_log(core->config.logger, DEBROS_LOG_WARN, "groups", "group %" PRIu32 " %s",
            request->what.group, how);
    dbr_assert(!request->is_decided);
    request->is_decided = true;
    dbr_core_effect(core, &(struct dbr_effect){.type = DBR_CORE_RECOVERED,
                                               .group = request->what.group});
}

/* ---- The successor ----------------------------------------------------------------- */

static void refuse(struct dbr_core *core, struct request *request)
{
    decide(core, request,
           request->what.replica != 0
               ? "is not recovered here: it is recovered already, or it does not exist, "
                 "or the folder of --replica is not from it or from a group before it. "
                 "See `debros group list`"
               : "is not recovered here: it is recovered already, or it does not exist, "
                 "or this member's replica has left it. See `debros group list`. If its "
                 "new group is lost too, recover that one with --replica");
}

/* After an error, the lost group may have returned meanwhile. */
static void end_proposal(struct dbr_core *core, const struct dbr_operation *op,
                         struct dbr_sql_reply *reply, dbr_time now)
{
    struct dbr_recovery_requests *all = core->directory->recovery_requests;
    (void)now;
    dbr_assert(op->id < all->n && all->items[op->id].is_proposing);
    all->items[op->id].is_proposing = false;
    if (reply == NULL || (reply->status != 0 && reply->status != DEBROS_ECONFLICT)) {
        all->heard_at = 0;
    }
    dbr_sql_reply_destroy(reply);
}

static void proposed(struct dbr_core *core, const struct dbr_operation *op,
                     struct dbr_sql_reply *reply, dbr_time now)
{
    struct request *request = &core->directory->recovery_requests->items[op->id];
    if (reply != NULL && reply->status == 0) {
        decide(core, request,
               "is recovered: `debros group list` shows the new group of its namespaces");
    } else if (reply != NULL && reply->status == DEBROS_ECONFLICT) {
        refuse(core, request);
    }
    end_proposal(core, op, reply, now);
}

/* The replica whose folder the successor takes. NULL: there is none. */
static const struct dbr_replica_info *
find_replica(const struct dbr_core *core, const struct dbr_recovery_request *request)
{
    const struct dbr_replica_info *info = NULL;
    for (size_t i = 0; !request->is_empty && (info = dbr_replicas_at(core, i)) != NULL;
         i++) {
        if (request->replica != 0
                ? info->number == request->replica && info->state <= DBR_REPLICA_STOPPED
                : info->group == request->group && info->state <= DBR_REPLICA_RUNNING) {
            break;
        }
    }
    return info;
}

static void propose(struct dbr_core *core, size_t i, dbr_time now)
{
    struct request *request = &core->directory->recovery_requests->items[i];
    const struct dbr_replica_info *from = find_replica(core, &request->what);
    bool has_groups = core->access->has_groups;
    struct dbr_commands commands;
    struct dbr_arena arena;
    if (from == NULL && !(request->what.is_empty && has_groups)) {
        refuse(core, request);
        return;
    }
    dbr_arena_init(&arena, 0);
    dbr_commands_init(&commands, &arena);
    if (!has_groups) { /* group 0 was recovered from a time before the first group */
        dbr_groups_make_tables(&commands);
    } else if (from == NULL) {
        dbr_recovery_add_successor(&commands, request->what.group, 0, 0, &core->self);
    } else {
        dbr_recovery_add_successor(&commands, request->what.group, from->number,
                                   request->what.replica != 0 ? from->group : 0,
                                   &core->self);
    }
    request->is_proposing = dbr_question_propose(
        core, &commands, i, has_groups ? proposed : end_proposal, now);
    dbr_arena_finish(&arena);
}

/* ---- Who answers ------------------------------------------------------------------- */

static bool is_due(const struct dbr_core *core, const struct request *request,
                   dbr_time now)
{
    const struct dbr_recovery_requests *all = core->directory->recovery_requests;
    return is_open(request) && all->heard_at != 0 &&
           now <= answer_deadline(core, all->heard_at) + DBR_RECOVERY_REQUESTS_LOOK_MS &&
           now >= after_elections(core, all->heard_since, SILENT_ELECTIONS);
}

static void guard(struct dbr_core *core, size_t i, const debros_survey *survey,
                  dbr_time now)
{
    struct request *request = &core->directory->recovery_requests->items[i];
    const struct dbr_successor_source source = {.group = request->what.group,
                                                .member = survey->member,
                                                .is_empty = request->what.is_empty,
                                                .replica = request->what.replica};
    debros_detail why = {0};
    char how[sizeof(why.text) + 32];
    int err = dbr_successor_guard(survey, &source, &why);
    if (err == 0) {
        propose(core, i, now);
    } else if (err == DEBROS_ENOTFOUND) {
        refuse(core, request);
    } else if (err == DEBROS_ECONFLICT) {
        (void)snprintf(how, sizeof(how), "is not recovered: %s", why.text);
        decide(core, request, how);
    } else {
        dbr_log(core->config.logger, DEBROS_LOG_WARN, "groups",
                "the recovery of group %" PRIu32 " waits: %s", request->what.group,
                why.text);
    }
}

static void surveyed(struct dbr_core *core, struct dbr_operation *op, int status,
                     dbr_time now)
{
    struct dbr_recovery_requests *all = core->directory->recovery_requests;
    dbr_assert(all->is_surveying);
    all->is_surveying = false;
    for (size_t i = 0; status == 0 && !core->is_stopping && i < all->n; i++) {
        if (is_due(core, &all->items[i], now) && !all->items[i].what.may_lose_writes) {
            guard(core, i, op->request->census, now);
        }
    }
    dbr_operation_destroy(core, op);
}

static void act(struct dbr_core *core, dbr_time now)
{
    struct dbr_recovery_requests *all = core->directory->recovery_requests;
    bool needs_survey = false;
    for (size_t i = 0; i < all->n; i++) {
        const struct request *request = &all->items[i];
        if (is_due(core, request, now) &&
            (request->what.may_lose_writes || request->is_unborn)) {
            propose(core, i, now);
        } else if (is_due(core, request, now)) {
            needs_survey = !all->is_surveying;
        }
    }
    struct dbr_operation *op =
        needs_survey ? dbr_operation_create(core, DBR_OPERATION_DIRECTORY, DBR_TIME_NEVER)
                     : NULL;
    if (op != NULL) {
        all->is_surveying = true;
        dbr_census_begin(core, op, surveyed, now);
    }
}

/* A member that was cut off, or has stood still, knows nothing of the lost group. */
static void group_0_answered(struct dbr_core *core, const struct dbr_operation *op,
                             struct dbr_sql_reply *reply, dbr_time now)
{
    struct dbr_recovery_requests *all = core->directory->recovery_requests;
    bool is_heard = dbr_question_rows(reply) != NULL;
    (void)op;
    dbr_sql_reply_destroy(reply);
    dbr_assert(all->is_asking);
    all->is_asking = false;
    if (!is_heard) {
        return;
    }
    if (all->heard_at == 0 ||
        now > answer_deadline(core, all->heard_at) + DBR_RECOVERY_REQUESTS_LOOK_MS) {
        all->heard_since = now;
    }
    all->heard_at = now;
    act(core, now);
}

static void probed(struct dbr_core *core, const struct dbr_operation *op,
                   struct dbr_sql_reply *reply, dbr_time now)
{
    struct request *request = &core->directory->recovery_requests->items[op->id];
    const debros_result *rows = dbr_question_rows(reply);
    (void)now;
    dbr_assert(request->is_probing);
    request->is_probing = false;
    request->is_unborn = rows != NULL && rows->n_rows == 0;
    if (is_open(request) && rows != NULL && rows->n_rows > 0) {
        decide(core, request,
               "has a majority, so it needs no recovery, and stays as it is");
    }
    dbr_sql_reply_destroy(reply);
}

static void probe(struct dbr_core *core, size_t i, dbr_time now)
{
    struct request *request = &core->directory->recovery_requests->items[i];
    const struct dbr_sql_read read = {.statement.sql =
                                          "SELECT 1 FROM cluster WHERE key = 'open'",
                                      .group = request->what.group};
    request->is_probing = dbr_question_ask(
        core, read, i, after_elections(core, now, SILENT_ELECTIONS), probed, now);
}

static bool is_too_old(const struct dbr_core *core,
                       const struct dbr_recovery_request *request)
{
    return request->wall_ms != 0 &&
           (request->wall_ms <= core->wall_ms - DBR_RECOVERY_REQUEST_LIFE_MS ||
            request->wall_ms >= core->wall_ms + DBR_RECOVERY_REQUEST_LIFE_MS);
}

/* With its vote, the group may have a majority. */
static bool is_starting(const struct dbr_core *core,
                        const struct dbr_recovery_request *request)
{
    const struct dbr_replica_info *info = find_replica(core, request);
    return info != NULL && info->state == DBR_REPLICA_STARTING;
}

void dbr_recovery_requests_look(struct dbr_core *core, bool may_ask, dbr_time now)
{
    const struct dbr_sql_read read = {.statement.sql = "SELECT 1"};
    struct dbr_recovery_requests *all = core->directory->recovery_requests;
    bool is_any_open = false;
    for (size_t i = 0; all != NULL && i < all->n; i++) {
        struct request *request = &all->items[i];
        if (is_open(request) && is_too_old(core, &request->what)) {
            decide(core, request,
                   "is not recovered: `debros cluster recover` has run too long ago. If "
                   "the group is still lost, stop the member and run it again");
        } else if (is_open(request) && !request->is_probing) {
            probe(core, i, now);
        }
        if (is_open(request) && is_starting(core, &request->what)) {
            all->heard_at = 0;
        }
        is_any_open = is_any_open || is_open(request);
    }
    if (is_any_open && may_ask && !all->is_asking) {
        all->is_asking = dbr_question_ask(core, read, 0, answer_deadline(core, now),
                                          group_0_answered, now);
    }
}
