#include "sql/route/near.h"

#include "base/check.h"
#include "sql/internal.h"
#include "sql/route/routes.h"
#include "sql/route/state.h"

void dbr_router_set_near(struct dbr_router *router, const struct dbr_peer_id *peer,
                         bool votes)
{
    struct dbr_peer_id next = peer != NULL ? *peer : (struct dbr_peer_id){0};
    if (!dbr_peer_id_equal(&next, &router->near.peer)) {
        router->near.peer = next;
        router->near.paused_until = 0;
    }
    router->near.votes = votes;
}

bool dbr_router_wants_near(const struct dbr_router *router)
{
    return router->near.is_wanted;
}

bool dbr_near_ask(struct dbr_sql *sql, struct dbr_pending *p, dbr_time now)
{
    struct dbr_near *near = &sql->router->near;
    if (!p->route.may_be_near) {
        return false;
    }
    near->is_wanted = true;
    if (dbr_routes_group(&sql->router->routes, p) != NULL) {
        return false; /* that has its own near member */
    }
    p->route.group = NULL;
    p->route.epoch = 0;
    p->route.is_near = false;
    /* A voter would pass AUTO on to the leader. */
    return !dbr_peer_id_is_none(&near->peer) && near->paused_until <= now &&
           !(p->read.level == DEBROS_AUTO && near->votes) &&
           !dbr_peer_id_equal(&near->peer, &sql->route_peer) &&
           dbr_sql_send_directly(sql, p, &near->peer, now) == 0;
}

bool dbr_near_has(const struct dbr_sql *sql, const struct dbr_pending *p)
{
    return p->route.may_be_near && p->state == DBR_PENDING_FORWARDED &&
           p->route.group == NULL && dbr_sql_direct_peer(sql, p->route.upstream) != NULL;
}

void dbr_near_pause(struct dbr_sql *sql, dbr_time now)
{
    sql->router->near.paused_until = dbr_time_add(now, DBR_NEAR_PAUSE_MS);
}

void dbr_near_take_back(struct dbr_sql *sql, struct dbr_pending *p, dbr_time now)
{
    dbr_assert(p->route.may_be_near && p->attempts > 0);
    dbr_near_pause(sql, now);
    p->route.may_be_near = false;
    p->attempts--;
    dbr_sql_wait(sql, p, now);
}

void dbr_near_stream_closed(struct dbr_sql *sql, uint64_t stream, dbr_time now)
{
    struct dbr_list *item;
    struct dbr_list *tmp;
    DBR_LIST_FOREACH(item, tmp, &sql->busy)
    {
        struct dbr_pending *p = DBR_LIST_ENTRY(item, struct dbr_pending, link);
        if (p->state == DBR_PENDING_FORWARDED && p->route.upstream == stream) {
            dbr_near_take_back(sql, p, now);
        }
    }
}
