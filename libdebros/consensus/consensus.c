/* The machine's turns: a fact comes in, libraft makes of it what it can, and all settles
 * before the next one. start.c has its begin and end, events.c and status.c what it
 * tells. */
#include "consensus/consensus.h"

#include <string.h>

#include "base/check.h"
#include "consensus/internal.h"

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
        c->now = now;
    }
    return dbr_consensus_is_running(c);
}

static void apply_entry(struct dbr_consensus *c, uint64_t index)
{
    const struct dbr_log_entry *entry = dbr_entries_at(&c->entries, index);
    dbr_assert(entry != NULL);
    c->applied = index;
    if (dbr_consensus_leads(c) && entry->term == c->view.term) {
        c->repairs.ready_term = entry->term;
    }
    if (entry->type == DBR_ENTRY_COMMAND) {
        dbr_log_bytes_applied(c, entry->data.len);
        dbr_events_apply(c, index);
    } else if (entry->type == DBR_ENTRY_CHANGE) {
        dbr_step_committed(c, index);
    }
}

/* What is committed may still be on its way to the own disk: the databases must not be
 * ahead of the log. Returns whether there was anything. */
static bool apply_committed(struct dbr_consensus *c)
{
    const struct dbr_step_view *v = &c->view;
    uint64_t before = c->applied;
    while (dbr_consensus_is_running(c) && !v->installing && c->applied < v->commit &&
           c->applied < v->stored) {
        apply_entry(c, c->applied + 1);
    }
    return c->applied != before;
}

void dbr_consensus_settle(struct dbr_consensus *c)
{
    for (int i = 0; i < SETTLE_MAX && dbr_consensus_is_running(c); i++) {
        bool more = apply_committed(c);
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
        dbr_snapshot_settle(c);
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
    }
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

int dbr_consensus_read(struct dbr_consensus *c, uint64_t token, dbr_time now)
{
    return begin_turn(c, now) ? dbr_reads_add(c, token) : DEBROS_ENOTLEADER;
}

int dbr_consensus_read_strong(struct dbr_consensus *c, uint64_t token, dbr_time now)
{
    return begin_turn(c, now) ? dbr_reads_add_strong(c, token) : DEBROS_ENOTLEADER;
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
    return dbr_consensus_is_running(c)
               ? dbr_time_min(c->next_tick, dbr_absence_deadline(c))
               : DBR_TIME_NEVER;
}

static void look_at_clock(struct dbr_consensus *c)
{
    bool is_due = dbr_step_is_due(c);
    if (!dbr_slow_disk_holds_back(c, is_due) && is_due) {
        dbr_repair_new_term(c);
        dbr_step_timeout(c, dbr_repair_stands(c));
    }
}

static void tick(struct dbr_consensus *c)
{
    c->next_tick = dbr_time_add(c->now, c->config.heartbeat_ms);
    dbr_repair_forget_leader(c);
    look_at_clock(c);
    dbr_reads_tick(c);
    dbr_lag_tick(c);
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
    dbr_consensus_settle(c);
}
