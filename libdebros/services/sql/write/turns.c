#include "sql/write/turns.h"

#include "access/partitions.h"
#include "sql/batch.h"
#include "sql/damaged.h"
#include "sql/internal.h"

#define PENDING_OF(item) DBR_LIST_ENTRY(item, struct dbr_pending, batch)

static debros_bytes parent_of(const struct dbr_pending *p)
{
    return dbr_partition_parent(dbr_bytes_str(p->transaction.ns));
}

/* All waiting writes of the namespace and its partitions go behind those of the others.
 */
static void send_to_end(struct dbr_sql *sql, debros_bytes parent)
{
    struct dbr_list moved;
    struct dbr_list *item = NULL;
    struct dbr_list *tmp = NULL;
    dbr_list_init(&moved);
    DBR_LIST_FOREACH(item, tmp, &sql->waiting)
    {
        struct dbr_pending *p = DBR_LIST_ENTRY(item, struct dbr_pending, link);
        if (!p->is_query && dbr_bytes_equal(parent_of(p), parent)) {
            p->write.is_put_off = false;
            dbr_list_remove(item);
            dbr_list_push_back(&moved, item);
        }
    }
    while ((item = dbr_list_pop_front(&moved)) != NULL) {
        dbr_list_push_back(&sql->waiting, item);
    }
}

static const struct dbr_pending *first_put_off(const struct dbr_sql *sql)
{
    for (struct dbr_list *i = sql->waiting.next; i != &sql->waiting; i = i->next) {
        const struct dbr_pending *p = DBR_LIST_ENTRY(i, struct dbr_pending, link);
        if (p->write.is_put_off) {
            return p;
        }
    }
    return NULL;
}

void dbr_turns_sort_out(struct dbr_sql *sql, const struct dbr_apply_job *job,
                        dbr_time now)
{
    struct dbr_list *items = &dbr_sql_running(sql)->items;
    struct dbr_list *item = items->next;
    struct dbr_list back;
    bool is_undone = job->status == DEBROS_EAGAIN;
    dbr_list_init(&back);
    /* Both have the same order, but some requests may have ended. */
    for (size_t i = 0; i < job->write.n_requests && item != items; i++) {
        const struct dbr_apply_request *request = &job->write.requests[i];
        struct dbr_pending *p = PENDING_OF(item);
        if (!dbr_sql_key_equal(&p->transaction.key, &request->key)) {
            continue;
        }
        item = item->next;
        p->write.is_long = request->is_long;
        p->write.is_put_off = request->is_put_off && !is_undone;
        if (request->awaits_refill && sql->route == DBR_SQL_ROUTE_SELF) {
            p->sent = p->attempts > 0;
            p->write.is_long = false;
            dbr_damaged_meet_stale(sql, p, now);
        } else if (is_undone || p->write.is_long || p->write.is_put_off) {
            p->sent = p->attempts > 0;
            dbr_list_remove(&p->batch);
            dbr_list_push_back(&back, &p->batch);
        }
    }
    dbr_sql_wait_first(sql, &back, now);
    for (const struct dbr_pending *p = first_put_off(sql); p != NULL;
         p = first_put_off(sql)) {
        send_to_end(sql, parent_of(p));
    }
}
