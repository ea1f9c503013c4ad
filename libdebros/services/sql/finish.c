/* The end of a request: its caller gets the reply, and whoever works on it is told. */
#include <stdarg.h>
#include <stdio.h>

#include "base/check.h"
#include "sql/activity/stats.h"
#include "sql/internal.h"
#include "sql/read/state.h"
#include "sql/replica.h"
#include "sql/route/hints.h"
#include "sql/route/own_writes.h"
#include "sql/route/routes.h"
#include "sql/route/state.h"
#include "sql/write/abandon.h"
#include "sql/write/state.h"

/* Whoever still works on a request that has ended, here or elsewhere, is told. A write
 * that is in the log cannot be called back. */
static void let_go(struct dbr_sql *sql, struct dbr_pending *p,
                   const struct dbr_sql_reply *reply, dbr_time now)
{
    if (p->state == DBR_PENDING_WATCHING) {
        dbr_pool_remove(&sql->reads->changes.waiting, p->account.watch, 1);
        p->account.watch = NULL;
    } else if (p->read.job != NULL) {
        atomic_store(&p->read.job->canceled, true);
        p->read.job = NULL;
    } else if (p->state == DBR_PENDING_FORWARDED) {
        dbr_sql_call_off(sql, p->route.upstream, p->id, now);
    } else if (!p->is_query && sql->writes != NULL &&
               (reply == NULL || reply->status != 0)) {
        dbr_abandon_one(sql, p);
    }
}

/* For a write in group 0. Its log remembers an unknown namespace. But another copy of the
 * write can have run before a drop, or find the namespace in another group. */
static void doubt_absence(const struct dbr_sql *sql, const struct dbr_pending *p,
                          struct dbr_sql_reply *reply)
{
    bool changes_rows = p->transaction.ns[0] != '_' && dbr_sql_tx_step(p) != DBR_TX_TRY;
    if (reply->reason == DEBROS_REASON_NO_SUCH_NAMESPACE &&
        (changes_rows || dbr_sql_has_groups(sql)) &&
        (p->transaction.is_repeated || p->attempts > 1)) {
        dbr_sql_reply_fail(reply, reply->status,
                           "%s; it was sent before, so the write may have happened",
                           reply->detail);
        reply->reason = DEBROS_REASON_OUTCOME_UNKNOWN;
    }
}

void dbr_sql_give_share(struct dbr_sql *sql, struct dbr_pending *p)
{
    dbr_pool_remove(&sql->router->requests, p->account.share, 1);
    dbr_pool_remove(&sql->router->request_bytes, p->account.bytes, p->account.n_bytes);
    p->account.share = p->account.bytes = NULL;
    if (p->account.load != NULL) {
        dbr_assert(p->account.load->n_all > 0);
        dbr_assert(!p->account.is_call ||
                   (p->account.load->n_calls > 0 && sql->router->n_calls > 0));
        p->account.load->n_all--;
        p->account.load->n_calls -= p->account.is_call;
        sql->router->n_calls -= p->account.is_call;
        p->account.load = NULL;
    }
}

void dbr_sql_doubt_damage(const struct dbr_pending *p, struct dbr_sql_reply *reply)
{
    if (reply->reason == DEBROS_REASON_DAMAGED && !p->is_query &&
        dbr_sql_tx_step(p) != DBR_TX_TRY) {
        dbr_sql_reply_fail(reply, DEBROS_ETIMEDOUT,
                           "an earlier copy of the write may have happened; %s",
                           reply->detail);
        reply->reason = DEBROS_REASON_OUTCOME_UNKNOWN;
    }
}

static void answer_peer(struct dbr_sql *sql, const struct dbr_pending *p,
                        struct dbr_sql_reply *reply, dbr_time now)
{
    /* A client before 0.8 would keep these reasons for a write that it has sent
         * twice. */
    if (!p->origin.takes_notices &&
        (reply->reason == DEBROS_REASON_LOCKED || reply->reason == DEBROS_REASON_MOVING ||
         (reply->reason == DEBROS_REASON_QUOTA && !p->is_query))) {
        reply->reason = 0;
    }
    if (!p->origin.takes_notices) {
        dbr_sql_doubt_damage(p, reply);
    }
    if (dbr_sql_has_groups(sql)) {
        dbr_route_hints_add(sql, p, reply);
    }
    dbr_sql_answer(sql, p->origin.stream, p->origin.remote_id, reply, now);
}

static void end_own_write(struct dbr_sql *sql, const struct dbr_pending *p,
                          const struct dbr_sql_reply *reply, dbr_time now)
{
    if (!p->write.refills) {
        dbr_sql_expiry_done(sql, reply, now);
    } else if (reply != NULL && reply->status == 0) {
        sql->replica->damaged.look_at = now;
    }
}

/* A reply that a peer has sent keeps the log that this peer has named. */
static void name_log(const struct dbr_sql *sql, struct dbr_sql_reply *reply)
{
    if (reply != NULL && reply->status == 0 && reply->by.len == 0) {
        reply->log = 1 + sql->config.group;
    }
}

void dbr_sql_finish(struct dbr_sql *sql, struct dbr_pending *p,
                    struct dbr_sql_reply *reply, dbr_time now)
{
    name_log(sql, reply);
    dbr_sql_stats_end(sql, p, reply, now);
    dbr_slow_end(sql, p, reply, now);
    let_go(sql, p, reply, now);
    if (sql->router->routes.groups != NULL) {
        dbr_routes_end(sql, p, reply, now);
    }
    dbr_lease_request_ends(sql, p, reply, now);
    if (p->reply != reply) {
        dbr_sql_reply_destroy(p->reply);
    }
    dbr_pending_set_state(p, DBR_PENDING_ENDED);
    HASH_DELETE(hh, sql->table, p);
    dbr_sql_give_share(sql, p);
    dbr_list_remove(&p->batch);
    dbr_list_remove(&p->link);
    dbr_list_remove(&p->write.own);
    if (p->write.is_expiry) {
        end_own_write(sql, p, reply, now);
        dbr_sql_reply_destroy(reply);
        dbr_pending_destroy(p);
        return;
    }
    if (p->read.is_lookup) {
        dbr_siblings_answered(sql->router, p->id, reply);
        dbr_sql_reply_destroy(reply);
        dbr_pending_destroy(p);
        return;
    }
    if (reply != NULL && !p->is_query && sql->config.group == 0) {
        doubt_absence(sql, p, reply);
        if (dbr_sql_has_groups(sql)) {
            reply->has_groups = p->transaction.ns[0] == '_';
        }
    }
    if (p->origin.is_local) {
        if (reply != NULL && dbr_sql_is_client(sql) &&
            (reply->status == 0 || reply->counters.flags != 0)) { /* also OR FAIL */
            dbr_own_writes_note(&sql->router->own_writes, p, reply->index);
        }
        if (reply != NULL && reply->reason == DBR_SQL_REASON_CANCELED) {
            bool is_unknown = reply->status == DEBROS_ETIMEDOUT;
            reply->reason = is_unknown ? DEBROS_REASON_OUTCOME_UNKNOWN : 0;
            reply->status = DEBROS_ECANCELED;
            /* Not by its caller. This member may have learned it before the request. */
            reply->by = reply->by.len > 0 ? reply->by : sql->config.self;
        }
        p->reply = reply;
        dbr_list_push_back(&sql->done, &p->link);
        return;
    }
    if (reply != NULL) {
        answer_peer(sql, p, reply, now);
        dbr_sql_reply_destroy(reply);
    }
    dbr_pending_destroy(p);
}

void dbr_sql_skip_expiry(struct dbr_sql *sql, struct dbr_pending *p, dbr_time now)
{
    dbr_sql_finish(sql, p, NULL, now);
    sql->writes->clock.retry_at = dbr_time_add(now, sql->config.limits.retry_ms);
}

static void fail(struct dbr_sql *sql, struct dbr_pending *p, dbr_time now, int err,
                 int reason, const char *format, va_list args)
{
    char text[DBR_ROOM_WHY_SIZE];
    vsnprintf(text, sizeof(text), format, args);
    struct dbr_sql_reply *reply = dbr_sql_reply_create();
    if (reply != NULL) {
        dbr_sql_reply_fail(reply, err, "%s", text);
        reply->reason = reason;
    }
    dbr_sql_finish(sql, p, reply, now);
}

void dbr_sql_fail(struct dbr_sql *sql, struct dbr_pending *p, dbr_time now, int err,
                  const char *format, ...)
{
    va_list args;
    va_start(args, format);
    fail(sql, p, now, err, 0, format, args);
    va_end(args);
}

void dbr_sql_fail_for(struct dbr_sql *sql, struct dbr_pending *p, dbr_time now, int err,
                      int reason, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    fail(sql, p, now, err, reason, format, args);
    va_end(args);
}

void dbr_sql_refuse_copy(struct dbr_sql *sql, struct dbr_pending *p, dbr_time now,
                         int err, int reason, const char *why)
{
    if (!p->is_query && (p->sent || p->transaction.is_repeated)) {
        dbr_sql_fail_for(sql, p, now, DEBROS_ETIMEDOUT, DEBROS_REASON_OUTCOME_UNKNOWN,
                         "%s; it was sent before, and may have happened", why);
    } else {
        dbr_sql_fail_for(sql, p, now, err, reason, "%s", why);
    }
}
