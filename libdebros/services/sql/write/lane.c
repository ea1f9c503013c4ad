#include "sql/write/lane.h"

#include <string.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/failpoint.h"
#include "sql/batch.h"
#include "sql/damaged.h"
#include "sql/internal.h"
#include "sql/lease/notices.h"
#include "sql/replica.h"
#include "sql/write/abandon.h"
#include "sql/write/lane_stage.h"
#include "sql/write/state.h"

#define HOLD_AGAIN_MS  20U  /* during the checkpoint of the last large change */
#define STAGE_AGAIN_MS 500U /* after the voters could not take the pages */

#define LANE_OF(item) DBR_LIST_ENTRY(item, struct dbr_lane, link)

#define FROM(state) (1U << DBR_LANE_##state)

/* For each state, those from which a lane can come to it. */
static const unsigned transitions[] = {
    [DBR_LANE_WAITING] = FROM(HOLDING),
    [DBR_LANE_HOLDING] = FROM(WAITING),
    [DBR_LANE_READY] = FROM(HOLDING) | FROM(IDLE),
    [DBR_LANE_RUNNING] = FROM(READY),
    [DBR_LANE_STAGING] = FROM(RUNNING),
    [DBR_LANE_DONE] = FROM(RUNNING) | FROM(STAGING),
    [DBR_LANE_IDLE] = FROM(STAGING) | FROM(DONE) | FROM(RELEASING),
    [DBR_LANE_RELEASING] = FROM(STAGING) | FROM(DONE),
};

static void set_state(struct dbr_lane *lane, enum dbr_lane_state state)
{
    dbr_assert((transitions[state] & 1U << lane->state) != 0);
    dbr_assert(lane->job != NULL); /* no thread works for it */
    lane->state = state;
}

/* ---- Jobs -------------------------------------------------------------------------- */

static void submit(struct dbr_sql *sql, struct dbr_lane *lane,
                   enum dbr_apply_job_type type)
{
    struct dbr_apply_job **end = &sql->writes->lanes.jobs;
    while (*end != NULL) {
        end = &(*end)->next;
    }
    dbr_assert(lane->job != NULL && lane->job->next == NULL);
    dbr_apply_job_advance(lane->job, type);
    *end = lane->job;
    lane->job = NULL;
}

/* Gives the job the level, the clocks and the seed of this moment. */
static void renew_head(struct dbr_sql *sql, struct dbr_apply_job *job, dbr_time now)
{
    struct dbr_consensus_status status;
    struct dbr_sql_entry head;
    dbr_consensus_status(sql->config.consensus, &status);
    dbr_sql_batch_head(sql, &head, now);
    head.transactions = job->write.batch.entry.transactions;
    head.n_transactions = job->write.batch.entry.n_transactions;
    job->write.batch.entry = head;
    job->write.batch.index = status.last_index + 1;
}

static struct dbr_stage_id next_stage_id(struct dbr_sql *sql)
{
    struct dbr_consensus_status status;
    dbr_consensus_status(sql->config.consensus, &status);
    return (struct dbr_stage_id){.term = status.term,
                                 .number = ++sql->writes->lanes.last_id};
}

/* `p` becomes the write of the lane. False: out of memory. */
static bool load(struct dbr_sql *sql, struct dbr_lane *lane, struct dbr_pending *p)
{
    struct dbr_apply_job *job = dbr_apply_job_create(DBR_APPLY_HOLD);
    if (job == NULL || !dbr_sql_hand_over(sql, &job->write.batch, p, 0)) {
        dbr_apply_job_destroy(job);
        return false;
    }
    dbr_assert(dbr_lane_own(lane) == NULL && strcmp(lane->ns, p->transaction.ns) == 0);
    dbr_apply_job_destroy(lane->job);
    lane->job = job;
    job->write.lane = lane->id;
    job->write.may_stage = dbr_sql_may_stage(sql);
    job->write.is_trial = dbr_sql_tx_step(p) == DBR_TX_TRY;
    job->write.requests = &lane->request;
    job->write.n_requests = 1;
    dbr_abandon_describe(sql, &lane->request, p);
    lane->seed = job->write.is_trial ? dbr_lease_seed_of(p) : 0;
    lane->is_restricted = p->transaction.is_restricted;
    dbr_list_remove(&p->batch);
    dbr_list_push_back(&lane->own, &p->batch);
    dbr_sql_set_busy(sql, p, DBR_PENDING_PROPOSED);
    p->sent = p->write.is_long = true;
    return true;
}

/* ---- Life -------------------------------------------------------------------------- */

/* False: out of memory. */
static bool open_lane(struct dbr_sql *sql, struct dbr_pending *p, dbr_time now)
{
    struct dbr_lane *lane = dbr_calloc(1, sizeof(*lane));
    if (lane == NULL) {
        return false;
    }
    lane->id = ++sql->writes->lanes.last_id;
    lane->after = dbr_sql_last_change(sql, p->transaction.ns);
    lane->notice_at = dbr_time_add(now, DBR_LEASE_NOTICE_MS);
    memcpy(lane->ns, p->transaction.ns, strlen(p->transaction.ns) + 1);
    dbr_list_init(&lane->own);
    dbr_list_init(&lane->queue);
    if (!load(sql, lane, p)) {
        dbr_free(lane);
        return false;
    }
    dbr_list_push_back(&sql->writes->lanes.list, &lane->link);
    return true;
}

/* Its write leaves no trace, and waits before all others. */
static void take_off(struct dbr_sql *sql, struct dbr_lane *lane, dbr_time now)
{
    struct dbr_pending *p = dbr_lane_own(lane);
    atomic_store(&lane->request.is_abandoned, true);
    if (p != NULL) {
        p->sent = p->attempts > 0;
    }
    dbr_sql_wait_first(sql, &lane->queue, now);
    dbr_sql_wait_first(sql, &lane->own, now);
}

/* The applier gets the connection back before it sees another write. */
static void close_lane(struct dbr_sql *sql, struct dbr_lane *lane, dbr_time now)
{
    dbr_assert(lane->job != NULL);
    take_off(sql, lane, now);
    if (lane->state != DBR_LANE_WAITING) {
        lane->job->write.requests = NULL;
        lane->job->write.n_requests = 0;
        submit(sql, lane, DBR_APPLY_RELEASE);
    }
    dbr_lane_stage_end(sql, &lane->offer);
    dbr_apply_job_destroy(lane->job);
    dbr_list_remove(&lane->link);
    dbr_free(lane);
}

void dbr_lanes_leave(struct dbr_sql *sql, dbr_time now)
{
    struct dbr_list *list = &sql->writes->lanes.list;
    for (struct dbr_list *item = list->next; item != list; item = item->next) {
        take_off(sql, LANE_OF(item), now);
        LANE_OF(item)->since = 0; /* if it is idle, it ends now */
    }
}

/* ---- Roles ------------------------------------------------------------------------- */

static bool is_dropped(const struct dbr_sql *sql, const char *name)
{
    const struct dbr_access_namespace *ns =
        dbr_access_namespace(sql->config.access, dbr_bytes_str(name));
    return ns != NULL && ns->created == 0;
}

/* False: the write was refused, or must run again with the rights of now. */
static bool is_allowed(struct dbr_sql *sql, struct dbr_lane *lane, dbr_time now)
{
    struct dbr_pending *p = dbr_lane_own(lane);
    if (p == NULL) {
        return false;
    }
    p->sent = p->attempts > 0; /* a refusal is certain */
    if (dbr_sql_authorize(sql, p, now) && !is_dropped(sql, lane->ns) &&
        p->transaction.is_restricted == lane->is_restricted) {
        p->sent = true;
        return true;
    }
    take_off(sql, lane, now);
    return false;
}

void dbr_lanes_access_changed(struct dbr_sql *sql, dbr_time now)
{
    struct dbr_list *list = &sql->writes->lanes.list;
    for (struct dbr_list *item = list->next; item != list; item = item->next) {
        (void)is_allowed(sql, LANE_OF(item), now);
    }
}

/* ---- Steps ------------------------------------------------------------------------- */

/* When step() can do something. */
static dbr_time due_at(const struct dbr_sql *sql, const struct dbr_lane *lane)
{
    if (lane->job == NULL) {
        return DBR_TIME_NEVER;
    }
    if (lane->state == DBR_LANE_IDLE) {
        return dbr_list_is_empty(&lane->queue) && lane->since != 0
                   ? dbr_time_add(lane->since, DBR_LANE_IDLE_MS)
                   : 0;
    }
    if (lane->state == DBR_LANE_STAGING && dbr_lane_own(lane) != NULL) {
        return dbr_lane_stage_due_at(sql, lane);
    }
    bool can_go_on = false;
    if (lane->state == DBR_LANE_READY) {
        can_go_on = sql->writes->lanes.n_running < DBR_LANE_WRITERS;
    } else {
        can_go_on = sql->replica->applied >= lane->after && dbr_sql_can_execute(sql);
    }
    if (dbr_lane_own(lane) == NULL) {
        return 0;
    }
    return can_go_on ? lane->again_at : DBR_TIME_NEVER;
}

/* False: the first write of the queue is not the next call of the transaction. */
static bool resume(struct dbr_sql *sql, struct dbr_lane *lane, dbr_time now)
{
    if (dbr_list_is_empty(&lane->queue) || lane->since == 0) {
        return false;
    }
    struct dbr_pending *p = DBR_LIST_ENTRY(lane->queue.next, struct dbr_pending, batch);
    if (dbr_sql_tx_step(p) != DBR_TX_TRY || dbr_lease_seed_of(p) != lane->seed ||
        !dbr_sql_may_join(sql, p, 0, now) || !load(sql, lane, p)) {
        return false;
    }
    renew_head(sql, lane->job, now);
    set_state(lane, DBR_LANE_READY);
    return true;
}

/* A write that runs again waits as long as it has run, and the others go first. */
static void stage(struct dbr_sql *sql, struct dbr_lane *lane, dbr_time now)
{
    struct dbr_room_refusal refusal = {0};
    struct dbr_pending *p = dbr_lane_own(lane);
    enum dbr_offer_outcome outcome = dbr_lane_stage_step(sql, lane, &refusal, now);
    if (outcome == DBR_OFFER_READY) {
        set_state(lane, DBR_LANE_DONE);
        lane->again_at = 0;
    } else if (outcome != DBR_OFFER_OPEN) {
        dbr_time again_at = dbr_time_add(now, STAGE_AGAIN_MS + lane->run_ms);
        close_lane(sql, lane, now);
        if (outcome == DBR_OFFER_NO_ROOM && p->transaction.for_user) {
            dbr_sql_refuse_for_room(sql, p, &refusal, now);
        } else {
            p->retry_at = again_at;
        }
    }
}

static void step(struct dbr_sql *sql, struct dbr_lane *lane, dbr_time now)
{
    if (lane->state == DBR_LANE_IDLE ? !resume(sql, lane, now)
                                     : dbr_lane_own(lane) == NULL) {
        close_lane(sql, lane, now);
    } else if (lane->state == DBR_LANE_WAITING) {
        struct dbr_sql_transaction *t = lane->job->write.batch.entry.transactions;
        if (t->age_ms != 0) { /* it counts back from the time of the head */
            t->age_ms = now - (uint64_t)dbr_lane_own(lane)->write.first_try_at;
        }
        renew_head(sql, lane->job, now);
        set_state(lane, DBR_LANE_HOLDING);
        submit(sql, lane, DBR_APPLY_HOLD);
    } else if (lane->state == DBR_LANE_READY &&
               sql->writes->lanes.n_running < DBR_LANE_WRITERS) {
        sql->writes->lanes.n_running++;
        set_state(lane, DBR_LANE_RUNNING);
        lane->since = now;
        lane->job->write.staged.id = next_stage_id(sql);
        submit(sql, lane, DBR_APPLY_LONG);
    } else if (lane->state == DBR_LANE_STAGING) {
        stage(sql, lane, now);
    }
}

/* A client turns to another member if this one is silent for too long. */
static void notify(struct dbr_sql *sql, struct dbr_lane *lane, dbr_time now)
{
    const struct dbr_pending *own = dbr_lane_own(lane);
    lane->notice_at = dbr_time_add(now, DBR_LEASE_NOTICE_MS);
    if (own != NULL) {
        dbr_sql_send_notice(sql, own, now);
    }
    for (struct dbr_list *i = lane->queue.next; i != &lane->queue; i = i->next) {
        dbr_sql_send_notice(sql, DBR_LIST_ENTRY(i, struct dbr_pending, batch), now);
    }
}

static void step_all(struct dbr_sql *sql, dbr_time now)
{
    struct dbr_list *item = NULL;
    struct dbr_list *tmp = NULL;
    DBR_LIST_FOREACH(item, tmp, &sql->writes->lanes.list)
    {
        if (LANE_OF(item)->notice_at <= now) {
            notify(sql, LANE_OF(item), now);
        }
        if (due_at(sql, LANE_OF(item)) <= now) {
            step(sql, LANE_OF(item), now);
        }
    }
}

static void queue_held(struct dbr_sql *sql, dbr_time now)
{
    struct dbr_list *item = NULL;
    struct dbr_list *tmp = NULL;
    DBR_LIST_FOREACH(item, tmp, &sql->waiting)
    {
        struct dbr_pending *p = DBR_LIST_ENTRY(item, struct dbr_pending, link);
        struct dbr_lane *lane =
            p->is_query ? NULL : dbr_lane_find(&sql->writes->lanes, p->transaction.ns);
        if (lane != NULL && p->write.is_expiry) {
            dbr_sql_skip_expiry(sql, p, now);
        } else if (lane != NULL) {
            dbr_sql_set_busy(sql, p, DBR_PENDING_HELD);
            dbr_list_push_back(&lane->queue, &p->batch);
        }
    }
}

/* Only the first write gets a lane, when no batch runs: so all writes of its namespace
 * that came before it have run. False: it wants none. */
static bool open_next(struct dbr_sql *sql, dbr_time now)
{
    struct dbr_pending *p = dbr_sql_next_write(sql, now);
    if (p == NULL || !dbr_lane_is_wanted(&sql->writes->lanes, p, now)) {
        return false;
    }
    if (p->write.is_expiry && !p->write.refills) {
        /* the keys of other namespaces do not wait */
        sql->writes->clock.is_running = false;
    }
    if (dbr_sql_may_join(sql, p, dbr_sql_clock(sql, now), now) &&
        !open_lane(sql, p, now)) {
        p->retry_at = dbr_time_add(now, sql->config.limits.retry_ms);
    }
    queue_held(sql, now);
    return true;
}

void dbr_lanes_flush(struct dbr_sql *sql, dbr_time now)
{
    bool leads = sql->route == DBR_SQL_ROUTE_SELF;
    if (!dbr_sql_is_executing(sql)) {
        dbr_lane_stage_end(sql, &sql->writes->execution.offer);
    }
    if (!dbr_list_is_empty(&sql->writes->lanes.list)) {
        if (leads) {
            queue_held(sql, now);
        }
        step_all(sql, now);
    }
    bool has_new = false;
    while (leads && !dbr_sql_is_executing(sql) && open_next(sql, now)) {
        has_new = true;
    }
    if (has_new) {
        step_all(sql, now);
    }
}

dbr_time dbr_lanes_deadline(const struct dbr_sql *sql)
{
    const struct dbr_list *list = &sql->writes->lanes.list;
    dbr_time at = DBR_TIME_NEVER;
    for (const struct dbr_list *item = list->next; item != list; item = item->next) {
        at = dbr_time_min(at, due_at(sql, LANE_OF(item)));
        at = dbr_time_min(at, LANE_OF(item)->notice_at);
    }
    return at;
}

/* ---- The commit record ------------------------------------------------------------- */

struct dbr_lane *dbr_lanes_next_done(struct dbr_sql *sql, dbr_time now)
{
    struct dbr_list *list = &sql->writes->lanes.list;
    for (struct dbr_list *item = list->next; item != list; item = item->next) {
        struct dbr_lane *lane = LANE_OF(item);
        if (lane->state != DBR_LANE_DONE) {
            continue;
        }
        if (is_allowed(sql, lane, now)) {
            return lane;
        }
        queue_held(sql, now); /* its requests must not get into the next batch */
    }
    return NULL;
}

struct dbr_apply_job *dbr_lane_make_commit_record(struct dbr_sql *sql,
                                                  struct dbr_lane *lane,
                                                  struct dbr_sql_batch *batch,
                                                  dbr_time now)
{
    DBR_FAILPOINT("sql.lane.stamp");
    struct dbr_apply_job *job = lane->job;
    struct dbr_pending *p = dbr_lane_own(lane);
    dbr_assert(lane->state == DBR_LANE_DONE && p != NULL && !job->write.is_trial);
    /* A later copy may have taken the place of the one that has run. With a refusal for
     * room, it would store the change in the reserve of the disks. */
    job->write.batch.entry.transactions->is_repeated |= p->transaction.is_repeated;
    p->write.refusal = NULL;
    renew_head(sql, job, now);
    dbr_lane_stage_end(sql, &sql->writes->execution.offer);
    sql->writes->execution.offer = lane->offer;
    dbr_apply_job_advance(job, DBR_APPLY_EXECUTE);
    job->write.is_staged = false;
    job->write.requests = NULL;
    job->write.n_requests = 0;
    dbr_sql_wait(sql, p, now);
    dbr_sql_batch_add(sql, batch, p, job->write.batch.entry.clock_ms);
    /* So a lock is renewed before the keys of the namespace can expire again. */
    dbr_sql_wait_first(sql, &lane->queue, now);
    dbr_list_remove(&lane->link);
    dbr_free(lane);
    return job;
}

/* ---- A job is back ----------------------------------------------------------------- */

/* No database remembers a trial, so its copies get the same reply. */
static void answer_trial(struct dbr_sql *sql, struct dbr_lane *lane, dbr_time now)
{
    struct dbr_sql_reply *reply = lane->job->outcomes->reply;
    struct dbr_pending *p = dbr_lane_own(lane);
    struct dbr_list *item = NULL;
    struct dbr_list *tmp = NULL;
    lane->job->outcomes->reply = NULL;
    reply->index = sql->replica->applied;
    dbr_list_remove(&p->batch);
    DBR_LIST_FOREACH(item, tmp, &lane->queue)
    {
        struct dbr_pending *copy = DBR_LIST_ENTRY(item, struct dbr_pending, batch);
        if (!copy->origin.is_local && dbr_sql_is_copy(copy, p)) {
            dbr_sql_answer(sql, copy->origin.stream, copy->origin.remote_id, reply, now);
            dbr_sql_finish(sql, copy, NULL, now);
        }
    }
    dbr_sql_finish(sql, p, reply, now);
    dbr_apply_job_clear(lane->job);
    set_state(lane, DBR_LANE_IDLE);
    lane->since = now > 0 ? now : 1;
}

static void has_failed(struct dbr_sql *sql, struct dbr_lane *lane, dbr_time now)
{
    struct dbr_pending *p = dbr_lane_own(lane);
    take_off(sql, lane, now);
    if (p != NULL && lane->job->write.damaged[0] != '\0') {
        dbr_damaged_meet(sql, p, now);
    }
}

static void has_run(struct dbr_sql *sql, struct dbr_lane *lane, dbr_time now)
{
    const struct dbr_apply_job *job = lane->job;
    dbr_assert(lane->state == DBR_LANE_RUNNING && sql->writes->lanes.n_running > 0);
    sql->writes->lanes.n_running--;
    set_state(lane, job->status == 0 && job->write.is_staged ? DBR_LANE_STAGING
                                                             : DBR_LANE_DONE);
    lane->run_ms = now - lane->since;
    dbr_list_remove(&lane->link); /* the others get a thread first */
    dbr_list_push_back(&sql->writes->lanes.list, &lane->link);
    dbr_lane_note_text(&sql->writes->lanes, job->write.batch.entry.transactions,
                       lane->run_ms >= DBR_LANE_BUDGET_MS || job->write.is_staged, now);
    if (job->status != 0) {
        has_failed(sql, lane, now);
    } else if (job->write.needs_release) {
        /* The room is back when the caller hears of it. */
        set_state(lane, DBR_LANE_RELEASING);
        submit(sql, lane, DBR_APPLY_RELEASE);
    } else if (job->write.is_trial && dbr_lane_own(lane) != NULL) {
        answer_trial(sql, lane, now);
    }
}

void dbr_sql_lane_done(struct dbr_sql *sql, struct dbr_apply_job *job, dbr_time now)
{
    dbr_assert(dbr_apply_job_is_write(job) && job->write.lane != 0);
    if (job->write.requests == NULL) { /* its lane has ended */
        dbr_apply_job_destroy(job);
        return;
    }
    struct dbr_lane *lane =
        dbr_lane_find(&sql->writes->lanes, job->write.batch.entry.transactions->ns);
    dbr_assert(lane != NULL && lane->id == job->write.lane && lane->job == NULL);
    lane->job = job;
    if (job->type == DBR_APPLY_LONG) {
        has_run(sql, lane, now);
        return;
    }
    if (job->type == DBR_APPLY_RELEASE) {
        dbr_assert(lane->state == DBR_LANE_RELEASING);
        if (dbr_lane_own(lane) != NULL) {
            answer_trial(sql, lane, now);
        }
        close_lane(sql, lane, now);
        return;
    }
    dbr_assert(job->type == DBR_APPLY_HOLD && lane->state == DBR_LANE_HOLDING);
    if (job->status == DEBROS_EBUSY) {
        set_state(lane, DBR_LANE_WAITING);
        lane->again_at = dbr_time_add(now, HOLD_AGAIN_MS);
        return;
    }
    set_state(lane, DBR_LANE_READY);
    if (job->status != 0 && dbr_lane_own(lane) != NULL) {
        dbr_lane_own(lane)->write.is_long = false;
        dbr_lane_note_text(&sql->writes->lanes, job->write.batch.entry.transactions,
                           false, now);
        has_failed(sql, lane, now);
    }
}
