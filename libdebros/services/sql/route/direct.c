/* Questions that one certain peer alone can answer: the next part of a result whose first
 * one it gave. They have streams of their own, which outlive the route. The reads of
 * near.c and the requests of route/streams.c use these streams too. */
#include "base/alloc.h"
#include "sql/internal.h"
#include "sql/lease/table.h"
#include "sql/route/deaths.h"
#include "sql/route/upstream.h"

struct direct {
    struct dbr_list link;
    struct dbr_peer_id peer;
    uint64_t stream;
};

static struct direct *find(const struct dbr_sql *sql, const struct dbr_peer_id *peer)
{
    const struct dbr_list *item;
    for (item = sql->directs.next; item != &sql->directs; item = item->next) {
        struct direct *direct = DBR_LIST_ENTRY(item, struct direct, link);
        if (dbr_peer_id_equal(&direct->peer, peer)) {
            return direct;
        }
    }
    return NULL;
}

static struct direct *find_stream(const struct dbr_sql *sql, uint64_t stream)
{
    const struct dbr_list *item;
    for (item = sql->directs.next; item != &sql->directs; item = item->next) {
        struct direct *direct = DBR_LIST_ENTRY(item, struct direct, link);
        if (direct->stream == stream) {
            return direct;
        }
    }
    return NULL;
}

const struct dbr_peer_id *dbr_sql_direct_peer(const struct dbr_sql *sql, uint64_t stream)
{
    const struct direct *direct = find_stream(sql, stream);
    return direct != NULL ? &direct->peer : NULL;
}

static void forget(struct direct *direct)
{
    dbr_list_remove(&direct->link);
    dbr_free(direct);
}

void dbr_sql_directs_finish(struct dbr_sql *sql)
{
    while (!dbr_list_is_empty(&sql->directs)) {
        forget(DBR_LIST_ENTRY(sql->directs.next, struct direct, link));
    }
}

void dbr_sql_close_streams(struct dbr_sql *sql, dbr_time now)
{
    for (struct dbr_list *i = sql->directs.next; i != &sql->directs; i = i->next) {
        dbr_swarm_reset(sql->config.swarm, DBR_LIST_ENTRY(i, struct direct, link)->stream,
                        now);
    }
    if (sql->upstream != 0) {
        dbr_swarm_reset(sql->config.swarm, sql->upstream, now);
    }
    dbr_upstream_tidy(sql, now);
}

void dbr_sql_close_directs(struct dbr_sql *sql, dbr_time now)
{
    if (dbr_list_is_empty(&sql->directs)) {
        return;
    }
    for (const struct dbr_list *i = sql->busy.next; i != &sql->busy; i = i->next) {
        const struct dbr_pending *p = DBR_LIST_ENTRY(i, struct dbr_pending, link);
        if (find_stream(sql, p->route.upstream) != NULL) {
            return;
        }
    }
    for (struct dbr_list *i = sql->directs.next; i != &sql->directs; i = i->next) {
        dbr_swarm_reset(sql->config.swarm, DBR_LIST_ENTRY(i, struct direct, link)->stream,
                        now);
    }
    dbr_sql_directs_finish(sql);
}

/* There are no more of them than connections. */
int dbr_sql_direct_open(struct dbr_sql *sql, const struct dbr_peer_id *peer,
                        uint64_t *stream, dbr_time now)
{
    struct direct *direct = find(sql, peer);
    if (direct != NULL) {
        *stream = direct->stream;
        return 0;
    }
    direct = dbr_calloc(1, sizeof(*direct));
    if (direct == NULL) {
        return DEBROS_ENOMEM;
    }
    int err = dbr_swarm_open(sql->config.swarm, stream, peer, sql->config.protocol, now);
    if (err != 0) {
        dbr_free(direct);
        return err;
    }
    direct->peer = *peer;
    direct->stream = *stream;
    dbr_list_push_back(&sql->directs, &direct->link);
    return 0;
}

static void lose(struct dbr_sql *sql, struct dbr_pending *p, dbr_time now)
{
    dbr_sql_fail(sql, p, now, DEBROS_EUNREACHABLE,
                 "the connection with the member that answers was lost");
}

int dbr_sql_send_directly(struct dbr_sql *sql, struct dbr_pending *p,
                          const struct dbr_peer_id *peer, dbr_time now)
{
    uint64_t stream = 0;
    int err = dbr_sql_direct_open(sql, peer, &stream, now);
    if (err == 0) {
        err = dbr_sql_send_request(sql, stream, p, now);
    }
    if (err != 0) {
        return err;
    }
    p->sent = true;
    p->attempts++;
    p->route.sent_at = now;
    p->route.upstream = stream;
    p->route.leave_at = DBR_TIME_NEVER;
    dbr_deaths_sent(sql, p, peer);
    dbr_sql_set_busy(sql, p, DBR_PENDING_FORWARDED);
    return 0;
}

void dbr_sql_ask_directly(struct dbr_sql *sql, struct dbr_pending *p, dbr_time now)
{
    if (dbr_sql_send_directly(sql, p, &p->route.only, now) != 0) {
        lose(sql, p, now);
    }
}

bool dbr_sql_direct_closed(struct dbr_sql *sql, uint64_t stream, dbr_time now)
{
    struct direct *direct = find_stream(sql, stream);
    struct dbr_list *item;
    struct dbr_list *tmp;
    if (direct == NULL) {
        return false;
    }
    struct dbr_peer_id peer = direct->peer;
    forget(direct); /* first: nobody is to be told that an answer is not wanted */
    /* A peer that restarts quickly connects before its old connection has ended. */
    dbr_leases_announce_again(&sql->leases);
    DBR_LIST_FOREACH(item, tmp, &sql->busy)
    {
        struct dbr_pending *p = DBR_LIST_ENTRY(item, struct dbr_pending, link);
        if (p->route.only.len > 0 && dbr_peer_id_equal(&p->route.only, &peer)) {
            lose(sql, p, now);
        }
    }
    return true;
}
