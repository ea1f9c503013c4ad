#include "sql/write/abandon.h"

#include "base/alloc.h"
#include "base/check.h"
#include "sql/batch.h"
#include "sql/internal.h"
#include "sql/replica.h"
#include "sql/write/lane.h"
#include "sql/write/state.h"

/* A client before 0.8 does not say that it has sent a write before. And while a write
 * waits at a follower, its client may reach the leader by another way. */
static bool is_first_copy(const struct dbr_sql *sql, const struct dbr_pending *p)
{
    return !p->transaction.is_repeated && p->attempts == 0 && !p->write.is_successor &&
           (p->origin.is_local ||
            (p->origin.takes_notices && sql->route == DBR_SQL_ROUTE_SELF));
}

void dbr_abandon_describe(struct dbr_sql *sql, struct dbr_apply_request *request,
                          const struct dbr_pending *p)
{
    request->key = p->transaction.key;
    request->limits = p->write.limits;
    request->excess = (struct dbr_excess){0};
    request->is_first = is_first_copy(sql, p);
    request->is_long = request->is_put_off = request->awaits_refill = false;
    request->wants_shadow = false;
    request->refills = p->write.refills;
    request->has_old_replica = sql->writes->builds.has_old_replica &&
                               strcmp(p->transaction.ns, DBR_SQL_SYSTEM_NAMESPACE) != 0;
    request->refusal = NULL;
    if (p->write.refusal != NULL) { /* without memory it runs again */
        request->refusal =
            dbr_arena_strdup(&sql->writes->execution.refusals, p->write.refusal);
    }
    atomic_store_explicit(&request->is_abandoned, false, memory_order_relaxed);
}

bool dbr_abandon_has_room(struct dbr_sql *sql)
{
    struct dbr_sql_execution *execution = &sql->writes->execution;
    if (execution->requests == NULL) {
        execution->requests =
            dbr_calloc(sql->config.limits.batch, sizeof(*execution->requests));
    }
    return execution->requests != NULL;
}

void dbr_abandon_begin(struct dbr_sql *sql, const struct dbr_sql_batch *batch,
                       struct dbr_apply_job *job)
{
    struct dbr_sql_execution *execution = &sql->writes->execution;
    const struct dbr_list *item;
    size_t n = 0;
    dbr_assert(execution->n_requests == 0); /* the applier reads them no more */
    dbr_arena_finish(&execution->refusals);
    for (item = batch->items.next; item != &batch->items; item = item->next, n++) {
        const struct dbr_pending *p = DBR_LIST_ENTRY(item, struct dbr_pending, batch);
        dbr_assert(n < sql->config.limits.batch);
        dbr_abandon_describe(sql, &execution->requests[n], p);
    }
    job->write.requests = execution->requests;
    job->write.n_requests = execution->n_requests = n;
}

static bool has_copy(const struct dbr_sql *sql, const struct dbr_pending *p)
{
    const struct dbr_pending *other = sql->table;
    while (other != NULL &&
           (other == p || other->is_query ||
            !dbr_sql_key_equal(&other->transaction.key, &p->transaction.key))) {
        other = other->hh.next;
    }
    return other != NULL;
}

struct dbr_pending *dbr_abandon_waiting_copy(struct dbr_sql *sql,
                                             const struct dbr_pending *p)
{
    struct dbr_list *item;
    for (item = sql->waiting.next; item != &sql->waiting; item = item->next) {
        struct dbr_pending *other = DBR_LIST_ENTRY(item, struct dbr_pending, link);
        if (!other->origin.is_local && dbr_sql_is_copy(other, p)) {
            return other;
        }
    }
    return NULL;
}

/* If `p` is a trial that runs, a copy takes its place, and so gets its reply. */
static void pass_on(struct dbr_sql *sql, struct dbr_pending *p)
{
    struct dbr_sql_batch *batch =
        DBR_LIST_ENTRY(sql->writes->execution.running.next, struct dbr_sql_batch, link);
    struct dbr_list *item = batch->items.next;
    while (item != &batch->items && item != &p->batch) {
        item = item->next;
    }
    struct dbr_pending *copy =
        batch->is_trial && item == &p->batch ? dbr_abandon_waiting_copy(sql, p) : NULL;
    if (copy != NULL) {
        copy->sent = true;
        dbr_sql_set_busy(sql, copy, DBR_PENDING_PROPOSED);
        dbr_list_push_back(&p->batch, &copy->batch); /* before `p` */
    }
}

void dbr_abandon_one(struct dbr_sql *sql, struct dbr_pending *p)
{
    bool has_successor = false;
    dbr_lane_request_ends(sql, p);
    for (size_t i = 0; i < sql->writes->execution.n_requests; i++) {
        struct dbr_apply_request *request = &sql->writes->execution.requests[i];
        if (!dbr_sql_key_equal(&request->key, &p->transaction.key)) {
            continue;
        }
        has_successor = has_copy(sql, p);
        if (!has_successor) {
            atomic_store(&request->is_abandoned, true);
        }
    }
    if (has_successor && dbr_sql_is_executing(sql)) {
        pass_on(sql, p);
    }
}

bool dbr_abandon_refuse_in_log(struct dbr_sql *sql, struct dbr_pending *p,
                               const char *why)
{
    if (p->write.refusal != NULL ||
        !dbr_level_replicates_pages(sql->replica->feature_level) ||
        dbr_sql_tx_step(p) == DBR_TX_TRY ||
        !(p->transaction.is_repeated || p->attempts > 0 || has_copy(sql, p))) {
        return false;
    }
    for (struct dbr_pending *copy = sql->table; copy != NULL; copy = copy->hh.next) {
        if (!copy->is_query && copy->write.refusal == NULL &&
            dbr_sql_key_equal(&copy->transaction.key, &p->transaction.key)) {
            copy->write.refusal = dbr_arena_strdup(&copy->arena, why);
        }
    }
    return p->write.refusal != NULL;
}

void dbr_abandon_all(struct dbr_sql *sql)
{
    for (size_t i = 0; i < sql->writes->execution.n_requests; i++) {
        atomic_store(&sql->writes->execution.requests[i].is_abandoned, true);
    }
    const struct dbr_list *lanes = &sql->writes->lanes.list;
    for (struct dbr_list *item = lanes->next; item != lanes; item = item->next) {
        struct dbr_lane *lane = DBR_LIST_ENTRY(item, struct dbr_lane, link);
        atomic_store(&lane->request.is_abandoned, true);
    }
}

/* The run of `p`, or of a copy of it; NULL: there is none. */
static const struct dbr_apply_request *find_run(const struct dbr_sql *sql,
                                                const struct dbr_pending *p)
{
    for (size_t i = 0; i < sql->writes->execution.n_requests; i++) {
        if (dbr_sql_key_equal(&sql->writes->execution.requests[i].key,
                              &p->transaction.key)) {
            return &sql->writes->execution.requests[i];
        }
    }
    const struct dbr_lane *lane = dbr_lane_find(&sql->writes->lanes, p->transaction.ns);
    bool has_lane = lane != NULL && dbr_lane_own(lane) != NULL &&
                    dbr_sql_key_equal(&lane->request.key, &p->transaction.key);
    return has_lane ? &lane->request : NULL;
}

bool dbr_abandon_is_running(const struct dbr_sql *sql, const struct dbr_pending *p)
{
    return sql->writes != NULL && find_run(sql, p) != NULL;
}

bool dbr_abandon_runs_itself(const struct dbr_sql *sql, const struct dbr_pending *p)
{
    const struct dbr_lane *lane = dbr_lane_find(&sql->writes->lanes, p->transaction.ns);
    const struct dbr_sql_batch *batch = dbr_sql_running(sql);
    if (lane != NULL && dbr_lane_own(lane) == p) {
        return true;
    }
    if (batch == NULL || sql->writes->execution.n_requests == 0) {
        return false;
    }
    const struct dbr_list *item = batch->items.next;
    while (item != &batch->items && item != &p->batch) {
        item = item->next;
    }
    return item == &p->batch;
}

bool dbr_abandon_is_new(const struct dbr_sql *sql, const struct dbr_pending *p)
{
    if (sql->writes == NULL) {
        return is_first_copy(sql, p);
    }
    const struct dbr_apply_request *run = find_run(sql, p);
    const struct dbr_lane *lane = dbr_lane_find(&sql->writes->lanes, p->transaction.ns);
    /* The applier lends no connection for a write that the database knows. */
    bool is_checked = lane != NULL && run == &lane->request &&
                      lane->state != DBR_LANE_WAITING && lane->state != DBR_LANE_HOLDING;
    return is_checked || (run != NULL && run->is_first) || is_first_copy(sql, p);
}

void dbr_abandon_orphan(struct dbr_sql *sql, struct dbr_pending *p, dbr_time now)
{
    p->deadline = dbr_time_min(p->deadline, dbr_time_add(now, DBR_ABANDON_ORPHAN_MS));
    p->route.is_capped = false;
    sql->next_deadline = dbr_time_min(sql->next_deadline, p->deadline);
}
