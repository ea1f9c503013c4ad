/* Where a request is: it waits, or it is busy. Nothing here ends one. */
#include "base/check.h"
#include "sql/internal.h"
#include "sql/replica.h"

/* The table has room for so many times limits.pending: two for the pool of requests, two
 * for the calls of tenants about _system (frame/calls.h), and one for the cluster. */
#define TABLE_FACTOR 5u

bool dbr_sql_is_stranded(const struct dbr_sql *sql, const struct dbr_pending *p)
{
    return sql->route == DBR_SQL_ROUTE_NONE &&
           (p->deadline == DBR_TIME_NEVER ||
            (p->route.is_capped && p->state != DBR_PENDING_QUERYING));
}

void dbr_sql_note_deadline(struct dbr_sql *sql, struct dbr_pending *p)
{
    bool is_stranded = dbr_sql_is_stranded(sql, p);
    p->route.gives_up_at = 0;
    sql->next_deadline = is_stranded ? 0 : dbr_time_min(sql->next_deadline, p->deadline);
}

struct dbr_pending *dbr_sql_admit(struct dbr_sql *sql,
                                  const struct dbr_sql_transaction *transaction,
                                  dbr_time deadline)
{
    if (HASH_COUNT(sql->table) >= TABLE_FACTOR * sql->config.limits.pending) {
        return NULL;
    }
    struct dbr_pending *p =
        dbr_pending_create(dbr_router_next_id(sql->router), transaction);
    if (p == NULL) {
        return NULL;
    }
    HASH_ADD(hh, sql->table, id, sizeof(p->id), p);
    if (!dbr_hash_added(p)) {
        dbr_pending_destroy(p);
        return NULL;
    }
    p->deadline = deadline;
    p->n_repairs = sql->replica != NULL ? sql->replica->damaged.known.n_repaired : 0;
    p->transaction.caller = (struct dbr_caller){.peer = sql->config.self};
    dbr_list_push_back(&sql->waiting, &p->link);
    dbr_sql_note_deadline(sql, p);
    return p;
}

struct dbr_pending *dbr_sql_admit_read(struct dbr_sql *sql,
                                       const struct dbr_sql_read *read, dbr_time deadline)
{
    struct dbr_sql_transaction transaction = {.ns = read->ns,
                                              .statements = &read->statement,
                                              .n_statements = 1,
                                              .partitions = read->partitions,
                                              .scope = read->scope,
                                              .lease = read->lease};
    struct dbr_pending *p = dbr_sql_admit(sql, &transaction, deadline);
    if (p != NULL) {
        p->is_query = true;
        p->read.level = read->level;
        p->read.freshness_ms = read->freshness_ms;
        p->read.min_index = read->min_index;
        p->read.min_log = read->min_log;
        p->read.own_index = read->own_index;
        p->read.min_copied = read->min_copied;
    }
    return p;
}

void dbr_sql_wait(struct dbr_sql *sql, struct dbr_pending *p, dbr_time retry_at)
{
    dbr_list_remove(&p->batch);
    dbr_list_remove(&p->link);
    dbr_list_push_back(&sql->waiting, &p->link);
    dbr_pending_set_state(p, DBR_PENDING_WAITING);
    p->retry_at = retry_at;
}

void dbr_sql_wait_first(struct dbr_sql *sql, struct dbr_list *list, dbr_time now)
{
    while (!dbr_list_is_empty(list)) {
        struct dbr_pending *p = DBR_LIST_ENTRY(list->prev, struct dbr_pending, batch);
        dbr_sql_wait(sql, p, now);
        dbr_list_remove(&p->link);
        dbr_list_push_back(sql->waiting.next, &p->link); /* before the first */
    }
}

bool dbr_sql_is_copy(const struct dbr_pending *a, const struct dbr_pending *b)
{
    const struct dbr_sql_transaction *x = &a->transaction;
    const struct dbr_sql_transaction *y = &b->transaction;
    return !a->is_query && !b->is_query && dbr_sql_key_equal(&x->key, &y->key) &&
           dbr_peer_id_equal(&x->caller.peer, &y->caller.peer) &&
           strcmp(x->ns, y->ns) == 0 && dbr_sql_tx_step(a) == dbr_sql_tx_step(b);
}

void dbr_sql_set_busy(struct dbr_sql *sql, struct dbr_pending *p,
                      enum dbr_pending_state state)
{
    dbr_assert(state != DBR_PENDING_WAITING && state != DBR_PENDING_ENDED);
    dbr_assert(sql->replica != NULL || state == DBR_PENDING_FORWARDED);
    dbr_list_remove(&p->link);
    dbr_list_push_back(&sql->busy, &p->link);
    dbr_pending_set_state(p, state);
}

struct dbr_pending *dbr_sql_next_write(const struct dbr_sql *sql, dbr_time now)
{
    struct dbr_list *item;
    for (item = sql->waiting.next; item != &sql->waiting; item = item->next) {
        struct dbr_pending *p = DBR_LIST_ENTRY(item, struct dbr_pending, link);
        if (!p->is_query && p->retry_at <= now) {
            return p;
        }
    }
    return NULL;
}

uint64_t dbr_sql_confirmed(const struct dbr_sql *sql, const struct dbr_pending *p)
{
    return p->origin.is_local ? dbr_router_first_unanswered(sql->router)
                              : p->transaction.confirmed;
}
