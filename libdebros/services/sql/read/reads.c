/* Reads at the member that answers them. Those of one turn share one read index. */
#include "base/check.h"
#include "base/deadline.h"
#include "base/failpoint.h"
#include "command/streams.h"
#include "sql/batch.h"
#include "sql/damaged.h"
#include "sql/internal.h"
#include "sql/lease/first_read.h"
#include "sql/partition_check.h"
#include "sql/read/state.h"
#include "sql/replica.h"
#include "sql/route/moving.h"
#include "sql/route/own_writes.h"

#define SWEEP_MS (DBR_ROWS_KEEP_MS / 2)

/* The databases see only commands. But the index of an earlier read can be that of any
 * entry, if its replica has started from a snapshot. */
static bool has_applied(const struct dbr_sql *sql, uint64_t index)
{
    uint64_t applied = sql->replica->applied;
    return index <= applied ||
           (index <= sql->reads->given_index && sql->reads->last_command <= applied);
}

static bool waits_for(const struct dbr_sql *sql, const struct dbr_pending *p,
                      uint64_t index)
{
    return !has_applied(sql, index) && (p->read.min_index <= sql->replica->applied ||
                                        !sql->config.access->has_partitions ||
                                        !dbr_partition_check_is_astray(sql, p));
}

static bool is_fresh_for(const struct dbr_sql *sql, const struct dbr_pending *p,
                         dbr_time now)
{
    dbr_time at = sql->reads->fresh_at;
    return p->read.freshness_ms == 0 ||
           (at != 0 && now <= dbr_time_add(at, p->read.freshness_ms));
}

static void refuse_stale(struct dbr_sql *sql, struct dbr_pending *p, dbr_time now)
{
    dbr_time age = now - sql->reads->fresh_at;
    if (sql->reads->fresh_at == 0) {
        dbr_sql_fail_for(sql, p, now, DEBROS_ESTATE, DEBROS_REASON_STALE_READ,
                         "stale read: this node has not heard from a leader yet");
    } else {
        dbr_sql_fail_for(sql, p, now, DEBROS_ESTATE, DEBROS_REASON_STALE_READ,
                         "stale read: this node's state is %llu ms old, more than the %u "
                         "ms that are allowed",
                         (unsigned long long)age, p->read.freshness_ms);
    }
}

void dbr_sql_catch_up(struct dbr_sql *sql, dbr_time now)
{
    struct dbr_list *item;
    struct dbr_list *tmp;
    DBR_LIST_FOREACH(item, tmp, &sql->busy)
    {
        struct dbr_pending *p = DBR_LIST_ENTRY(item, struct dbr_pending, link);
        if (p->state != DBR_PENDING_CATCHING || waits_for(sql, p, p->read.index)) {
            continue;
        }
        if (p->read.was_stale && !is_fresh_for(sql, p, now)) {
            refuse_stale(sql, p, now);
        } else {
            dbr_sql_start_query(sql, p, now);
        }
    }
}

void dbr_sql_set_given(struct dbr_sql *sql, uint64_t last_command, uint64_t index,
                       dbr_time now)
{
    bool had_it = has_applied(sql, index);
    sql->reads->last_command = last_command;
    sql->reads->given_index = index;
    if (!had_it && has_applied(sql, index)) {
        dbr_sql_catch_up(sql, now);
    }
}

static void settle_fresh(struct dbr_sql *sql)
{
    if (sql->reads->next_fresh_at > sql->reads->fresh_at &&
        sql->replica->applied >= sql->reads->next_fresh_index) {
        sql->reads->fresh_at = sql->reads->next_fresh_at;
    }
}

void dbr_sql_set_fresh(struct dbr_sql *sql, dbr_time at, uint64_t index)
{
    /* Wait for one index at a time. Otherwise a busy log never counts as fresh. */
    if (at > sql->reads->next_fresh_at &&
        sql->replica->applied >= sql->reads->next_fresh_index) {
        sql->reads->next_fresh_at = at;
        sql->reads->next_fresh_index = index;
        settle_fresh(sql);
    }
}

dbr_time dbr_sql_fresh_at(const struct dbr_sql *sql)
{
    return sql->reads->fresh_at;
}

void dbr_sql_set_applied(struct dbr_sql *sql, uint64_t applied)
{
    if (applied > sql->replica->applied) {
        sql->replica->applied = applied;
        settle_fresh(sql);
    }
}

static uint64_t at_least(uint64_t index, uint64_t min_index)
{
    return index > min_index ? index : min_index;
}

/* The leader's committed state, without a question to anybody. */
static void read_weak(struct dbr_sql *sql, struct dbr_pending *p)
{
    struct dbr_consensus_status status;
    dbr_consensus_status(sql->config.consensus, &status);
    p->read.index = at_least(status.last_command, p->read.min_index);
    p->sent = true;
    dbr_sql_set_busy(sql, p, DBR_PENDING_CATCHING);
}

/* A follower usually has the entry, and only does not know yet that it is committed. So
 * it asks with a read that does nothing: the end of a transaction that never was. */
static void ask_for_commit(struct dbr_sql *sql, const struct dbr_pending *p, dbr_time now)
{
    struct dbr_buf head = {0};
    dbr_tx_head_encode(&head, &(struct dbr_tx_head){.step = DBR_TX_END, .seed = 2});
    debros_value param = dbr_sql_blob(head.data, head.len);
    struct dbr_sql_read read = {.ns = p->transaction.ns,
                                .statement = {DBR_COMMAND(DBR_CMD_TX), &param, 1},
                                .level = DEBROS_WEAK,
                                .own_index = p->read.own_index};
    dbr_time deadline = dbr_time_add(now, DBR_OWN_WRITE_WAIT_MS);
    struct dbr_pending *ask =
        head.failed ? NULL : dbr_sql_admit_read(sql, &read, deadline);
    if (ask != NULL) {
        ask->origin.is_local = true;
        sql->reads->own_asked = p->read.own_index;
    }
    dbr_buf_finish(&head);
}

/* See own_writes.h. The query keeps at least half of its time. */
static void wait_for_own_write(struct dbr_sql *sql, struct dbr_pending *p, dbr_time now)
{
    if (sql->route == DBR_SQL_ROUTE_PEER && p->read.own_index != sql->reads->own_asked) {
        ask_for_commit(sql, p, now);
    }
    p->read.index = p->read.own_index;
    p->read.own_index = 0; /* once */
    p->read.own_until =
        dbr_time_add(now, dbr_time_min(dbr_deadline_left(p->deadline, now) / 2,
                                       DBR_OWN_WRITE_WAIT_MS));
    sql->reads->own_until = dbr_time_min(sql->reads->own_until, p->read.own_until);
}

void dbr_sql_expire_reads(struct dbr_sql *sql, dbr_time now)
{
    sql->reads->own_until = DBR_TIME_NEVER;
    for (struct dbr_list *i = sql->busy.next; i != &sql->busy; i = i->next) {
        struct dbr_pending *p = DBR_LIST_ENTRY(i, struct dbr_pending, link);
        if (p->read.own_until > now) {
            sql->reads->own_until =
                dbr_time_min(sql->reads->own_until, p->read.own_until);
        } else if (p->read.own_until != 0 && p->read.level == DEBROS_NONE) {
            p->read.own_until = 0;
            p->read.index = p->read.min_index;
        }
    }
    dbr_sql_catch_up(sql, now);
}

void dbr_sql_read_here(struct dbr_sql *sql, struct dbr_pending *p, dbr_time now)
{
    dbr_assert(sql->has_replica || (p->origin.is_local && p->internal));
    bool is_fresh = is_fresh_for(sql, p, now);
    p->read.was_stale = !is_fresh && sql->route != DBR_SQL_ROUTE_SELF;
    if (is_fresh && p->read.own_index > p->read.min_index &&
        waits_for(sql, p, p->read.own_index)) {
        wait_for_own_write(sql, p, now);
        dbr_sql_set_busy(sql, p, DBR_PENDING_CATCHING);
    } else if (waits_for(sql, p, p->read.min_index)) {
        p->read.index = p->read.min_index;
        dbr_sql_set_busy(sql, p, DBR_PENDING_CATCHING);
    } else if (is_fresh) {
        dbr_sql_start_query(sql, p, now);
    } else if (sql->route == DBR_SQL_ROUTE_SELF &&
               dbr_consensus_is_unsure(sql->config.consensus, now)) {
        dbr_sql_fail_for(sql, p, now, DEBROS_ESTATE, DEBROS_REASON_STALE_READ,
                         "stale read: this leader hears no majority of the voters");
    } else if (sql->route == DBR_SQL_ROUTE_SELF) {
        read_weak(sql, p); /* the leader's databases may lag behind its log */
        dbr_sql_catch_up(sql, now);
    } else {
        refuse_stale(sql, p, now);
    }
}

/* One read index for all that wait, through the log or not. */
static void start_batch(struct dbr_sql *sql, bool strong, dbr_time now)
{
    struct dbr_sql_batch *batch = NULL;
    struct dbr_list *item;
    struct dbr_list *tmp;
    DBR_LIST_FOREACH(item, tmp, &sql->waiting)
    {
        struct dbr_pending *p = DBR_LIST_ENTRY(item, struct dbr_pending, link);
        if (!p->is_query || p->retry_at > now ||
            (p->read.level == DEBROS_STRONG) != strong) {
            continue;
        }
        if (batch == NULL &&
            (batch = dbr_sql_batch_create(&sql->reads->batches, now)) == NULL) {
            return;
        }
        p->sent = true;
        dbr_sql_set_busy(sql, p, DBR_PENDING_READING);
        dbr_list_push_back(&batch->items, &p->batch);
    }
    if (batch == NULL) {
        return;
    }
    dbr_assert(sql->route == DBR_SQL_ROUTE_SELF);
    batch->index = ++sql->reads->last_token;
    int err = strong ? dbr_consensus_read_strong(sql->config.consensus, batch->index, now)
                     : dbr_consensus_read(sql->config.consensus, batch->index, now);
    if (err != 0) {
        dbr_sql_batch_retry(sql, batch, now + sql->config.limits.retry_ms);
    }
}

void dbr_sql_start_reads(struct dbr_sql *sql, dbr_time now)
{
    struct dbr_list *item;
    struct dbr_list *tmp;
    bool weak = false;
    DBR_LIST_FOREACH(item, tmp, &sql->waiting)
    {
        struct dbr_pending *p = DBR_LIST_ENTRY(item, struct dbr_pending, link);
        if (p->is_query && p->retry_at <= now && p->read.level == DEBROS_WEAK &&
            !dbr_consensus_is_unsure(sql->config.consensus, now)) {
            if (p->read.own_index != 0 &&
                p->transaction.caller.kind == DBR_CALLER_MEMBER) {
                dbr_consensus_tell_commit(sql->config.consensus, now);
            }
            read_weak(sql, p);
            weak = true;
        } else if (p->retry_at <= now && dbr_first_read_is_proven(&sql->leases, p)) {
            read_weak(sql, p);
            p->read.index = at_least(p->read.index, p->read.after);
            weak = true;
        }
    }
    if (weak) {
        dbr_sql_catch_up(sql, now);
    }
    start_batch(sql, false, now);
    if (!dbr_sql_is_executing(sql)) { /* else it would take the place of its entry */
        start_batch(sql, true, now);
    }
}

void dbr_sql_read_ready(struct dbr_sql *sql, uint64_t token, int status, uint64_t index,
                        dbr_time now)
{
    struct dbr_list *item;
    dbr_first_read_ready(&sql->leases, token, status, index);
    for (item = sql->reads->batches.next; item != &sql->reads->batches;
         item = item->next) {
        struct dbr_sql_batch *batch = DBR_LIST_ENTRY(item, struct dbr_sql_batch, link);
        if (batch->index != token) {
            continue;
        }
        struct dbr_list *q;
        while (status == 0 && (q = dbr_list_pop_front(&batch->items)) != NULL) {
            struct dbr_pending *p = DBR_LIST_ENTRY(q, struct dbr_pending, batch);
            p->read.index = at_least(at_least(index, p->read.min_index), p->read.after);
            dbr_pending_set_state(p, DBR_PENDING_CATCHING);
        }
        dbr_sql_batch_retry(sql, batch, now + sql->config.limits.retry_ms);
        break;
    }
    dbr_sql_catch_up(sql, now);
}

void dbr_sql_reads_leave(struct dbr_sql *sql, dbr_time now)
{
    struct dbr_list *item;
    struct dbr_list *tmp;
    DBR_LIST_FOREACH(item, tmp, &sql->reads->batches)
    {
        dbr_sql_batch_retry(sql, DBR_LIST_ENTRY(item, struct dbr_sql_batch, link), now);
    }
    /* That entry may be lost, and the log of an idle group never reaches its index. */
    for (struct dbr_pending *p = sql->table; p != NULL; p = p->hh.next) {
        if (p->is_query && p->read.after > sql->replica->applied) {
            p->read.after = 0;
            if (p->state == DBR_PENDING_CATCHING) {
                dbr_sql_wait(sql, p, now);
            }
        }
    }
}

/* The index may be of the group to which the namespace has moved. Only a leader knows. */
static bool may_have_moved(const struct dbr_sql *sql, const struct dbr_pending *p)
{
    bool may_be_old = p->read.level == DEBROS_NONE || p->read.level == DEBROS_WEAK;
    uint64_t since = may_be_old && p->read.min_index != 0
                         ? dbr_moving_since(sql, p->transaction.ns)
                         : 0;
    return since != 0 && p->read.min_index > since;
}

void dbr_sql_start_query(struct dbr_sql *sql, struct dbr_pending *p, dbr_time now)
{
    /* A leader that had applied nothing yet has taken it for a read. */
    if (dbr_sql_is_watch(p)) {
        dbr_sql_wait(sql, p, now + (sql->config.limits.retry_ms / 10));
        return;
    }
    if (!dbr_sql_authorize(sql, p, now)) {
        return;
    }
    if (may_have_moved(sql, p)) {
        p->read.level = DEBROS_LINEARIZABLE;
        dbr_sql_wait(sql, p, now);
        return;
    }
    /* An older leader can have loaded the tables of a stream, and captures nothing. */
    if (!dbr_level_has_streams(sql->replica->feature_level) &&
        dbr_command_is(p->transaction.statements, DBR_CMD_STREAM_READ)) {
        dbr_sql_fail_for(sql, p, now, DEBROS_ESTATE, DEBROS_REASON_OLD_VERSION,
                         DBR_STREAM_TOO_EARLY);
        return;
    }
    struct dbr_query_job *job =
        dbr_query_job_create(p->id, p->transaction.ns, &p->transaction.statements[0]);
    if (job == NULL) {
        dbr_sql_fail(sql, p, now, DEBROS_ENOMEM, "out of memory");
        return;
    }
    job->internal = p->internal;
    dbr_owners_prepare(sql, p, job);
    job->wall_ms = *sql->config.wall_ms;
    job->caller = p->transaction.caller.peer;
    job->may_sign = dbr_command_is(&job->statement, DBR_CMD_UPLOAD_BEGIN) &&
                    (dbr_access_rights(sql->config.access, &job->caller,
                                       dbr_bytes_str(DBR_ALL_NAMESPACES)) &
                     DBR_RIGHT_ADMIN) != 0;
    job->timeout_ms = dbr_deadline_left(p->deadline, now);
    job->limits = dbr_statement_limits_of(
        dbr_access_namespace(sql->config.access, dbr_bytes_str(job->ns)), &p->transaction,
        true);
    p->sent = true;
    p->read.job = job;
    p->read.had_min_index = has_applied(sql, p->read.min_index);
    dbr_sql_set_busy(sql, p, DBR_PENDING_QUERYING);
    dbr_sql_reads_push(sql->reads, job);
}

/* A member that starts reads before it has the table, which may name another group. And
 * the databases can know before the table that a namespace has moved. */
static bool is_hasty(const struct dbr_sql *sql, const struct dbr_query_job *job)
{
    if (job->reply != NULL && job->reply->status == DEBROS_EAGAIN) {
        return dbr_command_is(&job->statement, DBR_CMD_ARCHIVE);
    }
    if (job->reply == NULL || job->reply->reason != DEBROS_REASON_NO_SUCH_NAMESPACE) {
        return false;
    }
    const struct dbr_access_namespace *ns =
        dbr_access_namespace(sql->config.access, dbr_bytes_str(job->ns));
    return !sql->config.access->is_current ||
           (ns != NULL && ns->created != 0 && (ns->group != 0 || sql->has_replica));
}

/* During a repair of _system, the table comes from the leader. A role in it can be for a
 * later namespace than the one with this name here. Returns the entry that creates it,
 * or 0. A streamed result was checked at its first part, and keeps that state. */
static uint64_t missed_creation(const struct dbr_sql *sql, const struct dbr_pending *p,
                                const struct dbr_query_job *job)
{
    const struct dbr_access *access = sql->config.access;
    uint64_t seen = job->reply != NULL ? job->reply->index : 0;
    if (sql->config.group != 0 || p->internal || seen == 0 || seen >= access->index ||
        dbr_command_is(&job->statement, DBR_CMD_ROWS_NEXT)) {
        return 0;
    }
    const struct dbr_access_namespace *ns =
        dbr_access_namespace(access, dbr_bytes_str(job->ns));
    return ns != NULL && ns->created > at_least(seen, p->read.index) ? ns->created : 0;
}

void dbr_sql_query_done(struct dbr_sql *sql, struct dbr_query_job *job, dbr_time now)
{
    DBR_FAILPOINT("sql.leader.query_done");
    struct dbr_pending *p;
    HASH_FIND(hh, sql->table, &job->token, sizeof(job->token), p);
    dbr_sql_note_parts(sql, job, now);
    dbr_owners_job_done(sql, job, now);
    /* A read that a move has stopped can run again, with the same id and another job. */
    bool is_wanted = p != NULL && p->read.job == job;
    if (is_wanted && is_hasty(sql, job)) {
        p->read.job = NULL;
        p->route.is_parked = true;
        dbr_sql_wait(sql, p, now + sql->config.limits.retry_ms / 10);
    } else if (is_wanted && job->is_blocked) {
        p->read.job = NULL;
        dbr_sql_wait(sql, p, now + (sql->config.limits.retry_ms / 10));
    } else if (is_wanted && job->is_damaged) {
        p->read.job = NULL;
        dbr_damaged_query(sql, p, job, now);
    } else if (is_wanted && job->reply != NULL &&
               job->reply->reason == DBR_SQL_REASON_STALE_INDEX) {
        p->read.job = NULL;
        dbr_damaged_meet_stale(sql, p, now);
    } else if (is_wanted && missed_creation(sql, p, job) != 0) {
        p->read.job = NULL;
        p->read.index = missed_creation(sql, p, job);
        dbr_sql_set_busy(sql, p, DBR_PENDING_CATCHING);
        dbr_sql_catch_up(sql, now);
    } else if (is_wanted) {
        struct dbr_sql_reply *reply = job->reply;
        job->reply = NULL;
        p->read.job = NULL;
        /* The index of a namespace that moves stands still, and this one is applied. */
        if (reply != NULL && reply->status == 0 && p->read.had_min_index) {
            reply->index = at_least(reply->index, p->read.min_index);
        }
        dbr_sql_finish(sql, p, reply, now);
    }
    dbr_sessions_drop_answer(sql, job);
    dbr_query_job_destroy(job);
}

/* ---- Results that are read in parts here ------------------------------------------- */

/* The databases end what nobody wants whenever they are asked something of the kind, or
 * write much. This is for the time in which nothing else happens. */
void dbr_sql_note_parts(struct dbr_sql *sql, const struct dbr_query_job *job,
                        dbr_time now)
{
    const struct dbr_sql_reply *reply = job->reply;
    bool has_more = dbr_command_is_rows(dbr_command_type(job->statement.sql)) &&
                    reply != NULL && reply->status == 0 && reply->n_results > 0 &&
                    reply->results[0].n_rows > 0 &&
                    reply->results[0].cells[0].as.integer != 0;
    if (has_more || dbr_tx_step_of(&job->statement) == DBR_TX_READ ||
        dbr_command_is(&job->statement, DBR_CMD_BACKUP_BEGIN) ||
        dbr_command_is(&job->statement, DBR_CMD_UPLOAD_BEGIN)) {
        sql->reads->sweep_at =
            dbr_time_min(sql->reads->sweep_at, dbr_time_add(now, SWEEP_MS));
    }
}

void dbr_sql_sweep(struct dbr_sql *sql, dbr_time now)
{
    static const debros_statement statement = {.sql = DBR_COMMAND(DBR_CMD_ROWS_SWEEP)};
    if (now < sql->reads->sweep_at) {
        return;
    }
    sql->reads->sweep_at = DBR_TIME_NEVER;
    struct dbr_query_job *job =
        dbr_query_job_create(0, DBR_SQL_SYSTEM_NAMESPACE, &statement); /* nobody's */
    if (job == NULL) {
        sql->reads->sweep_at = dbr_time_add(now, SWEEP_MS);
        return;
    }
    job->internal = true;
    dbr_sql_reads_push(sql->reads, job);
}
