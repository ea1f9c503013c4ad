#include "recovery/recovery_part.h"

#include <inttypes.h>

#include "base/alloc.h"
#include "base/buf.h"
#include "base/check.h"
#include "cluster/recovery/recovery.h"
#include "cluster/recovery/report.h"
#include "directory/questions.h"
#include "directory/state.h"
#include "recovery/recovery_requests.h"
#include "frame/frame.h"
#include "frame/group_table.h"
#include "frame/groups.h"
#include "frame/replicas.h"
#include "frame/wake.h"
#include "group/group.h"
#include "group/status.h"
#include "sql/router.h"

#define MODULE          "groups"
#define WAIT_ELECTIONS  5 /* election timeouts, for group 0 */
#define REPORT_AGAIN_MS 5000
#define CHECK_AGAIN_MS  50

/* The last report of a replica that has not ended the absence of its group. */
struct attempt {
    uint64_t replica;
    uint64_t changed;
    dbr_time again_at;
};

/* Only a member with replicas or recovery requests has it. */
struct dbr_recovery {
    dbr_time look_at;
    dbr_time held_until; /* NEVER: the replicas take requests */
    bool is_checking;
    bool has_checked;
    uint64_t checked_index; /* of the access table, when the last good check began */
    bool is_reporting;
    struct attempt attempts[DBR_REPLICAS_MAX];
};

int dbr_recovery_create(struct dbr_core *core, dbr_time now)
{
    if (core->config.n_recovery_requests == 0 && core->config.n_replicas == 0) {
        return 0;
    }
    struct dbr_recovery *r = dbr_calloc(1, sizeof(*r));
    if (r == NULL) {
        return DEBROS_ENOMEM;
    }
    r->held_until =
        dbr_time_add(now, WAIT_ELECTIONS * (uint64_t)core->config.election_ms);
    core->directory->recovery = r;
    core->groups->commons.is_unchecked = true;
    dbr_router_hold(core->router, true);
    return dbr_recovery_requests_create(core);
}

/* The tables may have been old, so its assignment may have ended before the replica
 * began. */
void dbr_recovery_watch_replicas(struct dbr_core *core, dbr_time now)
{
    if (core->directory->recovery != NULL || dbr_replicas_at(core, 0) == NULL) {
        return;
    }
    struct dbr_recovery *r = dbr_calloc(1, sizeof(*r));
    if (r != NULL) {
        r->look_at = now;
        r->held_until = DBR_TIME_NEVER;
        r->has_checked = true;
        core->directory->recovery = r;
        dbr_wake(core, DBR_PART_RECOVERY);
    }
}

void dbr_recovery_destroy(struct dbr_core *core)
{
    dbr_recovery_requests_destroy(core);
    dbr_free(core->directory->recovery);
    core->directory->recovery = NULL;
}

/* ---- Replicas that the cluster has given up ---------------------------------------- */

static void release(struct dbr_core *core)
{
    if (core->directory->recovery->held_until != DBR_TIME_NEVER) {
        core->directory->recovery->held_until = DBR_TIME_NEVER;
        core->groups->commons.is_unchecked = false;
        dbr_router_hold(core->router, false);
    }
}

/* NULL: it does not run, or has other voters. */
static const struct dbr_group *find_sole_voter(const struct dbr_core *core,
                                               uint64_t number)
{
    DBR_FOREACH_GROUP(group, core)
    {
        if (dbr_group_id(group) != 0 && dbr_group_server(group) == number) {
            return dbr_group_is_sole_voter(group) ? group : NULL;
        }
    }
    return NULL;
}

static bool has_applied_its_log(const struct dbr_group *group)
{
    struct dbr_consensus_status status;
    dbr_group_raft_status(group, &status);
    return status.ready && status.given_index >= status.commit_index &&
           dbr_group_applied(group) >= status.last_command &&
           dbr_group_access(group)->is_current;
}

enum verdict { GOES_ON, STOPS, TOO_EARLY };

/* `row` is one of dbr_recovery_strays_begin. */
static enum verdict judge(const struct dbr_core *core, const debros_value *row)
{
    uint64_t number = (uint64_t)row[0].as.integer;
    const struct dbr_group *group = find_sole_voter(core, number);
    if (row[1].as.integer != 0 || (group != NULL && row[2].type != DEBROS_INTEGER)) {
        return STOPS;
    }
    if (group == NULL) {
        bool is_starting = dbr_replicas_state(core, number) == DBR_REPLICA_STARTING;
        return is_starting ? TOO_EARLY : GOES_ON;
    }
    const struct dbr_access *copy = dbr_group_access(group);
    uint64_t known = (uint64_t)row[2].as.integer;
    if (copy->is_current && copy->copied > known) {
        /* A leap is that of another recovery, which the operator has given up. */
        return copy->copied - known < DBR_RECOVERY_LEAP ? GOES_ON : STOPS;
    }
    return has_applied_its_log(group) ? STOPS : TOO_EARLY;
}

/* ESQL: group 0 has no directory, so it has given up nothing. */
static void checked(struct dbr_core *core, const struct dbr_operation *op,
                    struct dbr_sql_reply *reply, dbr_time now)
{
    enum { N_COLUMNS = 3 };
    struct dbr_recovery *r = core->directory->recovery;
    const debros_result *rows = dbr_question_rows(reply);
    size_t n_rows = rows != NULL && rows->n_columns == N_COLUMNS ? rows->n_rows : 0;
    size_t n = 0;
    bool is_too_early = false;
    dbr_assert(r->is_checking);
    r->is_checking = false;
    for (size_t i = 0; i < n_rows; i++) {
        const debros_value *row = &rows->cells[i * N_COLUMNS];
        enum verdict verdict = judge(core, row);
        is_too_early = is_too_early || verdict == TOO_EARLY;
        if (verdict == STOPS) {
            dbr_replicas_stop(core, (uint64_t)row->as.integer, now);
            n++;
        }
    }
    /* A damaged replica may never apply its log, and must not keep the others back. */
    if (is_too_early && r->held_until != DBR_TIME_NEVER && !r->has_checked) {
        r->look_at = dbr_time_add(now, CHECK_AGAIN_MS);
    } else if (rows != NULL || (reply != NULL && reply->status == DEBROS_ESQL)) {
        r->has_checked = true;
        r->checked_index = op->id;
        r->look_at = now;
    }
    if (r->has_checked && r->held_until != DBR_TIME_NEVER) {
        r->held_until = n > 0 ? dbr_time_add(now, 1) : now; /* they end first */
    }
    dbr_sql_reply_destroy(reply);
}

static bool has_assignment(const struct dbr_core *core,
                           const struct dbr_replica_info *info)
{
    const struct dbr_directory *table = &core->directory->table;
    for (size_t i = 0; i < table->n_assignments; i++) {
        if (table->assignments[i].number == info->number) {
            return table->assignments[i].group == info->group;
        }
    }
    return false;
}

/* Only group 0's leader can tell that a row is missing. */
static void check(struct dbr_core *core, dbr_time now)
{
    struct dbr_recovery *r = core->directory->recovery;
    const struct dbr_replica_info *info = NULL;
    struct dbr_buf sql = {0};
    bool is_needed = !r->has_checked;
    if (r->is_checking || (r->has_checked && r->checked_index == core->access->index)) {
        return;
    }
    dbr_buf_printf(&sql, "%s(0, 0)", dbr_recovery_strays_begin);
    for (size_t i = 0; (info = dbr_replicas_at(core, i)) != NULL; i++) {
        if (info->state <= DBR_REPLICA_RUNNING) {
            dbr_buf_printf(&sql, ", (%" PRIu32 ", %" PRIu64 ")", info->group,
                           info->number);
            is_needed = is_needed || !has_assignment(core, info);
        }
    }
    dbr_buf_str(&sql, dbr_recovery_strays_end);
    dbr_buf_u8(&sql, 0);
    if (is_needed && !sql.failed) {
        const struct dbr_sql_read read = {.statement.sql = (const char *)sql.data};
        r->is_checking =
            dbr_question_ask(core, read, core->access->index,
                             dbr_time_add(now, DBR_INTERNAL_TIMEOUT_MS), checked, now);
    }
    dbr_buf_finish(&sql);
}

/* ---- Reports ----------------------------------------------------------------------- */

static void reported(struct dbr_core *core, const struct dbr_operation *op,
                     struct dbr_sql_reply *reply, dbr_time now)
{
    struct dbr_recovery *r = core->directory->recovery;
    dbr_assert(r->is_reporting && op->id < DBR_COUNT(r->attempts));
    r->is_reporting = false;
    r->look_at = now;
    if (reply != NULL && reply->status == 0) {
        r->attempts[op->id].again_at = DBR_TIME_NEVER;
        dbr_log(core->config.logger, DEBROS_LOG_INFO, MODULE,
                "group %" PRIu32 " has reported to the recovered cluster", op->group);
    } else if (reply != NULL && reply->status != DEBROS_ECONFLICT) {
        dbr_log(core->config.logger, DEBROS_LOG_WARN, MODULE,
                "group %" PRIu32 " could not report to the recovered cluster, and tries "
                "again: %s",
                op->group, reply->detail);
    }
    dbr_sql_reply_destroy(reply);
}

static void send_report(struct dbr_core *core, const struct dbr_operation *question,
                        struct dbr_sql_reply *reply, dbr_time now)
{
    const debros_result *rows = dbr_question_rows(reply);
    struct dbr_operation *op =
        dbr_operation_create(core, DBR_OPERATION_DIRECTORY, DBR_TIME_NEVER);
    struct dbr_sql_transaction t;
    struct dbr_arena arena;
    dbr_arena_init(&arena, 0);
    bool is_sent =
        op != NULL && rows != NULL &&
        dbr_report_build(&t, &arena, question->group, &core->self, rows) == 0 &&
        dbr_sql_exec(dbr_group_sql(core->group), op->token, t.ns, t.statements,
                     t.n_statements, t.expect, DBR_SQL_OF_NODE,
                     dbr_time_add(now, DBR_INTERNAL_TIMEOUT_MS), now) == 0;
    dbr_assert(core->directory->recovery->is_reporting);
    core->directory->recovery->is_reporting = is_sent;
    if (is_sent) {
        op->id = question->id;
        op->group = question->group;
        op->answered = reported;
    } else {
        dbr_operation_destroy(core, op);
    }
    dbr_arena_finish(&arena);
    dbr_sql_reply_destroy(reply);
}

/* True: it has begun. A group that is not open reports again after each change. */
static bool report(struct dbr_core *core, struct dbr_group *group, size_t slot,
                   dbr_time now)
{
    const struct dbr_directory_state *state = core->directory;
    const struct dbr_directory_group *row =
        dbr_directory_find(&state->table, dbr_group_id(group));
    const struct dbr_sql_read read = {.statement.sql = dbr_report_query};
    const struct attempt next = {dbr_group_server(group), row != NULL ? row->changed : 0,
                                 dbr_time_add(now, REPORT_AGAIN_MS)};
    struct attempt *last = &state->recovery->attempts[slot];
    bool is_missing = row == NULL && (state->index > 0 || !core->access->has_groups);
    if (!dbr_group_leads(group) || !(is_missing || (row != NULL && row->is_away)) ||
        (last->replica == next.replica && last->changed == next.changed &&
         last->again_at > now)) {
        return false;
    }
    dbr_assert(!state->recovery->is_reporting);
    *last = next;
    struct dbr_operation *op = dbr_question_ask_replica(
        core, dbr_group_sql(group), read, slot,
        dbr_time_add(now, DBR_INTERNAL_TIMEOUT_MS), send_report, now);
    if (op != NULL) {
        op->group = dbr_group_id(group);
    }
    return op != NULL;
}

static void report_next(struct dbr_core *core, dbr_time now)
{
    struct dbr_recovery *r = core->directory->recovery;
    size_t slot = 0;
    for (struct dbr_group *group = dbr_groups_next(core, core->group);
         group != NULL && !r->is_reporting && slot < DBR_REPLICAS_MAX;
         group = dbr_groups_next(core, group)) {
        r->is_reporting = report(core, group, slot++, now);
    }
}

/* ---- Time -------------------------------------------------------------------------- */

dbr_time dbr_recovery_deadline(const struct dbr_core *core)
{
    const struct dbr_recovery *r = core->directory->recovery;
    return r == NULL || core->is_stopping ? DBR_TIME_NEVER
                                          : dbr_time_min(r->look_at, r->held_until);
}

void dbr_recovery_expire(struct dbr_core *core, dbr_time now)
{
    struct dbr_recovery *r = core->directory->recovery;
    if (dbr_recovery_deadline(core) > now) {
        return;
    }
    if (r->held_until <= now) {
        release(core);
    }
    r->look_at = dbr_time_add(now, DBR_RECOVERY_REQUESTS_LOOK_MS);
    check(core, now);
    bool is_informed = r->has_checked && core->access->is_current;
    dbr_recovery_requests_look(core, is_informed, now);
    if (is_informed) {
        report_next(core, now);
    }
}
