#include "sql/abandon.h"

#include "base/alloc.h"
#include "base/check.h"
#include "internal.h"

bool dbr_abandon_begin(struct dbr_sql *sql, const struct dbr_sql_batch *batch,
                       struct dbr_apply_job *job)
{
    struct dbr_sql_execution *execution = &sql->execution;
    const struct dbr_list *item;
    size_t n = 0;
    if (execution->requests == NULL) {
        execution->requests =
            dbr_calloc(sql->config.limits.batch, sizeof(*execution->requests));
    }
    if (execution->requests == NULL) {
        return false;
    }
    for (item = batch->items.next; item != &batch->items; item = item->next, n++) {
        const struct dbr_pending *p = DBR_LIST_ENTRY(item, struct dbr_pending, batch);
        struct dbr_apply_request *request = &execution->requests[n];
        dbr_assert(n < sql->config.limits.batch);
        request->key = p->transaction.key;
        request->has_time_limit = p->transaction.caller.kind == DBR_CALLER_TENANT;
        request->is_overdue = false;
        atomic_init(&request->is_abandoned, false);
    }
    job->requests = execution->requests;
    job->n_requests = execution->n_requests = n;
    return true;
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

void dbr_abandon_one(struct dbr_sql *sql, const struct dbr_pending *p)
{
    for (size_t i = 0; i < sql->execution.n_requests; i++) {
        struct dbr_apply_request *request = &sql->execution.requests[i];
        if (dbr_sql_key_equal(&request->key, &p->transaction.key) && !has_copy(sql, p)) {
            atomic_store(&request->is_abandoned, true);
        }
    }
}

void dbr_abandon_all(struct dbr_sql *sql)
{
    for (size_t i = 0; i < sql->execution.n_requests; i++) {
        atomic_store(&sql->execution.requests[i].is_abandoned, true);
    }
}

void dbr_abandon_orphan(struct dbr_sql *sql, struct dbr_pending *p, dbr_time now)
{
    p->deadline = dbr_time_min(p->deadline, dbr_time_add(now, DBR_ABANDON_ORPHAN_MS));
    sql->next_deadline = dbr_time_min(sql->next_deadline, p->deadline);
}
