#include "core/ns_sweep.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/rng.h"
#include "cluster/drops.h"
#include "core/requests.h"
#include "directory/questions.h"
#include "directory/state.h"
#include "frame/frame.h"
#include "frame/operations.h"
#include "frame/request.h"
#include "group/group.h"
#include "group/status.h"
#include "membership/tenants.h"
#include "membership/wall_clocks.h"

#define LOOK_MS      10000
#define COUNT_MAX_MS 3600000 /* between two counts; a new leader loses so much */
#define ERASURES_MAX 16 /* that one look begins */

/* It runs like the request of a peer that has left. Without memory, the next look tries
 * again. */
static void erase(struct dbr_core *core, const char *name, dbr_time now)
{
    struct dbr_request *request = dbr_calloc(1, sizeof(*request));
    struct dbr_operation *op = dbr_operation_create(
        core, DBR_OPERATION_REQUEST, dbr_time_add(now, DBR_INTERNAL_TIMEOUT_MS));
    if (request == NULL || op == NULL ||
        (request->target = dbr_arena_strdup(&request->arena, name)) == NULL) {
        dbr_operation_destroy(core, op);
        dbr_free(request);
        return;
    }
    request->type = DBR_REQUEST_NS_DROP;
    request->number = DBR_DROP_ERASE_IF_DUE;
    op->request = request;
    op->caller.peer = core->self;
    op->stream = DBR_OPERATION_NO_LISTENER;
    dbr_request_run(core, op, now);
}

/* A group that is away may know that the namespace has come back. */
static bool may_erase(const struct dbr_core *core, const struct dbr_access_namespace *ns)
{
    const struct dbr_directory_group *group =
        dbr_directory_find(&core->directory->table, ns->group);
    return (ns->group == 0 || (group != NULL && !group->is_away)) && !core->is_stopping &&
           dbr_group_leads(core->group);
}

static void erase_due(struct dbr_core *core, const struct dbr_operation *op,
                      struct dbr_sql_reply *reply, dbr_time now)
{
    const debros_result *rows = dbr_question_rows(reply);
    size_t n = 0;
    (void)op;
    for (size_t i = 0; rows != NULL && i < rows->n_rows * rows->n_columns; i++) {
        const struct dbr_access_namespace *ns =
            rows->cells[i].type == DEBROS_TEXT
                ? dbr_access_namespace(core->access, rows->cells[i].as.bytes)
                : NULL;
        if (ns != NULL && may_erase(core, ns) && n++ < ERASURES_MAX) {
            erase(core, ns->name, now);
        }
    }
    dbr_sql_reply_destroy(reply);
}

static void counted(struct dbr_core *core, const struct dbr_operation *op,
                    struct dbr_sql_reply *reply, dbr_time now)
{
    (void)core;
    (void)op;
    (void)now;
    dbr_sql_reply_destroy(reply); /* after a failure, the next count has this time too */
}

/* Each count is a log entry. So they get rarer while nothing changes, but a process that
 * runs only for minutes counts too. */
static void count(struct dbr_core *core, uint64_t seen, uint64_t agreed_s, dbr_time now)
{
    struct dbr_ns_sweep *sweep = core->sweep;
    struct dbr_commands commands;
    struct dbr_arena arena;
    if (seen == sweep->seen && now < sweep->count_at) {
        return;
    }
    /* A new run skips the gap, in which the monotonic clock may have jumped. */
    if (sweep->run == 0 || now > dbr_time_add(sweep->count_at, COUNT_MAX_MS)) {
        sweep->run = dbr_rng_u64(core->rng) >> 1 | 1;
    }
    sweep->pause_ms =
        seen == sweep->seen ? dbr_time_min(2 * sweep->pause_ms, COUNT_MAX_MS) : LOOK_MS;
    sweep->count_at = dbr_time_add(now, sweep->pause_ms);
    sweep->seen = seen;
    dbr_arena_init(&arena, 0);
    dbr_commands_init(&commands, &arena);
    dbr_drops_count(&commands, agreed_s, sweep->run, now / 1000);
    (void)dbr_question_propose(core, &commands, 0, counted, now);
    dbr_arena_finish(&arena);
}

static void look_at_drops(struct dbr_core *core, uint64_t stamps, dbr_time now)
{
    uint64_t agreed_s = dbr_wall_clocks_prove(core, now).agreed_s;
    debros_value params[] = {dbr_sql_integer(agreed_s), dbr_sql_integer(DBR_UNDROP_S)};
    const struct dbr_sql_read read = {
        .statement = {dbr_drops_due_query, params, DBR_COUNT(params)},
        .level = DEBROS_NONE};
    count(core, 2 * stamps + (agreed_s != 0), agreed_s, now);
    (void)dbr_question_ask(core, read, 0, dbr_time_add(now, LOOK_MS), erase_due, now);
}

dbr_time dbr_ns_sweep_deadline(const struct dbr_core *core)
{
    return core->tenants->sweep_at;
}

void dbr_ns_sweep_expire(struct dbr_core *core, dbr_time now)
{
    size_t n = 0;
    uint64_t stamps = 0;
    if (now < core->tenants->sweep_at) {
        return;
    }
    core->tenants->sweep_at = DBR_TIME_NEVER;
    for (const struct dbr_access_namespace *ns = core->access->namespaces; ns != NULL;
         ns = ns->hh.next) {
        if (ns->dropped != 0 || ns->erasing != 0) {
            core->tenants->sweep_at = dbr_time_add(now, LOOK_MS);
        }
        if (ns->erasing != 0 && may_erase(core, ns) && n++ < ERASURES_MAX) {
            erase(core, ns->name, now);
        }
        stamps += ns->dropped;
    }
    if (stamps != 0 && !core->is_stopping && dbr_group_leads(core->group)) {
        look_at_drops(core, stamps, now);
    } else {
        core->sweep->seen = 0;
    }
}
