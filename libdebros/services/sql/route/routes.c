#include "sql/route/routes.h"

#include "base/alloc.h"
#include "base/check.h"
#include "sql/internal.h"
#include "sql/route/state.h"

struct dbr_routes *dbr_routes_of(struct dbr_router *router)
{
    dbr_siblings_wake(dbr_siblings_first(router));
    return &router->routes;
}

const struct dbr_routes *dbr_routes_view(const struct dbr_router *router)
{
    return &router->routes;
}

void dbr_routes_finish(struct dbr_routes *routes)
{
    struct dbr_routed_namespace *ns = routes->namespaces;
    struct dbr_routed_group *group = routes->groups;
    HASH_CLEAR(hh, routes->namespaces);
    HASH_CLEAR(hh, routes->groups);
    while (ns != NULL) {
        struct dbr_routed_namespace *next = ns->hh.next;
        dbr_free(ns);
        ns = next;
    }
    while (group != NULL) {
        struct dbr_routed_group *next = group->hh.next;
        dbr_free(group->addrs);
        dbr_free(group);
        group = next;
    }
}

/* ---- Namespaces -------------------------------------------------------------------- */

static struct dbr_routed_namespace *find_namespace(const struct dbr_routes *routes,
                                                   const char *name)
{
    struct dbr_routed_namespace *ns = NULL;
    HASH_FIND(hh, routes->namespaces, name, strlen(name), ns);
    return ns;
}

static void forget_oldest(struct dbr_routes *routes)
{
    struct dbr_routed_namespace *ns = routes->namespaces;
    while (ns != NULL && ns->n_writes > 0) {
        ns = ns->hh.next;
    }
    if (ns != NULL) {
        HASH_DELETE(hh, routes->namespaces, ns);
        dbr_free(ns);
    }
}

/* NULL: out of memory. */
static struct dbr_routed_namespace *get_namespace(struct dbr_routes *routes,
                                                  const char *name)
{
    struct dbr_routed_namespace *ns = find_namespace(routes, name);
    size_t len = strlen(name);
    if (ns != NULL) {
        return ns;
    }
    if (HASH_COUNT(routes->namespaces) >= DBR_ROUTES_NAMESPACES_MAX) {
        forget_oldest(routes);
    }
    ns = dbr_calloc(1, sizeof(*ns) + len + 1);
    if (ns == NULL) {
        return NULL;
    }
    memcpy(ns->name, name, len + 1);
    HASH_ADD_KEYPTR(hh, routes->namespaces, ns->name, len, ns);
    if (!dbr_hash_added(ns)) {
        dbr_free(ns);
        return NULL;
    }
    return ns;
}

struct dbr_routed_group *dbr_routes_group(const struct dbr_routes *routes,
                                          const struct dbr_pending *p)
{
    const struct dbr_routed_namespace *ns =
        routes->groups != NULL ? find_namespace(routes, p->transaction.ns) : NULL;
    return ns != NULL ? ns->group : NULL;
}

/* ---- The order of writes ----------------------------------------------------------- */

/* An earlier write may wait for the lease of a transaction, so its steps must pass. */
static bool has_order(const struct dbr_pending *p)
{
    return !p->is_query && dbr_sql_tx_step(p) == DBR_TX_NONE;
}

static void count_write(struct dbr_routed_namespace *ns, struct dbr_pending *p,
                        uint64_t stream)
{
    dbr_assert(!p->is_query && p->route.counted_in == NULL);
    ns->n_writes++;
    ns->stream = stream;
    p->route.counted_in = ns;
}

bool dbr_routes_keep_order(struct dbr_routes *routes, struct dbr_pending *p,
                           uint64_t stream)
{
    if (p->route.counted_in != NULL || !has_order(p)) {
        return true;
    }
    struct dbr_routed_namespace *ns = get_namespace(routes, p->transaction.ns);
    if (ns == NULL) {
        return true; /* the order holds only if there is room */
    }
    if (ns->holds_writes || (ns->n_writes > 0 && ns->stream != stream)) {
        ns->holds_writes = true;
        p->retry_at = DBR_TIME_NEVER;
        return false;
    }
    count_write(ns, p, stream);
    return true;
}

/* The writes that have left before the client knew of groups. */
static void count_sent_writes(struct dbr_sql *sql)
{
    for (struct dbr_pending *p = sql->table; p != NULL; p = p->hh.next) {
        struct dbr_routed_namespace *ns =
            p->sent && has_order(p)
                ? get_namespace(&sql->router->routes, p->transaction.ns)
                : NULL;
        if (ns != NULL) {
            count_write(ns, p, p->route.upstream);
        }
    }
}

static void release_writes(struct dbr_sql *sql, struct dbr_routed_namespace *ns)
{
    ns->holds_writes = false;
    for (struct dbr_list *i = sql->waiting.next; i != &sql->waiting; i = i->next) {
        struct dbr_pending *p = DBR_LIST_ENTRY(i, struct dbr_pending, link);
        if (p->retry_at == DBR_TIME_NEVER && strcmp(p->transaction.ns, ns->name) == 0) {
            p->retry_at = 0;
        }
    }
}

/* ---- Members that fail a group ----------------------------------------------------- */

bool dbr_routes_suspects(const struct dbr_routed_group *group,
                         const struct dbr_peer_id *peer, dbr_time now)
{
    for (size_t i = 0; i < DBR_ROUTES_SUSPECTS; i++) {
        if (group->suspects[i].until > now &&
            dbr_peer_id_equal(&group->suspects[i].peer, peer)) {
            return true;
        }
    }
    return false;
}

void dbr_routes_suspect(struct dbr_routes *routes, struct dbr_routed_group *group,
                        const struct dbr_peer_id *peer, dbr_time now)
{
    size_t oldest = 0;
    if (dbr_routes_suspects(group, peer, now)) {
        return;
    }
    for (size_t i = 1; i < DBR_ROUTES_SUSPECTS; i++) {
        oldest = group->suspects[i].until < group->suspects[oldest].until ? i : oldest;
    }
    group->suspects[oldest].peer = *peer;
    group->suspects[oldest].until = dbr_time_add(now, DBR_ROUTES_SUSPECT_MS);
    routes->look_at = now;
}

/* If other requests have succeeded meanwhile, `p` is only slow. */
static void judge(struct dbr_routes *routes, const struct dbr_pending *p,
                  const struct dbr_peer_id *peer, int status, dbr_time now)
{
    struct dbr_routed_group *group = p->route.group;
    bool has_failed = status == DEBROS_ENOTLEADER || status == DEBROS_EUNREACHABLE ||
                      status == DEBROS_EQUORUM || status == DEBROS_ETIMEDOUT ||
                      (status == DEBROS_EBUSY && p->route.is_near);
    if (status == 0 && (!p->is_query || p->read.level != DEBROS_NONE)) {
        group->answered_at = now;
    } else if (has_failed &&
               (p->route.is_near || group->answered_at <= p->route.sent_at)) {
        dbr_routes_suspect(routes, group, peer, now);
    }
}

/* ---- Replies ----------------------------------------------------------------------- */

/* NULL: there is no room. */
static struct dbr_routed_group *get_group(struct dbr_sql *sql, uint32_t id, dbr_time now)
{
    struct dbr_routes *routes = &sql->router->routes;
    struct dbr_routed_group *group = NULL;
    bool is_first = routes->groups == NULL;
    HASH_FIND(hh, routes->groups, &id, sizeof(id), group);
    if (group != NULL || HASH_COUNT(routes->groups) >= DBR_ROUTES_GROUPS_MAX) {
        return group;
    }
    group = dbr_calloc(1, sizeof(*group));
    if (group == NULL) {
        return NULL;
    }
    *group = (struct dbr_routed_group){.id = id, .route_epoch = DBR_SQL_NO_ROUTE_EPOCH};
    HASH_ADD(hh, routes->groups, id, sizeof(group->id), group);
    if (!dbr_hash_added(group)) {
        dbr_free(group);
        return NULL;
    }
    if (is_first) {
        routes->stall_at = DBR_TIME_NEVER;
        count_sent_writes(sql);
    }
    routes->look_at = now;
    return group;
}

static void take_replicas(struct dbr_routed_group *group,
                          const struct dbr_sql_reply *reply)
{
    size_t size = reply->n_leader_addrs * sizeof(*group->addrs);
    struct dbr_multiaddr *addrs = size > 0 ? dbr_malloc(size) : NULL;
    if (addrs == NULL && size > 0) {
        return; /* the next reply names them again */
    }
    if (size > 0) {
        memcpy(addrs, reply->leader_addrs, size);
    }
    dbr_free(group->addrs);
    group->addrs = addrs;
    group->n_addrs = reply->n_leader_addrs;
    group->route_epoch = reply->route_epoch;
    memset(group->replicas, 0, sizeof(group->replicas));
    memcpy(group->replicas, reply->replicas,
           reply->n_replicas * sizeof(*reply->replicas));
}

static void take_hint(struct dbr_sql *sql, const struct dbr_pending *p,
                      const struct dbr_sql_reply *reply, dbr_time now)
{
    struct dbr_routes *routes = &sql->router->routes;
    struct dbr_routed_group *group =
        reply->group != 0 ? get_group(sql, reply->group, now) : NULL;
    struct dbr_routed_namespace *ns = group != NULL
                                          ? get_namespace(routes, p->transaction.ns)
                                          : find_namespace(routes, p->transaction.ns);
    if (ns != NULL) {
        ns->group = group;
    }
    if (group != NULL && reply->n_replicas > 0 &&
        reply->route_epoch != group->route_epoch) {
        take_replicas(group, reply);
        routes->look_at = now;
    }
}

void dbr_routes_learn(struct dbr_sql *sql, const struct dbr_pending *p,
                      const struct dbr_peer_id *peer, const struct dbr_sql_reply *reply,
                      dbr_time now)
{
    if (p->route.group != NULL) {
        judge(&sql->router->routes, p, peer, reply->status, now);
    }
    /* A replica without a leader would answer a watch for ever, and tell no change. */
    if (p->route.group != NULL && !p->route.is_near && reply->status == 0 &&
        reply->route_epoch == DBR_SQL_NO_ROUTE_EPOCH &&
        reply->group == p->route.group->id) {
        dbr_routes_suspect(&sql->router->routes, p->route.group, peer, now);
    }
    if (reply->route_epoch != 0) {
        take_hint(sql, p, reply, now);
    }
}

void dbr_routes_end(struct dbr_sql *sql, struct dbr_pending *p,
                    const struct dbr_sql_reply *reply, dbr_time now)
{
    struct dbr_routed_namespace *ns = p->route.counted_in;
    struct dbr_routed_group *group = p->route.group;
    if (group != NULL && reply != NULL && p->state == DBR_PENDING_FORWARDED &&
        !p->route.is_near && p->route.sent_at >= group->chosen_at) {
        /* it had no answer */
        judge(&sql->router->routes, p, &group->via, reply->status, now);
    }
    dbr_assert(ns == NULL || ns->n_writes > 0);
    p->route.counted_in = NULL;
    if (ns != NULL && --ns->n_writes == 0 && ns->holds_writes) {
        release_writes(sql, ns);
    }
}
