/* Which of the waiting writes go into the next batch of the leader. */
#include "base/check.h"
#include "sql/batch.h"
#include "sql/damaged.h"
#include "sql/internal.h"
#include "sql/partition_check.h"
#include "sql/replica.h"
#include "sql/write/delays.h"
#include "sql/write/lane.h"
#include "sql/write/state.h"

void dbr_sql_batch_head(struct dbr_sql *sql, struct dbr_sql_entry *head, dbr_time now)
{
    uint64_t clock_ms = dbr_sql_clock(sql, now);
    *head = (struct dbr_sql_entry){.feature_level = sql->replica->feature_level,
                                   .time_ms = *sql->config.wall_ms,
                                   .clock_ms = clock_ms,
                                   .seed = dbr_rng_u64(sql->config.rng)};
}

bool dbr_sql_may_join(struct dbr_sql *sql, struct dbr_pending *p, uint64_t clock_ms,
                      dbr_time now)
{
    return !p->is_query && p->retry_at <= now && dbr_damaged_admits(sql, p, now) &&
           dbr_sql_authorize(sql, p, now) && !dbr_sql_refuse_write(sql, p, now) &&
           !dbr_horizon_refuses(sql, p, now) &&
           !dbr_sql_lacks_clock(sql, p, clock_ms, now);
}

static void note_deadlines(struct dbr_sql_batch *batch,
                           const struct dbr_sql_transaction *t, uint64_t clock_ms)
{
    for (size_t i = 0; i < t->n_statements; i++) {
        const debros_statement *s = &t->statements[i];
        size_t at = dbr_command_place(dbr_command_of(s), DBR_PARAM_TTL);
        if (at < s->n_params && s->params[at].type == DEBROS_INTEGER &&
            s->params[at].as.integer > 0) {
            dbr_delays_note(&batch->deadlines,
                            clock_ms + (uint64_t)s->params[at].as.integer);
        }
    }
}

void dbr_sql_batch_add(struct dbr_sql *sql, struct dbr_sql_batch *batch,
                       struct dbr_pending *p, uint64_t clock_ms)
{
    dbr_assert(p->state == DBR_PENDING_WAITING && dbr_list_is_empty(&p->batch));
    dbr_assert(sql->route == DBR_SQL_ROUTE_SELF && batch->index == 0);
    dbr_sql_set_busy(sql, p, DBR_PENDING_PROPOSED);
    dbr_list_push_back(&batch->items, &p->batch);
    batch->writes_system = batch->writes_system || p->transaction.ns[0] == '_';
    note_deadlines(batch, &p->transaction, clock_ms);
}

bool dbr_sql_hand_over(const struct dbr_sql *sql, struct dbr_apply_batch *work,
                       const struct dbr_pending *p, size_t size)
{
    struct dbr_sql_transaction transaction = p->transaction;
    transaction.confirmed = dbr_sql_confirmed(sql, p);
    if (!dbr_level_knows_caller(sql->replica->feature_level)) {
        transaction.caller = (struct dbr_caller){0};
    }
    return dbr_apply_batch_add(work, &transaction, size);
}

bool dbr_sql_gather(struct dbr_sql *sql, struct dbr_sql_batch *batch,
                    struct dbr_apply_batch *work, uint32_t max, dbr_time now)
{
    struct dbr_sql_entry *entry = &work->entry;
    struct dbr_list *item;
    struct dbr_list *tmp;
    dbr_sql_batch_head(sql, entry, now);
    DBR_LIST_FOREACH(item, tmp, &sql->waiting)
    {
        struct dbr_pending *p = DBR_LIST_ENTRY(item, struct dbr_pending, link);
        if (batch->is_trial != (dbr_sql_tx_step(p) == DBR_TX_TRY) ||
            !dbr_sql_may_join(sql, p, entry->clock_ms, now)) {
            continue;
        }
        if (batch->writes_system && dbr_partition_check_is_blind(sql, p)) {
            break;
        }
        if (dbr_lane_is_wanted(&sql->writes->lanes, p, now)) {
            break; /* it gets its lane when those before it have run */
        }
        /* Its trial is gone if a neighbour makes the batch run again. */
        bool is_alone = dbr_tx_commits_open_trial(p->transaction.statements) ||
                        p->fault == DBR_DAMAGED_SUSPECT;
        size_t size = dbr_sql_transaction_size(&p->transaction);
        if (entry->n_transactions > 0 &&
            (is_alone || work->size + size > DBR_SQL_MAX_REQUEST)) {
            break;
        }
        if (!dbr_sql_hand_over(sql, work, p, size)) {
            return false;
        }
        dbr_sql_batch_add(sql, batch, p, entry->clock_ms);
        if (entry->n_transactions == max || is_alone) {
            break;
        }
    }
    return true;
}
