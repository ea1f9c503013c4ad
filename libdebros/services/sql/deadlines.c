/* Requests whose time is up, and what they are told. */
#include <stdio.h>

#include "sql/batch.h"
#include "sql/damaged.h"
#include "sql/internal.h"
#include "sql/replica.h"
#include "sql/route/moving.h"
#include "sql/route/state.h"
#include "sql/route/streams.h"
#include "sql/route/upstream.h"

/* What happens next ends its wait, and no time does. */
static bool waits_for_others(const struct dbr_sql *sql, const struct dbr_pending *p,
                             bool can_execute)
{
    return p->is_query ? p->read.level == DEBROS_STRONG && dbr_sql_is_executing(sql)
                       : !can_execute;
}

/* A watch or a read of level NONE needs no route, and may be parked, also without
 * groups. */
static dbr_time parked_until(const struct dbr_sql *sql)
{
    dbr_time at = DBR_TIME_NEVER;
    for (const struct dbr_list *i = sql->waiting.next; i != &sql->waiting; i = i->next) {
        const struct dbr_pending *p = DBR_LIST_ENTRY(i, struct dbr_pending, link);
        at = p->route.is_parked ? dbr_time_min(at, p->retry_at) : at;
    }
    return at;
}

dbr_time dbr_sql_deadline(const struct dbr_sql *sql)
{
    dbr_time at = dbr_time_min(sql->next_deadline, dbr_upstream_deadline(sql));
    if (sql->replica != NULL) {
        at = dbr_time_min(at, dbr_sql_replica_deadline(sql));
    }
    if (sql->table != NULL) {
        at = dbr_time_min(at, sql->slow.look_at);
    }
    if (sql->proxies != NULL ||
        (sql->table != NULL &&
         (sql->route == DBR_SQL_ROUTE_SELF || !dbr_list_is_empty(&sql->busy)))) {
        at = dbr_time_min(at, sql->progress.look_at);
    }
    if (sql->router->routes.groups != NULL) {
        at = dbr_time_min(at, sql->router->routes.stall_at);
    }
    if (sql->log.budgets != NULL) {
        at = dbr_time_min(at, dbr_request_log_deadline(&sql->log));
    }
    if (sql->route != DBR_SQL_ROUTE_NONE) {
        bool leads = sql->route == DBR_SQL_ROUTE_SELF;
        bool can_execute = leads && dbr_sql_can_execute(sql);
        const struct dbr_list *item;
        for (item = sql->waiting.next; item != &sql->waiting; item = item->next) {
            const struct dbr_pending *p = DBR_LIST_ENTRY(item, struct dbr_pending, link);
            if (!leads || !waits_for_others(sql, p, can_execute)) {
                at = dbr_time_min(at, p->retry_at);
            }
        }
    } else {
        at = dbr_time_min(at, parked_until(sql));
    }
    return at;
}

bool dbr_sql_is_due(const struct dbr_sql *sql, dbr_time now)
{
    return sql->next_deadline <= now;
}

void dbr_sql_set_voters(struct dbr_sql *sql, uint32_t reachable, uint32_t voters)
{
    sql->reachable = reachable;
    sql->voters = voters;
}

/* True: most voters are out of reach, and that is what `p` was waiting for. */
static bool lacks_majority(struct dbr_sql *sql, struct dbr_pending *p, dbr_time now)
{
    uint32_t needed = sql->voters / 2 + 1;
    bool is_written = p->sent && !p->is_query;
    if (sql->voters == 0 || sql->reachable >= needed ||
        p->state == DBR_PENDING_CATCHING || p->state == DBR_PENDING_QUERYING) {
        return false;
    }
    char group[24] = "";
    if (sql->config.group != 0) {
        (void)snprintf(group, sizeof(group), " of group %u", sql->config.group);
    }
    dbr_sql_fail_for(sql, p, now, is_written ? DEBROS_ETIMEDOUT : DEBROS_EQUORUM,
                     DEBROS_REASON_NO_MAJORITY,
                     "%u of %u voters%s can be reached, and %u are needed%s",
                     sql->reachable, sql->voters, group, needed,
                     is_written ? ": the write may have happened or may still happen"
                                : ": start the others");
    return true;
}

static void time_out_held(struct dbr_sql *sql, struct dbr_pending *p, dbr_time now)
{
    if (dbr_moving_concerns(sql, p)) {
        dbr_sql_fail_for(sql, p, now, DEBROS_EBUSY, DEBROS_REASON_MOVING,
                         "the namespace %s is on its way to another group: try again, or "
                         "use a longer timeout",
                         p->transaction.ns);
    } else {
        dbr_sql_fail_for(sql, p, now, DEBROS_EBUSY, DEBROS_REASON_LOCKED,
                         "database is locked: a long write held the namespace %s until "
                         "the timeout; try again, or use a longer one",
                         p->transaction.ns);
    }
}

static void time_out_unsent(struct dbr_sql *sql, struct dbr_pending *p, dbr_time now)
{
    if (p->origin.is_local && !p->was_flushed && sql->route != DBR_SQL_ROUTE_NONE) {
        dbr_sql_fail(sql, p, now, DEBROS_ETIMEDOUT,
                     "the time has run out at this node: use a longer timeout");
    } else if (dbr_sql_is_client(sql) && p->retry_at == DBR_TIME_NEVER) {
        dbr_sql_fail_for(sql, p, now, DEBROS_EBUSY, DEBROS_REASON_LOCKED,
                         "the write was not sent: earlier writes to the namespace %s had "
                         "no answer until the timeout; try again, or use a longer one",
                         p->transaction.ns);
    } else if (dbr_sql_is_client(sql)) {
        dbr_sql_fail(sql, p, now, DEBROS_EUNREACHABLE,
                     "no member of the cluster could be reached in time");
    } else if (sql->route == DBR_SQL_ROUTE_SELF && !dbr_sql_can_execute(sql)) {
        dbr_sql_fail(
            sql, p, now, DEBROS_EQUORUM,
            "the request did not run: the writes before it were not committed in "
            "time; try again, or use a longer timeout");
    } else if (sql->config.group != 0) {
        dbr_sql_fail(sql, p, now, DEBROS_EQUORUM,
                     "no leader of group %u was found in time: see `debros group list`",
                     sql->config.group);
    } else {
        dbr_sql_fail(sql, p, now, DEBROS_EQUORUM,
                     "no leader was found in time: do most of the voters run?");
    }
}

static void time_out(struct dbr_sql *sql, struct dbr_pending *p, dbr_time now)
{
    if (p->state == DBR_PENDING_WATCHING) {
        dbr_sql_watch_ends(sql, p, now);
    } else if ((sql->replica != NULL && dbr_damaged_time_out(sql, p, now)) ||
               lacks_majority(sql, p, now)) {
        return;
    } else if (p->sent && !p->is_query) {
        dbr_sql_fail_for(sql, p, now, DEBROS_ETIMEDOUT, DEBROS_REASON_OUTCOME_UNKNOWN,
                         DBR_SQL_NO_ANSWER);
    } else if (p->state == DBR_PENDING_QUEUED) {
        dbr_sql_fail_for(sql, p, now, DEBROS_EBUSY, DEBROS_REASON_LOCKED,
                         "database is locked: other transactions held the writer of the "
                         "namespace %s until the timeout; try again, or use a longer one",
                         p->transaction.ns);
    } else if (p->state == DBR_PENDING_HELD) {
        time_out_held(sql, p, now);
    } else if (p->route.is_parked) {
        dbr_sql_fail(
            sql, p, now, DEBROS_EQUORUM,
            "group %u does not have the namespace %s yet: see `debros group list`",
            sql->config.group, p->transaction.ns);
    } else if (p->state == DBR_PENDING_CATCHING &&
               p->read.min_index > sql->replica->applied) {
        dbr_sql_fail(sql, p, now, DEBROS_ETIMEDOUT,
                     "the read waits for entry %llu of the log, and this node holds "
                     "those up to %llu: is the number from this cluster?",
                     (unsigned long long)p->read.min_index,
                     (unsigned long long)sql->replica->applied);
    } else if (p->sent && p->read.min_index > 0) {
        dbr_sql_fail(sql, p, now, DEBROS_ETIMEDOUT,
                     "no answer in time: the read waits for entry %llu of the log",
                     (unsigned long long)p->read.min_index);
    } else if (p->sent) {
        dbr_sql_fail(sql, p, now, DEBROS_ETIMEDOUT, "no answer in time");
    } else {
        time_out_unsent(sql, p, now);
    }
}

/* A request without a deadline waits for its statements, but not for ever for a leader.
 */
static dbr_time ends_at(const struct dbr_sql *sql, struct dbr_pending *p, dbr_time now)
{
    if (!dbr_sql_is_stranded(sql, p)) {
        return p->deadline;
    }
    if (p->route.gives_up_at == 0) {
        p->route.gives_up_at = dbr_time_add(now, sql->config.limits.no_leader_ms);
    }
    return dbr_time_min(p->route.gives_up_at, p->deadline);
}

void dbr_sql_expire(struct dbr_sql *sql, dbr_time now)
{
    if ((sql->table != NULL || sql->proxies != NULL) && sql->progress.look_at <= now) {
        dbr_lease_proxies_look(sql, now);
        dbr_progress_look(sql, now);
    }
    dbr_upstream_expire(sql, now);
    if (sql->router->routes.groups != NULL && sql->router->routes.stall_at <= now) {
        dbr_route_streams_expire(sql, now);
    }
    if (sql->replica != NULL) {
        dbr_sql_replica_expire(sql, now);
    }
    if (sql->log.budgets != NULL) {
        dbr_request_log_expire(sql, now);
    }
    if (sql->slow.look_at <= now) {
        dbr_slow_look(sql, now);
    }
    if (now < sql->next_deadline) {
        return;
    }
    struct dbr_pending *p;
    struct dbr_pending *tmp;
    sql->next_deadline = DBR_TIME_NEVER;
    HASH_ITER(hh, sql->table, p, tmp)
    {
        dbr_time at = ends_at(sql, p, now);
        if (at <= now) {
            time_out(sql, p, now);
        } else {
            sql->next_deadline = dbr_time_min(sql->next_deadline, at);
        }
    }
}
