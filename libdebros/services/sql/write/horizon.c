#include "sql/write/horizon.h"

#include <inttypes.h>

#include "sql/internal.h"
#include "sql/replica.h"

#define STEP (DBR_SQL_REQUEST_HORIZON / (DBR_HORIZON_MARKS + 1))

/* What a start applies again is old. */
void dbr_horizon_begin(struct dbr_sql *sql)
{
    struct dbr_consensus_status status;
    dbr_consensus_status(sql->config.consensus, &status);
    sql->replica->horizon.next = status.last_index + STEP;
}

void dbr_horizon_note_applied(struct dbr_sql *sql, uint64_t applied, dbr_time now)
{
    struct dbr_horizon *horizon = &sql->replica->horizon;
    if (applied < horizon->next) {
        return;
    }
    for (size_t i = 0; i < DBR_HORIZON_MARKS; i++) {
        horizon->marks[i] = i + 1 < DBR_HORIZON_MARKS ? horizon->marks[i + 1] : now;
    }
    horizon->next = applied + STEP - (applied - horizon->next) % STEP;
}

bool dbr_horizon_refuses(struct dbr_sql *sql, struct dbr_pending *p, dbr_time now)
{
    if (p->attempts == 0 && !p->transaction.is_repeated) {
        p->write.first_try_at = (int64_t)now;
    }
    p->transaction.age_ms = now - (uint64_t)p->write.first_try_at;
    dbr_time mark = sql->replica->horizon.marks[0];
    if (mark == 0 || p->write.first_try_at >= (int64_t)mark ||
        dbr_sql_tx_step(p) == DBR_TX_TRY) {
        return false;
    }
    dbr_sql_fail_for(sql, p, now, DEBROS_ETIMEDOUT, DEBROS_REASON_OUTCOME_UNKNOWN,
                     "the write was first sent %" PRIu64 " ms ago, and too many others "
                     "came since to tell whether it has happened: check that before you "
                     "send it again",
                     p->transaction.age_ms);
    return true;
}
