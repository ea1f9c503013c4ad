#include "sql/lease.h"

#include "sql/internal.h"
#include "sql/lease_notices.h"

/* For so long after a leader change, the holders of the last leader go first. */
#define RETURN_MS 5000u
/* A queue may have so many requests, however long the others are. */
#define SHORT_QUEUE 16u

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

/* The cluster's own writes do not wait, and a key must not expire because its renewal
 * waits. */
static bool must_queue(const struct dbr_pending *p)
{
    const struct dbr_sql_transaction *t = &p->transaction;
    size_t n = 0;
    while (n < t->n_statements && dbr_command_is(&t->statements[n], DBR_CMD_KV_TOUCH)) {
        n++;
    }
    return !p->is_query && !p->internal && !p->is_expiry && n < t->n_statements &&
           dbr_sql_members_command(p) == NULL;
}

/* Moves `p` to the end of one of the lists of `lease`. */
static void put(struct dbr_sql *sql, struct dbr_lease *lease, struct dbr_list *list,
                struct dbr_pending *p, dbr_time now)
{
    if (dbr_list_is_empty(&lease->link)) {
        dbr_list_push_back(&sql->leases.active, &lease->link);
        lease->notice_at = dbr_time_add(now, DBR_LEASE_NOTICE_MS);
    }
    dbr_list_remove(&p->turn);
    dbr_list_push_back(list, &p->turn);
    p->lease = lease;
}

static void hold_back(struct dbr_sql *sql, struct dbr_pending *p)
{
    sql->leases.n_queued++;
    dbr_sql_set_busy(sql, p, DBR_PENDING_QUEUED);
}

static void let_run(struct dbr_sql *sql, struct dbr_pending *p, dbr_time now)
{
    if (p->state == DBR_PENDING_QUEUED) {
        sql->leases.n_queued--;
        dbr_sql_wait(sql, p, now);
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

static void take_away(struct dbr_sql *sql, struct dbr_lease *lease, uint64_t *count)
{
    struct dbr_leases *leases = &sql->leases;
    if (lease->state == DBR_LEASE_TAKEN) {
        uint64_t n = leases->n_lost_idle + leases->n_lost_disconnected;
        leases->lost[n % DBR_LEASE_LOST_MAX] = lease->seed;
        ++*count;
    }
    dbr_lease_release(lease);
}

static dbr_time pause_began_at(const struct dbr_lease *lease)
{
    return lease->idle_since > lease->waits_since ? lease->idle_since
                                                  : lease->waits_since;
}

static dbr_time ends_at(const struct dbr_lease *lease)
{
    if (lease->state == DBR_LEASE_FREE || dbr_list_is_empty(&lease->queue)) {
        return DBR_TIME_NEVER;
    }
    if (!dbr_list_is_empty(&lease->calls)) { /* a tenant could always have one */
        const struct dbr_pending *call = DBR_LEASE_PENDING(lease->calls.next);
        return call->transaction.caller.kind == DBR_CALLER_TENANT
                   ? dbr_time_add(lease->taken_at, DBR_TX_AGE_MS)
                   : DBR_TIME_NEVER;
    }
    dbr_time left =
        DBR_LEASE_PAUSES_MS - dbr_time_min(lease->paused_ms, DBR_LEASE_PAUSES_MS);
    return dbr_time_min(lease->idle_since + DBR_LEASE_IDLE_MS,
                        pause_began_at(lease) + left);
}

/* Why a transaction that has held the lease does not hold it now. */
static int cause_of_loss(const struct dbr_leases *leases, const struct dbr_pending *p)
{
    uint64_t seed = dbr_lease_seed_of(p);
    for (size_t i = 0; i < DBR_LEASE_LOST_MAX; i++) {
        if (leases->lost[i] == seed) {
            return DEBROS_REASON_LEASE_LOST;
        }
    }
    return DEBROS_REASON_LEADER_CHANGED;
}

void dbr_leases_connection_lost(struct dbr_sql *sql, uint64_t stream)
{
    for (struct dbr_lease *l = sql->leases.table; l != NULL; l = l->hh.next) {
        if (l->state == DBR_LEASE_TAKEN && l->stream == stream) {
            take_away(sql, l, &sql->leases.n_lost_disconnected);
        }
    }
}

/* ---- Turns ------------------------------------------------------------------------- */

static void add_call(struct dbr_sql *sql, struct dbr_lease *lease, struct dbr_pending *p,
                     dbr_time now)
{
    /* A load of many rows pauses to make them. It would fail in each attempt. */
    if (p->transaction.lease == DBR_LEASE_NEEDED) {
        lease->paused_ms = 0;
    } else if (dbr_list_is_empty(&lease->calls) && !dbr_list_is_empty(&lease->queue)) {
        lease->paused_ms += now - pause_began_at(lease);
    }
    /* A member that has passed the call on can fail while the holder lives. */
    lease->stream = p->is_local || p->hops > 1 ? 0 : p->stream;
    lease->used_at = now;
    p->lease_lost = lease->lost_before;
    put(sql, lease, &lease->calls, p, now);
}

/* Writes that were admitted while the lease was free. */
static void put_ahead(struct dbr_sql *sql, struct dbr_lease *lease, struct dbr_pending *p,
                      dbr_time now)
{
    if (p->lease == NULL && strcmp(p->transaction.ns, lease->ns) == 0 && must_queue(p)) {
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

static void grant(struct dbr_sql *sql, struct dbr_lease *lease,
                  const struct dbr_pending *first, dbr_time now)
{
    const struct dbr_lane *lane = dbr_lane_find(&sql->lanes, lease->ns);
    const struct dbr_sql_batch *running = dbr_sql_running(sql);
    struct dbr_list *item;
    struct dbr_list *tmp;
    lease->state = DBR_LEASE_TAKEN;
    lease->seed = dbr_lease_seed_of(first);
    lease->peer = first->transaction.caller.peer;
    lease->is_known = has_held(first);
    lease->lost_before = first->lease_lost;
    lease->taken_at = lease->idle_since = lease->waits_since = now;
    lease->paused_ms = 0;
    DBR_LIST_FOREACH(item, tmp, &lease->queue)
    {
        if (dbr_lease_is_of_holder(
                lease, DBR_LEASE_PENDING(item))) { /* it may have been sent twice */
            add_call(sql, lease, DBR_LEASE_PENDING(item), now);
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
    return p->lease_lost == DEBROS_REASON_LEADER_CHANGED &&
           now - sql->leases.leads_since < RETURN_MS;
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
        if (!returns(sql, p, now)) {
            continue;
        }
        if (takes_lease(p) && dbr_sql_may_write(sql, p)) {
            grant(sql, lease, p, now);
            return;
        }
        /* A commit may be a copy of one that is done, and then its successor held it. */
        if (!takes_lease(p)) {
            put(sql, lease, &lease->ahead, p, now);
            let_run(sql, p, now);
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
            put(sql, lease, &lease->ahead, p, now);
            let_run(sql, p, now);
        } else if (next == NULL && !dbr_sql_may_write(sql, p)) {
            dbr_lease_detach(p); /* it has lost its role meanwhile */
            let_run(sql, p, now);
        } else if (next == NULL) {
            next = p;
        }
    }
    if (next != NULL) {
        grant(sql, lease, next, now);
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
    return n == 0 || n < sql->execution.n_requests;
}

static void start_calls(struct dbr_sql *sql, struct dbr_lease *lease, dbr_time now)
{
    for (struct dbr_list *i = lease->calls.next; i != &lease->calls; i = i->next) {
        struct dbr_pending *p = DBR_LEASE_PENDING(i);
        if (p->state != DBR_PENDING_QUEUED || (p->is_query && runs_unknown_write(sql))) {
            continue;
        }
        /* A trial runs on top of proposed entries. A snapshot must wait for them. */
        p->after = p->is_query ? sql->execution.last : 0;
        lease->is_known = true;
        let_run(sql, p, now);
    }
}

static bool knows_roles(struct dbr_sql *sql)
{
    return sql->config.access->is_current && dbr_sql_has_caught_up(sql);
}

static void step(struct dbr_sql *sql, struct dbr_lease *lease, dbr_time now)
{
    if (lease->state != DBR_LEASE_TAKEN && now - sql->leases.leads_since < RETURN_MS) {
        resume_former_holder(sql, lease, now);
    }
    if (ends_at(lease) <= now) {
        take_away(sql, lease, &sql->leases.n_lost_idle);
    }
    if (lease->state == DBR_LEASE_FREE) {
        next_turn(sql, lease, now);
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
    DBR_LIST_FOREACH(item, tmp, &sql->leases.active)
    {
        struct dbr_lease *lease = LEASE_OF(item);
        if (knows_roles(sql)) {
            step(sql, lease, now);
        } else if (lease->state == DBR_LEASE_RESERVED) {
            lease->idle_since = sql->leases.leads_since = now; /* nobody could use it */
        } else if (ends_at(lease) <= now) {
            take_away(sql, lease, &sql->leases.n_lost_idle);
        }
        dbr_lease_notify(sql, lease, now);
        if (dbr_list_is_empty(&lease->queue) && dbr_list_is_empty(&lease->ahead) &&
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
        at = dbr_time_min(at, dbr_time_min(ends_at(lease), lease->notice_at));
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
    /* The holders, and other namespaces, need room for their requests too. */
    if (sql->leases.n_queued >= sql->config.limits.pending / 2 && !p->sent &&
        !is_short(sql, &lease->queue)) {
        dbr_sql_fail_for(sql, p, now, DEBROS_EBUSY, DEBROS_REASON_LOCKED,
                         "database is locked: %zu requests wait for transactions "
                         "already; try again later",
                         sql->leases.n_queued);
        return;
    }
    if (dbr_list_is_empty(&lease->queue)) {
        lease->waits_since = now;
    }
    put(sql, lease, &lease->queue, p, now);
    hold_back(sql, p);
}

void dbr_lease_admit(struct dbr_sql *sql, struct dbr_pending *p, dbr_time now)
{
    enum dbr_lease_wish wish = p->transaction.lease;
    if (p->lease != NULL ||
        (wish == DBR_LEASE_NONE && (p->is_query || sql->leases.table == NULL))) {
        return;
    }
    struct dbr_lease *lease = dbr_lease_find(&sql->leases, p->transaction.ns);
    if (lease != NULL && wish != DBR_LEASE_NONE && dbr_lease_is_of_holder(lease, p)) {
        if (wish == DBR_LEASE_DONE) {
            dbr_lease_release(lease);
            return;
        }
        add_call(sql, lease, p, now);
        if (takes_lease(p) || !p->is_query) {
            hold_back(sql, p);
        }
        return;
    }
    if (has_held(p) && p->lease_lost == 0) {
        p->lease_lost = cause_of_loss(&sql->leases, p);
    }
    bool takes = takes_lease(p) && sql->feature_level >= DBR_FEATURE_ROLES;
    bool waits = lease != NULL && lease->state != DBR_LEASE_FREE && must_queue(p);
    if (!(takes || waits) || (knows_roles(sql) && !dbr_sql_may_write(sql, p))) {
        return;
    }
    lease = takes ? dbr_lease_of(&sql->leases, p->transaction.ns, now) : lease;
    if (lease != NULL) { /* without memory it runs like one that wants no lease */
        enqueue(sql, lease, p, now);
    }
}

/* ---- Leader changes ---------------------------------------------------------------- */

void dbr_leases_lead(struct dbr_sql *sql, dbr_time now)
{
    sql->leases.leads_since = now;
    for (struct dbr_lease *l = sql->leases.table; l != NULL; l = l->hh.next) {
        if (now - l->used_at < DBR_LEASE_RECALL_MS) {
            l->state = DBR_LEASE_RESERVED;
            l->taken_at = l->idle_since = now;
            l->paused_ms = l->announce_at = 0;
        }
    }
}

static void end_lease(struct dbr_sql *sql, struct dbr_lease *lease, dbr_time now)
{
    detach_all(sql, &lease->ahead, now);
    detach_all(sql, &lease->calls, now);
    detach_all(sql, &lease->queue, now);
    dbr_lease_release(lease);
    dbr_list_remove(&lease->link);
}

void dbr_leases_leave(struct dbr_sql *sql, dbr_time now)
{
    for (struct dbr_lease *l = sql->leases.table; l != NULL; l = l->hh.next) {
        end_lease(sql, l, now);
    }
}

void dbr_leases_end_moving(struct dbr_sql *sql, dbr_time now)
{
    for (struct dbr_lease *l = sql->leases.table; l != NULL; l = l->hh.next) {
        if (dbr_moving_since(sql, l->ns) != 0) {
            end_lease(sql, l, now);
        }
    }
}
