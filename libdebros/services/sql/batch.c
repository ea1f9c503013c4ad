#include "sql/batch.h"

#include "base/alloc.h"
#include "base/check.h"
#include "sql/internal.h"
#include "sql/replica.h"
#include "sql/write/state.h"

#define IN_FLIGHT_MAX 8U /* batches that are proposed and not committed */

struct dbr_sql_batch *dbr_sql_batch_create(struct dbr_list *list, dbr_time now)
{
    struct dbr_sql_batch *batch = dbr_calloc(1, sizeof(*batch));
    if (batch != NULL) {
        dbr_list_init(&batch->items);
        batch->leave_at = DBR_TIME_NEVER;
        batch->proposed_at = now;
        dbr_list_push_back(list, &batch->link);
    }
    return batch;
}

void dbr_sql_batch_retry(struct dbr_sql *sql, struct dbr_sql_batch *batch,
                         dbr_time retry_at)
{
    struct dbr_list *item = NULL;
    while ((item = dbr_list_pop_front(&batch->items)) != NULL) {
        struct dbr_pending *p = DBR_LIST_ENTRY(item, struct dbr_pending, batch);
        dbr_assert(p->state == DBR_PENDING_PROPOSED || p->state == DBR_PENDING_READING);
        dbr_sql_wait(sql, p, retry_at);
    }
    dbr_list_remove(&batch->link);
    dbr_free(batch);
}

void dbr_sql_batch_sent(struct dbr_sql_batch *batch)
{
    struct dbr_list *item = NULL;
    for (item = batch->items.next; item != &batch->items; item = item->next) {
        struct dbr_pending *p = DBR_LIST_ENTRY(item, struct dbr_pending, batch);
        dbr_assert(p->state == DBR_PENDING_PROPOSED);
        p->sent = true;
        p->attempts++;
    }
}

struct dbr_sql_batch *dbr_sql_running(const struct dbr_sql *sql)
{
    const struct dbr_list *list = &sql->writes->execution.running;
    return list->next == list ? NULL
                              : DBR_LIST_ENTRY(list->next, struct dbr_sql_batch, link);
}

bool dbr_sql_is_executing(const struct dbr_sql *sql)
{
    return dbr_sql_running(sql) != NULL;
}

/* Entries of before DBR_FEATURE_PAGES run when they are committed: nothing may run before
 * them. A change of _system must be applied first too: it decides who may write.
 * Both give SIZE_MAX. */
static size_t count_in_flight(const struct dbr_sql *sql)
{
    size_t n = 0;
    for (const struct dbr_list *item = sql->writes->entries.next;
         item != &sql->writes->entries; item = item->next) {
        const struct dbr_sql_batch *batch =
            DBR_LIST_ENTRY(item, struct dbr_sql_batch, link);
        if (!batch->is_executed || batch->writes_system) {
            return SIZE_MAX;
        }
        n += !batch->committed && !batch->is_trial;
    }
    return n;
}

bool dbr_sql_can_execute(const struct dbr_sql *sql)
{
    return !dbr_level_replicates_pages(sql->replica->feature_level) ||
           (!dbr_sql_is_executing(sql) && count_in_flight(sql) < IN_FLIGHT_MAX);
}

bool dbr_sql_log_is_full(const struct dbr_sql *sql)
{
    return count_in_flight(sql) == IN_FLIGHT_MAX;
}

static bool may_change(const struct dbr_sql_batch *batch, const char *ns)
{
    size_t n = 0;
    for (const struct dbr_list *i = batch->items.next; i != &batch->items; i = i->next) {
        if (strcmp(DBR_LIST_ENTRY(i, struct dbr_pending, batch)->transaction.ns, ns) ==
            0) {
            return true;
        }
        n++;
    }
    return batch->writes_system || n < batch->n_run;
}

uint64_t dbr_sql_last_change(const struct dbr_sql *sql, const char *ns)
{
    const struct dbr_list *entries = &sql->writes->entries;
    struct dbr_consensus_status status;
    dbr_consensus_status(sql->config.consensus, &status);
    for (const struct dbr_list *i = entries->prev; i != entries; i = i->prev) {
        const struct dbr_sql_batch *batch = DBR_LIST_ENTRY(i, struct dbr_sql_batch, link);
        if (!batch->is_trial && batch->term == status.term && may_change(batch, ns)) {
            return batch->index;
        }
    }
    return 0;
}

dbr_time dbr_sql_commits_since(const struct dbr_sql *sql)
{
    const struct dbr_list *entries = &sql->writes->entries;
    for (const struct dbr_list *i = entries->next; i != entries; i = i->next) {
        const struct dbr_sql_batch *batch = DBR_LIST_ENTRY(i, struct dbr_sql_batch, link);
        if (!batch->is_trial && !batch->committed) {
            return batch->proposed_at;
        }
    }
    return DBR_TIME_NEVER;
}
