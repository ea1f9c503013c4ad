#include "sql/sql.h"

#include "base/alloc.h"
#include "base/check.h"
#include "sql/internal.h"
#include "sql/lease/notices.h"
#include "sql/replica.h"
#include "sql/route/deaths.h"
#include "sql/route/moving.h"
#include "sql/route/near.h"
#include "sql/route/reroute.h"
#include "sql/route/state.h"
#include "sql/route/upstream.h"

static void limits_default(struct dbr_sql_limits *limits)
{
    limits->pending = limits->pending != 0 ? limits->pending : 8192;
    limits->retry_ms = limits->retry_ms != 0 ? limits->retry_ms : 50;
    limits->batch = limits->batch != 0 ? limits->batch : 1024;
    limits->hops = limits->hops != 0 ? limits->hops : 3;
    limits->retry_max_ms = limits->retry_max_ms != 0 ? limits->retry_max_ms : 5000;
    limits->redirects = limits->redirects != 0 ? limits->redirects : 8;
    limits->no_leader_ms = limits->no_leader_ms != 0 ? limits->no_leader_ms : 30000;
    limits->slow_ms = limits->slow_ms != 0 ? limits->slow_ms : 1000;
}

int dbr_sql_create(struct dbr_sql **out, struct dbr_router *router,
                   const struct dbr_sql_config *config)
{
    struct dbr_sql *sql = dbr_calloc(1, sizeof(*sql));
    if (sql == NULL) {
        return DEBROS_ENOMEM;
    }
    sql->config = *config;
    limits_default(&sql->config.limits);
    sql->router = router;
    if (!dbr_siblings_join(sql)) {
        dbr_free(sql);
        return DEBROS_ENOMEM;
    }
    dbr_list_init(&sql->waiting);
    dbr_list_init(&sql->busy);
    dbr_list_init(&sql->done);
    dbr_list_init(&sql->directs);
    dbr_list_init(&sql->left);
    dbr_leases_init(&sql->leases);
    dbr_sessions_init(&sql->sessions);
    sql->slow.look_at = DBR_TIME_NEVER;
    sql->next_deadline = DBR_TIME_NEVER;
    if (config->consensus != NULL && !dbr_sql_replica_create(sql)) {
        dbr_sql_destroy(sql);
        return DEBROS_ENOMEM;
    }
    *out = sql;
    return 0;
}

static void destroy_pendings(struct dbr_list *list)
{
    struct dbr_list *item;
    while ((item = dbr_list_pop_front(list)) != NULL) {
        struct dbr_pending *p = DBR_LIST_ENTRY(item, struct dbr_pending, link);
        dbr_sql_reply_destroy(p->reply);
        dbr_pending_destroy(p);
    }
}

void dbr_sql_destroy(struct dbr_sql *sql)
{
    if (sql == NULL) {
        return;
    }
    dbr_siblings_leave(sql);
    for (struct dbr_pending *p = sql->table; p != NULL; p = p->hh.next) {
        dbr_sql_give_share(sql, p);
    }
    HASH_CLEAR(hh, sql->table);
    destroy_pendings(&sql->waiting);
    destroy_pendings(&sql->busy);
    destroy_pendings(&sql->done);
    if (sql->replica != NULL) {
        dbr_sql_replica_destroy(sql);
    }
    dbr_leases_finish(&sql->leases);
    dbr_lease_proxies_finish(sql);
    dbr_sessions_finish(&sql->sessions);
    dbr_cancels_finish(&sql->cancels);
    dbr_request_log_finish(&sql->log);
    dbr_free(sql->slow.ring);
    dbr_sql_directs_finish(sql);
    dbr_upstream_finish(sql);
    dbr_owners_finish(&sql->owners);
    dbr_free(sql);
}

/* ---- Routes ---------------------------------------------------------------------- */

void dbr_sql_set_route(struct dbr_sql *sql, enum dbr_sql_route route,
                       const struct dbr_peer_id *peer, dbr_time now)
{
    bool same_peer =
        route != DBR_SQL_ROUTE_PEER || dbr_peer_id_equal(peer, &sql->route_peer);
    if (sql->replica != NULL) {
        dbr_deaths_begin(&sql->replica->deaths, now);
    }
    if (route == sql->route && same_peer) {
        return;
    }
    dbr_assert(route != DBR_SQL_ROUTE_SELF || sql->replica != NULL);
    enum dbr_sql_route old = sql->route;
    struct dbr_peer_id old_peer = sql->route_peer;
    sql->route = route;
    sql->route_peer = route == DBR_SQL_ROUTE_PEER ? *peer : (struct dbr_peer_id){0};
    if (route == DBR_SQL_ROUTE_NONE) {
        for (struct dbr_pending *p = sql->table; p != NULL; p = p->hh.next) {
            dbr_sql_note_deadline(sql, p);
        }
    }
    if (old == DBR_SQL_ROUTE_PEER) {
        dbr_upstream_leave(sql, &old_peer, now);
    }
    if (sql->replica != NULL) {
        dbr_sql_replica_follow_route(sql, old == DBR_SQL_ROUTE_SELF, now);
    }
    if (route == DBR_SQL_ROUTE_PEER) {
        dbr_sql_hurry_lost(sql, now);
    }
}

void dbr_sql_set_route_keeps_caller(struct dbr_sql *sql, bool keeps_caller)
{
    sql->route_keeps_caller = keeps_caller;
}

const struct dbr_peer_id *dbr_sql_route_peer(const struct dbr_sql *sql)
{
    return &sql->route_peer;
}

bool dbr_sql_has_replica(const struct dbr_sql *sql)
{
    return sql->has_replica;
}

bool dbr_sql_has_true_replica(const struct dbr_sql *sql)
{
    const struct dbr_consensus *consensus = sql->config.consensus;
    return sql->has_replica && (consensus == NULL || !dbr_consensus_differs(consensus));
}

/* ---- Out --------------------------------------------------------------------------- */

/* Whoever holds the databases decides what AUTO means; others send it on. */
static void settle_auto(const struct dbr_sql *sql, struct dbr_pending *p)
{
    if (p->is_query && p->read.level == DEBROS_AUTO && sql->has_replica) {
        p->read.level = sql->replica->votes ? DEBROS_WEAK : DEBROS_NONE;
    }
}

/* An index says nothing in another log. Either the namespace has left that log, or this
 * replica is behind and has an earlier namespace with its name. */
static void settle_log(const struct dbr_sql *sql, struct dbr_pending *p)
{
    if (p->read.min_log != 0 && p->read.min_log != 1 + sql->config.group &&
        sql->has_replica) {
        bool is_strong = p->read.level == DEBROS_STRONG;
        p->read.level = is_strong ? DEBROS_STRONG : DEBROS_LINEARIZABLE;
        p->read.min_index = p->read.min_log = 0;
    }
}

/* Whether a read that needs no leader stays here. */
static bool may_stay(const struct dbr_sql *sql, const struct dbr_pending *p)
{
    if (!p->is_query || sql->replica == NULL ||
        (sql->route == DBR_SQL_ROUTE_PEER &&
         (p->fault == DBR_DAMAGED_PASSED || sql->replica->damaged.lacks_system))) {
        return false;
    }
    bool serves =
        p->read.min_index != 0 ? dbr_sql_has_true_replica(sql) : sql->has_replica;
    /* Our own look at our own file is always possible. */
    return (serves && !dbr_reroute_needs_leader(sql, p)) ||
           (p->origin.is_local && p->internal);
}

void dbr_sql_flush(struct dbr_sql *sql, dbr_time now)
{
    struct dbr_list *item;
    struct dbr_list *tmp;
    bool has_groups = dbr_sql_has_groups(sql);
    if (sql->route == DBR_SQL_ROUTE_SELF) {
        dbr_sql_expire_keys(sql, now);
    }
    dbr_owners_flush(sql, now);
    DBR_LIST_FOREACH(item, tmp, &sql->waiting)
    {
        struct dbr_pending *p = DBR_LIST_ENTRY(item, struct dbr_pending, link);
        p->was_flushed = true;
        if ((has_groups || p->route.is_parked) && !dbr_reroute_keeps(sql, p, now)) {
            continue;
        }
        bool is_new = p->account.began_at == 0 && !dbr_sql_is_client(sql);
        if (is_new) {
            dbr_slow_begin(sql, p, now);
        }
        if (sql->cancels.table != NULL && (is_new || p->attempts > 0) &&
            dbr_cancel_refuse(sql, p, now)) {
            continue;
        }
        settle_auto(sql, p);
        settle_log(sql, p);
        bool stays = may_stay(sql, p) &&
                     (p->read.level == DEBROS_NONE || dbr_sql_is_watch(p)) &&
                     !dbr_sql_needs_newer_roles(sql, p);
        if (p->route.only.len > 0) {
            dbr_sql_ask_directly(sql, p, now);
        } else if (p->transaction.lease == DBR_LEASE_ANNOUNCED) {
            dbr_lease_announced(sql, p, now);
        } else if (stays && dbr_sql_is_watch(p)) {
            dbr_sql_watch(sql, p, now);
        } else if (stays) {
            dbr_sql_read_here(sql, p, now);
        } else if (p->write.is_expiry && sql->route != DBR_SQL_ROUTE_SELF) {
            dbr_sql_finish(sql, p, NULL, now); /* the next leader has its own clock */
        } else if (sql->route == DBR_SQL_ROUTE_PEER && p->retry_at <= now &&
                   !dbr_near_ask(sql, p, now)) {
            dbr_sql_forward(sql, p, now);
        } else if (sql->route == DBR_SQL_ROUTE_SELF &&
                   p->transaction.lease == DBR_LEASE_ALIVE) {
            dbr_lease_heartbeat(sql, p, now);
        } else if (sql->route == DBR_SQL_ROUTE_SELF && has_groups &&
                   dbr_moving_concerns(sql, p)) {
            (void)dbr_sql_authorize(sql, p, now); /* it must not get a lease */
        } else if (sql->route == DBR_SQL_ROUTE_SELF) {
            dbr_lease_admit(sql, p, now);
        }
    }
    if (sql->replica != NULL) {
        dbr_sql_replica_flush(sql, now);
    }
}

static void tell_redirect(struct dbr_sql *sql, struct dbr_sql_event *event)
{
    dbr_sql_reply_destroy(sql->router->told);
    sql->router->told = sql->router->redirect;
    sql->router->redirect = NULL;
    *event = (struct dbr_sql_event){.type = DBR_SQL_REDIRECT,
                                    .leader = sql->router->told->leader,
                                    .addrs = sql->router->told->leader_addrs,
                                    .n_addrs = sql->router->told->n_leader_addrs};
}

bool dbr_sql_poll(struct dbr_sql *sql, struct dbr_sql_event *event)
{
    if (sql->replica != NULL && dbr_sql_replica_poll(sql, event)) {
        return true;
    }
    if (sql->router->redirect != NULL) {
        tell_redirect(sql, event);
        return true;
    }
    struct dbr_list *item = dbr_list_pop_front(&sql->done);
    if (item == NULL) {
        return false;
    }
    struct dbr_pending *p = DBR_LIST_ENTRY(item, struct dbr_pending, link);
    *event = (struct dbr_sql_event){
        .type = DBR_SQL_DONE, .token = p->origin.token, .reply = p->reply};
    dbr_pending_destroy(p);
    return true;
}

size_t dbr_sql_count_pending(const struct dbr_sql *sql)
{
    return HASH_COUNT(sql->table);
}
