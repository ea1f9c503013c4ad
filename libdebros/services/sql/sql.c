#include "sql/sql.h"

#include "base/alloc.h"
#include "base/check.h"
#include "command/token.h"
#include "sql/internal.h"
#include "sql/write/abandon.h"
#include "sql/lease/notices.h"
#include "sql/route/router.h"
#include "sql/route/upstream.h"

static void limits_default(struct dbr_sql_limits *limits)
{
    limits->pending = limits->pending != 0 ? limits->pending : 8192;
    limits->retry_ms = limits->retry_ms != 0 ? limits->retry_ms : 50;
    limits->batch = limits->batch != 0 ? limits->batch : 1024;
    limits->hops = limits->hops != 0 ? limits->hops : 3;
    limits->retry_max_ms = limits->retry_max_ms != 0 ? limits->retry_max_ms : 5000;
    limits->redirects = limits->redirects != 0 ? limits->redirects : 8;
    limits->no_leader_ms = limits->no_leader_ms != 0 ? limits->no_leader_ms : 30000;
    limits->slow_ms = limits->slow_ms != 0 ? limits->slow_ms : 1000;
}

int dbr_sql_create(struct dbr_sql **out, const struct dbr_sql_config *config)
{
    struct dbr_sql *sql = dbr_calloc(1, sizeof(*sql));
    if (sql == NULL) {
        return DEBROS_ENOMEM;
    }
    sql->config = *config;
    limits_default(&sql->config.limits);
    sql->home = config->home != NULL ? config->home : sql;
    if (!dbr_siblings_join(sql)) {
        dbr_free(sql);
        return DEBROS_ENOMEM;
    }
    if (sql == sql->home) {
        dbr_rng_fill(config->rng, sql->client, sizeof(sql->client));
    } else {
        memcpy(sql->client, sql->home->client, sizeof(sql->client));
    }
    dbr_list_init(&sql->waiting);
    dbr_list_init(&sql->busy);
    dbr_list_init(&sql->done);
    dbr_list_init(&sql->entries);
    dbr_sql_execution_init(&sql->execution);
    dbr_list_init(&sql->reads);
    dbr_list_init(&sql->directs);
    dbr_list_init(&sql->left);
    dbr_list_init(&sql->own);
    dbr_answers_init(&sql->answers);
    dbr_leases_init(&sql->leases);
    dbr_lanes_init(&sql->lanes);
    dbr_list_init(&sql->moving.held);
    dbr_list_init(&sql->damaged.held);
    dbr_sessions_init(&sql->sessions);
    sql->slow.look_at = DBR_TIME_NEVER;
    sql->requests.kind = DBR_POOL_REQUESTS;
    sql->request_bytes.kind = DBR_POOL_REQUEST_BYTES;
    sql->request_bytes.size = config->limits.pending_bytes > DBR_REQUEST_BYTES_MIN
                                  ? config->limits.pending_bytes
                                  : DBR_REQUEST_BYTES_MIN;
    sql->jobs_tail = &sql->jobs;
    sql->next_deadline = sql->sweep_at = sql->own_until = DBR_TIME_NEVER;
    dbr_watch_log_init(&sql->changes);
    *out = sql;
    return 0;
}

static void destroy_pendings(struct dbr_list *list)
{
    struct dbr_list *item;
    while ((item = dbr_list_pop_front(list)) != NULL) {
        struct dbr_pending *p = DBR_LIST_ENTRY(item, struct dbr_pending, link);
        dbr_sql_reply_destroy(p->reply);
        dbr_pending_destroy(p);
    }
}

static void destroy_batches(struct dbr_list *list)
{
    struct dbr_list *item;
    while ((item = dbr_list_pop_front(list)) != NULL) {
        dbr_free(DBR_LIST_ENTRY(item, struct dbr_sql_batch, link));
    }
}

void dbr_sql_destroy(struct dbr_sql *sql)
{
    if (sql == NULL) {
        return;
    }
    dbr_siblings_leave(sql);
    dbr_list_remove(&sql->own); /* the home may go before its siblings */
    for (struct dbr_pending *p = sql->table; p != NULL; p = p->hh.next) {
        dbr_sql_give_share(sql, p); /* the home may live longer */
    }
    HASH_CLEAR(hh, sql->table);
    destroy_pendings(&sql->waiting);
    destroy_pendings(&sql->busy);
    destroy_pendings(&sql->done);
    destroy_batches(&sql->entries);
    dbr_sql_execution_finish(sql);
    destroy_batches(&sql->reads);
    dbr_leases_finish(&sql->leases);
    dbr_lease_proxies_finish(sql);
    dbr_lanes_finish(&sql->lanes);
    dbr_sessions_finish(&sql->sessions);
    dbr_cancels_finish(&sql->cancels);
    dbr_request_log_finish(&sql->log);
    dbr_free(sql->slow.ring);
    dbr_sql_directs_finish(sql);
    dbr_upstream_finish(sql);
    dbr_answers_finish(&sql->answers);
    dbr_owners_finish(&sql->owners);
    dbr_pins_finish(&sql->pins);
    dbr_own_writes_finish(&sql->own_writes);
    dbr_routes_finish(&sql->routes);
    dbr_pool_finish(&sql->requests);
    dbr_pool_finish(&sql->request_bytes);
    dbr_sql_reply_destroy(sql->redirect);
    dbr_sql_reply_destroy(sql->told);
    dbr_watch_log_finish(&sql->changes);
    dbr_full_destroy(sql->full);
    while (sql->jobs != NULL) {
        struct dbr_query_job *next = sql->jobs->next;
        dbr_query_job_destroy(sql->jobs);
        sql->jobs = next;
    }
    dbr_free(sql);
}

/* ---- Local requests ------------------------------------------------------------ */

static bool is_user_namespace(const char *ns)
{
    return ns[0] != '_';
}

/* On the wire, such a text of the application would become a command. */
static bool refuse_names(struct dbr_sql *sql, struct dbr_pending *p, dbr_time now)
{
    const struct dbr_sql_transaction *t = &p->transaction;
    size_t i = 0;
    while (i < t->n_statements &&
           dbr_command_type(t->statements[i].sql) != DBR_CMD_UNKNOWN) {
        i++;
    }
    if (i == t->n_statements) {
        return false;
    }
    if (dbr_sql_tx_step(p) != DBR_TX_NONE) {
        dbr_sql_fail(sql, p, now, DEBROS_EINVAL, DBR_TX_ONLY_SQL);
        return true;
    }
    struct dbr_sql_token word = dbr_sql_token(t->statements[i].sql);
    struct dbr_sql_reply *reply = dbr_sql_reply_create();
    if (reply != NULL) {
        (void)dbr_sql_reply_fail(reply, DEBROS_ESQL,
                                 "statement %zu: near \"%.*s\": syntax error", i + 1,
                                 (int)(word.len < 40 ? word.len : 40), word.at);
        reply->reason = DBR_SQLITE_ERROR;
        reply->failed = i + 1;
    }
    dbr_sql_finish(sql, p, reply, now);
    return true;
}

/* Answers a request that may not be. */
static bool refuse(struct dbr_sql *sql, struct dbr_pending *p, bool may_be_internal,
                   dbr_time now)
{
    if (strlen(p->transaction.ns) > DBR_SQL_MAX_NAME) { /* no frame could hold it */
        dbr_sql_fail_for(sql, p, now, DEBROS_ENOTFOUND, DEBROS_REASON_NO_SUCH_NAMESPACE,
                         "there is no namespace '%.64s...': a name has at most %u bytes",
                         p->transaction.ns, DBR_SQL_MAX_NAME);
        return true;
    }
    if (may_be_internal) {
        return false;
    }
    if (!is_user_namespace(p->transaction.ns)) {
        dbr_sql_fail(sql, p, now, DEBROS_EACCES, "namespace %s is the cluster's own",
                     p->transaction.ns);
        return true;
    }
    const struct dbr_command *command = dbr_sql_members_command(p);
    if (command != NULL) {
        dbr_sql_fail(sql, p, now, DEBROS_EACCES, DBR_SQL_MEMBERS_ONLY, command->name);
        return true;
    }
    return refuse_names(sql, p, now) || !dbr_sql_take_share(sql, p, now);
}

/* The application can act for a key. Its request is then like that of a client. */
static void make_local(struct dbr_sql *sql, struct dbr_pending *p, uint64_t token,
                       const struct dbr_caller *caller, dbr_time now)
{
    p->origin.is_local = true;
    p->origin.token = token;
    if (caller->kind == DBR_CALLER_MEMBER) {
        return;
    }
    p->transaction.caller = *caller;
    if (p->is_query || caller->kind == DBR_CALLER_TENANT) {
        p->deadline = dbr_time_min(p->deadline, now + DBR_SQL_MAX_TIMEOUT_MS);
        dbr_sql_note_deadline(sql, p);
    }
}

/* `is_routed`: the home chooses the sibling. */
static int submit(struct dbr_sql *sql, uint64_t token,
                  struct dbr_sql_transaction transaction, bool internal, bool is_routed,
                  dbr_time deadline, dbr_time now)
{
    sql = is_routed ? dbr_siblings_choose(sql, transaction.group, transaction.ns) : sql;
    if (sql == NULL) {
        return DEBROS_ENOMEM;
    }
    memcpy(transaction.key.client, sql->client, sizeof(sql->client));
    transaction.key.seq = ++sql->home->next_seq;
    transaction.knows_groups = internal && transaction.for_user;
    bool fits = dbr_sql_entry_fits(&transaction);
    transaction.n_statements = fits ? transaction.n_statements : 0; /* no copy */
    struct dbr_pending *p = dbr_sql_admit(sql, &transaction, deadline);
    if (p == NULL) {
        return DEBROS_EBUSY;
    }
    make_local(sql, p, token, &transaction.caller, now);
    p->internal = internal;
    p->route.is_routed = is_routed;
    dbr_list_push_back(&sql->home->own, &p->write.own);
    if (!refuse(sql, p, internal, now) && !fits) {
        dbr_sql_fail_for(sql, p, now, DEBROS_ELIMIT, DEBROS_REASON_TRANSACTION_TOO_LARGE,
                         DBR_SQL_TOO_LARGE, DBR_SQL_MAX_REQUEST);
    }
    return 0;
}

int dbr_sql_exec(struct dbr_sql *sql, uint64_t token, const char *ns,
                 const debros_statement *statements, size_t n_statements,
                 const int32_t *expect, enum dbr_sql_origin origin, dbr_time deadline,
                 dbr_time now)
{
    struct dbr_sql_transaction transaction = {.ns = ns,
                                              .statements = statements,
                                              .n_statements = n_statements,
                                              .expect = expect,
                                              .for_user = origin != DBR_SQL_OF_NODE};
    return submit(sql, token, transaction, origin != DBR_SQL_OF_USER, false, deadline,
                  now);
}

int dbr_sql_exec_in(struct dbr_sql *sql, uint64_t token,
                    const struct dbr_sql_transaction *transaction, dbr_time deadline,
                    dbr_time now)
{
    struct dbr_sql_transaction for_user = *transaction;
    for_user.for_user = true;
    return submit(sql, token, for_user, true, true, deadline, now);
}

int dbr_sql_exec_for(struct dbr_sql *sql, uint64_t token,
                     const struct dbr_sql_transaction *transaction, dbr_time deadline,
                     dbr_time now)
{
    struct dbr_sql_transaction of_user = *transaction;
    dbr_assert(!dbr_peer_id_is_none(&transaction->caller.peer));
    of_user.for_user = true;
    return submit(sql, token, of_user, false, true, deadline, now);
}

/* Takes a read in. `*sql` becomes the sibling that has it. NULL: there is no room. */
static struct dbr_pending *admit_read(struct dbr_sql **sql,
                                      const struct dbr_sql_read *read, dbr_time deadline)
{
    bool is_routed = *sql == (*sql)->home;
    *sql = dbr_siblings_choose(*sql, read->group, read->ns);
    struct dbr_pending *p =
        *sql != NULL ? dbr_sql_admit_read(*sql, read, deadline) : NULL;
    if (p != NULL) {
        p->route.is_routed = is_routed;
    }
    return p;
}

int dbr_sql_query(struct dbr_sql *sql, uint64_t token, const struct dbr_sql_read *read,
                  bool internal, dbr_time deadline, dbr_time now)
{
    dbr_assert(internal || !dbr_peer_id_is_none(&read->caller.peer));
    struct dbr_pending *p = admit_read(&sql, read, deadline);
    if (p == NULL) {
        return DEBROS_EBUSY;
    }
    make_local(sql, p, token, &read->caller, now);
    p->internal = internal;
    p->route.may_be_near = read->may_be_near && dbr_sql_is_client(sql);
    if (dbr_sql_level_is_local(p->read.level) && !dbr_sql_is_watch(p)) {
        p->read.own_index = dbr_own_writes_index(&sql->own_writes, read->ns);
    }
    refuse(sql, p, internal, now);
    return 0;
}

int dbr_sql_query_at(struct dbr_sql *sql, uint64_t token, const struct dbr_peer_id *peer,
                     const struct dbr_sql_read *read, dbr_time deadline, dbr_time now)
{
    struct dbr_pending *p = admit_read(&sql, read, deadline);
    if (p == NULL) {
        return DEBROS_EBUSY;
    }
    make_local(sql, p, token, &read->caller, now);
    p->route.only = *peer;
    p->internal = read->group != 0;
    refuse(sql, p, p->internal, now);
    return 0;
}

/* The reason of an answer that says nothing of what has become of `p`. */
static int outcome(const struct dbr_pending *p)
{
    return p->sent && !p->is_query ? DEBROS_REASON_OUTCOME_UNKNOWN : 0;
}

void dbr_sql_cancel(struct dbr_sql *sql, uint64_t token, dbr_time now)
{
    struct dbr_pending *p;
    struct dbr_pending *tmp;
    for (; sql != NULL; sql = dbr_siblings_next(sql)) {
        HASH_ITER(hh, sql->table, p, tmp)
        {
            if (p->origin.is_local && p->origin.token == token) {
                dbr_siblings_wake(sql);
                dbr_sql_fail_for(sql, p, now, DEBROS_ECANCELED, outcome(p), "canceled%s",
                                 outcome(p) != 0 ? "; the write may still happen" : "");
                return;
            }
        }
    }
}

void dbr_sql_refuse(struct dbr_sql *sql, int status, const char *why, dbr_time now)
{
    struct dbr_pending *p;
    struct dbr_pending *tmp;
    HASH_ITER(hh, sql->table, p, tmp)
    {
        if (p->origin.is_local && (p->is_query || !p->sent)) {
            dbr_sql_fail(sql, p, now, status, "%s", why);
        }
    }
}

static void abort_all(struct dbr_sql *sql, int status, dbr_time now)
{
    struct dbr_pending *p;
    struct dbr_pending *tmp;
    dbr_abandon_all(sql);
    HASH_ITER(hh, sql->table, p, tmp)
    {
        if (p->origin.is_local) {
            dbr_sql_fail_for(sql, p, now, status, outcome(p), "the node stopped%s",
                             outcome(p) != 0 ? "; the write may have happened" : "");
        } else if (p->is_query) {
            dbr_sql_finish(sql, p, NULL, now);
        }
    }
}

void dbr_sql_abort(struct dbr_sql *sql, int status, dbr_time now)
{
    if (sql != sql->home) {
        dbr_router_evacuate(sql, now);
        abort_all(sql, status, now);
        dbr_sql_close_streams(sql, now);
        return;
    }
    for (; sql != NULL; sql = dbr_siblings_next(sql)) {
        dbr_siblings_wake(sql);
        abort_all(sql, status, now);
    }
}

/* ---- Routes ---------------------------------------------------------------------- */

void dbr_sql_set_route(struct dbr_sql *sql, enum dbr_sql_route route,
                       const struct dbr_peer_id *peer, dbr_time now)
{
    bool same_peer =
        route != DBR_SQL_ROUTE_PEER || dbr_peer_id_equal(peer, &sql->route_peer);
    dbr_deaths_begin(&sql->deaths, now);
    if (route == sql->route && same_peer) {
        return;
    }
    enum dbr_sql_route old = sql->route;
    struct dbr_peer_id old_peer = sql->route_peer;
    sql->route = route;
    sql->route_peer = route == DBR_SQL_ROUTE_PEER ? *peer : (struct dbr_peer_id){0};
    if (route == DBR_SQL_ROUTE_NONE) {
        for (struct dbr_pending *p = sql->table; p != NULL; p = p->hh.next) {
            dbr_sql_note_deadline(sql, p);
        }
    }
    if (old == DBR_SQL_ROUTE_SELF) {
        dbr_sql_leave_log(sql, now);
        dbr_sessions_leave(&sql->sessions);
    } else if (old == DBR_SQL_ROUTE_PEER) {
        dbr_upstream_leave(sql, &old_peer, now);
    }
    if (route != DBR_SQL_ROUTE_NONE && sql->config.consensus != NULL) {
        dbr_deaths_see_leader(sql, now);
    }
    dbr_damaged_release(sql, now);
    if (route == DBR_SQL_ROUTE_PEER) {
        dbr_sql_hurry_lost(sql, now);
    } else if (route == DBR_SQL_ROUTE_SELF) {
        dbr_leases_lead(sql, now);
    }
}

void dbr_sql_set_replica(struct dbr_sql *sql, bool has_replica, bool votes)
{
    if (has_replica && !sql->has_replica && sql != sql->home) {
        for (struct dbr_sql *s = sql->home; s != NULL; s = dbr_siblings_next(s)) {
            if (s->config.group == sql->config.group || s == sql->home) {
                dbr_siblings_wake(s); /* the forwarder gives it what waits */
            }
        }
    }
    sql->has_replica = has_replica;
    sql->votes = votes;
}

void dbr_sql_set_route_keeps_caller(struct dbr_sql *sql, bool keeps_caller)
{
    sql->route_keeps_caller = keeps_caller;
}

const struct dbr_peer_id *dbr_sql_route_peer(const struct dbr_sql *sql)
{
    return &sql->route_peer;
}

bool dbr_sql_has_replica(const struct dbr_sql *sql)
{
    return sql->has_replica;
}

void dbr_sql_set_short(struct dbr_sql *sql, int of)
{
    sql->short_of = of;
}

void dbr_sql_set_builds(struct dbr_sql *sql, const struct dbr_sql_builds *builds)
{
    sql->builds = *builds;
}

void dbr_sql_set_feature_level(struct dbr_sql *sql, uint32_t feature_level)
{
    sql->feature_level = feature_level;
}

void dbr_sql_access_changed(struct dbr_sql *sql, dbr_time now)
{
    struct dbr_list *item;
    struct dbr_list *tmp;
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
    dbr_siblings_unpark(sql);
}

void dbr_sql_wall(struct dbr_sql *sql, int64_t wall_ms)
{
    sql->wall_ms = wall_ms;
}

/* ---- Out --------------------------------------------------------------------------- */

/* Whoever holds the databases decides what AUTO means; others send it on. */
static void settle_auto(const struct dbr_sql *sql, struct dbr_pending *p)
{
    if (p->is_query && p->read.level == DEBROS_AUTO && sql->has_replica) {
        p->read.level = sql->votes ? DEBROS_WEAK : DEBROS_NONE;
    }
}

/* Whether a read that needs no leader stays here. */
static bool may_stay(const struct dbr_sql *sql, const struct dbr_pending *p,
                     bool has_groups)
{
    if (!p->is_query || (sql->route == DBR_SQL_ROUTE_PEER &&
                         (p->fault == DBR_DAMAGED_PASSED || sql->damaged.lacks_system))) {
        return false;
    }
    /* Our own look at our own file is always possible. */
    return (sql->has_replica && !(has_groups && dbr_router_needs_leader(sql, p))) ||
           (p->origin.is_local && p->internal && sql->config.consensus != NULL);
}

void dbr_sql_flush(struct dbr_sql *sql, dbr_time now)
{
    struct dbr_list *item;
    struct dbr_list *tmp;
    bool has_groups = dbr_sql_has_groups(sql);
    dbr_sql_expire_keys(sql, now);
    dbr_owners_flush(sql, now);
    DBR_LIST_FOREACH(item, tmp, &sql->waiting)
    {
        struct dbr_pending *p = DBR_LIST_ENTRY(item, struct dbr_pending, link);
        if ((has_groups || p->route.is_parked) && !dbr_router_keeps(sql, p, now)) {
            continue;
        }
        bool is_new = p->account.began_at == 0 && !dbr_sql_is_client(sql);
        if (is_new) {
            dbr_slow_begin(sql, p, now);
        }
        if (sql->cancels.table != NULL && (is_new || p->attempts > 0) &&
            dbr_cancel_refuse(sql, p, now)) {
            continue;
        }
        settle_auto(sql, p);
        bool stays = may_stay(sql, p, has_groups);
        if (p->route.only.len > 0) {
            dbr_sql_ask_directly(sql, p, now);
        } else if (p->transaction.lease == DBR_LEASE_ANNOUNCED) {
            dbr_lease_announced(sql, p, now);
        } else if (stays && dbr_sql_is_watch(p)) {
            dbr_sql_watch(sql, p, now);
        } else if (stays && p->read.level == DEBROS_NONE) {
            dbr_sql_read_here(sql, p, now);
        } else if (p->write.is_expiry && sql->route != DBR_SQL_ROUTE_SELF) {
            dbr_sql_finish(sql, p, NULL, now); /* the next leader has its own clock */
        } else if (sql->route == DBR_SQL_ROUTE_PEER && p->retry_at <= now &&
                   !dbr_near_ask(sql, p, now)) {
            dbr_sql_forward(sql, p, now);
        } else if (sql->route == DBR_SQL_ROUTE_SELF &&
                   p->transaction.lease == DBR_LEASE_ALIVE) {
            dbr_lease_heartbeat(sql, p, now);
        } else if (sql->route == DBR_SQL_ROUTE_SELF && has_groups &&
                   dbr_moving_concerns(sql, p)) {
            (void)dbr_sql_authorize(sql, p, now); /* it must not get a lease */
        } else if (sql->route == DBR_SQL_ROUTE_SELF) {
            dbr_lease_admit(sql, p, now);
        }
    }
    if (sql->route == DBR_SQL_ROUTE_SELF) {
        dbr_leases_flush(sql, now);
        dbr_sql_start_reads(sql, now);
        dbr_lanes_flush(sql, now);
        dbr_sql_propose(sql, now);
    } else {
        dbr_lanes_flush(sql, now); /* those of the last leadership end */
    }
}

static void tell_redirect(struct dbr_sql *sql, struct dbr_sql_event *event)
{
    dbr_sql_reply_destroy(sql->told);
    sql->told = sql->redirect;
    sql->redirect = NULL;
    *event = (struct dbr_sql_event){.type = DBR_SQL_REDIRECT,
                                    .leader = sql->told->leader,
                                    .addrs = sql->told->leader_addrs,
                                    .n_addrs = sql->told->n_leader_addrs};
}

bool dbr_sql_poll(struct dbr_sql *sql, struct dbr_sql_event *event)
{
    struct dbr_query_job *job = sql->jobs;
    if (job != NULL) {
        sql->jobs = job->next;
        if (sql->jobs == NULL) {
            sql->jobs_tail = &sql->jobs;
        }
        job->next = NULL;
        *event = (struct dbr_sql_event){.type = DBR_SQL_QUERY, .job = job};
        return true;
    }
    if (sql->lanes.jobs != NULL) {
        *event =
            (struct dbr_sql_event){.type = DBR_SQL_EXECUTE, .execute = sql->lanes.jobs};
        sql->lanes.jobs = event->execute->next;
        event->execute->next = NULL;
        return true;
    }
    if (sql->execution.job != NULL) {
        *event = (struct dbr_sql_event){.type = DBR_SQL_EXECUTE,
                                        .execute = sql->execution.job};
        sql->execution.job = NULL;
        return true;
    }
    if (sql->redirect != NULL) {
        tell_redirect(sql, event);
        return true;
    }
    struct dbr_list *item = dbr_list_pop_front(&sql->done);
    if (item == NULL) {
        return false;
    }
    struct dbr_pending *p = DBR_LIST_ENTRY(item, struct dbr_pending, link);
    *event = (struct dbr_sql_event){
        .type = DBR_SQL_DONE, .token = p->origin.token, .reply = p->reply};
    dbr_pending_destroy(p);
    return true;
}

bool dbr_sql_has_long_writes(const struct dbr_sql *sql)
{
    return !dbr_list_is_empty(&sql->lanes.list);
}

bool dbr_sql_has_long_image(const struct dbr_sql *sql)
{
    const struct dbr_list *list = &sql->lanes.list;
    for (struct dbr_list *item = list->next; item != list; item = item->next) {
        const struct dbr_pending *p =
            dbr_lane_own(DBR_LIST_ENTRY(item, struct dbr_lane, link));
        if (p != NULL && dbr_command_is(p->transaction.statements, DBR_CMD_IMAGE)) {
            return true;
        }
    }
    return false;
}

size_t dbr_sql_count_pending(const struct dbr_sql *sql)
{
    return HASH_COUNT(sql->table);
}
