#include "sql/write/trials.h"

#include "base/check.h"
#include "sql/internal.h"
#include "sql/lease/order.h"
#include "sql/replica.h"
#include "sql/write/abandon.h"
#include "sql/write/state.h"

#define SLOW_TRIAL_MS 500U /* a quicker one is not worth the search for copies */

dbr_time dbr_trials_slow_at(const struct dbr_sql *sql, dbr_time ms)
{
    uint64_t commit_us = sql->writes->execution.size.commit_us;
    if (commit_us >= DBR_SLOW_COMMIT_US && commit_us / 1000 >= ms) {
        return 0;
    }
    return dbr_time_add(dbr_sql_commits_since(sql),
                        ms > DBR_LATE_COMMIT_MS ? ms : DBR_LATE_COMMIT_MS);
}

/* A holder before 0.9.8 could not keep its place at the next leader. */
static bool takes_early_answer(const struct dbr_pending *p)
{
    struct dbr_tx_head head;
    return p->transaction.lease == DBR_LEASE_NONE ||
           (dbr_tx_head_decode(&head, p->transaction.statements) &&
            head.keeps_predecessors);
}

void dbr_trials_begin(const struct dbr_sql *sql, struct dbr_apply_job *job, dbr_time now)
{
    const struct dbr_sql_batch *batch = dbr_sql_running(sql);
    struct dbr_apply_request *request = job->write.requests;
    if (!batch->is_trial || dbr_trials_slow_at(sql, 0) > now) {
        return;
    }
    for (const struct dbr_list *i = batch->items.next; i != &batch->items; i = i->next) {
        request++->wants_shadow =
            takes_early_answer(DBR_LIST_ENTRY(i, struct dbr_pending, batch));
    }
}

bool dbr_trials_wait(const struct dbr_sql *sql, dbr_time now)
{
    for (const struct dbr_list *i = sql->waiting.next; i != &sql->waiting; i = i->next) {
        const struct dbr_pending *p = DBR_LIST_ENTRY(i, struct dbr_pending, link);
        if (!p->is_query && p->retry_at <= now && dbr_sql_tx_step(p) == DBR_TX_TRY) {
            return true;
        }
    }
    return false;
}

/* No database remembers a trial, so the copies that a client has sent meanwhile would run
 * it again. They get the reply of `p` instead. */
static void answer(struct dbr_sql *sql, const struct dbr_sql_batch *batch,
                   struct dbr_pending *p, dbr_time now)
{
    struct dbr_pending *copy = NULL;
    while (now - batch->proposed_at >= SLOW_TRIAL_MS &&
           (copy = dbr_abandon_waiting_copy(sql, p)) != NULL) {
        dbr_sql_answer(sql, copy->origin.stream, copy->origin.remote_id, p->reply, now);
        dbr_sql_finish(sql, copy, NULL, now);
    }
    dbr_sql_finish(sql, p, p->reply, now);
}

void dbr_trials_answer(struct dbr_sql *sql, struct dbr_sql_batch *batch, dbr_time now)
{
    if (!dbr_list_is_empty(&batch->items)) {
        answer(sql, batch, DBR_LIST_ENTRY(batch->items.next, struct dbr_pending, batch),
               now);
    }
}

/* `p` gets a batch of its own. Without memory it runs again. */
static void hold(struct dbr_sql *sql, struct dbr_pending *p,
                 const struct dbr_apply_outcome *outcome,
                 const struct dbr_consensus_status *status)
{
    struct dbr_sql_batch *batch =
        dbr_sql_batch_create(&sql->writes->entries, dbr_sql_running(sql)->proposed_at);
    if (batch == NULL) {
        return;
    }
    batch->is_trial = batch->is_executed = true;
    batch->index = p->reply->index = outcome->after;
    batch->term = status->term;
    batch->committed = status->commit_index >= outcome->after;
    if (outcome->fits_shadow && takes_early_answer(p)) {
        batch->leave_at = dbr_trials_slow_at(sql, 0);
    }
    dbr_list_remove(&p->batch);
    dbr_list_push_back(&batch->items, &p->batch);
}

void dbr_trials_done(struct dbr_sql *sql, const struct dbr_apply_job *job, dbr_time now)
{
    struct dbr_sql_batch *batch = dbr_sql_running(sql);
    struct dbr_list *item = batch->items.next;
    struct dbr_consensus_status status;
    dbr_consensus_status(sql->config.consensus, &status);
    dbr_assert(batch->is_trial && batch->index == 0);
    if (status.term != job->write.term || sql->route != DBR_SQL_ROUTE_SELF) {
        return;
    }
    /* Both have the same order, but some requests may have ended. */
    for (struct dbr_apply_outcome *outcome = job->outcomes;
         outcome != NULL && item != &batch->items; outcome = outcome->next) {
        struct dbr_pending *p = DBR_LIST_ENTRY(item, struct dbr_pending, batch);
        if (!dbr_sql_key_equal(&p->transaction.key, &outcome->key)) {
            continue;
        }
        item = item->next;
        dbr_sql_reply_destroy(p->reply);
        p->reply = outcome->reply;
        outcome->reply = NULL;
        if (outcome->after <= sql->replica->applied ||
            (outcome->is_early && dbr_lease_order_tell(sql, p))) {
            answer(sql, batch, p, now);
        } else {
            hold(sql, p, outcome, &status);
        }
    }
}
