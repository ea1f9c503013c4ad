#include "sql/activity/running.h"

#include "access/partitions.h"
#include "base/alloc.h"
#include "base/text.h"
#include "sql/activity/describe.h"
#include "sql/internal.h"

static bool passes(const struct dbr_sql *sql, const struct dbr_activity_filter *filter,
                   const struct dbr_peer_id *caller, const char *ns)
{
    debros_bytes parent = dbr_partition_parent(dbr_bytes_str(ns));
    return (filter->ns[0] == '\0' ||
            dbr_bytes_equal(dbr_bytes_str(filter->ns), parent)) &&
           dbr_describe_may_see(sql, &filter->viewer, caller, ns);
}

/* A read that was passed on has another id at the member that runs it. */
static void add_requests(struct dbr_activities *list, const struct dbr_sql *sql,
                         const struct dbr_activity_filter *filter, dbr_time now)
{
    for (const struct dbr_pending *p = sql->table; p != NULL; p = p->hh.next) {
        if (dbr_describe_is_shown(p) &&
            !(p->is_query && p->state == DBR_PENDING_FORWARDED) &&
            passes(sql, filter, &p->transaction.caller.peer, p->transaction.ns)) {
            list->items[list->n++] = dbr_describe(sql, p, now);
        }
    }
}

static void add_sessions(struct dbr_activities *list, const struct dbr_sql *sql,
                         const struct dbr_activity_filter *filter, dbr_time now)
{
    for (const struct dbr_session *s = sql->sessions.table; s != NULL; s = s->hh.next) {
        if (passes(sql, filter, &s->caller, s->ns) &&
            !dbr_describe_is_hidden(sql, &filter->viewer, &s->caller, s->ns,
                                    s->created)) {
            list->items[list->n++] = (struct dbr_activity){.id = s->id,
                                                           .member = sql->config.self,
                                                           .caller = s->caller,
                                                           .kind = s->kind,
                                                           .state = DBR_ACTIVITY_IDLE,
                                                           .ns = s->ns,
                                                           .sql = s->sql.text,
                                                           .age_ms = now - s->began_at};
        }
    }
}

/* The holder of a lease has no session if all its calls have failed. */
static void add_holders(struct dbr_activities *list, const struct dbr_sql *sql,
                        const struct dbr_activity_filter *filter, dbr_time now)
{
    for (const struct dbr_lease *l = sql->leases.table; l != NULL; l = l->hh.next) {
        if (l->state == DBR_LEASE_TAKEN && now - l->used_at < DBR_TX_AGE_MS &&
            passes(sql, filter, &l->holder.peer, l->ns)) {
            list->items[list->n++] = (struct dbr_activity){
                .id = dbr_describe_transaction_id(&l->holder.peer, l->holder.seed),
                .member = sql->config.self,
                .caller = l->holder.peer,
                .kind = DBR_ACTIVITY_TRANSACTION,
                .state = DBR_ACTIVITY_IDLE,
                .ns = l->ns,
                .sql = "",
                .blocks = dbr_lease_count_waiters(l),
                .age_ms = now - l->holder.taken_at};
        }
    }
}

/* Copies the list and its texts into the arena. */
static int keep(struct dbr_activities *out, struct dbr_arena *arena,
                const struct dbr_activities *list)
{
    *out = (struct dbr_activities){0};
    bool has_memory = dbr_activities_append(out, arena, list);
    for (size_t i = 0; has_memory && i < out->n; i++) {
        struct dbr_activity *a = &out->items[i];
        struct dbr_redacted redacted;
        if (a->source != NULL) {
            dbr_describe_sql(&redacted, a->source);
        }
        char *ns = dbr_arena_strndup(arena, a->ns,
                                     dbr_partition_parent(dbr_bytes_str(a->ns)).len);
        a->ns = ns;
        a->sql = dbr_arena_strdup(arena, a->source != NULL ? redacted.text : a->sql);
        a->source = NULL;
        has_memory = ns != NULL && a->sql != NULL;
        if (has_memory) {
            dbr_text_clean(ns);
        }
    }
    out->n = has_memory ? out->n : 0;
    return has_memory ? 0 : DEBROS_ENOMEM;
}

int dbr_running_list(struct dbr_activities *out, struct dbr_arena *arena,
                     struct dbr_router *router, const struct dbr_activity_filter *filter,
                     dbr_time now)
{
    size_t max = 0;
    DBR_FOREACH_SIBLING(s, router)
    {
        dbr_sessions_sweep(s, now);
        max += (size_t)HASH_COUNT(s->table) + HASH_COUNT(s->sessions.table) +
               HASH_COUNT(s->leases.table);
    }
    struct dbr_activities list = {.items = dbr_calloc(max + 1, sizeof(*list.items))};
    if (list.items == NULL) {
        return DEBROS_ENOMEM;
    }
    DBR_FOREACH_SIBLING(sql, router)
    {
        add_requests(&list, sql, filter, now);
        add_sessions(&list, sql, filter, now);
        add_holders(&list, sql, filter, now);
    }
    dbr_activities_order_running(&list);
    int err = keep(out, arena, &list);
    dbr_free(list.items);
    return err;
}

static void add_slow(struct dbr_activities *list, const struct dbr_sql *sql,
                     const struct dbr_activity_filter *filter)
{
    for (size_t i = 0; i < DBR_SLOW_MAX && i < sql->slow.n; i++) {
        const struct dbr_activity *a = &sql->slow.ring[i].activity;
        if (passes(sql, filter, &a->caller, a->ns) &&
            !dbr_describe_is_hidden(sql, &filter->viewer, &a->caller, a->ns,
                                    sql->slow.ring[i].created)) {
            list->items[list->n++] = *a;
        }
    }
}

int dbr_running_list_slow(struct dbr_activities *out, struct dbr_arena *arena,
                          const struct dbr_router *router,
                          const struct dbr_activity_filter *filter)
{
    size_t max = 0;
    DBR_FOREACH_SIBLING(s, router)
    {
        max += s->slow.n < DBR_SLOW_MAX ? s->slow.n : DBR_SLOW_MAX;
    }
    struct dbr_activities list = {.items = dbr_calloc(max + 1, sizeof(*list.items))};
    if (list.items == NULL) {
        return DEBROS_ENOMEM;
    }
    DBR_FOREACH_SIBLING(s, router)
    {
        add_slow(&list, s, filter);
    }
    if (dbr_siblings_next(dbr_siblings_first(router)) != NULL) {
        dbr_activities_order_slow(&list);
    }
    int err = keep(out, arena, &list);
    dbr_free(list.items);
    return err;
}

bool dbr_running_oldest(struct dbr_activity *out, const struct dbr_router *router,
                        const struct dbr_caller *viewer, dbr_time now)
{
    const struct dbr_pending *oldest = NULL;
    const struct dbr_sql *sql = NULL;
    DBR_FOREACH_SIBLING(s, router)
    {
        for (const struct dbr_pending *p = s->table; p != NULL; p = p->hh.next) {
            if (p->account.began_at != 0 &&
                (oldest == NULL || p->account.began_at < oldest->account.began_at) &&
                dbr_describe_is_shown(p) &&
                dbr_activity_is_at_work(dbr_describe_state(s, p))) {
                oldest = p;
                sql = s;
            }
        }
    }
    *out = oldest != NULL ? dbr_describe(sql, oldest, now) : (struct dbr_activity){0};
    return oldest != NULL && dbr_describe_may_see(sql, viewer, &out->caller, out->ns);
}
