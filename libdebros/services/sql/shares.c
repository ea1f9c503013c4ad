/* The shares of namespaces in the table of pending requests, and in the watches that wait
 * (access/pools.h). The cluster's own requests need no share. All groups of a node have
 * the same pools of requests. A group has a share too, by the same rule: else one without
 * a leader could fill the pools with its many namespaces. */
#include "base/check.h"
#include "base/detail.h"
#include "sql/internal.h"
#include "sql/read/state.h"
#include "sql/route/routes.h"
#include "sql/route/state.h"

/* A group may have so many times as many of max_pending as are free. The bindings use
 * half of it, and the rest is for the holders of leases and locks, in the same group. */
#define CALLS_FACTOR 3U
/* Those who wait for the lease can fill max_requests. So many more are for its holder. */
#define HOLDER_SLOTS 4U

static void refuse(struct dbr_sql *sql, struct dbr_pending *p, struct dbr_pool *pool,
                   debros_bytes ns, int err, const debros_detail *why, dbr_time now)
{
    int reason = debros_detail_reason(why);
    if (reason == DEBROS_REASON_QUOTA) {
        dbr_pool_refused(&pool->log, sql->config.logger, pool->kind, ns, now);
    }
    if (p->sent && !p->is_query) { /* another machine has handed it over */
        dbr_sql_fail_for(sql, p, now, DEBROS_ETIMEDOUT, DEBROS_REASON_OUTCOME_UNKNOWN,
                         DBR_SQL_NO_ANSWER);
    } else {
        dbr_sql_fail_for(sql, p, now, err, reason, "%s", why->text);
    }
}

/* Thousands of large writes can wait behind a long one. The request that reaches the
 * share may exceed it, so that no request is too large for it. */
static bool take_bytes(struct dbr_sql *sql, struct dbr_pending *p, debros_bytes ns,
                       dbr_time now)
{
    struct dbr_pool *pool = &sql->router->request_bytes;
    debros_detail why;
    if (p->arena.used <= DBR_SMALL_REQUEST ||
        p->transaction.caller.kind != DBR_CALLER_TENANT) {
        return true;
    }
    int err = dbr_pool_check(pool, ns, 0, &why);
    if (err == 0) {
        p->account.n_bytes = p->arena.used;
        p->account.bytes = dbr_pool_add(pool, ns, p->account.n_bytes);
        err = p->account.bytes != NULL
                  ? 0
                  : dbr_detail_set(&why, DEBROS_ENOMEM, "out of memory");
    }
    if (err != 0) {
        refuse(sql, p, pool, ns, err, &why, now);
    }
    return err == 0;
}

/* Feeds do not count in max_pending. The call that begins a reader asks for no bytes. */
static bool is_of_feed(const debros_statement *query)
{
    return dbr_command_is(query, DBR_CMD_KV_WATCH) ||
           (dbr_command_is(query, DBR_CMD_STREAM_READ) && query->n_params == 4 &&
            query->params[3].as.integer != 0);
}

static bool take_load(struct dbr_sql *sql, struct dbr_pending *p, debros_bytes ns,
                      dbr_time now)
{
    struct dbr_router *router = sql->router;
    struct dbr_routed_group *group = dbr_routes_group(&sql->router->routes, p);
    struct dbr_group_load *load = group != NULL ? &group->load : &sql->load;
    uint32_t max_calls = router->config.calls;
    debros_detail why;
    p->account.is_call =
        p->origin.is_local && !(p->is_query && is_of_feed(p->transaction.statements));
    /* It has its slot in the pool already. */
    if (!dbr_pool_allows(load->n_all, router->requests.used - 1, router->requests.size) ||
        (p->account.is_call && max_calls != 0 &&
         !dbr_pool_allows(load->n_calls / CALLS_FACTOR, router->n_calls, max_calls))) {
        dbr_detail_set(
            &why, DEBROS_EBUSY,
            "the group of the namespace '%s' has its whole share of the pending "
            "requests: send fewer at a time, and see `debros group list`",
            p->transaction.ns);
        (void)dbr_detail_reason(&why, DEBROS_REASON_QUOTA, DEBROS_EBUSY);
        refuse(sql, p, &router->requests, ns, DEBROS_EBUSY, &why, now);
        return false;
    }
    p->account.load = load;
    load->n_all++;
    load->n_calls += p->account.is_call;
    router->n_calls += p->account.is_call;
    return true;
}

static bool says_it_holds_lease(const struct dbr_pending *p)
{
    enum dbr_lease_request wish = p->transaction.lease;
    return wish == DBR_LEASE_HELD || wish == DBR_LEASE_NEEDED || wish == DBR_LEASE_DONE ||
           wish == DBR_LEASE_ALIVE;
}

bool dbr_sql_take_share(struct dbr_sql *sql, struct dbr_pending *p, dbr_time now)
{
    const struct dbr_access *access = sql->config.access;
    struct dbr_pool *pool = &sql->router->requests;
    debros_detail why;
    dbr_assert(p->account.share == NULL && p->account.bytes == NULL &&
               p->account.load == NULL);
    if (p->internal) {
        return true;
    }
    pool->size = 2 * (size_t)sql->config.limits.pending;
    debros_bytes ns =
        dbr_pool_payer(pool, access, &p->transaction.caller, p->transaction.ns);
    uint64_t limit = dbr_pool_limit(pool->kind, access, ns);
    if (says_it_holds_lease(p) && dbr_pool_held(pool, ns) < limit + HOLDER_SLOTS) {
        limit = 0;
    }
    int err = dbr_pool_take(&p->account.share, pool, ns, limit, &why);
    if (err != 0) {
        refuse(sql, p, pool, ns, err, &why, now);
    }
    bool has_groups = dbr_sql_has_groups(sql) || sql->router->routes.groups != NULL;
    return err == 0 && (!has_groups || take_load(sql, p, ns, now)) &&
           take_bytes(sql, p, ns, now);
}

bool dbr_sql_take_watch(struct dbr_sql *sql, struct dbr_pending *p, dbr_time now)
{
    struct dbr_pool *pool = &sql->reads->changes.waiting;
    debros_bytes ns = dbr_bytes_str(p->transaction.ns);
    uint64_t limit = dbr_pool_limit(pool->kind, sql->config.access, ns);
    debros_detail why;
    int err = dbr_pool_take(&p->account.watch, pool, ns, limit, &why);
    /* After EBUSY a watch asks again. A limit that somebody has set ends a new one. */
    if (err == DEBROS_EBUSY && limit != 0 && dbr_pool_held(pool, ns) >= limit) {
        err = DEBROS_ELIMIT;
    }
    if (err != 0) {
        refuse(sql, p, pool, ns, err, &why, now);
    }
    return err == 0;
}

void dbr_router_view_pools(struct dbr_pool_view out[DBR_POOLS],
                           const struct dbr_router *router)
{
    const struct dbr_sql *sql = dbr_siblings_first(router);
    dbr_pool_view(&out[DBR_POOL_REQUESTS], &router->requests, sql->config.access);
    dbr_pool_view(&out[DBR_POOL_REQUEST_BYTES], &router->request_bytes, NULL);
    dbr_pool_view(&out[DBR_POOL_WATCHES], &sql->reads->changes.waiting,
                  sql->config.access);
    for (size_t i = 0; i < DBR_STORE_POOLS; i++) {
        out[i].log = sql->owners.logs[i];
    }
}
