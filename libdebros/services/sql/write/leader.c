/* The leader's batches in the log: they are committed and applied, or they run again. */
#include "base/check.h"
#include "base/failpoint.h"
#include "sql/batch.h"
#include "sql/internal.h"
#include "sql/replica.h"
#include "sql/route/moving.h"
#include "sql/write/batch_size.h"
#include "sql/write/lane.h"
#include "sql/write/state.h"
#include "sql/write/trials.h"

/* After this node has led, the next leader commits its entries so soon, or never. */
#define COMMIT_MS 500

void dbr_sql_propose(struct dbr_sql *sql, dbr_time now)
{
    dbr_assert(sql->route == DBR_SQL_ROUTE_SELF);
    if (!dbr_level_replicates_pages(sql->replica->feature_level)) {
        dbr_sql_legacy_propose(sql, now);
        return;
    }
    dbr_sql_execute(sql, now);
    dbr_sql_refuse_waiting(sql, now);
}

bool dbr_sql_committed(struct dbr_sql *sql, uint64_t index, uint64_t term, dbr_time now)
{
    DBR_FAILPOINT("sql.leader.committed");
    bool wanted = false;
    struct dbr_list *item;
    struct dbr_list *tmp;
    dbr_batch_size_committed(&sql->writes->execution.size, index,
                             dbr_time_us(sql->config.now_us, now));
    DBR_LIST_FOREACH(item, tmp, &sql->writes->entries)
    {
        struct dbr_sql_batch *batch = DBR_LIST_ENTRY(item, struct dbr_sql_batch, link);
        if (batch->index == index && batch->term == term) {
            batch->committed = true;
            wanted = true;
        } else if (batch->index <= index && !batch->committed) {
            dbr_sql_batch_retry(sql, batch,
                                now); /* another leader's entry took the place */
        }
    }
    return wanted;
}

/* Batches that are applied have no waiters left, unless their outcome went missing. */
static void drop_applied(struct dbr_sql *sql, dbr_time now)
{
    struct dbr_list *item;
    struct dbr_list *tmp;
    DBR_LIST_FOREACH(item, tmp, &sql->writes->entries)
    {
        struct dbr_sql_batch *batch = DBR_LIST_ENTRY(item, struct dbr_sql_batch, link);
        if (batch->index <= sql->replica->applied) {
            if (batch->is_trial && batch->committed) {
                dbr_trials_answer(sql, batch, now);
            }
            dbr_sql_clock_applied(sql, batch, now);
            dbr_sql_batch_retry(sql, batch, now);
        }
    }
}

void dbr_sql_applied(struct dbr_sql *sql, struct dbr_apply_outcome *outcomes,
                     uint64_t applied, dbr_time now)
{
    DBR_FAILPOINT("sql.leader.applied");
    dbr_sql_settle(sql, outcomes, applied, now);
    dbr_sql_set_applied(sql, applied);
    dbr_horizon_note_applied(sql, applied, now);
    drop_applied(sql, now);
    dbr_sql_catch_up(sql, now);
}

void dbr_sql_leave_log(struct dbr_sql *sql, dbr_time now)
{
    DBR_FAILPOINT("sql.leader.leave_log");
    struct dbr_list *item;
    struct dbr_list *tmp;
    dbr_sql_execution_leave(sql, now);
    dbr_lanes_leave(sql, now);
    dbr_leases_leave(sql, now);
    dbr_moving_release(sql, now);
    DBR_LIST_FOREACH(item, tmp, &sql->writes->entries)
    {
        struct dbr_sql_batch *batch = DBR_LIST_ENTRY(item, struct dbr_sql_batch, link);
        batch->leave_at = dbr_time_add(now, COMMIT_MS);
    }
    dbr_sql_reads_leave(sql, now);
}

dbr_time dbr_sql_log_deadline(const struct dbr_sql *sql)
{
    const struct dbr_list *item;
    dbr_time at = DBR_TIME_NEVER;
    for (item = sql->writes->entries.next; item != &sql->writes->entries;
         item = item->next) {
        const struct dbr_sql_batch *batch =
            DBR_LIST_ENTRY(item, struct dbr_sql_batch, link);
        at = batch->committed ? at : dbr_time_min(at, batch->leave_at);
    }
    return at;
}

/* A handover can fail, and then this node runs batches again in the same term. They must
 * still wait for a change of _system in this one. */
static bool leads_term_of(const struct dbr_sql *sql, const struct dbr_sql_batch *batch)
{
    struct dbr_consensus_status status;
    dbr_consensus_status(sql->config.consensus, &status);
    return status.role == DBR_CONSENSUS_LEADER && status.term == batch->term;
}

void dbr_sql_expire_log(struct dbr_sql *sql, dbr_time now)
{
    struct dbr_list *item;
    struct dbr_list *tmp;
    DBR_LIST_FOREACH(item, tmp, &sql->writes->entries)
    {
        struct dbr_sql_batch *batch = DBR_LIST_ENTRY(item, struct dbr_sql_batch, link);
        if (batch->committed || batch->leave_at > now) {
            continue;
        }
        if (!batch->is_trial && leads_term_of(sql, batch)) {
            batch->leave_at = dbr_time_add(now, COMMIT_MS);
        } else {
            dbr_sql_batch_retry(sql, batch, now);
        }
    }
}
