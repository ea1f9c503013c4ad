#include "sql/route/moving.h"

#include "access/partitions.h"
#include "sql/internal.h"
#include "sql/lease/notices.h"
#include "sql/read/state.h"
#include "sql/replica.h"

/* NULL: it does not move from or to this group. */
static const struct dbr_access_namespace *find(const struct dbr_sql *sql,
                                               const char *name)
{
    const struct dbr_access *access = sql->config.access;
    if (access == NULL || !access->has_moves || sql->config.consensus == NULL) {
        return NULL;
    }
    const struct dbr_access_namespace *ns =
        dbr_access_namespace(access, dbr_bytes_str(name));
    return ns != NULL && ns->created != 0 && ns->group == 0 &&
                   (ns->moving != 0 || ns->moved)
               ? ns
               : NULL;
}

bool dbr_moving_has(const struct dbr_sql *sql, const char *ns)
{
    return find(sql, ns) != NULL;
}

uint64_t dbr_moving_since(const struct dbr_sql *sql, const char *ns)
{
    const struct dbr_access_namespace *found = find(sql, ns);
    return found != NULL ? found->moving : 0;
}

/* ---- Waiting ----------------------------------------------------------------------- */

/* A transaction that takes the lease is going to write. */
static bool waits_like_write(const struct dbr_pending *p)
{
    enum dbr_lease_request request = p->transaction.lease;
    return !p->is_query || request == DBR_LEASE_WANTED || request == DBR_LEASE_HELD ||
           request == DBR_LEASE_NEEDED;
}

bool dbr_moving_concerns(const struct dbr_sql *sql, const struct dbr_pending *p)
{
    const struct dbr_access_namespace *ns = find(sql, p->transaction.ns);
    return ns != NULL && (ns->moved || waits_like_write(p));
}

/* The cluster repeats its own writes, and has others to make meanwhile. */
static void hold(struct dbr_sql *sql, struct dbr_pending *p, dbr_time now)
{
    if (p->write.is_expiry) {
        dbr_sql_skip_expiry(sql, p, now);
    } else if (!p->is_query && dbr_sql_members_command(p) != NULL) {
        dbr_sql_fail_for(sql, p, now, DEBROS_EBUSY, DEBROS_REASON_MOVING,
                         "the namespace %s moves to another group", p->transaction.ns);
    } else {
        if (dbr_list_is_empty(&sql->replica->moving.held)) {
            sql->replica->moving.notice_at = dbr_time_add(now, DBR_LEASE_NOTICE_MS);
        }
        dbr_list_remove(&p->batch);
        dbr_list_push_back(&sql->replica->moving.held, &p->batch);
        dbr_sql_set_busy(sql, p, DBR_PENDING_HELD);
    }
}

/* A target that is not open has no roles to check. */
bool dbr_moving_admits_any(struct dbr_sql *sql, struct dbr_pending *p, dbr_time now)
{
    const struct dbr_access_namespace *ns = find(sql, p->transaction.ns);
    if (ns == NULL || !ns->moved) {
        return true;
    }
    sql->replica->wants_copy = sql->config.group != 0;
    hold(sql, p, now);
    return false;
}

bool dbr_moving_admits_write(struct dbr_sql *sql, struct dbr_pending *p, dbr_time now)
{
    if (find(sql, p->transaction.ns) == NULL || !waits_like_write(p)) {
        return true;
    }
    hold(sql, p, now);
    return false;
}

void dbr_moving_release(struct dbr_sql *sql, dbr_time now)
{
    dbr_sql_wait_first(sql, &sql->replica->moving.held, now);
}

dbr_time dbr_moving_deadline(const struct dbr_sql *sql)
{
    return dbr_list_is_empty(&sql->replica->moving.held) ? DBR_TIME_NEVER
                                                         : sql->replica->moving.notice_at;
}

/* A client turns to another member if this one is silent for too long. And this member
 * may hear late that the move has gone on, or was canceled. */
void dbr_moving_expire(struct dbr_sql *sql, dbr_time now)
{
    struct dbr_list *held = &sql->replica->moving.held;
    if (dbr_moving_deadline(sql) > now) {
        return;
    }
    sql->replica->moving.notice_at = dbr_time_add(now, DBR_LEASE_NOTICE_MS);
    sql->replica->wants_copy = sql->config.group != 0;
    for (struct dbr_list *item = held->next; item != held; item = item->next) {
        dbr_sql_send_notice(sql, DBR_LIST_ENTRY(item, struct dbr_pending, batch), now);
    }
}

/* ---- Following --------------------------------------------------------------------- */

/* The command that erases the source's file names its group. */
uint32_t dbr_moving_group_of(const struct dbr_sql *sql, const struct dbr_pending *p)
{
    uint32_t group = dbr_router_listed_group(sql->router, p->transaction.ns);
    return group > sql->config.group && dbr_sql_members_command(p) == NULL
               ? group
               : sql->config.group;
}

/* A replica can skip `moved`: it gets several entries at once, or a snapshot. */
static bool has_left(const struct dbr_sql *sql, const struct dbr_pending *p)
{
    const struct dbr_access *access = sql->config.access;
    debros_bytes name = dbr_bytes_str(p->transaction.ns);
    const struct dbr_access_namespace *ns = dbr_access_namespace(access, name);
    if (dbr_moving_group_of(sql, p) != sql->config.group) {
        return true;
    }
    if (ns != NULL && ns->created != 0) {
        return ns->moved;
    }
    ns = dbr_access_namespace(access, dbr_partition_parent(name));
    return sql->config.group != 0 &&
           (ns == NULL || (ns->dropped == 0 && ns->erasing == 0));
}

/* A read that runs could find the file erased. One that waits for an index may have that
 * of another group. */
static void stop_reads(struct dbr_sql *sql, dbr_time now)
{
    struct dbr_list *item = NULL;
    struct dbr_list *tmp = NULL;
    DBR_LIST_FOREACH(item, tmp, &sql->busy)
    {
        struct dbr_pending *p = DBR_LIST_ENTRY(item, struct dbr_pending, link);
        bool is_watch = p->state == DBR_PENDING_WATCHING;
        bool runs = p->state == DBR_PENDING_QUERYING;
        if ((!is_watch && !runs && p->state != DBR_PENDING_CATCHING) ||
            !p->route.is_routed || p->transaction.ns[0] == '_' ||
            !(has_left(sql, p) || (is_watch && dbr_moving_concerns(sql, p)))) {
            continue;
        }
        if (is_watch) {
            dbr_pool_remove(&sql->reads->changes.waiting, p->account.watch, 1);
            p->account.watch = NULL;
        } else if (runs) {
            atomic_store(&p->read.job->canceled, true);
            p->read.job = NULL;
        }
        dbr_sql_wait(sql, p, now);
    }
}

static bool is_behind(const struct dbr_sql *sql)
{
    const struct dbr_access_namespace *ns = sql->config.access->namespaces;
    while (ns != NULL &&
           (ns->created == 0 ||
            dbr_router_listed_group(sql->router, ns->name) <= sql->config.group)) {
        ns = ns->hh.next;
    }
    return ns != NULL;
}

bool dbr_moving_is_behind(const struct dbr_sql *sql)
{
    return sql->replica->moving.is_behind;
}

void dbr_moving_access_changed(struct dbr_sql *sql, dbr_time now)
{
    if (!dbr_sql_has_groups(sql)) {
        return;
    }
    sql->replica->moving.is_behind = sql->config.group != 0 && is_behind(sql);
    dbr_moving_release(sql, now);
    stop_reads(sql, now);
}
