/* Writes since DBR_FEATURE_PAGES: the leader runs a batch of them before the log has it,
 * and proposes the pages that they have changed. One batch runs at a time, on top of
 * those that wait for their commit. The databases know each entry by its index, so that
 * nothing else may take its place: then the batch runs again. */
#include "base/alloc.h"
#include "base/check.h"
#include "base/failpoint.h"
#include "base/exhaustion.h"
#include "sql/batch.h"
#include "sql/damaged.h"
#include "sql/internal.h"
#include "sql/read/state.h"
#include "sql/replica.h"
#include "sql/write/abandon.h"
#include "sql/write/batch_size.h"
#include "sql/write/lane.h"
#include "sql/write/lane_stage.h"
#include "sql/write/state.h"
#include "sql/write/stuck.h"
#include "sql/write/trials.h"
#include "sql/write/turns.h"

#define SHORT_MS   500u /* after a shortage */
#define ROOM_WAITS 3u   /* times that a write runs again for room that comes back */

void dbr_sql_execution_init(struct dbr_sql_execution *execution)
{
    *execution = (struct dbr_sql_execution){0};
    dbr_list_init(&execution->running);
    dbr_arena_init(&execution->refusals, 0);
}

void dbr_sql_execution_finish(struct dbr_sql *sql)
{
    struct dbr_sql_batch *batch = dbr_sql_running(sql);
    dbr_apply_job_destroy(sql->writes->execution.job);
    sql->writes->execution.job = NULL;
    dbr_free(sql->writes->execution.requests);
    dbr_arena_finish(&sql->writes->execution.refusals);
    if (batch != NULL) {
        dbr_list_remove(&batch->link);
        dbr_free(batch);
    }
}

/* ---- Running ---------------------------------------------------------------------- */

static void give_back(struct dbr_sql *sql, dbr_time retry_at)
{
    struct dbr_sql_batch *batch = dbr_sql_running(sql);
    struct dbr_list *item;
    for (item = batch->items.next; item != &batch->items; item = item->next) {
        struct dbr_pending *p = DBR_LIST_ENTRY(item, struct dbr_pending, batch);
        p->sent = p->attempts > 0;
    }
    sql->writes->execution.retry_at = retry_at;
    dbr_sql_batch_retry(sql, batch, retry_at);
}

/* What runs may be in the log before its requests time out. */
static void mark_sent(const struct dbr_sql_batch *batch)
{
    struct dbr_list *item;
    for (item = batch->items.next; item != &batch->items; item = item->next) {
        DBR_LIST_ENTRY(item, struct dbr_pending, batch)->sent = true;
    }
}

static struct dbr_apply_job *create_job(const struct dbr_sql_execution *execution)
{
    struct dbr_apply_job *job = dbr_apply_job_create(DBR_APPLY_EXECUTE);
    if (job != NULL) {
        job->write.term = execution->term;
        job->write.after = execution->last;
    }
    return job;
}

/* Parts wait here while others wait for a majority, or for the own disk. */
static void go_on(struct dbr_sql *sql, const struct dbr_consensus_status *status)
{
    struct dbr_sql_execution *execution = &sql->writes->execution;
    if (execution->has_more && status->commit_index + 1 >= execution->index &&
        status->stored_index + 1 >= execution->index) {
        dbr_assert(execution->job == NULL);
        execution->job = create_job(execution);
        execution->has_more = execution->job == NULL;
    }
}

/* Databases may hold the beginning of a change whose end never came: the next entry tells
 * them so. Hence each leader writes one at once. */
static bool must_run(const struct dbr_sql_execution *execution,
                     const struct dbr_consensus_status *status)
{
    return execution->is_cut || execution->term != status->term;
}

/* The job for the waiting writes, which go into `batch`. NULL: there are none. */
static struct dbr_apply_job *gather(struct dbr_sql *sql, struct dbr_sql_batch *batch,
                                    dbr_time now)
{
    const struct dbr_sql_execution *execution = &sql->writes->execution;
    batch->is_trial = !execution->is_cut &&
                      (dbr_sql_log_is_full(sql) ||
                       dbr_sql_tx_step(dbr_sql_next_write(sql, now)) == DBR_TX_TRY);
    struct dbr_apply_job *job = create_job(execution);
    uint32_t n_requests =
        HASH_COUNT(sql->table) - (uint32_t)sql->reads->changes.waiting.used;
    uint32_t most = execution->single > 0 ? 1 : sql->config.limits.batch;
    uint32_t max = dbr_batch_size_get(&execution->size, n_requests, most);
    if (job == NULL || !dbr_sql_gather(sql, batch, &job->write.batch, max, now) ||
        (dbr_list_is_empty(&batch->items) && !execution->is_cut)) {
        dbr_apply_job_destroy(job);
        return NULL;
    }
    return job;
}

/* `lane`: its write is the batch; or NULL. */
static void start(struct dbr_sql *sql, const struct dbr_consensus_status *status,
                  struct dbr_lane *lane, dbr_time now)
{
    DBR_FAILPOINT("sql.execute.start");
    dbr_assert(!dbr_sql_is_executing(sql));
    struct dbr_sql_execution *execution = &sql->writes->execution;
    if (!dbr_abandon_has_room(sql)) {
        return;
    }
    struct dbr_sql_batch *batch = dbr_sql_batch_create(&execution->running, now);
    if (batch == NULL) {
        return;
    }
    dbr_assert(!execution->has_more);
    execution->is_cut = must_run(execution, status);
    execution->last = execution->term == status->term ? execution->last : 0;
    execution->term = status->term;
    execution->index = status->last_index + 1;
    batch->is_executed = true;
    struct dbr_apply_job *job = lane != NULL
                                    ? dbr_lane_make_commit_record(sql, lane, batch, now)
                                    : gather(sql, batch, now);
    if (job == NULL) {
        give_back(sql, now + sql->config.limits.retry_ms / 10);
        return;
    }
    dbr_abandon_begin(sql, batch, job);
    dbr_trials_begin(sql, job, now);
    dbr_stuck_begin(sql, now);
    dbr_assert(execution->job == NULL &&
               job->write.n_requests == job->write.batch.entry.n_transactions);
    job->write.term = execution->term;
    job->write.after = execution->last;
    job->write.batch.index = execution->index;
    job->write.is_trial = batch->is_trial;
    job->write.may_stage = lane != NULL ? job->write.may_stage : dbr_sql_may_stage(sql);
    execution->job = job;
    batch->n_run = execution->n_requests;
    execution->is_shared = execution->n_requests > 1;
    execution->single -= execution->single > 0 && !batch->is_trial && lane == NULL;
    mark_sent(batch);
    dbr_batch_size_started(&execution->size, dbr_time_us(sql->config.now_us, now));
}

void dbr_sql_execute(struct dbr_sql *sql, dbr_time now)
{
    struct dbr_consensus_status status;
    dbr_consensus_status(sql->config.consensus, &status);
    if (status.role != DBR_CONSENSUS_LEADER || !status.ready) {
        return;
    }
    if (dbr_sql_is_executing(sql)) {
        go_on(sql, &status);
        return;
    }
    bool must = must_run(&sql->writes->execution, &status) &&
                sql->writes->execution.retry_at <= now;
    bool has_lanes = !dbr_list_is_empty(&sql->writes->lanes.list);
    if (!(must || has_lanes || dbr_sql_next_write(sql, now) != NULL)) {
        return;
    }
    if (!dbr_sql_can_execute(sql)) {
        if (!must_run(&sql->writes->execution, &status) && dbr_sql_log_is_full(sql) &&
            dbr_trials_wait(sql, now)) {
            start(sql, &status, NULL, now);
        }
        return;
    }
    struct dbr_lane *lane = has_lanes ? dbr_lanes_next_done(sql, now) : NULL;
    if (lane != NULL || must || dbr_sql_next_write(sql, now) != NULL) {
        start(sql, &status, lane, now);
    }
}

void dbr_sql_execution_leave(struct dbr_sql *sql, dbr_time now)
{
    struct dbr_sql_execution *execution = &sql->writes->execution;
    dbr_abandon_all(sql); /* the entries of the next leader need the applier */
    if (execution->has_more) {
        execution->has_more = false;
        execution->is_cut = true;
        give_back(sql, now);
    }
}

dbr_time dbr_sql_execution_deadline(const struct dbr_sql *sql)
{
    bool waits = sql->route == DBR_SQL_ROUTE_SELF && sql->writes->execution.is_cut &&
                 dbr_sql_can_execute(sql);
    return waits ? sql->writes->execution.retry_at : DBR_TIME_NEVER;
}

/* ---- Into the log ----------------------------------------------------------------- */

/* False: this node does not lead any more, or another entry has taken the place. */
static bool propose(struct dbr_sql *sql, struct dbr_apply_part *part, dbr_time now)
{
    struct dbr_sql_execution *execution = &sql->writes->execution;
    struct dbr_consensus_status status;
    uint64_t index = 0;
    uint64_t term = 0;
    dbr_consensus_status(sql->config.consensus, &status);
    if (status.last_index + 1 != execution->index || status.term != execution->term ||
        dbr_consensus_propose_buf(sql->config.consensus, &part->data, &index, &term,
                                  now) != 0) {
        return false;
    }
    execution->index = index + 1;
    dbr_batch_size_proposed(&execution->size, index, status.commit_index + 1 < index,
                            dbr_time_us(sql->config.now_us, now));
    return true;
}

static void propose_all(struct dbr_sql *sql, const struct dbr_apply_job *job,
                        dbr_time now)
{
    DBR_FAILPOINT("sql.execute.propose_all");
    struct dbr_sql_execution *execution = &sql->writes->execution;
    struct dbr_sql_batch *batch = dbr_sql_running(sql);
    for (struct dbr_apply_part *part = job->write.parts; part != NULL;
         part = part->next) {
        bool is_commit_record = job->write.is_staged && part == job->write.parts;
        if ((is_commit_record && !dbr_lane_stage_mark(sql, job)) ||
            !propose(sql, part, now)) {
            execution->is_cut = true;
            give_back(sql, now);
            return;
        }
    }
    execution->has_more = job->write.has_more;
    if (job->write.has_more) {
        return;
    }
    dbr_assert(batch->is_executed && !batch->is_trial && batch->index == 0);
    execution->is_cut = false;
    batch->index = execution->last = execution->index - 1;
    batch->term = execution->term;
    dbr_room_add_debt(&sql->writes->debts, batch->index, &execution->need);
    dbr_list_remove(&batch->link);
    dbr_list_push_back(&sql->writes->entries, &batch->link);
    dbr_sql_batch_sent(batch);
    dbr_leases_proposed(batch);
}

/* True: each request of the batch runs alone once, for one may be at fault. They go
 * before those that came meanwhile, or they would share a batch again. */
static bool run_single(struct dbr_sql *sql, dbr_time now)
{
    struct dbr_sql_batch *batch = dbr_sql_running(sql);
    uint32_t n = 0;
    struct dbr_list *item;
    if (!sql->writes->execution.is_shared) {
        return false;
    }
    for (item = batch->items.next; item != &batch->items; item = item->next) {
        n++;
    }
    sql->writes->execution.single = n;
    give_back(sql, now);
    for (; n > 0; n--) { /* they are the last ones now */
        item = sql->waiting.prev;
        dbr_list_remove(item);
        dbr_list_push_back(sql->waiting.next, item); /* before the first */
    }
    return true;
}

/* SQLite has run the statements, and cannot commit them. */
static void refuse_bad(struct dbr_sql *sql, const char *why, dbr_time now)
{
    struct dbr_sql_batch *batch = dbr_sql_running(sql);
    struct dbr_list *item;
    struct dbr_list *tmp;
    if (run_single(sql, now)) {
        return;
    }
    DBR_LIST_FOREACH(item, tmp, &batch->items)
    {
        struct dbr_pending *p = DBR_LIST_ENTRY(item, struct dbr_pending, batch);
        dbr_sql_fail_for(sql, p, now, DEBROS_ESQL, 0, "%s", why);
    }
    give_back(sql, now);
}

/* ---- Room ------------------------------------------------------------------------- */

/* A batch has the lowest rank of the writes that have run in it. That includes those
 * whose requests have ended meanwhile. */
static enum dbr_room_rank rank_of(const struct dbr_apply_job *job,
                                  const struct dbr_room_need *need)
{
    enum dbr_room_rank rank = DBR_ROOM_VITAL;
    for (size_t i = 0; i < job->write.n_requests; i++) {
        const struct dbr_apply_request *request = &job->write.requests[i];
        if (request->is_put_off ||
            (request->refusal != NULL && need->bytes <= DBR_ROOM_VITAL_MAX)) {
            continue;
        }
        enum dbr_room_rank own =
            dbr_room_rank_of(&job->write.batch.entry.transactions[i], need);
        rank = own > rank ? own : rank;
    }
    return rank;
}

/* While room is coming back, a write waits as long as it has run, and runs again. So does
 * a write of the node itself: nobody could be told. */
static void lack_room(struct dbr_sql *sql, const struct dbr_room_refusal *refusal,
                      dbr_time now)
{
    struct dbr_sql_batch *batch = dbr_sql_running(sql);
    dbr_time again_at = dbr_time_add(now, SHORT_MS + now - batch->proposed_at);
    if (run_single(sql, now)) {
        return;
    }
    if (!dbr_list_is_empty(&batch->items)) {
        struct dbr_pending *p =
            DBR_LIST_ENTRY(batch->items.next, struct dbr_pending, batch);
        bool has_waited = refusal->outlook == DBR_ROOM_COMES_BACK &&
                          p->write.room_waits++ >= ROOM_WAITS;
        if (p->transaction.for_user &&
            (refusal->outlook == DBR_ROOM_LACKS || has_waited)) {
            dbr_sql_refuse_for_room(sql, p, refusal, now);
            again_at = now;
        } else if (++p->write.room_runs > ROOM_WAITS) {
            dbr_sql_warn_of_room(sql, p, "waits", refusal->why, now);
        }
    }
    give_back(sql, again_at);
    sql->writes->execution.retry_at = now;
}

/* False: the batch that has run does not go into the log. */
static bool finds_room(struct dbr_sql *sql, const struct dbr_apply_job *job, dbr_time now)
{
    struct dbr_room room;
    struct dbr_room_refusal refusal;
    const struct dbr_room_need need =
        job->write.is_staged ? dbr_lane_stage_need(job) : job->write.need;
    sql->writes->execution.need = need;
    dbr_room_look(&room, sql->config.consensus, &sql->writes->debts);
    /* Most batches fit with the lowest rank, and nobody need read their texts. */
    if (dbr_room_fits(&refusal, &room, DBR_ROOM_ORDINARY, need.bytes) ||
        dbr_room_fits(&refusal, &room, rank_of(job, &need), need.bytes)) {
        return true;
    }
    sql->writes->execution.is_cut = true; /* the next entry frees its pages */
    if (sql->route == DBR_SQL_ROUTE_SELF) {
        lack_room(sql, &refusal, now);
    } else {
        give_back(sql, now); /* the next leader may have room */
    }
    return false;
}

/* Its temporary files have taken all that they may. */
static void fill_own_disk(struct dbr_sql *sql, dbr_time now)
{
    struct dbr_room room;
    struct dbr_room_refusal refusal;
    dbr_room_look(&room, sql->config.consensus, &sql->writes->debts);
    dbr_room_explain_own(&refusal, &room);
    if (dbr_consensus_release_log(sql->config.consensus)) {
        refusal.outlook = DBR_ROOM_COMES_BACK;
    }
    lack_room(sql, &refusal, now);
}

/* ---- The job is back -------------------------------------------------------------- */

static void run_short(struct dbr_sql *sql, int err, dbr_time now)
{
    char why[DBR_SHORTAGE_REFUSAL];
    struct dbr_sql_batch *batch = dbr_sql_running(sql);
    struct dbr_list *item;
    struct dbr_list *tmp;
    if (run_single(sql, now)) {
        return;
    }
    DBR_LIST_FOREACH(item, tmp, &batch->items)
    {
        struct dbr_pending *p = DBR_LIST_ENTRY(item, struct dbr_pending, batch);
        if (p->attempts == 0 && p->transaction.for_user) {
            int status = dbr_exhaustion_refuse(why, err, "the leader");
            dbr_sql_fail_for(sql, p, now, status, dbr_exhaustion_reason(status), "%s",
                             why);
        }
    }
    give_back(sql, dbr_time_add(now, SHORT_MS));
}

void dbr_sql_executed(struct dbr_sql *sql, const struct dbr_apply_job *job, dbr_time now)
{
    DBR_FAILPOINT("sql.execute.executed");
    dbr_assert(job->type == DBR_APPLY_EXECUTE);
    struct dbr_sql_execution *execution = &sql->writes->execution;
    bool went_on = job->write.batch.index == 0; /* parts before these are in the log */
    execution->has_more = false;
    execution->n_requests = 0;
    if (dbr_sql_running(sql) == NULL) {
        return;
    }
    execution->is_cut = execution->is_cut || (job->status != 0 && went_on);
    if (job->write.has_left_out && (job->status == 0 || job->status == DEBROS_EAGAIN)) {
        dbr_turns_sort_out(sql, job, now);
        for (size_t i = 0; i < job->write.n_requests; i++) {
            dbr_sql_running(sql)->n_run -= job->write.requests[i].is_put_off;
        }
    }
    if (job->status == DEBROS_EAGAIN) {
        give_back(sql, now);
    } else if (job->status != 0 && job->write.damaged[0] != '\0') {
        dbr_damaged_batch(sql, job->write.damaged, now);
        give_back(sql, dbr_time_add(now, SHORT_MS));
    } else if (job->status == 0 && job->write.is_trial) {
        dbr_trials_done(sql, job, now);
        give_back(sql, now);
    } else if (job->status == 0 && dbr_cancel_forbids(sql, job)) {
        execution->is_cut = true; /* the next entry frees its pages */
        dbr_cancel_clear_batch(sql, now);
        give_back(sql, now);
    } else if (job->status == 0) {
        dbr_batch_size_ran(&execution->size,
                           (uint32_t)job->write.batch.entry.n_transactions,
                           dbr_time_us(sql->config.now_us, now));
        if (went_on || finds_room(sql, job, now)) {
            propose_all(sql, job, now);
        }
    } else if (job->status == DEBROS_ENOSPC && sql->route == DBR_SQL_ROUTE_SELF &&
               !dbr_list_is_empty(&dbr_sql_running(sql)->items)) {
        fill_own_disk(sql, now);
    } else if (dbr_is_exhaustion(job->status)) {
        run_short(sql, job->status, now);
    } else if (job->status == DEBROS_ESQL) {
        refuse_bad(sql, job->detail.text, now);
    } else {
        give_back(sql, dbr_time_add(now, sql->config.limits.retry_ms));
    }
}
