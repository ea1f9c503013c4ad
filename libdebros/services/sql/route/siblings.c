#include "sql/route/siblings.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/schedule.h"
#include "sql/internal.h"

struct dbr_sibling_stream {
    UT_hash_handle hh;
    uint64_t id;
    struct dbr_sql *sql;
};

/* ---- The tables of the home -------------------------------------------------------- */

static uint64_t key_of(uint32_t group, bool is_replica)
{
    return (uint64_t)group << 1 | is_replica;
}

static struct dbr_sql *find(const struct dbr_sql *home, uint32_t group, bool is_replica)
{
    struct dbr_sql_siblings *found = NULL;
    uint64_t key = key_of(group, is_replica);
    HASH_FIND(hh, home->siblings.table, &key, sizeof(key), found);
    return found != NULL ? DBR_CONTAINER_OF(found, struct dbr_sql, siblings) : NULL;
}

bool dbr_siblings_join(struct dbr_sql *sql)
{
    struct dbr_sql_siblings *own = &sql->siblings;
    dbr_list_init(&own->ring);
    if (sql == sql->home) {
        return true;
    }
    own->key = key_of(sql->config.group, sql->config.consensus != NULL);
    HASH_ADD(hh, sql->home->siblings.table, key, sizeof(own->key), own);
    if (!dbr_hash_added(own)) {
        return false;
    }
    dbr_list_push_back(&sql->home->siblings.ring, &own->ring);
    sql->home->siblings.n_replicas += sql->config.consensus != NULL;
    return true;
}

static void unlist(struct dbr_sql *sql)
{
    struct dbr_sql_siblings *home = &sql->home->siblings;
    struct dbr_sibling_stream *stream = NULL;
    struct dbr_sibling_stream *tmp = NULL;
    HASH_ITER(hh, home->streams, stream, tmp)
    {
        if (stream->sql == sql) {
            dbr_siblings_forget_stream(sql->home, stream->id);
        }
    }
    HASH_DELETE(hh, home->table, &sql->siblings);
    dbr_list_remove(&sql->siblings.ring);
    sql->siblings.key = 0;
    home->n_replicas -= sql->config.consensus != NULL;
}

/* The home may go before its siblings. */
void dbr_siblings_leave(struct dbr_sql *sql)
{
    if (sql->siblings.key != 0) {
        unlist(sql);
    }
    while (sql->siblings.table != NULL) {
        unlist(dbr_siblings_next(sql));
    }
}

static struct dbr_sibling_stream *find_stream(const struct dbr_sql *home, uint64_t id)
{
    struct dbr_sibling_stream *stream = NULL;
    HASH_FIND(hh, home->siblings.streams, &id, sizeof(id), stream);
    return stream;
}

void dbr_siblings_note_stream(struct dbr_sql *sql, uint64_t stream)
{
    struct dbr_sibling_stream *item = dbr_calloc(1, sizeof(*item));
    if (item == NULL) {
        return;
    }
    *item = (struct dbr_sibling_stream){.id = stream, .sql = sql};
    HASH_ADD(hh, sql->home->siblings.streams, id, sizeof(item->id), item);
    if (!dbr_hash_added(item)) {
        dbr_free(item);
    }
}

struct dbr_sql *dbr_siblings_of_stream(const struct dbr_sql *home, uint64_t stream)
{
    const struct dbr_sibling_stream *item = find_stream(home, stream);
    return item != NULL ? item->sql : NULL;
}

void dbr_siblings_forget_stream(struct dbr_sql *home, uint64_t stream)
{
    struct dbr_sibling_stream *item = find_stream(home, stream);
    if (item != NULL) {
        HASH_DELETE(hh, home->siblings.streams, item);
        dbr_free(item);
    }
}

/* ---- For the node ------------------------------------------------------------------ */

void dbr_siblings_set_maker(struct dbr_sql *home, dbr_sql_make_forwarder make, void *data,
                            struct dbr_task *task)
{
    home->siblings.forwarders_task = task;
    home->make_forwarder = make;
    home->maker_data = data;
}

struct dbr_sql *dbr_siblings_next(const struct dbr_sql *sql)
{
    struct dbr_sql *next =
        DBR_LIST_ENTRY(sql->siblings.ring.next, struct dbr_sql, siblings.ring);
    return next != sql->home ? next : NULL;
}

void dbr_siblings_wake(struct dbr_sql *sql)
{
    struct dbr_task *forwarders = sql->home->siblings.forwarders_task;
    if (sql->config.task != NULL) {
        dbr_task_wake(sql->config.task);
    }
    if (sql != sql->home && sql->config.consensus == NULL && forwarders != NULL) {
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
    sql->siblings.wants_copy = false;
}

bool dbr_siblings_has_request(const struct dbr_sql *sql)
{
    return sql->siblings.wants_copy;
}

/* ---- The choice -------------------------------------------------------------------- */

uint32_t dbr_siblings_group_of(const struct dbr_sql *home, const char *ns)
{
    debros_bytes name = dbr_bytes_str(ns);
    const struct dbr_access *access = home->config.access;
    if (access->is_current || access->has_groups) {
        return dbr_access_group(access, name);
    }
    for (const struct dbr_sql *sql = dbr_siblings_next(home); sql != NULL;
         sql = dbr_siblings_next(sql)) {
        const struct dbr_access_namespace *found =
            sql->has_replica ? dbr_access_namespace(sql->config.access, name) : NULL;
        if (found != NULL && found->created != 0) {
            return sql->config.group;
        }
    }
    return 0;
}

struct dbr_sql *dbr_siblings_of_group(struct dbr_sql *sql, uint32_t group)
{
    struct dbr_sql *home = sql->home;
    struct dbr_sql *replica = group != 0 ? find(home, group, true) : home;
    if (group == 0 || (replica != NULL && replica->has_replica)) {
        return replica;
    }
    struct dbr_sql *forwarder = find(home, group, false);
    return forwarder != NULL || home->make_forwarder == NULL
               ? forwarder
               : home->make_forwarder(home->maker_data, group);
}

struct dbr_sql *dbr_siblings_choose(struct dbr_sql *sql, uint32_t group, const char *ns)
{
    if (group == 0 && sql == sql->home && dbr_sql_has_groups(sql)) {
        group = dbr_siblings_group_of(sql, ns);
    }
    if (group == 0) {
        return sql;
    }
    struct dbr_sql *chosen = dbr_siblings_of_group(sql, group);
    if (chosen != NULL) {
        dbr_siblings_wake(chosen);
    }
    return chosen;
}

void dbr_siblings_unpark(struct dbr_sql *sql)
{
    for (struct dbr_list *i = sql->waiting.next; i != &sql->waiting; i = i->next) {
        struct dbr_pending *p = DBR_LIST_ENTRY(i, struct dbr_pending, link);
        if (p->route.is_parked) {
            p->retry_at = 0;
        }
    }
}

void dbr_siblings_hold(struct dbr_sql *home, bool holds)
{
    home->siblings.holds = holds;
    for (struct dbr_sql *sql = dbr_siblings_next(home); sql != NULL;
         sql = dbr_siblings_next(sql)) {
        dbr_siblings_unpark(sql);
        dbr_siblings_wake(sql);
    }
}

void dbr_siblings_answered(struct dbr_sql *sql, uint64_t id,
                           const struct dbr_sql_reply *reply)
{
    while (sql != NULL && sql->siblings.lookup.id != id) {
        sql = dbr_siblings_next(sql);
    }
    if (sql == NULL) {
        return; /* the replica that has asked is gone */
    }
    struct dbr_sql_lookup *lookup = &sql->siblings.lookup;
    lookup->id = 0;
    if (reply != NULL && reply->status == 0 && reply->n_results == 1 &&
        reply->results->n_rows == 1 && reply->results->cells->type == DEBROS_INTEGER) {
        lookup->below = id;
        lookup->changed = (uint64_t)reply->results->cells->as.integer;
        dbr_siblings_unpark(sql);
        dbr_siblings_wake(sql);
    }
}
