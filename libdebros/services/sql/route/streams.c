#include "sql/route/streams.h"

#include "sql/internal.h"
#include "sql/route/routes.h"
#include "sql/route/state.h"
#include "sql/route/upstream.h"

#define STALL_LOOK_MS 250 /* between two looks at the requests that wait long */

static bool is_on_route(const struct dbr_pending *p)
{
    return p->state == DBR_PENDING_FORWARDED && p->route.group != NULL;
}

bool dbr_route_streams_is_busy(const struct dbr_sql *sql, const struct dbr_peer_id *peer)
{
    for (const struct dbr_list *i = sql->busy.next; i != &sql->busy; i = i->next) {
        const struct dbr_pending *p = DBR_LIST_ENTRY(i, struct dbr_pending, link);
        const struct dbr_peer_id *asked =
            is_on_route(p) ? dbr_sql_direct_peer(sql, p->route.upstream) : NULL;
        if (asked != NULL && dbr_peer_id_equal(asked, peer)) {
            return true;
        }
    }
    return false;
}

/* All replicas of a group above 0 vote, and would pass AUTO on to the leader. */
static const struct dbr_peer_id *choose(struct dbr_routes *routes,
                                        struct dbr_routed_group *group,
                                        struct dbr_pending *p, dbr_time now)
{
    p->route.is_near = p->route.may_be_near && p->read.level == DEBROS_NONE &&
                       !dbr_peer_id_is_none(&group->near);
    if (p->route.is_near) {
        return &group->near;
    }
    group->used_at = now;
    if (!dbr_peer_id_equal(&group->via, &group->replicas[0])) {
        routes->look_at =
            dbr_time_min(routes->look_at, dbr_time_add(now, DBR_ROUTES_LOOK_MS));
    }
    return &group->via;
}

int dbr_route_streams_open(struct dbr_sql *sql, struct dbr_pending *p, uint64_t *stream,
                           dbr_time now)
{
    struct dbr_routes *routes = &sql->router->routes;
    struct dbr_routed_group *group = dbr_routes_group(routes, p);
    const struct dbr_peer_id *peer = group != NULL ? choose(routes, group, p, now) : NULL;
    int err = 0;
    p->route.epoch = group != NULL ? group->route_epoch : 0;
    p->route.group = peer != NULL && !dbr_peer_id_is_none(peer) ? group : NULL;
    if (p->route.group != NULL) {
        err = dbr_sql_direct_open(sql, peer, stream, now);
        routes->stall_at = dbr_time_min(
            routes->stall_at, dbr_time_add(now, sql->config.limits.patience_ms));
    } else {
        err = dbr_upstream_open(sql, now);
        *stream = sql->upstream;
    }
    return err != 0 || dbr_routes_keep_order(routes, p, *stream) ? err : DEBROS_EAGAIN;
}

void dbr_route_streams_closed(struct dbr_sql *sql, uint64_t stream, dbr_time now)
{
    struct dbr_list *item = NULL;
    struct dbr_list *tmp = NULL;
    DBR_LIST_FOREACH(item, tmp, &sql->busy)
    {
        struct dbr_pending *p = DBR_LIST_ENTRY(item, struct dbr_pending, link);
        if (is_on_route(p) && p->route.upstream == stream) {
            dbr_sql_wait(sql, p, dbr_time_add(now, sql->config.limits.retry_ms));
            p->route.lost = true;
        }
    }
}

/* A member can be alive and still be useless, for example on the wrong side of a
 * partition. It is not useless while it answers other requests of the group. Returns when
 * to look at `p` again. */
static dbr_time look_at(struct dbr_sql *sql, struct dbr_pending *p, dbr_time now)
{
    struct dbr_routed_group *group = p->route.group;
    const struct dbr_peer_id *peer = dbr_sql_direct_peer(sql, p->route.upstream);
    bool is_via = peer != NULL && dbr_peer_id_equal(peer, &group->via);
    dbr_time since = is_via && group->answered_at > p->route.sent_at ? group->answered_at
                                                                     : p->route.sent_at;
    dbr_time at = dbr_time_add(since, sql->config.limits.patience_ms);
    if (at > now) {
        return at;
    }
    if (is_via) {
        dbr_routes_suspect(&sql->router->routes, group, peer, now);
        return now;
    }
    if (p->is_query) {
        dbr_sql_call_off(sql, p->route.upstream, p->id, now);
    }
    dbr_sql_wait(sql, p, now);
    return DBR_TIME_NEVER;
}

void dbr_route_streams_expire(struct dbr_sql *sql, dbr_time now)
{
    struct dbr_list *item = NULL;
    struct dbr_list *tmp = NULL;
    dbr_time next = DBR_TIME_NEVER;
    dbr_time least = dbr_time_add(now, STALL_LOOK_MS);
    DBR_LIST_FOREACH(item, tmp, &sql->busy)
    {
        struct dbr_pending *p = DBR_LIST_ENTRY(item, struct dbr_pending, link);
        if (is_on_route(p) && !p->route.is_near && dbr_sql_has_attempts(sql, p)) {
            next = dbr_time_min(next, look_at(sql, p, now));
        }
    }
    sql->router->routes.stall_at = next > least ? next : least;
}
