#include "sql/lease/first_read.h"

#include "sql/internal.h"
#include "sql/read/state.h"
#include "sql/write/trials.h"

#define PIN_MS 2000U /* for so long at most, writes wait for a late snapshot */

void dbr_first_read_queue(struct dbr_sql *sql, const struct dbr_lease *lease,
                          struct dbr_pending *p, dbr_time now)
{
    if (p->is_query && p->read.level == DEBROS_LINEARIZABLE &&
        (lease->state != DBR_LEASE_FREE || dbr_lease_has_waiters(lease) ||
         dbr_sql_last_change(sql, lease->ns) != 0)) {
        uint64_t token = ++sql->reads->last_token;
        p->turn.round =
            dbr_consensus_read(sql->config.consensus, token, now) == 0 ? token : 0;
    }
}

void dbr_first_read_ready(struct dbr_leases *leases, uint64_t token, int status,
                          uint64_t index)
{
    if (token > leases->last_round) {
        leases->last_round = token;
        leases->has_news = true;
    }
    if (status == 0 && token > leases->proven_round) {
        leases->proven_round = token;
        leases->proven_index = index;
    }
}

bool dbr_first_read_is_proven(const struct dbr_leases *leases,
                              const struct dbr_pending *p)
{
    return p->turn.round != 0 && p->turn.round <= leases->proven_round;
}

bool dbr_first_read_may_run(struct dbr_sql *sql, struct dbr_lease *lease,
                            struct dbr_pending *p, dbr_time now)
{
    struct dbr_tx_head head;
    if (p->turn.round > sql->leases.last_round) {
        return false;
    }
    p->read.after = dbr_sql_last_change(sql, lease->ns);
    if (p->read.after == 0 || !dbr_first_read_is_proven(&sql->leases, p) ||
        !dbr_tx_head_decode(&head, p->transaction.statements) || !head.may_try) {
        return true;
    }
    /* Trials cost its client one more round trip, which may be the longer wait. */
    dbr_time at = dbr_trials_slow_at(sql, lease->pause_ms);
    if (at > now) {
        lease->look_at = at;
        return false;
    }
    struct dbr_sql_reply *reply = dbr_sql_reply_create();
    if (reply == NULL) {
        return true;
    }
    (void)dbr_sql_reply_fail(reply, DEBROS_EAGAIN,
                             "the leader needs the read as a trial");
    reply->index = sql->leases.proven_index;
    lease->holder.is_known = true;
    dbr_sql_finish(sql, p, reply, now);
    return false;
}

/* ---- The late snapshot ------------------------------------------------------------- */

struct dbr_pending *dbr_first_read_pin(struct dbr_sql *sql, struct dbr_lease *lease,
                                       dbr_time now)
{
    struct dbr_lease_holder *holder = &lease->holder;
    const struct dbr_tx_head head = {
        .step = DBR_TX_READ, .seed = holder->seed, .resumes = (uint64_t)holder->tried_ms};
    struct dbr_buf bytes = {0};
    if (holder->tried_ms == 0) {
        return NULL;
    }
    holder->tried_ms = 0;
    dbr_tx_head_encode(&bytes, &head);
    const debros_value params[] = {dbr_sql_blob(bytes.data, bytes.len),
                                   dbr_sql_text("SELECT 1")};
    const struct dbr_sql_read read = {.ns = lease->ns,
                                      .statement = {DBR_COMMAND(DBR_CMD_TX), params, 2},
                                      .level = DEBROS_LINEARIZABLE};
    struct dbr_pending *p =
        bytes.failed ? NULL : dbr_sql_admit_read(sql, &read, dbr_time_add(now, PIN_MS));
    dbr_buf_finish(&bytes);
    if (p != NULL) {
        p->origin.hops = 1; /* no stream waits for the answer */
        p->transaction.caller =
            (struct dbr_caller){.peer = holder->peer, .kind = holder->kind};
        p->read.after = dbr_sql_last_change(sql, read.ns);
    }
    return p;
}

bool dbr_first_read_refuse(struct dbr_sql *sql, struct dbr_pending *p, dbr_time now)
{
    if (p->turn.lease_lost != DEBROS_REASON_LEASE_LOST || !dbr_lease_is_tried_read(p)) {
        return false;
    }
    dbr_sql_fail(sql, p, now, DEBROS_EAGAIN, "the leader needs the read on a snapshot");
    return true;
}
