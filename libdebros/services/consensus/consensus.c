/* The machine's turns: a fact comes in, libraft makes of it what it can, and all settles
 * before the next one. start.c has its begin and end, events.c and status.c what it
 * tells. */
#include "consensus/consensus.h"

#include <string.h>

#include "base/check.h"
#include "base/exhaustion.h"
#include "consensus/internal.h"

#define TAKE_FROM (16u << 10) /* bytes of a proposal; a smaller one is copied */

#define PAUSE_MS 1000u /* a turn that is so late shows a pause of this process */

#define SETTLE_MAX 64 /* rounds of calls that one fact may lead to */

void dbr_consensus_fail(struct dbr_consensus *c, int err)
{
    if (c->failed == 0) {
        c->failed = err;
    }
}

/* Returns whether the machine runs. */
static bool begin_turn(struct dbr_consensus *c, dbr_time now)
{
    if (now > c->now) {
        if (now - c->now > c->config.heartbeat_ms + PAUSE_MS) {
            c->reads.hears_from = dbr_time_add(now, PAUSE_MS);
        }
        c->now = now;
    }
    return dbr_consensus_is_running(c);
}

void dbr_consensus_settle(struct dbr_consensus *c)
{
    for (int i = 0; i < SETTLE_MAX && dbr_consensus_is_running(c); i++) {
        dbr_refetch_settle(c);
        dbr_repair_step_down(c); /* before its first entry makes a guest ready */
        bool more = dbr_backlog_settle(c);
        more |= dbr_repair_barrier(c);
        more |= dbr_inbox_deliver_kept(c);
        more |= dbr_slow_disk_settle(c);
        more |= dbr_requests_settle(c);
        dbr_reads_settle(c);
        if (!more) {
            break;
        }
    }
    if (dbr_consensus_is_running(c)) {
        dbr_entries_evict(&c->entries, c->view.stored, c->config.cache_bytes);
        dbr_snapshot_settle(c);
        dbr_stop_settle(c);
        dbr_lost_log_settle(c);
        dbr_divergence_settle(c);
    } else {
        dbr_requests_settle(c); /* who waits is answered */
        dbr_reads_settle(c);
    }
    dbr_status_note(c);
}

/* ---- In --------------------------------------------------------------------- */

int dbr_consensus_recv(struct dbr_consensus *c, uint64_t from, debros_bytes message,
                       dbr_time now)
{
    if (!begin_turn(c, now)) {
        return 0;
    }
    int rv = dbr_inbox_recv(c, from, message);
    dbr_consensus_settle(c);
    return rv;
}

void dbr_consensus_lost(struct dbr_consensus *c, uint64_t id, dbr_time now)
{
    if (begin_turn(c, now)) {
        dbr_snapshot_lost(c, id);
    }
}

void dbr_consensus_connection(struct dbr_consensus *c, uint64_t id, bool is_open,
                              dbr_time now)
{
    if (begin_turn(c, now)) {
        dbr_absence_note(c, id, is_open);
        if (is_open) { /* an offer cannot have reached it without a connection */
            dbr_snapshot_lost(c, id);
        } else {
            dbr_pulse_doubt(c, id);
        }
    }
}

void dbr_consensus_congested(struct dbr_consensus *c, uint64_t id, dbr_time now)
{
    if (begin_turn(c, now)) {
        dbr_pulse_send(c, id);
    }
}

bool dbr_consensus_arriving(struct dbr_consensus *c, uint64_t id, dbr_time now)
{
    if (!begin_turn(c, now) || !dbr_pulse_bytes(c, id)) {
        return false;
    }
    dbr_consensus_settle(c);
    return true;
}

void dbr_consensus_log_done(struct dbr_consensus *c, uint64_t seq, dbr_time now)
{
    dbr_assert(seq <= c->log.last_seq);
    if (!begin_turn(c, now)) {
        return;
    }
    dbr_writes_done(c, seq);
    dbr_consensus_settle(c);
}

/* An applied entry is only a help for others: a snapshot does without it. */
static void cannot_read(struct dbr_consensus *c, const struct dbr_log_read *read)
{
    const struct dbr_log_range *range = &read->range;
    bool is_applied = range->first <= c->applied;
    if (range->first >= c->retention.lost_below) { /* else it is known */
        dbr_log(c->config.logger, DEBROS_LOG_ERROR, "consensus", "%s: check this disk%s",
                read->detail.text,
                is_applied ? "; who needs the entry gets a snapshot" : "");
    }
    if (is_applied) {
        dbr_retention_give_up(c);
        dbr_retention_lose(c, range->last + 1);
    } else {
        c->why = "the log cannot be read";
        dbr_consensus_fail(c, DEBROS_EIO);
    }
}

void dbr_consensus_log_read(struct dbr_consensus *c, const struct dbr_log_read *read,
                            dbr_time now)
{
    if (!begin_turn(c, now)) {
        return;
    }
    if (read->status != 0 && read->status != DEBROS_ENOTFOUND &&
        !dbr_is_exhaustion(read->status)) {
        cannot_read(c, read);
    }
    if (read->range.server == 0) {
        dbr_backlog_read(c, read);
    } else {
        dbr_replication_read(c, read);
    }
    dbr_consensus_settle(c);
}

void dbr_consensus_applied(struct dbr_consensus *c, size_t n_entries, size_t bytes,
                           dbr_time now)
{
    if (begin_turn(c, now)) {
        dbr_backlog_applied(c, n_entries, bytes);
        dbr_consensus_settle(c);
    }
}

void dbr_consensus_set_room(struct dbr_consensus *c, const struct dbr_disk_room *room,
                            const struct dbr_retention_limits *limits)
{
    uint64_t old = dbr_old_entries_size(&c->old, 0);
    uint64_t retained = old < limits->excess_bytes ? old : limits->excess_bytes;
    c->room = *room;
    c->room.free_bytes += retained;
    c->room.returning_bytes += limits->excess_bytes - retained;
    c->retention.limits = *limits;
    dbr_retention_lose(c, limits->lost_below);
}

bool dbr_consensus_release_log(struct dbr_consensus *c)
{
    dbr_retention_give_up(c);
    return c->old.n > 0;
}

void dbr_consensus_checkpointed(struct dbr_consensus *c, int status, uint64_t index,
                                dbr_time now)
{
    if (begin_turn(c, now)) {
        dbr_snapshot_checkpointed(c, status, index);
        dbr_consensus_settle(c);
    }
}

void dbr_consensus_offer(struct dbr_consensus *c, int status, uint64_t index,
                         struct dbr_buf *descriptor, dbr_time now)
{
    if (begin_turn(c, now)) {
        dbr_snapshot_offer(c, status, index,
                           dbr_bytes(descriptor->data, descriptor->len));
        dbr_consensus_settle(c);
    }
    dbr_buf_finish(descriptor);
}

void dbr_consensus_fetching(struct dbr_consensus *c, uint64_t id, dbr_time now)
{
    if (begin_turn(c, now)) {
        dbr_snapshot_fetching(c, id);
    }
}

void dbr_consensus_fetched(struct dbr_consensus *c, int status, debros_bytes descriptor,
                           dbr_time now)
{
    if (begin_turn(c, now)) {
        dbr_inbox_fetched(c, status, descriptor);
        dbr_consensus_settle(c);
    }
}

int dbr_consensus_propose(struct dbr_consensus *c, debros_bytes data, uint64_t *index,
                          uint64_t *term, dbr_time now)
{
    if (!begin_turn(c, now)) {
        return DEBROS_ENOTLEADER;
    }
    int rv = dbr_requests_propose(c, data, index, term);
    dbr_consensus_settle(c);
    return rv;
}

int dbr_consensus_propose_buf(struct dbr_consensus *c, struct dbr_buf *data,
                              uint64_t *index, uint64_t *term, dbr_time now)
{
    /* The cache counts the bytes of an entry, not the unused room behind them. */
    bool is_worth_taking = data->len >= TAKE_FROM && data->len >= data->cap / 2;
    c->offered = is_worth_taking ? data : NULL;
    int rv = dbr_consensus_propose(c, dbr_bytes(data->data, data->len), index, term, now);
    c->offered = NULL;
    return rv;
}

int dbr_consensus_read(struct dbr_consensus *c, uint64_t token, dbr_time now)
{
    return begin_turn(c, now) ? dbr_reads_add(c, token) : DEBROS_ENOTLEADER;
}

int dbr_consensus_read_strong(struct dbr_consensus *c, uint64_t token, dbr_time now)
{
    return begin_turn(c, now) ? dbr_reads_add_strong(c, token) : DEBROS_ENOTLEADER;
}

void dbr_consensus_tell_commit(struct dbr_consensus *c, dbr_time now)
{
    if (begin_turn(c, now)) {
        dbr_replication_tell_commit(c);
    }
}

int dbr_consensus_add(struct dbr_consensus *c, uint64_t id, const char *address,
                      dbr_time now)
{
    if (!begin_turn(c, now)) {
        return DEBROS_ENOTLEADER;
    }
    int rv = dbr_requests_add(c, id, address);
    dbr_consensus_settle(c);
    return rv;
}

int dbr_consensus_assign(struct dbr_consensus *c, uint64_t id, enum dbr_server_role role,
                         dbr_time now)
{
    if (!begin_turn(c, now)) {
        return DEBROS_ENOTLEADER;
    }
    int rv = dbr_requests_assign(c, id, role);
    dbr_consensus_settle(c);
    return rv;
}

int dbr_consensus_remove(struct dbr_consensus *c, uint64_t id, dbr_time now)
{
    if (!begin_turn(c, now)) {
        return DEBROS_ENOTLEADER;
    }
    int rv = dbr_requests_remove(c, id);
    dbr_consensus_settle(c);
    return rv;
}

int dbr_consensus_transfer(struct dbr_consensus *c, uint64_t id, dbr_time now)
{
    if (!begin_turn(c, now)) {
        return DEBROS_ENOTLEADER;
    }
    int rv = dbr_requests_transfer(c, id);
    dbr_consensus_settle(c);
    return rv;
}

void dbr_consensus_retire(struct dbr_consensus *c, dbr_time now)
{
    c->lost_log.is_retired = true;
    if (c->view.role == DBR_CONSENSUS_LEADER && begin_turn(c, now)) {
        dbr_step_raise_term(c);
        dbr_consensus_settle(c);
    }
}

/* ---- Out -------------------------------------------------------------------- */

bool dbr_consensus_poll(struct dbr_consensus *c, struct dbr_consensus_event *event)
{
    memset(event, 0, sizeof(*event));
    if (dbr_consensus_is_running(c) && dbr_reads_flush(c)) {
        dbr_consensus_settle(c);
    }
    return dbr_events_poll(c, event);
}

/* ---- Time ------------------------------------------------------------------- */

dbr_time dbr_consensus_deadline(const struct dbr_consensus *c)
{
    if (!dbr_consensus_is_running(c)) {
        return DBR_TIME_NEVER;
    }
    dbr_time at = dbr_time_min(c->next_tick, dbr_absence_deadline(c));
    return dbr_time_min(at, dbr_reads_deadline(c));
}

static void look_at_clock(struct dbr_consensus *c)
{
    bool is_due = dbr_step_is_due(c) && dbr_read_lease_bound_ms(c) == 0;
    if (!dbr_slow_disk_holds_back(c, is_due) && is_due && dbr_lost_log_may_stand(c)) {
        dbr_repair_new_term(c);
        dbr_step_timeout(c, dbr_repair_stands(c));
    }
}

static void tick(struct dbr_consensus *c)
{
    c->next_tick = dbr_time_add(c->now, c->config.heartbeat_ms);
    dbr_pulse_tick(c);
    dbr_repair_forget_leader(c);
    look_at_clock(c);
    dbr_lost_log_tick(c);
    dbr_reads_tick(c);
    dbr_lag_tick(c);
    if (dbr_consensus_is_running(c)) {
        dbr_snapshot_trim(c);
        dbr_writes_leave_loss(c);
    }
}

void dbr_consensus_expire(struct dbr_consensus *c, dbr_time now)
{
    if (!begin_turn(c, now) || c->now < dbr_consensus_deadline(c)) {
        return;
    }
    if (dbr_absence_is_due(c)) {
        dbr_step_hasten(c);
        look_at_clock(c);
    }
    if (c->now >= c->next_tick) {
        tick(c);
    }
    dbr_reads_expire(c);
    dbr_consensus_settle(c);
}
