#include "sql/route/siblings.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/schedule.h"
#include "sql/internal.h"
#include "sql/replica.h"
#include "sql/route/state.h"

struct dbr_sibling_stream {
    UT_hash_handle hh;
    uint64_t id;
    struct dbr_sql *sql;
};

/* ---- The tables of the router ------------------------------------------------------ */

static uint64_t key_of(uint32_t group, bool is_replica)
{
    return (uint64_t)group << 1 | is_replica;
}

static struct dbr_sql *find(const struct dbr_router *router, uint32_t group,
                            bool is_replica)
{
    struct dbr_sql_siblings *found = NULL;
    uint64_t key = key_of(group, is_replica);
    HASH_FIND(hh, router->table, &key, sizeof(key), found);
    return found != NULL ? DBR_CONTAINER_OF(found, struct dbr_sql, siblings) : NULL;
}

bool dbr_siblings_join(struct dbr_sql *sql)
{
    struct dbr_router *router = sql->router;
    struct dbr_sql_siblings *own = &sql->siblings;
    dbr_assert((sql->config.group == 0) == dbr_list_is_empty(&router->machines));
    if (sql->config.group == 0) {
        dbr_rng_fill(sql->config.rng, router->client, sizeof(router->client));
    } else {
        own->key = key_of(sql->config.group, sql->config.consensus != NULL);
        HASH_ADD(hh, router->table, key, sizeof(own->key), own);
        if (!dbr_hash_added(own)) {
            return false;
        }
        router->n_replicas += sql->config.consensus != NULL;
    }
    dbr_list_push_back(&router->machines, &own->link);
    return true;
}

void dbr_siblings_leave(struct dbr_sql *sql)
{
    struct dbr_router *router = sql->router;
    struct dbr_sibling_stream *stream = NULL;
    struct dbr_sibling_stream *tmp = NULL;
    dbr_list_remove(&sql->siblings.link);
    dbr_assert((sql->config.group == 0) == dbr_list_is_empty(&router->machines));
    if (sql->config.group == 0) {
        return;
    }
    HASH_ITER(hh, router->streams, stream, tmp)
    {
        if (stream->sql == sql) {
            dbr_siblings_forget_stream(router, stream->id);
        }
    }
    HASH_DELETE(hh, router->table, &sql->siblings);
    router->n_replicas -= sql->config.consensus != NULL;
}

struct dbr_sql *dbr_siblings_first(const struct dbr_router *router)
{
    dbr_assert(!dbr_list_is_empty(&router->machines));
    return DBR_LIST_ENTRY(router->machines.next, struct dbr_sql, siblings.link);
}

struct dbr_sql *dbr_siblings_next(const struct dbr_sql *sql)
{
    const struct dbr_list *next = sql->siblings.link.next;
    return next != &sql->router->machines
               ? DBR_LIST_ENTRY(next, struct dbr_sql, siblings.link)
               : NULL;
}

static struct dbr_sibling_stream *find_stream(const struct dbr_router *router,
                                              uint64_t id)
{
    struct dbr_sibling_stream *stream = NULL;
    HASH_FIND(hh, router->streams, &id, sizeof(id), stream);
    return stream;
}

void dbr_siblings_note_stream(struct dbr_sql *sql, uint64_t stream)
{
    struct dbr_sibling_stream *item = dbr_calloc(1, sizeof(*item));
    if (item == NULL) {
        return;
    }
    *item = (struct dbr_sibling_stream){.id = stream, .sql = sql};
    HASH_ADD(hh, sql->router->streams, id, sizeof(item->id), item);
    if (!dbr_hash_added(item)) {
        dbr_free(item);
    }
}

struct dbr_sql *dbr_siblings_of_stream(const struct dbr_router *router, uint64_t stream)
{
    const struct dbr_sibling_stream *item = find_stream(router, stream);
    return item != NULL ? item->sql : NULL;
}

void dbr_siblings_forget_stream(struct dbr_router *router, uint64_t stream)
{
    struct dbr_sibling_stream *item = find_stream(router, stream);
    if (item != NULL) {
        HASH_DELETE(hh, router->streams, item);
        dbr_free(item);
    }
}

/* ---- For the node ------------------------------------------------------------------ */

void dbr_router_set_maker(struct dbr_router *router, dbr_sql_make_forwarder make,
                          void *data, struct dbr_task *task)
{
    router->forwarders_task = task;
    router->make_forwarder = make;
    router->maker_data = data;
}

void dbr_siblings_wake(struct dbr_sql *sql)
{
    struct dbr_task *forwarders = sql->router->forwarders_task;
    if (sql->config.task != NULL) {
        dbr_task_wake(sql->config.task);
    }
    if (sql->config.group != 0 && sql->config.consensus == NULL && forwarders != NULL) {
        dbr_task_wake(forwarders);
    }
}

bool dbr_siblings_take_leader(struct dbr_sql *sql, struct dbr_peer_id *leader)
{
    if (dbr_peer_id_is_none(&sql->siblings.leader)) {
        return false;
    }
    *leader = sql->siblings.leader;
    sql->siblings.leader = (struct dbr_peer_id){0};
    return true;
}

void dbr_siblings_forget_request(struct dbr_sql *sql)
{
    sql->replica->wants_copy = false;
}

bool dbr_siblings_has_request(const struct dbr_sql *sql)
{
    return sql->replica->wants_copy;
}

/* ---- The choice -------------------------------------------------------------------- */

uint32_t dbr_siblings_group_of(const struct dbr_router *router, const char *ns)
{
    debros_bytes name = dbr_bytes_str(ns);
    const struct dbr_access *access = router->config.access;
    if (access->is_current || access->has_groups) {
        return dbr_access_group(access, name);
    }
    for (const struct dbr_sql *sql = dbr_siblings_next(dbr_siblings_first(router));
         sql != NULL; sql = dbr_siblings_next(sql)) {
        const struct dbr_access_namespace *found =
            sql->has_replica ? dbr_access_namespace(sql->config.access, name) : NULL;
        if (found != NULL && found->created != 0) {
            return sql->config.group;
        }
    }
    return 0;
}

struct dbr_sql *dbr_siblings_of_group(struct dbr_router *router, uint32_t group)
{
    struct dbr_sql *replica =
        group != 0 ? find(router, group, true) : dbr_siblings_first(router);
    if (group == 0 || (replica != NULL && replica->has_replica)) {
        return replica;
    }
    struct dbr_sql *forwarder = find(router, group, false);
    return forwarder != NULL || router->make_forwarder == NULL
               ? forwarder
               : router->make_forwarder(router->maker_data, group);
}

struct dbr_sql *dbr_siblings_choose(struct dbr_router *router, uint32_t group,
                                    const char *ns)
{
    struct dbr_sql *first = dbr_siblings_first(router);
    dbr_siblings_wake(first);
    if (group == 0 && dbr_sql_has_groups(first)) {
        group = dbr_siblings_group_of(router, ns);
    }
    if (group == 0) {
        return first;
    }
    struct dbr_sql *chosen = dbr_siblings_of_group(router, group);
    if (chosen != NULL) {
        dbr_siblings_wake(chosen);
    }
    return chosen;
}

static void unpark(struct dbr_sql *sql)
{
    for (struct dbr_list *i = sql->waiting.next; i != &sql->waiting; i = i->next) {
        struct dbr_pending *p = DBR_LIST_ENTRY(i, struct dbr_pending, link);
        if (p->route.is_parked) {
            p->retry_at = 0;
        }
    }
}

void dbr_siblings_access_changed(struct dbr_sql *sql)
{
    unpark(sql);
    /* Then dbr_siblings_group_of() asks the copies of the groups. */
    if (sql->config.group != 0 && !sql->router->config.access->is_current) {
        dbr_siblings_wake(dbr_siblings_first(sql->router));
    }
}

void dbr_router_hold(struct dbr_router *router, bool holds)
{
    router->holds = holds;
    DBR_FOREACH_SIBLING(sql, router)
    {
        if (sql->config.group != 0) {
            unpark(sql);
        }
        dbr_siblings_wake(sql);
    }
}

void dbr_siblings_answered(struct dbr_router *router, uint64_t id,
                           const struct dbr_sql_reply *reply)
{
    struct dbr_sql *sql = dbr_siblings_first(router);
    while (sql != NULL && (sql->replica == NULL || sql->replica->lookup.id != id)) {
        sql = dbr_siblings_next(sql);
    }
    if (sql == NULL) {
        return; /* the replica that has asked is gone */
    }
    struct dbr_sql_lookup *lookup = &sql->replica->lookup;
    lookup->id = 0;
    if (reply != NULL && reply->status == 0 && reply->n_results == 1 &&
        reply->results->n_rows == 1 && reply->results->cells->type == DEBROS_INTEGER) {
        lookup->below = id;
        lookup->changed = (uint64_t)reply->results->cells->as.integer;
        unpark(sql);
        dbr_siblings_wake(sql);
    }
}
