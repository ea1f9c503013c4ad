#include "sql/write/stuck.h"

#include "sql/batch.h"
#include "sql/internal.h"
#include "sql/write/state.h"

void dbr_stuck_begin(struct dbr_sql *sql, dbr_time now)
{
    sql->writes->stuck =
        (struct dbr_stuck){.look_at = dbr_time_add(now, DBR_STUCK_LOOK_MS)};
}

dbr_time dbr_stuck_deadline(const struct dbr_sql *sql)
{
    return sql->writes->execution.n_requests > 0 ? sql->writes->stuck.look_at
                                                 : DBR_TIME_NEVER;
}

uint64_t dbr_stuck_ms(const struct dbr_sql *sql)
{
    bool is_stuck =
        sql->writes->execution.n_requests > 0 && sql->writes->stuck.ms >= DBR_STUCK_MS;
    return is_stuck ? sql->writes->stuck.ms : 0;
}

static void look(struct dbr_stuck *stuck, const struct dbr_sql_execution *execution)
{
    size_t i = 0;
    while (i < execution->n_requests &&
           !atomic_load(&execution->requests[i].is_in_budget)) {
        i++;
    }
    stuck->ms = i == execution->n_requests ? 0
                : i == stuck->request      ? stuck->ms + DBR_STUCK_LOOK_MS
                                           : DBR_STUCK_LOOK_MS;
    stuck->request = i;
}

/* With all its copies. */
static void fail_write(struct dbr_sql *sql, dbr_time now)
{
    const struct dbr_sql_key *key =
        &sql->writes->execution.requests[sql->writes->stuck.request].key;
    for (struct dbr_pending *p = sql->table, *next = NULL; p != NULL; p = next) {
        next = p->hh.next;
        if (!p->is_query && dbr_sql_key_equal(&p->transaction.key, key)) {
            dbr_sql_fail_for(sql, p, now, DEBROS_ETIMEDOUT, DEBROS_REASON_OUTCOME_UNKNOWN,
                             "one step of this write has held the leader for %u ms, so "
                             "another voter takes over: use smaller values, and check "
                             "whether the write has happened",
                             DBR_STUCK_MS);
        }
    }
}

/* Also if the stuck member is elected again. */
static void hand_over(struct dbr_sql *sql, dbr_time now)
{
    bool has_begun = dbr_consensus_transfer(sql->config.consensus, 0, now) == 0;
    if (sql->writes->stuck.ms == DBR_STUCK_MS) {
        dbr_log(sql->config.logger, DEBROS_LOG_WARN, "sql",
                "one write has held all others for %u ms, and cannot be stopped: %s",
                DBR_STUCK_MS,
                has_begun ? "another voter takes over" : "no other voter can take over");
    }
    if (has_begun) {
        fail_write(sql, now);
    }
}

void dbr_stuck_expire(struct dbr_sql *sql, dbr_time now)
{
    struct dbr_consensus_status status;
    if (dbr_stuck_deadline(sql) > now) {
        return;
    }
    sql->writes->stuck.look_at = dbr_time_add(now, DBR_STUCK_LOOK_MS);
    look(&sql->writes->stuck, &sql->writes->execution);
    if (dbr_stuck_ms(sql) == 0) {
        return;
    }
    struct dbr_sql_batch *batch = dbr_sql_running(sql);
    dbr_consensus_status(sql->config.consensus, &status);
    if (status.role == DBR_CONSENSUS_LEADER) {
        hand_over(sql, now);
    } else if (batch != NULL) { /* its term is over, so it never gets into the log */
        fail_write(sql, now);
        dbr_sql_wait_first(sql, &batch->items, now);
    }
}
