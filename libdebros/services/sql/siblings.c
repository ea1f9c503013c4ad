#include "sql/siblings.h"

#include "base/schedule.h"
#include "sql/internal.h"

void dbr_siblings_set_maker(struct dbr_sql *home, dbr_sql_make_forwarder make, void *data)
{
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
    sql->siblings.is_awake = true;
    if (sql->config.task != NULL) {
        dbr_task_wake(sql->config.task);
    }
}

bool dbr_siblings_take_wake(struct dbr_sql *sql)
{
    bool is_awake = sql->siblings.is_awake;
    sql->siblings.is_awake = false;
    return is_awake;
}

void dbr_siblings_forget_wish(struct dbr_sql *sql)
{
    sql->siblings.wants_copy = false;
}

bool dbr_siblings_has_wish(const struct dbr_sql *sql)
{
    return sql->siblings.wants_copy;
}

struct dbr_sql *dbr_siblings_of_group(struct dbr_sql *sql, uint32_t group)
{
    struct dbr_sql *home = sql->home;
    struct dbr_sql *forwarder = NULL;
    if (group == 0) {
        return home;
    }
    for (sql = dbr_siblings_next(home); sql != NULL; sql = dbr_siblings_next(sql)) {
        if (sql->config.group == group && sql->has_replica) {
            return sql;
        }
        if (sql->config.group == group && sql->config.consensus == NULL) {
            forwarder = sql;
        }
    }
    return forwarder != NULL || home->make_forwarder == NULL
               ? forwarder
               : home->make_forwarder(home->maker_data, group);
}

struct dbr_sql *dbr_siblings_choose(struct dbr_sql *sql, uint32_t group, const char *ns)
{
    if (group == 0 && sql == sql->home && dbr_sql_has_groups(sql)) {
        group = dbr_access_group(sql->config.access, dbr_bytes_str(ns));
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
        if (p->is_parked) {
            p->retry_at = 0;
        }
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
