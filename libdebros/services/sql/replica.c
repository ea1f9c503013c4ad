#include "sql/replica.h"

#include "base/alloc.h"
#include "base/check.h"
#include "sql/batch.h"
#include "sql/damaged.h"
#include "sql/internal.h"
#include "sql/read/state.h"
#include "sql/read/watch.h"
#include "sql/route/deaths.h"
#include "sql/route/moving.h"
#include "sql/write/answers.h"
#include "sql/write/lane.h"
#include "sql/write/state.h"
#include "sql/write/stuck.h"

struct parts {
    struct dbr_sql_replica replica;
    struct dbr_sql_writes writes;
    struct dbr_sql_reads reads;
};

/* ---- Life -------------------------------------------------------------------------- */

bool dbr_sql_replica_create(struct dbr_sql *sql)
{
    dbr_assert(sql->replica == NULL);
    struct parts *parts = dbr_calloc(1, sizeof(*parts));
    if (parts == NULL) {
        return false;
    }
    sql->replica = &parts->replica;
    sql->writes = &parts->writes;
    sql->reads = &parts->reads;
    dbr_list_init(&sql->replica->moving.held);
    dbr_list_init(&sql->replica->damaged.held);
    dbr_list_init(&sql->writes->entries);
    dbr_sql_execution_init(&sql->writes->execution);
    dbr_answers_init(&sql->writes->answers);
    dbr_lanes_init(&sql->writes->lanes);
    dbr_list_init(&sql->reads->batches);
    dbr_watch_log_init(&sql->reads->changes);
    sql->reads->jobs_tail = &sql->reads->jobs;
    sql->reads->sweep_at = sql->reads->own_until = DBR_TIME_NEVER;
    return true;
}

static void destroy_batches(struct dbr_list *list)
{
    struct dbr_list *item = NULL;
    while ((item = dbr_list_pop_front(list)) != NULL) {
        dbr_free(DBR_LIST_ENTRY(item, struct dbr_sql_batch, link));
    }
}

void dbr_sql_replica_destroy(struct dbr_sql *sql)
{
    destroy_batches(&sql->writes->entries);
    dbr_sql_execution_finish(sql);
    dbr_lanes_finish(&sql->writes->lanes);
    dbr_answers_finish(&sql->writes->answers);
    dbr_full_destroy(sql->writes->full);
    destroy_batches(&sql->reads->batches);
    dbr_watch_log_finish(&sql->reads->changes);
    while (sql->reads->jobs != NULL) {
        struct dbr_query_job *next = sql->reads->jobs->next;
        dbr_query_job_destroy(sql->reads->jobs);
        sql->reads->jobs = next;
    }
    dbr_free(DBR_CONTAINER_OF(sql->replica, struct parts, replica));
}

/* ---- In ---------------------------------------------------------------------------- */

void dbr_sql_replica_follow_route(struct dbr_sql *sql, bool has_led, dbr_time now)
{
    if (has_led) {
        dbr_sql_leave_log(sql, now);
        dbr_sessions_leave(&sql->sessions);
    }
    if (sql->route != DBR_SQL_ROUTE_NONE) {
        dbr_deaths_see_leader(sql, now);
    }
    dbr_damaged_release(sql, now);
    if (sql->route == DBR_SQL_ROUTE_SELF) {
        dbr_leases_lead(sql, now);
    }
}

void dbr_sql_set_replica(struct dbr_sql *sql, bool has_replica, bool votes)
{
    if (has_replica && !sql->has_replica && sql->config.group != 0) {
        DBR_FOREACH_SIBLING(s, sql->router)
        {
            if (s->config.group == sql->config.group || s->config.group == 0) {
                dbr_siblings_wake(s); /* the forwarder gives it what waits */
            }
        }
    }
    sql->has_replica = has_replica;
    sql->replica->votes = votes;
}

void dbr_sql_set_short(struct dbr_sql *sql, int of)
{
    sql->writes->short_of = of;
}

void dbr_sql_set_builds(struct dbr_sql *sql, const struct dbr_sql_builds *builds)
{
    sql->writes->builds = *builds;
}

void dbr_sql_set_feature_level(struct dbr_sql *sql, uint32_t feature_level)
{
    sql->replica->feature_level = feature_level;
}

void dbr_sql_access_changed(struct dbr_sql *sql, dbr_time now)
{
    struct dbr_list *item = NULL;
    struct dbr_list *tmp = NULL;
    dbr_moving_access_changed(sql, now);
    dbr_leases_follow_moves(sql, now);
    dbr_damaged_release(sql, now); /* their namespace may be dropped */
    DBR_LIST_FOREACH(item, tmp, &sql->busy)
    {
        struct dbr_pending *p = DBR_LIST_ENTRY(item, struct dbr_pending, link);
        if (p->state == DBR_PENDING_QUERYING) {
            (void)dbr_sql_refuse_caller(sql, p, now);
        } else if (p->state == DBR_PENDING_WATCHING &&
                   !dbr_sql_refuse_caller(sql, p, now)) {
            (void)dbr_sql_watch_is_orphan(sql, p, now);
        }
    }
    dbr_lanes_access_changed(sql, now);
    dbr_siblings_access_changed(sql);
}

/* ---- Out --------------------------------------------------------------------------- */

void dbr_sql_replica_flush(struct dbr_sql *sql, dbr_time now)
{
    if (sql->route == DBR_SQL_ROUTE_SELF) {
        dbr_leases_flush(sql, now);
        dbr_sql_start_reads(sql, now);
        dbr_lanes_flush(sql, now);
        dbr_sql_propose(sql, now);
    } else {
        dbr_lanes_flush(sql, now); /* those of the last leadership end */
    }
}

bool dbr_sql_replica_poll(struct dbr_sql *sql, struct dbr_sql_event *event)
{
    struct dbr_query_job *job = sql->reads->jobs;
    if (job != NULL) {
        sql->reads->jobs = job->next;
        if (sql->reads->jobs == NULL) {
            sql->reads->jobs_tail = &sql->reads->jobs;
        }
        job->next = NULL;
        *event = (struct dbr_sql_event){.type = DBR_SQL_QUERY, .job = job};
        return true;
    }
    if (sql->writes->lanes.jobs != NULL) {
        *event = (struct dbr_sql_event){.type = DBR_SQL_EXECUTE,
                                        .execute = sql->writes->lanes.jobs};
        sql->writes->lanes.jobs = event->execute->next;
        event->execute->next = NULL;
        return true;
    }
    if (sql->writes->execution.job != NULL) {
        *event = (struct dbr_sql_event){.type = DBR_SQL_EXECUTE,
                                        .execute = sql->writes->execution.job};
        sql->writes->execution.job = NULL;
        return true;
    }
    return false;
}

bool dbr_sql_has_long_writes(const struct dbr_sql *sql)
{
    return !dbr_list_is_empty(&sql->writes->lanes.list);
}

bool dbr_sql_has_long_image(const struct dbr_sql *sql)
{
    const struct dbr_list *list = &sql->writes->lanes.list;
    for (struct dbr_list *item = list->next; item != list; item = item->next) {
        const struct dbr_pending *p =
            dbr_lane_own(DBR_LIST_ENTRY(item, struct dbr_lane, link));
        if (p != NULL && dbr_command_is(p->transaction.statements, DBR_CMD_IMAGE)) {
            return true;
        }
    }
    return false;
}

/* ---- Time -------------------------------------------------------------------------- */

dbr_time dbr_sql_replica_deadline(const struct dbr_sql *sql)
{
    dbr_time at = dbr_sql_expiry_deadline(sql);
    at = dbr_time_min(at, sql->reads->sweep_at);
    at = dbr_time_min(at, sql->reads->own_until);
    at = dbr_time_min(at, dbr_sql_log_deadline(sql));
    at = dbr_time_min(at, dbr_sql_execution_deadline(sql));
    at = dbr_time_min(at, dbr_stuck_deadline(sql));
    at = dbr_time_min(at, dbr_leases_deadline(sql));
    at = dbr_time_min(at, dbr_lanes_deadline(sql));
    at = dbr_time_min(at, dbr_moving_deadline(sql));
    return dbr_time_min(at, dbr_damaged_deadline(sql));
}

void dbr_sql_replica_expire(struct dbr_sql *sql, dbr_time now)
{
    dbr_sql_sweep(sql, now);
    dbr_sql_expire_log(sql, now);
    dbr_stuck_expire(sql, now);
    dbr_moving_expire(sql, now);
    dbr_damaged_expire(sql, now);
    if (sql->reads->own_until <= now) {
        dbr_sql_expire_reads(sql, now);
    }
}
