#include "sql/damaged.h"

#include <stdio.h>

#include "access/partitions.h"
#include "sql/batch.h"
#include "sql/internal.h"
#include "sql/lease/notices.h"
#include "sql/replica.h"
#include "sql/write/refill.h"
#include "sql/write/state.h"

#define PENDING_OF(item) DBR_LIST_ENTRY(item, struct dbr_pending, batch)

static bool concerns(const char *ns, const struct dbr_pending *p)
{
    return strcmp(ns, p->transaction.ns) == 0 ||
           strcmp(ns, DBR_SQL_SYSTEM_NAMESPACE) == 0;
}

/* ---- Failing ----------------------------------------------------------------------- */

/* Words about another namespace would mislead, and a tenant must not see them. */
static void explain(struct dbr_sql_reply *reply, const struct dbr_damaged *damaged,
                    const struct dbr_pending *p)
{
    bool is_known = concerns(damaged->known.ns, p);
    if (is_known && damaged->hopeless[0] != '\0') {
        (void)dbr_sql_reply_fail(reply, DEBROS_EIO, "%s", damaged->hopeless);
    } else if (damaged->hopeless[0] != '\0') {
        debros_bytes parent = dbr_partition_parent(dbr_bytes_str(p->transaction.ns));
        (void)dbr_sql_reply_fail(reply, DEBROS_EIO,
                                 "no replica can repair db/%s.db: `debros cluster verify "
                                 "%.*s` names the members",
                                 p->transaction.ns, (int)parent.len,
                                 (const char *)parent.data);
    } else {
        (void)dbr_sql_reply_fail(reply, DEBROS_EIO,
                                 "the namespace %s is damaged, and no replica has "
                                 "repaired it in time%s%s; see `debros health`",
                                 p->transaction.ns, is_known ? ": " : "",
                                 is_known ? damaged->known.what : "");
    }
    reply->reason = DEBROS_REASON_DAMAGED;
}

static void fail(struct dbr_sql *sql, struct dbr_pending *p, dbr_time now)
{
    struct dbr_sql_reply *reply = dbr_sql_reply_create();
    if (reply != NULL) {
        explain(reply, &sql->replica->damaged, p);
        if (p->sent || p->transaction.is_repeated || p->write.is_successor) {
            dbr_sql_doubt_damage(p, reply);
        }
    }
    dbr_sql_finish(sql, p, reply, now);
}

/* False: it may have happened, which the caller must learn. */
static bool time_out_stale(struct dbr_sql *sql, struct dbr_pending *p, dbr_time now)
{
    if (p->sent && !p->is_query) {
        return false;
    }
    if (sql->writes->builds.has_old_replica) {
        dbr_sql_fail_for(sql, p, now, DEBROS_EBUSY, DEBROS_REASON_LOCKED,
                         DBR_SQL_OLD_REPLICA);
        return true;
    }
    dbr_sql_fail_for(sql, p, now, DEBROS_EBUSY, DEBROS_REASON_LOCKED,
                     "database is locked: another SQLite has filled indexes of the "
                     "namespace %s, and no leader has filled them again in time: try "
                     "again, or see `debros health`",
                     p->transaction.ns);
    return true;
}

bool dbr_damaged_time_out(struct dbr_sql *sql, struct dbr_pending *p, dbr_time now)
{
    const struct dbr_damage *known = &sql->replica->damaged.known;
    bool waits = p->fault == DBR_DAMAGED_WAITS || p->fault == DBR_DAMAGED_BEHIND;
    if (p->fault == DBR_DAMAGED_STALE) {
        return time_out_stale(sql, p, now);
    }
    if (known->n_differing > 0 && (waits || concerns(known->ns, p)) &&
        sql->route == DBR_SQL_ROUTE_NONE && p->is_query && p->read.level == DEBROS_NONE &&
        !dbr_sql_is_watch(p)) {
        dbr_sql_fail_for(sql, p, now, DEBROS_ESTATE, DEBROS_REASON_STALE_READ,
                         "this node's copy of the namespace %s waits for a repair, and "
                         "it reaches no leader: ask another member",
                         p->transaction.ns);
        return true;
    }
    if (waits) {
        fail(sql, p, now);
    }
    return waits;
}

/* ---- Waiting ----------------------------------------------------------------------- */

static void hold(struct dbr_sql *sql, struct dbr_pending *p, enum dbr_pending_fault fault,
                 dbr_time now)
{
    if (dbr_list_is_empty(&sql->replica->damaged.held)) {
        sql->replica->damaged.look_at = dbr_time_add(now, DBR_LEASE_NOTICE_MS);
    }
    p->fault = fault;
    dbr_list_remove(&p->batch);
    dbr_list_push_back(&sql->replica->damaged.held, &p->batch);
    dbr_sql_set_busy(sql, p, DBR_PENDING_HELD);
}

/* An erasure needs no repair. Once the damage is known, it reads no old page. */
static bool needs_repair(const struct dbr_damaged *damaged, const struct dbr_pending *p)
{
    return p->is_query || p->transaction.n_statements != 1 ||
           !dbr_command_is(p->transaction.statements, DBR_CMD_ERASE) ||
           strcmp(damaged->known.ns, DBR_SQL_SYSTEM_NAMESPACE) == 0;
}

static void await_repair(struct dbr_sql *sql, struct dbr_pending *p, dbr_time now)
{
    const struct dbr_damaged *damaged = &sql->replica->damaged;
    if (p->n_repairs != damaged->known.n_repaired) { /* one has overtaken its job */
        p->n_repairs = damaged->known.n_repaired;
    } else if (p->write.is_expiry) {
        dbr_sql_finish(sql, p, NULL, now);
    } else if (damaged->hopeless[0] != '\0' && concerns(damaged->known.ns, p) &&
               needs_repair(damaged, p)) {
        fail(sql, p, now);
    } else {
        hold(sql, p, DBR_DAMAGED_WAITS, now);
    }
}

void dbr_damaged_meet(struct dbr_sql *sql, struct dbr_pending *p, dbr_time now)
{
    if (sql->route != DBR_SQL_ROUTE_PEER) {
        await_repair(sql, p, now);
    } else if (p->is_query) {
        p->fault = DBR_DAMAGED_PASSED;
    }
}

void dbr_damaged_meet_stale(struct dbr_sql *sql, struct dbr_pending *p, dbr_time now)
{
    if (sql->route == DBR_SQL_ROUTE_PEER) {
        dbr_sql_wait(sql, p, now);
        dbr_damaged_meet(sql, p, now);
    } else {
        hold(sql, p, DBR_DAMAGED_STALE, now);
        dbr_refill_ask(sql, p->transaction.ns, now);
    }
}

bool dbr_sql_awaits_old_replica(const struct dbr_sql *sql)
{
    const struct dbr_list *held = &sql->replica->damaged.held;
    for (struct dbr_list *item = held->next; item != held; item = item->next) {
        if (PENDING_OF(item)->fault == DBR_DAMAGED_STALE) {
            return sql->writes->builds.has_old_replica;
        }
    }
    return false;
}

void dbr_damaged_query(struct dbr_sql *sql, struct dbr_pending *p,
                       const struct dbr_query_job *job, dbr_time now)
{
    enum dbr_command_type type = dbr_command_type(job->statement.sql);
    dbr_sql_wait(sql, p, now);
    if (p->internal && p->read.min_index < sql->replica->applied) {
        /* the node looks for what it has just applied */
        p->read.min_index = sql->replica->applied;
    }
    if (dbr_command_is_rows(type) && type != DBR_CMD_ROWS_BEGIN) {
        dbr_sql_fail(sql, p, now, DEBROS_EBUSY,
                     "stopped: the member that had the rest of the result has a damaged "
                     "copy of the namespace %s: ask again",
                     job->ns);
    } else if (type == DBR_CMD_BACKUP_COPY && job->reply != NULL &&
               job->reply->reason == DEBROS_REASON_DAMAGED) {
        await_repair(sql, p, now); /* no other member has begun this copy */
    } else {
        dbr_damaged_meet(sql, p, now);
    }
}

void dbr_damaged_batch(struct dbr_sql *sql, const char *ns, dbr_time now)
{
    struct dbr_list *items = &dbr_sql_running(sql)->items;
    bool has_suspect = false;
    if (dbr_list_is_empty(items)) {
        return;
    }
    struct dbr_pending *first = PENDING_OF(items->next);
    for (struct dbr_list *item = items->next; item != items; item = item->next) {
        struct dbr_pending *p = PENDING_OF(item);
        p->sent = p->attempts > 0;
        p->fault = concerns(ns, p) ? DBR_DAMAGED_SUSPECT : DBR_DAMAGED_NONE;
        has_suspect = has_suspect || concerns(ns, p);
    }
    if (!has_suspect) { /* the same batch must not run again */
        first->fault = DBR_DAMAGED_SUSPECT;
    }
    dbr_sql_wait_first(sql, items, now);
    if (!sql->writes->execution.is_shared) {
        dbr_damaged_meet(sql, first, now);
    }
}

/* The writes of one caller to one namespace keep their order. */
static bool must_follow(const struct dbr_pending *p, const struct dbr_pending *held)
{
    const struct dbr_sql_transaction *a = &p->transaction;
    const struct dbr_sql_transaction *b = &held->transaction;
    return !held->is_query &&
           memcmp(a->key.client, b->key.client, sizeof(a->key.client)) == 0 &&
           strcmp(a->ns, b->ns) == 0 &&
           dbr_peer_id_equal(&a->caller.peer, &b->caller.peer);
}

bool dbr_damaged_admits(struct dbr_sql *sql, struct dbr_pending *p, dbr_time now)
{
    const struct dbr_list *held = &sql->replica->damaged.held;
    if (sql->replica->damaged.lacks_system) {
        await_repair(sql, p, now);
        return false;
    }
    if (dbr_list_is_empty(held) || p->internal || p->write.refills ||
        dbr_sql_members_command(p) != NULL) {
        return true;
    }
    for (struct dbr_list *item = held->next; item != held; item = item->next) {
        if (must_follow(p, PENDING_OF(item))) {
            bool is_stale = PENDING_OF(item)->fault == DBR_DAMAGED_STALE;
            hold(sql, p, is_stale ? DBR_DAMAGED_STALE : DBR_DAMAGED_BEHIND, now);
            return false;
        }
    }
    return true;
}

/* ---- Going on ---------------------------------------------------------------------- */

static void release(struct dbr_sql *sql, struct dbr_list *list, dbr_time now)
{
    for (struct dbr_list *item = list->next; item != list; item = item->next) {
        PENDING_OF(item)->fault = DBR_DAMAGED_NONE;
        PENDING_OF(item)->n_repairs = sql->replica->damaged.known.n_repaired;
    }
    dbr_sql_wait_first(sql, list, now);
}

void dbr_damaged_release(struct dbr_sql *sql, dbr_time now)
{
    release(sql, &sql->replica->damaged.held, now);
}

/* A write that was behind another one looks again, for that one may have ended. So does a
 * watch, whose namespace may be good. The notices keep a client from turning to another
 * member. */
static void look(struct dbr_sql *sql, dbr_time now)
{
    struct dbr_damaged *damaged = &sql->replica->damaged;
    bool has_fault = damaged->known.n_pages > 0 || damaged->known.n_differing > 0;
    struct dbr_list *item = NULL;
    struct dbr_list *tmp = NULL;
    struct dbr_list again;
    dbr_list_init(&again);
    damaged->look_at = dbr_time_add(now, DBR_LEASE_NOTICE_MS);
    DBR_LIST_FOREACH(item, tmp, &damaged->held)
    {
        struct dbr_pending *p = PENDING_OF(item);
        /* During another try, its timeout would not tell the cause. */
        if (p->fault == DBR_DAMAGED_STALE && sql->writes->builds.has_old_replica &&
            p->deadline <= dbr_time_add(damaged->look_at, DBR_LEASE_NOTICE_MS) &&
            time_out_stale(sql, p, now)) {
            continue;
        }
        dbr_sql_send_notice(sql, p, now);
        if (p->fault == DBR_DAMAGED_BEHIND || p->fault == DBR_DAMAGED_STALE ||
            !has_fault || (p->is_query && dbr_sql_is_watch(p)) ||
            (damaged->hopeless[0] != '\0' && !needs_repair(damaged, p))) {
            dbr_list_remove(item);
            dbr_list_push_back(&again, item);
        } else if (damaged->hopeless[0] != '\0') {
            fail(sql, p, now);
        }
    }
    release(sql, &again, now);
}

void dbr_sql_set_damage(struct dbr_sql *sql, const struct dbr_damage *damage,
                        const char *hopeless, dbr_time now)
{
    struct dbr_damaged *damaged = &sql->replica->damaged;
    bool is_repaired = damage->n_repaired != damaged->known.n_repaired;
    bool gives_up = hopeless[0] != '\0' && damaged->hopeless[0] == '\0';
    damaged->known = *damage;
    damaged->lacks_system =
        damage->n_differing > 0 && strcmp(damage->ns, DBR_SQL_SYSTEM_NAMESPACE) == 0;
    (void)snprintf(damaged->hopeless, sizeof(damaged->hopeless), "%s", hopeless);
    if (is_repaired) {
        sql->writes->clock.retry_at = dbr_time_min(sql->writes->clock.retry_at, now);
        dbr_damaged_release(sql, now);
    } else if (gives_up) {
        look(sql, now);
    }
}

dbr_time dbr_damaged_deadline(const struct dbr_sql *sql)
{
    return dbr_list_is_empty(&sql->replica->damaged.held) ? DBR_TIME_NEVER
                                                          : sql->replica->damaged.look_at;
}

void dbr_damaged_expire(struct dbr_sql *sql, dbr_time now)
{
    if (dbr_damaged_deadline(sql) <= now) {
        look(sql, now);
    }
}
