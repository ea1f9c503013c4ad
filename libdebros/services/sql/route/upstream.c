#include "sql/route/upstream.h"

#include "base/alloc.h"
#include "base/check.h"
#include "sql/internal.h"

#define FINISH_MS 200 /* the least time that a peer gets for what was left with it */

/* A stream to a peer that is the route no longer. */
struct left {
    struct dbr_list link;
    struct dbr_peer_id peer;
    uint64_t stream;
};

static struct left *find_stream(const struct dbr_sql *sql, uint64_t stream)
{
    const struct dbr_list *item;
    for (item = sql->left.next; item != &sql->left; item = item->next) {
        struct left *left = DBR_LIST_ENTRY(item, struct left, link);
        if (left->stream == stream) {
            return left;
        }
    }
    return NULL;
}

static struct left *find_peer(const struct dbr_sql *sql, const struct dbr_peer_id *peer)
{
    const struct dbr_list *item;
    for (item = sql->left.next; item != &sql->left; item = item->next) {
        struct left *left = DBR_LIST_ENTRY(item, struct left, link);
        if (dbr_peer_id_equal(&left->peer, peer)) {
            return left;
        }
    }
    return NULL;
}

static void forget(struct left *left)
{
    dbr_list_remove(&left->link);
    dbr_free(left);
}

void dbr_upstream_finish(struct dbr_sql *sql)
{
    while (!dbr_list_is_empty(&sql->left)) {
        forget(DBR_LIST_ENTRY(sql->left.next, struct left, link));
    }
}

/* ---- Their requests ---------------------------------------------------------------- */

static bool has(const struct dbr_pending *p, uint64_t stream)
{
    return p->state == DBR_PENDING_FORWARDED && p->route.upstream == stream;
}

/* Until when the peers of `stream` may finish; false: it has no request. */
static bool set_leave_at(struct dbr_sql *sql, uint64_t stream, dbr_time now)
{
    struct dbr_list *item;
    bool any = false;
    for (item = sql->busy.next; item != &sql->busy; item = item->next) {
        struct dbr_pending *p = DBR_LIST_ENTRY(item, struct dbr_pending, link);
        if (has(p, stream)) {
            dbr_time at = dbr_time_add(p->route.sent_at, sql->config.limits.patience_ms);
            dbr_time least = dbr_time_add(now, FINISH_MS);
            p->route.leave_at = at > least ? at : least;
            any = true;
        }
    }
    return any;
}

static void retry(struct dbr_sql *sql, uint64_t stream, dbr_time retry_at)
{
    struct dbr_list *item;
    struct dbr_list *tmp;
    DBR_LIST_FOREACH(item, tmp, &sql->busy)
    {
        struct dbr_pending *p = DBR_LIST_ENTRY(item, struct dbr_pending, link);
        if (has(p, stream)) {
            dbr_sql_wait(sql, p, retry_at);
            p->route.lost = true;
        }
    }
}

/* ---- Streams ----------------------------------------------------------------------- */

int dbr_upstream_open(struct dbr_sql *sql, dbr_time now)
{
    struct left *left = find_peer(sql, &sql->route_peer);
    struct dbr_list *item;
    dbr_assert(sql->route == DBR_SQL_ROUTE_PEER);
    if (sql->upstream != 0) {
        return 0;
    }
    if (left == NULL) {
        int err = dbr_swarm_open(sql->config.swarm, &sql->upstream, &sql->route_peer,
                                 sql->config.protocol, now);
        sql->upstream = err == 0 ? sql->upstream : 0;
        return err;
    }
    sql->upstream = left->stream; /* the route has come back */
    forget(left);
    for (item = sql->busy.next; item != &sql->busy; item = item->next) {
        struct dbr_pending *p = DBR_LIST_ENTRY(item, struct dbr_pending, link);
        p->route.leave_at = has(p, sql->upstream) ? DBR_TIME_NEVER : p->route.leave_at;
    }
    return 0;
}

const struct dbr_peer_id *dbr_upstream_peer(const struct dbr_sql *sql, uint64_t stream)
{
    const struct left *left = find_stream(sql, stream);
    return stream == 0               ? NULL
           : stream == sql->upstream ? &sql->route_peer
           : left != NULL            ? &left->peer
                                     : NULL;
}

void dbr_upstream_leave(struct dbr_sql *sql, const struct dbr_peer_id *peer, dbr_time now)
{
    uint64_t stream = sql->upstream;
    struct left *left = NULL;
    sql->upstream = 0;
    if (stream == 0) {
        return;
    }
    if (set_leave_at(sql, stream, now)) {
        left = dbr_calloc(1, sizeof(*left));
    }
    if (left == NULL) {
        dbr_swarm_reset(sql->config.swarm, stream, now);
        retry(sql, stream, now);
        return;
    }
    left->peer = *peer;
    left->stream = stream;
    dbr_list_push_back(&sql->left, &left->link);
}

bool dbr_upstream_closed(struct dbr_sql *sql, uint64_t stream, dbr_time retry_at)
{
    struct left *left = find_stream(sql, stream);
    if (left == NULL && stream != sql->upstream) {
        return false;
    }
    if (left != NULL) {
        forget(left);
    } else {
        sql->upstream = 0;
    }
    retry(sql, stream, retry_at);
    return true;
}

static bool is_busy(const struct dbr_sql *sql, uint64_t stream)
{
    const struct dbr_list *item;
    for (item = sql->busy.next; item != &sql->busy; item = item->next) {
        if (has(DBR_LIST_ENTRY(item, struct dbr_pending, link), stream)) {
            return true;
        }
    }
    return false;
}

void dbr_upstream_tidy(struct dbr_sql *sql, dbr_time now)
{
    struct dbr_list *item;
    struct dbr_list *tmp;
    DBR_LIST_FOREACH(item, tmp, &sql->left)
    {
        struct left *left = DBR_LIST_ENTRY(item, struct left, link);
        if (!is_busy(sql, left->stream)) {
            dbr_swarm_reset(sql->config.swarm, left->stream, now);
            forget(left);
        }
    }
}

bool dbr_upstream_is_busy(const struct dbr_sql *sql, const struct dbr_peer_id *peer)
{
    const struct left *left = find_peer(sql, peer);
    return left != NULL && is_busy(sql, left->stream);
}

/* ---- Time -------------------------------------------------------------------------- */

dbr_time dbr_upstream_deadline(const struct dbr_sql *sql)
{
    const struct dbr_list *item;
    dbr_time at = DBR_TIME_NEVER;
    if (dbr_list_is_empty(&sql->left)) {
        return at;
    }
    for (item = sql->busy.next; item != &sql->busy; item = item->next) {
        const struct dbr_pending *p = DBR_LIST_ENTRY(item, struct dbr_pending, link);
        if (p->state == DBR_PENDING_FORWARDED) {
            at = dbr_time_min(at, p->route.leave_at);
        }
    }
    return at;
}

void dbr_upstream_expire(struct dbr_sql *sql, dbr_time now)
{
    struct dbr_list *item;
    struct dbr_list *tmp;
    if (dbr_list_is_empty(&sql->left)) {
        return;
    }
    DBR_LIST_FOREACH(item, tmp, &sql->busy)
    {
        struct dbr_pending *p = DBR_LIST_ENTRY(item, struct dbr_pending, link);
        if (p->state == DBR_PENDING_FORWARDED && p->route.leave_at <= now) {
            p->route.leave_at = dbr_progress_keeps_until(sql, p, now);
        }
        if (p->state == DBR_PENDING_FORWARDED && p->route.leave_at <= now) {
            if (p->is_query) {
                dbr_sql_call_off(sql, p->route.upstream, p->id, now);
            }
            dbr_sql_wait(sql, p, now);
            p->route.lost = true;
        }
    }
    dbr_upstream_tidy(sql, now);
}
