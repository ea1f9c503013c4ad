#include "sql/lease/lease.h"

#include "base/check.h"
#include "sql/batch.h"
#include "sql/internal.h"
#include "sql/lease/first_read.h"
#include "sql/lease/notices.h"
#include "sql/lease/order.h"
#include "sql/lease/times.h"
#include "sql/replica.h"
#include "sql/route/moving.h"
#include "sql/write/lane.h"
#include "sql/write/state.h"

/* For so long after a leader change, the holders of the last leader go first. */
#define RETURN_MS 5000u
/* A queue may have so many requests, however long the others are. */
#define SHORT_QUEUE 16u
/* A flush that is so late shows that this node has stood still. */
#define STALL_MS 1000u

#define LEASE_OF(item) DBR_LIST_ENTRY(item, struct dbr_lease, link)

/* ---- Requests ---------------------------------------------------------------------- */

static bool has_held(const struct dbr_pending *p)
{
    return p->transaction.lease == DBR_LEASE_HELD ||
           p->transaction.lease == DBR_LEASE_NEEDED;
}

/* A later read has its snapshot, and a commit is one call: they need no lease. */
static bool takes_lease(const struct dbr_pending *p)
{
    struct dbr_tx_head head;
    return (p->transaction.lease == DBR_LEASE_WANTED || has_held(p)) &&
           dbr_tx_head_decode(&head, p->transaction.statements) &&
           (p->is_query ? head.step == DBR_TX_READ && head.time_ms == 0
                        : head.step == DBR_TX_TRY);
}

/* A member that has passed the call on can fail while the holder lives. */
static uint64_t own_stream(const struct dbr_pending *p)
{
    return p->origin.is_local || p->origin.hops > 1 ? 0 : p->origin.stream;
}

static void activate(struct dbr_sql *sql, struct dbr_lease *lease, dbr_time now)
{
    if (dbr_list_is_empty(&lease->link)) {
        dbr_list_push_back(&sql->leases.active, &lease->link);
        lease->notice_at = dbr_time_add(now, DBR_LEASE_NOTICE_MS);
    }
}

/* Moves `p` to the end of one of the lists of `lease`. */
static void put(struct dbr_sql *sql, struct dbr_lease *lease, struct dbr_list *list,
                struct dbr_pending *p, dbr_time now)
{
    dbr_assert(p->turn.lease == NULL || p->turn.lease == lease);
    activate(sql, lease, now);
    dbr_list_remove(&p->turn.link);
    dbr_list_push_back(list, &p->turn.link);
    p->turn.lease = lease;
}

static void hold_back(struct dbr_sql *sql, struct dbr_pending *p)
{
    sql->leases.n_queued++;
    dbr_sql_set_busy(sql, p, DBR_PENDING_QUEUED);
}

static void let_run(struct dbr_sql *sql, struct dbr_pending *p, dbr_time now)
{
    if (p->state == DBR_PENDING_QUEUED) {
        dbr_assert(sql->leases.n_queued > 0);
        sql->leases.n_queued--;
        dbr_sql_wait(sql, p, now);
    }
}

static void go_ahead(struct dbr_sql *sql, struct dbr_lease *lease, struct dbr_pending *p,
                     dbr_time now)
{
    put(sql, lease, &lease->ahead, p, now);
    let_run(sql, p, now);
}

/* All at once: they keep their order, and cause one replay. */
static void pass_keys(struct dbr_sql *sql, struct dbr_lease *lease, dbr_time now)
{
    while (!dbr_list_is_empty(&lease->keys)) {
        go_ahead(sql, lease, DBR_LEASE_PENDING(lease->keys.next), now);
    }
}

static void detach_all(struct dbr_sql *sql, struct dbr_list *list, dbr_time now)
{
    while (!dbr_list_is_empty(list)) {
        struct dbr_pending *p = DBR_LEASE_PENDING(list->next);
        dbr_lease_detach(p);
        let_run(sql, p, now);
    }
}

/* ---- The end of a lease ------------------------------------------------------------ */

/* Others are about to write. True: they must wait for the holder's snapshot. */
static bool pin_snapshot(struct dbr_sql *sql, struct dbr_lease *lease, dbr_time now)
{
    struct dbr_pending *p = dbr_first_read_pin(sql, lease, now);
    if (p != NULL) {
        put(sql, lease, &lease->ahead, p, now);
        lease->pin = p;
    }
    return p != NULL;
}

static void take_away(struct dbr_sql *sql, struct dbr_lease *lease, uint64_t *count,
                      dbr_time now)
{
    struct dbr_leases *leases = &sql->leases;
    (void)pin_snapshot(sql, lease, now);
    if (lease->state == DBR_LEASE_TAKEN) {
        uint64_t n = leases->n_lost_idle + leases->n_lost_disconnected;
        sql->writes->lost_leases[n % DBR_LEASE_LOST_MAX] = lease->holder.seed;
        ++*count;
    }
    dbr_lease_release(lease);
}

/* Keys that pass do not wait, so they end no lease. */
static void expire(struct dbr_sql *sql, struct dbr_lease *lease, dbr_time now)
{
    if (dbr_lease_keys_pass_at(lease) <= now) {
        pass_keys(sql, lease, now);
    }
    if (dbr_lease_ends_at(sql, lease) <= now) {
        dbr_lease_log_loss(sql, lease, now);
        take_away(sql, lease, &sql->leases.n_lost_idle, now);
        pass_keys(sql, lease, now);
    }
}

/* Why a transaction that has held the lease does not hold it now. */
static int cause_of_loss(const struct dbr_sql *sql, const struct dbr_pending *p)
{
    uint64_t seed = dbr_lease_seed_of(p);
    for (size_t i = 0; i < DBR_LEASE_LOST_MAX; i++) {
        if (sql->writes->lost_leases[i] == seed) {
            return DEBROS_REASON_LEASE_LOST;
        }
    }
    return DEBROS_REASON_LEADER_CHANGED;
}

void dbr_leases_connection_lost(struct dbr_sql *sql, uint64_t stream, dbr_time now)
{
    for (struct dbr_lease *l = sql->leases.table; l != NULL; l = l->hh.next) {
        if (l->lender.stream == stream) {
            l->lender.seed = 0;
        }
        if (l->state == DBR_LEASE_TAKEN && l->holder.stream == stream) {
            take_away(sql, l, &sql->leases.n_lost_disconnected, now);
        }
    }
}

/* ---- Turns ------------------------------------------------------------------------- */

static void add_call(struct dbr_sql *sql, struct dbr_lease *lease, struct dbr_pending *p,
                     dbr_time now)
{
    dbr_assert(lease->state == DBR_LEASE_TAKEN);
    lease->holder.stream = own_stream(p);
    lease->holder.via = p->origin.stream;
    lease->holder.tag = p->transaction.scope.tag;
    lease->used_at = now;
    p->turn.lease_lost = lease->holder.lost_before;
    put(sql, lease, &lease->calls, p, now);
}

/* Writes that were admitted while the lease was free. */
static void put_ahead(struct dbr_sql *sql, struct dbr_lease *lease, struct dbr_pending *p,
                      dbr_time now)
{
    if (p->turn.lease == NULL && strcmp(p->transaction.ns, lease->ns) == 0 &&
        dbr_lease_must_queue(p)) {
        put(sql, lease, &lease->ahead, p, now);
    }
}

static void put_all_ahead(struct dbr_sql *sql, struct dbr_lease *lease,
                          const struct dbr_list *list, dbr_time now)
{
    for (struct dbr_list *item = list->next; item != list; item = item->next) {
        put_ahead(sql, lease, DBR_LIST_ENTRY(item, struct dbr_pending, batch), now);
    }
}

static struct dbr_lease_holder holder_of(const struct dbr_pending *first, dbr_time now)
{
    const struct dbr_sql_transaction *t = &first->transaction;
    return (struct dbr_lease_holder){.seed = dbr_lease_seed_of(first),
                                     .peer = t->caller.peer,
                                     .kind = t->caller.kind,
                                     .tag = t->scope.tag,
                                     .max_pause_ms = t->scope.max_pause_ms,
                                     .is_known = has_held(first),
                                     .lost_before = first->turn.lease_lost,
                                     .taken_at = now,
                                     .idle_since = now,
                                     .alive_at = now,
                                     .runs_since = now};
}

/* `p` waits. */
static void note_guest(struct dbr_lease *lease, const struct dbr_pending *p)
{
    uint32_t ms = dbr_lease_pass_ms(lease, p);
    if (ms != 0 && (lease->pass_ms == 0 || ms < lease->pass_ms)) {
        lease->pass_ms = ms;
    }
}

static void grant(struct dbr_sql *sql, struct dbr_lease *lease,
                  struct dbr_lease_holder holder, dbr_time now)
{
    const struct dbr_lane *lane = dbr_lane_find(&sql->writes->lanes, lease->ns);
    const struct dbr_sql_batch *running = dbr_sql_running(sql);
    struct dbr_list *item;
    struct dbr_list *tmp;
    pass_keys(sql, lease, now);
    dbr_assert(sql->route == DBR_SQL_ROUTE_SELF && dbr_list_is_empty(&lease->calls));
    lease->state = DBR_LEASE_TAKEN;
    lease->holder = holder;
    lease->waits_since = now;
    lease->pass_ms = 0;
    DBR_LIST_FOREACH(item, tmp, &lease->queue)
    {
        struct dbr_pending *p = DBR_LEASE_PENDING(item);
        if (dbr_lease_is_of_holder(lease, p)) { /* it may have been sent twice */
            add_call(sql, lease, p, now);
        } else {
            note_guest(lease, p);
        }
    }
    for (item = sql->waiting.next; item != &sql->waiting; item = item->next) {
        put_ahead(sql, lease, DBR_LIST_ENTRY(item, struct dbr_pending, link), now);
    }
    if (running != NULL) {
        put_all_ahead(sql, lease, &running->items, now);
    }
    if (lane != NULL) {
        put_all_ahead(sql, lease, &lane->own, now);
        put_all_ahead(sql, lease, &lane->queue, now);
    }
}

static bool returns(const struct dbr_sql *sql, const struct dbr_pending *p, dbr_time now)
{
    return p->turn.lease_lost == DEBROS_REASON_LEADER_CHANGED &&
           now - sql->leases.leads_since < RETURN_MS;
}

/* False: `p` waits for one that has not come yet. */
static bool pass_predecessors(struct dbr_sql *sql, struct dbr_lease *lease,
                              const struct dbr_pending *p, dbr_time now)
{
    struct dbr_pending *next = NULL;
    while (dbr_lease_order_next(&next, sql, lease, p, now)) {
        if (next == NULL) {
            return true;
        }
        dbr_lease_order_note(lease, next);
        go_ahead(sql, lease, next, now);
    }
    return false;
}

/* The holder of the last leader goes on before anything else is written. */
static void resume_former_holder(struct dbr_sql *sql, struct dbr_lease *lease,
                                 dbr_time now)
{
    struct dbr_list *item;
    struct dbr_list *tmp;
    DBR_LIST_FOREACH(item, tmp, &lease->queue)
    {
        struct dbr_pending *p = DBR_LEASE_PENDING(item);
        bool goes_on = returns(sql, p, now) && pass_predecessors(sql, lease, p, now);
        tmp = item->next; /* it may have been one of them */
        if (!goes_on) {
            continue;
        }
        if (takes_lease(p) && dbr_sql_may_write(sql, p)) {
            grant(sql, lease, holder_of(p, now), now);
            return;
        }
        /* A commit may be a copy of one that is done, and then its successor held it. */
        if (!takes_lease(p)) {
            dbr_lease_order_note(lease, p);
            go_ahead(sql, lease, p, now);
        }
    }
}

static void next_turn(struct dbr_sql *sql, struct dbr_lease *lease, dbr_time now)
{
    const struct dbr_pending *next = NULL;
    struct dbr_list *item;
    struct dbr_list *tmp;
    DBR_LIST_FOREACH(item, tmp, &lease->queue)
    {
        struct dbr_pending *p = DBR_LEASE_PENDING(item);
        if (!takes_lease(p)) {
            go_ahead(sql, lease, p, now);
        } else if (next == NULL && !dbr_sql_may_write(sql, p)) {
            dbr_lease_detach(p); /* it has lost its role meanwhile */
            let_run(sql, p, now);
        } else if (next == NULL) {
            next = p;
        }
    }
    if (next != NULL) {
        grant(sql, lease, holder_of(next, now), now);
    }
}

/* Whether `p` is a guest whose time has come. Else it goes on waiting. */
static bool passes(struct dbr_lease *lease, const struct dbr_pending *p, dbr_time now)
{
    uint32_t ms = dbr_lease_pass_ms(lease, p);
    if (ms != 0 && now - lease->holder.idle_since >= ms) {
        return true;
    }
    note_guest(lease, p);
    return false;
}

/* Of several lenders, only the outermost gets the lease back. */
static void lend(struct dbr_sql *sql, struct dbr_lease *lease,
                 const struct dbr_pending *to, dbr_time now)
{
    struct dbr_lease_holder next = holder_of(to, now);
    next.taken_at = lease->holder.taken_at; /* lending does not extend the age */
    if (lease->lender.seed == 0 || dbr_lease_is_of(&lease->lender, to)) {
        lease->lender = lease->holder;
    }
    grant(sql, lease, next, now);
}

static void pass_guests(struct dbr_sql *sql, struct dbr_lease *lease, dbr_time now)
{
    const struct dbr_pending *borrower = NULL;
    bool has_passed = false;
    struct dbr_list *item;
    struct dbr_list *tmp;
    lease->pass_ms = 0;
    for (item = lease->keys.next; item != &lease->keys; item = item->next) {
        has_passed = has_passed || passes(lease, DBR_LEASE_PENDING(item), now);
    }
    DBR_LIST_FOREACH(item, tmp, &lease->queue)
    {
        struct dbr_pending *p = DBR_LEASE_PENDING(item);
        if (!passes(lease, p, now)) {
            continue;
        }
        has_passed = true;
        if (takes_lease(p) && dbr_sql_may_write(sql, p)) {
            borrower = borrower != NULL ? borrower : p;
            continue;
        }
        if (dbr_lease_is_of(&lease->lender, p)) {
            lease->lender.seed = 0; /* it commits before its guest */
        }
        go_ahead(sql, lease, p, now);
    }
    if (has_passed) {
        pass_keys(sql, lease, now);
        lease->holder.lost_before = DEBROS_REASON_LEASE_LOST; /* for a conflict */
    }
    if (borrower != NULL) {
        lend(sql, lease, borrower, now);
    }
}

/* A write whose caller has given up is in no list, but it may still reach the log. */
static bool runs_unknown_write(const struct dbr_sql *sql)
{
    const struct dbr_sql_batch *running = dbr_sql_running(sql);
    size_t n = 0;
    if (running == NULL || running->is_trial) {
        return false;
    }
    for (const struct dbr_list *i = running->items.next; i != &running->items;
         i = i->next) {
        n++;
    }
    return n == 0 || n < sql->writes->execution.n_requests;
}

static void start_calls(struct dbr_sql *sql, struct dbr_lease *lease, dbr_time now)
{
    for (struct dbr_list *i = lease->calls.next; i != &lease->calls; i = i->next) {
        struct dbr_pending *p = DBR_LEASE_PENDING(i);
        if (p->state != DBR_PENDING_QUEUED || (p->is_query && runs_unknown_write(sql))) {
            continue;
        }
        if (p->is_query && !dbr_first_read_may_run(sql, lease, p, now)) {
            return;
        }
        lease->holder.is_known = true;
        lease->holder.runs_since = now;
        let_run(sql, p, now);
    }
}

static bool knows_roles(struct dbr_sql *sql)
{
    return sql->config.access->is_current && dbr_sql_has_caught_up(sql);
}

static void step(struct dbr_sql *sql, struct dbr_lease *lease, dbr_time now)
{
    if (lease->state != DBR_LEASE_TAKEN && now - sql->leases.leads_since < RETURN_MS &&
        lease->lender.seed == 0 && lease->pin == NULL) {
        resume_former_holder(sql, lease, now);
    }
    expire(sql, lease, now);
    if (lease->pin != NULL) {
        return;
    }
    if (lease->state == DBR_LEASE_FREE && lease->lender.seed != 0) {
        grant(sql, lease, lease->lender, now);
        lease->lender.seed = 0;
        expire(sql, lease, now);
    }
    if (lease->state == DBR_LEASE_FREE) {
        next_turn(sql, lease, now);
    } else if (dbr_lease_guests_pass_at(lease) <= now && !pin_snapshot(sql, lease, now)) {
        pass_guests(sql, lease, now);
    }
    if (dbr_list_is_empty(&lease->ahead)) {
        start_calls(sql, lease, now);
    }
}

void dbr_leases_flush(struct dbr_sql *sql, dbr_time now)
{
    struct dbr_list *item;
    struct dbr_list *tmp;
    sql->leases.has_news = false;
    dbr_leases_tell_new_voters(sql, now);
    DBR_LIST_FOREACH(item, tmp, &sql->leases.active)
    {
        struct dbr_lease *lease = LEASE_OF(item);
        if (dbr_time_add(lease->notice_at, STALL_MS) <= now) {
            lease->holder.alive_at = now; /* its heartbeats are not read yet */
        }
        lease->look_at = 0;
        dbr_progress_of_holder(sql, &lease->holder, now);
        if (knows_roles(sql)) {
            step(sql, lease, now);
        } else {
            if (lease->state == DBR_LEASE_RESERVED) { /* nobody could use it */
                lease->holder.idle_since = sql->leases.leads_since = now;
            }
            expire(sql, lease, now);
            if (dbr_lease_guests_pass_at(lease) <= now) {
                lease->pass_ms += DBR_LEASE_NOTICE_MS;
            }
        }
        dbr_lease_notify(sql, lease, now);
        if (!dbr_lease_has_waiters(lease) && dbr_list_is_empty(&lease->ahead) &&
            dbr_list_is_empty(&lease->calls)) {
            dbr_list_remove(item);
        }
    }
}

dbr_time dbr_leases_deadline(const struct dbr_sql *sql)
{
    const struct dbr_list *active = &sql->leases.active;
    dbr_time at = sql->leases.has_news && !dbr_list_is_empty(active) ? 0 : DBR_TIME_NEVER;
    for (const struct dbr_list *item = active->next; item != active; item = item->next) {
        const struct dbr_lease *lease = LEASE_OF(item);
        at = dbr_time_min(at, lease->notice_at);
        at = lease->look_at != 0 ? dbr_time_min(at, lease->look_at) : at;
        at = dbr_time_min(at, dbr_lease_ends_at(sql, lease));
        at = dbr_time_min(at, dbr_lease_keys_pass_at(lease));
        at = dbr_time_min(at, dbr_lease_guests_pass_at(lease));
        if (lease->state == DBR_LEASE_TAKEN) {
            at = dbr_time_min(at, lease->announce_at);
        }
    }
    return at;
}

/* ---- What comes and goes ----------------------------------------------------------- */

/* The queues of all namespaces are a pool (access/pools.h) of limits.pending slots. */
static bool is_short(const struct dbr_sql *sql, const struct dbr_list *queue)
{
    size_t n = 0;
    for (const struct dbr_list *item = queue->next; item != queue; item = item->next) {
        n++;
        if (n >= SHORT_QUEUE &&
            !dbr_pool_allows(n, sql->leases.n_queued, sql->config.limits.pending)) {
            return false;
        }
    }
    return true;
}

static void enqueue(struct dbr_sql *sql, struct dbr_lease *lease, struct dbr_pending *p,
                    dbr_time now)
{
    struct dbr_list *list = dbr_lease_is_like_keys(p) ? &lease->keys : &lease->queue;
    /* Keys that wait only for a moment are not refused. */
    bool is_brief =
        list == &lease->keys && !lease->holder.is_large && !lease->holder.sees_pages;
    /* The holders, and other namespaces, need room for their requests too. */
    if (sql->leases.n_queued >= sql->config.limits.pending / 2 && !p->sent && !is_brief &&
        !is_short(sql, list)) {
        dbr_sql_fail_for(sql, p, now, DEBROS_EBUSY, DEBROS_REASON_LOCKED,
                         "database is locked: %zu requests wait for transactions "
                         "already; try again later",
                         sql->leases.n_queued);
        return;
    }
    if (!dbr_lease_has_waiters(lease)) {
        lease->waits_since = now;
    }
    note_guest(lease, p);
    dbr_first_read_queue(sql, lease, p, now);
    put(sql, lease, list, p, now);
    hold_back(sql, p);
}

void dbr_lease_admit(struct dbr_sql *sql, struct dbr_pending *p, dbr_time now)
{
    enum dbr_lease_request wish = p->transaction.lease;
    if (p->turn.lease != NULL ||
        (wish == DBR_LEASE_NONE && (p->is_query || sql->leases.table == NULL))) {
        return;
    }
    struct dbr_lease *lease = dbr_lease_find(&sql->leases, p->transaction.ns);
    if (lease != NULL && wish != DBR_LEASE_NONE && dbr_lease_is_of_holder(lease, p)) {
        if (wish == DBR_LEASE_DONE) {
            dbr_lease_release(lease);
            return;
        }
        lease->pause_ms = now - lease->holder.idle_since;
        add_call(sql, lease, p, now);
        if (!dbr_first_read_refuse(sql, p, now) && (takes_lease(p) || !p->is_query)) {
            hold_back(sql, p);
        }
        return;
    }
    if (lease != NULL && dbr_lease_is_of(&lease->lender, p)) {
        p->turn.lease_lost = DEBROS_REASON_LEASE_LOST;
        lease->lender.seed = wish == DBR_LEASE_DONE ? 0 : lease->lender.seed;
    }
    if (has_held(p) && p->turn.lease_lost == 0) {
        p->turn.lease_lost = cause_of_loss(sql, p);
    }
    if (dbr_first_read_refuse(sql, p, now)) {
        return;
    }
    bool takes =
        takes_lease(p) && dbr_level_has_transactions(sql->replica->feature_level);
    bool waits = lease != NULL && dbr_lease_must_queue(p) &&
                 (lease->state != DBR_LEASE_FREE || lease->lender.seed != 0 ||
                  lease->pin != NULL ||
                  dbr_lease_has_waiters(lease)); /* it must not overtake them */
    if (!(takes || waits) || (knows_roles(sql) && !dbr_sql_may_write(sql, p))) {
        return;
    }
    lease = takes ? dbr_lease_of(&sql->leases, p->transaction.ns, now) : lease;
    if (lease != NULL) { /* without memory it runs like one that wants no lease */
        enqueue(sql, lease, p, now);
    }
}

/* The holder of the last leader pauses, so no call of it would come in time. */
static void resume_by_heartbeat(struct dbr_sql *sql, struct dbr_lease *lease,
                                struct dbr_pending *p, dbr_time now)
{
    struct dbr_lease_holder holder = holder_of(p, now);
    struct dbr_tx_head head;
    if (holder.seed != 0 && dbr_tx_head_decode(&head, p->transaction.statements) &&
        head.first < dbr_lease_max_pause(sql, lease->ns, holder.max_pause_ms) &&
        knows_roles(sql) && dbr_sql_may_write(sql, p) &&
        pass_predecessors(sql, lease, p, now)) {
        holder.is_known = true;
        holder.lost_before = DEBROS_REASON_LEADER_CHANGED;
        holder.idle_since = now - dbr_time_min(head.first, now);
        lease->lender = holder; /* the flush gives it back */
        dbr_assert(lease->state == DBR_LEASE_RESERVED && lease->holder.seed == 0);
        lease->state = DBR_LEASE_FREE;
        activate(sql, lease, now);
    }
}

void dbr_lease_heartbeat(struct dbr_sql *sql, struct dbr_pending *p, dbr_time now)
{
    struct dbr_lease *lease = dbr_lease_find(&sql->leases, p->transaction.ns);
    if (lease != NULL && lease->is_moving) {
        activate(sql, lease, now); /* the announcements go on */
    } else if (lease != NULL && lease->state == DBR_LEASE_RESERVED) {
        resume_by_heartbeat(sql, lease, p, now);
    }
    if (lease != NULL && dbr_lease_is_of_holder(lease, p)) {
        lease->holder.tag = p->transaction.scope.tag;
        lease->holder.stream = own_stream(p);
        lease->holder.via = p->origin.stream;
        lease->holder.alive_at = lease->used_at = now;
        activate(sql, lease, now); /* the voters hear of it */
    } else if (lease != NULL && dbr_lease_is_of(&lease->lender, p)) {
        lease->lender.alive_at = now;
    }
    dbr_sql_finish(sql, p, dbr_sql_reply_create(), now);
}

/* ---- Leader changes ---------------------------------------------------------------- */

static void reserve(struct dbr_sql *sql, struct dbr_lease *lease, dbr_time now)
{
    dbr_assert(sql->route == DBR_SQL_ROUTE_SELF && lease->state == DBR_LEASE_FREE);
    lease->state = DBR_LEASE_RESERVED;
    lease->is_moving = dbr_moving_has(sql, lease->ns);
    lease->holder.taken_at = lease->holder.idle_since = now;
    lease->announce_at = 0;
    dbr_lease_order_begin(sql, lease);
    if (lease->is_moving) {
        activate(sql, lease, now);
    }
}

void dbr_leases_lead(struct dbr_sql *sql, dbr_time now)
{
    sql->leases.leads_since = now;
    for (struct dbr_lease *l = sql->leases.table; l != NULL; l = l->hh.next) {
        if (dbr_lease_is_in_use(l, now)) {
            reserve(sql, l, now);
        }
    }
}

static void end_lease(struct dbr_sql *sql, struct dbr_lease *lease, dbr_time now)
{
    detach_all(sql, &lease->ahead, now);
    detach_all(sql, &lease->calls, now);
    detach_all(sql, &lease->keys, now);
    detach_all(sql, &lease->queue, now);
    dbr_lease_release(lease);
    lease->lender.seed = 0;
    dbr_list_remove(&lease->link);
}

void dbr_leases_leave(struct dbr_sql *sql, dbr_time now)
{
    for (struct dbr_lease *l = sql->leases.table; l != NULL; l = l->hh.next) {
        end_lease(sql, l, now);
    }
    dbr_assert(sql->leases.n_queued == 0 && dbr_list_is_empty(&sql->leases.active));
}

void dbr_leases_follow_moves(struct dbr_sql *sql, dbr_time now)
{
    dbr_leases_inherit(sql, now);
    for (struct dbr_lease *l = sql->leases.table; l != NULL; l = l->hh.next) {
        bool moves = dbr_moving_has(sql, l->ns);
        if (moves == l->is_moving || !dbr_lease_is_in_use(l, now)) {
            continue;
        }
        end_lease(sql, l, now);
        l->is_moving = moves;
        l->used_at = now;
        if (sql->route == DBR_SQL_ROUTE_SELF) {
            sql->leases.leads_since = now;
            reserve(sql, l, now);
        }
    }
}
