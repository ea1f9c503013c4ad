/* The wire's part: requests to the route's peer, requests of peers, answers both ways. */
#include <stdio.h>

#include "base/alloc.h"
#include "base/buf.h"
#include "base/check.h"
#include "base/deadline.h"
#include "base/detail.h"
#include "base/failpoint.h"
#include "command/reason.h"
#include "sql/activity/stats.h"
#include "sql/internal.h"
#include "sql/route/archiver.h"
#include "sql/route/deaths.h"
#include "sql/route/long_texts.h"
#include "sql/route/near.h"
#include "sql/route/pins.h"
#include "sql/route/routes.h"
#include "sql/route/state.h"
#include "sql/route/streams.h"
#include "sql/route/upstream.h"
#include "sql/write/abandon.h"
#include "sql/write/answers.h"
#include "sql/write/state.h"

#define DEFAULT_TIMEOUT_MS 30000
#define QUOTA_ATTEMPTS     20u
/* For the decoded form of one frame: 145 bytes for each parameter. A NULL has 2 on its
 * way, so that DBR_SQL_MAX_ENTRY holds two million. */
#define MESSAGE_ARENA_MAX (304u << 20)

/* The peer of the route would lose the caller. A client can ask it, or others, itself. */
static void redirect(struct dbr_sql *sql, struct dbr_pending *p, dbr_time now)
{
    /* A redirect says that this member has done nothing with the request. After this
     * answer, a client of any version counts its attempt, and tries again. */
    if (p->sent && !p->is_query && dbr_sql_tx_step(p) != DBR_TX_TRY) {
        dbr_sql_fail_for(sql, p, now, DEBROS_ECANCELED, DEBROS_REASON_OUTCOME_UNKNOWN,
                         "this member has lost its route to the leader: the write may "
                         "have happened or may still happen");
        return;
    }
    struct dbr_multiaddr addrs[DBR_SQL_MAX_LEADER_ADDRS];
    struct dbr_sql_reply *reply = dbr_sql_reply_create();
    if (reply == NULL) {
        dbr_sql_finish(sql, p, NULL, now);
        return;
    }
    dbr_sql_reply_fail(reply, DEBROS_ENOTLEADER,
                       "this member reaches the leader only through an old member: ask "
                       "another one");
    reply->n_leader_addrs = dbr_swarm_known_addrs(sql->config.swarm, &sql->route_peer,
                                                  addrs, DBR_SQL_MAX_LEADER_ADDRS);
    for (size_t i = 0; i < reply->n_leader_addrs; i++) {
        dbr_multiaddr_set_peer(&addrs[i], &sql->route_peer);
    }
    reply->leader = sql->route_peer;
    reply->leader_addrs = addrs;
    dbr_sql_finish(sql, p, reply, now); /* a client's: it is encoded at once */
}

static void give_up(struct dbr_sql *sql, struct dbr_pending *p, dbr_time now)
{
    if (p->is_query) {
        dbr_sql_fail(sql, p, now, DEBROS_EUNREACHABLE,
                     "sent %u times, and each time no answer came", p->attempts);
    } else {
        dbr_sql_fail_for(sql, p, now, DEBROS_ETIMEDOUT, DEBROS_REASON_OUTCOME_UNKNOWN,
                         "sent %u times, and each time no answer came: the write may "
                         "have happened or may still happen",
                         p->attempts);
    }
}

/* NULL: this node has not opened the stream. */
static const struct dbr_peer_id *asked_peer(const struct dbr_sql *sql, uint64_t stream)
{
    const struct dbr_peer_id *peer = dbr_upstream_peer(sql, stream);
    return peer != NULL ? peer : dbr_sql_direct_peer(sql, stream);
}

/* EAGAIN: `p` waits for earlier writes. */
static int open_stream(struct dbr_sql *sql, struct dbr_pending *p, uint64_t *stream,
                       dbr_time now)
{
    if (sql->router->routes.groups != NULL) {
        return dbr_route_streams_open(sql, p, stream, now);
    }
    int err = dbr_upstream_open(sql, now);
    *stream = sql->upstream;
    return err;
}

void dbr_sql_forward(struct dbr_sql *sql, struct dbr_pending *p, dbr_time now)
{
    DBR_FAILPOINT("sql.forward.forward");
    dbr_assert(sql->route == DBR_SQL_ROUTE_PEER && p->state == DBR_PENDING_WAITING);
    int err = 0;
    bool is_tenant = p->transaction.caller.kind == DBR_CALLER_TENANT;
    if ((p->origin.is_client || is_tenant) && !sql->route_keeps_caller) {
        if (p->origin.is_local) {
            p->retry_at = now + sql->config.limits.retry_ms;
        } else {
            redirect(sql, p, now);
        }
        return;
    }
    if (!p->is_query && !p->origin.is_local && p->origin.stream == 0) {
        dbr_sql_finish(sql, p, NULL, now); /* its sender has left this copy */
        return;
    }
    if (!dbr_sql_has_attempts(sql, p)) {
        give_up(sql, p, now);
        return;
    }
    uint64_t stream = 0;
    err = open_stream(sql, p, &stream, now);
    if (err == DEBROS_EAGAIN) {
        return;
    }
    if (err != 0) { /* the connection is about to end, or has as many as it may */
        p->retry_at = now + sql->config.limits.retry_ms;
        return;
    }
    const struct dbr_peer_id *peer = asked_peer(sql, stream);
    if (dbr_long_texts_refuse(sql, p, peer, now)) {
        return;
    }
    err = dbr_sql_send_request(sql, stream, p, now);
    if (err == DEBROS_ELIMIT) {
        char why[80];
        (void)snprintf(why, sizeof(why),
                       "the %s and its parameters are larger than %u bytes",
                       p->is_query ? "read" : "write", DBR_SQL_MAX_REQUEST);
        dbr_sql_refuse_copy(sql, p, now, err, 0, why);
    } else if (err != 0) {
        p->retry_at = now + sql->config.limits.retry_ms;
    } else {
        sql->router->stats.forwards += p->origin.is_client;
        p->sent = true;
        p->route.lost = false;
        p->attempts++;
        p->route.sent_at = now;
        p->route.upstream = stream;
        p->route.leave_at = DBR_TIME_NEVER;
        dbr_deaths_sent(sql, p, peer);
        dbr_sql_set_busy(sql, p, DBR_PENDING_FORWARDED);
    }
}

static dbr_time waits_since(const struct dbr_sql *sql, bool counts_watches)
{
    const struct dbr_list *item; /* the longest busy come first */
    for (item = sql->busy.next; item != &sql->busy; item = item->next) {
        const struct dbr_pending *p = DBR_LIST_ENTRY(item, struct dbr_pending, link);
        if (p->state == DBR_PENDING_FORWARDED && p->route.upstream == sql->upstream &&
            dbr_sql_has_attempts(sql, p) && (counts_watches || !dbr_sql_is_watch(p))) {
            return p->route.sent_at;
        }
    }
    return DBR_TIME_NEVER;
}

dbr_time dbr_sql_waits_since(const struct dbr_sql *sql)
{
    return waits_since(sql, true);
}

dbr_time dbr_sql_silent_since(const struct dbr_sql *sql)
{
    return waits_since(sql, false);
}

size_t dbr_sql_unanswered_bytes(const struct dbr_sql *sql, const struct dbr_peer_id *peer)
{
    size_t n = 0;
    if (!dbr_peer_id_equal(peer, &sql->route_peer)) {
        return 0;
    }
    for (const struct dbr_list *item = sql->busy.next; item != &sql->busy;
         item = item->next) {
        const struct dbr_pending *p = DBR_LIST_ENTRY(item, struct dbr_pending, link);
        if (p->state == DBR_PENDING_FORWARDED && p->route.upstream == sql->upstream) {
            n += p->route.n_bytes;
        }
    }
    return n;
}

bool dbr_sql_is_sent_back(const struct dbr_sql *sql)
{
    const struct dbr_list *item = sql->waiting.next;
    while (item != &sql->waiting &&
           DBR_LIST_ENTRY(item, struct dbr_pending, link)->attempts == 0) {
        item = item->next;
    }
    return item != &sql->waiting;
}

void dbr_sql_hurry_lost(struct dbr_sql *sql, dbr_time now)
{
    struct dbr_list *item;
    for (item = sql->waiting.next; item != &sql->waiting; item = item->next) {
        struct dbr_pending *p = DBR_LIST_ENTRY(item, struct dbr_pending, link);
        if (p->route.lost) {
            p->retry_at = dbr_time_min(p->retry_at, now);
        }
    }
}

static void stream_closed(struct dbr_sql *sql, uint64_t stream, int status, dbr_time now)
{
    const struct dbr_peer_id *asked = asked_peer(sql, stream);
    if (status == DEBROS_EUNREACHABLE && asked != NULL) {
        dbr_deaths_count(sql, stream, asked, now);
    }
    if (dbr_upstream_closed(sql, stream, now + sql->config.limits.retry_ms)) {
        if (status == DEBROS_EPROTO) {
            dbr_log(sql->config.logger, DEBROS_LOG_WARN, "sql",
                    "the peer refuses SQL requests of this key");
        }
        return;
    }
    if (dbr_sql_direct_closed(sql, stream, now)) {
        dbr_route_streams_closed(sql, stream, now);
        dbr_near_stream_closed(sql, stream, now);
        return;
    }
    struct dbr_pending *p;
    struct dbr_pending *tmp;
    HASH_ITER(hh, sql->table, p, tmp)
    {
        if (p->origin.is_local || p->origin.stream != stream) {
            continue;
        }
        p->origin.stream = 0; /* nobody to tell */
        if (p->is_query && dbr_sql_is_rollback(p)) {
            continue;
        }
        /* It may be the last copy that keeps a running write from being stopped. */
        bool waits = p->state == DBR_PENDING_WAITING || p->state == DBR_PENDING_QUEUED ||
                     p->state == DBR_PENDING_HELD;
        if (p->is_query || (waits && !p->sent && !dbr_abandon_is_running(sql, p))) {
            dbr_sql_finish(sql, p, NULL, now);
        } else {
            dbr_abandon_orphan(sql, p, now);
        }
    }
    if (status == DEBROS_EUNREACHABLE) { /* after a reset, it may come another way */
        dbr_leases_connection_lost(sql, stream, now);
        dbr_sessions_connection_lost(&sql->sessions, stream);
    }
}

void dbr_router_stream_closed(struct dbr_router *router, uint64_t stream, int status,
                              dbr_time now)
{
    dbr_siblings_forget_stream(router, stream);
    DBR_FOREACH_SIBLING(sql, router)
    {
        if (sql->config.consensus != NULL || sql->config.group == 0 ||
            sql->table != NULL ||
            sql->owners.table != NULL) { /* an idle forwarder gets no work from it */
            dbr_siblings_wake(sql);
        }
        stream_closed(sql, stream, status, now);
    }
}

static void answer_failure(struct dbr_sql *sql, uint64_t stream, uint64_t id, int err,
                           const char *text, dbr_time now)
{
    struct dbr_sql_reply *reply = dbr_sql_reply_create();
    if (reply != NULL) {
        dbr_sql_reply_fail(reply, err, "%s", text);
        dbr_sql_answer(sql, stream, id, reply, now);
        dbr_sql_reply_destroy(reply);
    }
}

/* ---- Requests of peers --------------------------------------------------------------
 */

/* True: the write was done before, and its answer is here. */
static bool answer_again(struct dbr_sql *sql, uint64_t stream,
                         const struct dbr_sql_frame *frame, dbr_time now)
{
    const struct dbr_sql_transaction *t = &frame->transaction;
    dbr_answers_confirm(&sql->writes->answers, t->key.client, t->confirmed);
    struct dbr_sql_reply *reply = dbr_answers_find(&sql->writes->answers, &t->key);
    if (reply != NULL) {
        reply->has_groups = t->ns[0] == '_' && dbr_sql_has_groups(sql);
        dbr_sql_answer(sql, stream, frame->id, reply, now);
        dbr_sql_reply_destroy(reply);
    }
    return reply != NULL;
}

static bool is_of_archiver(const struct dbr_sql_frame *frame)
{
    return frame->kind == DBR_SQL_FRAME_QUERY &&
           dbr_archiver_is_request(frame->query.ns, &frame->query.statement);
}

/* True: only a member may ask for it, and `why` says so. */
static bool is_for_members(const struct dbr_sql_frame *frame, debros_detail *why)
{
    const struct dbr_sql_transaction *t = &frame->transaction;
    bool is_query = frame->kind == DBR_SQL_FRAME_QUERY;
    const struct dbr_command *command =
        is_query ? dbr_command_of_members(&frame->query.statement, 1)
                 : dbr_command_of_members(t->statements, t->n_statements);
    if ((is_query ? frame->query.ns : t->ns)[0] == '_' && !is_of_archiver(frame)) {
        dbr_detail_set(why, DEBROS_EACCES, "this namespace is the cluster's own");
        return true;
    }
    if (command != NULL) {
        dbr_detail_set(why, DEBROS_EACCES, DBR_SQL_MEMBERS_ONLY, command->name);
    }
    return command != NULL;
}

static dbr_time deadline_of(const struct dbr_sql_frame *frame,
                            const struct dbr_caller *caller, dbr_time now)
{
    uint32_t timeout = frame->timeout_ms != 0 ? frame->timeout_ms : DEFAULT_TIMEOUT_MS;
    if (timeout > DBR_SQL_MAX_TIMEOUT_MS &&
        (frame->kind == DBR_SQL_FRAME_QUERY || caller->kind == DBR_CALLER_TENANT)) {
        timeout = DBR_SQL_MAX_TIMEOUT_MS;
    }
    return timeout == DEBROS_NO_DEADLINE ? DBR_TIME_NEVER
                                         : dbr_time_to_answer(now, timeout);
}

static void recv_request(struct dbr_sql *sql, uint64_t stream,
                         const struct dbr_caller *from, struct dbr_sql_frame *frame,
                         dbr_time now)
{
    DBR_FAILPOINT("sql.forward.recv_request");
    bool is_query = frame->kind == DBR_SQL_FRAME_QUERY;
    const char *ns = is_query ? frame->query.ns : frame->transaction.ns;
    debros_detail why;
    if (from->kind != DBR_CALLER_MEMBER && is_for_members(frame, &why)) {
        dbr_sql_stats_refused(sql, from, frame, DEBROS_EACCES);
        dbr_request_log_refusal(sql, from, "a request", ns, why.text, now);
        answer_failure(sql, stream, frame->id, DEBROS_EACCES, why.text, now);
        return;
    }
    if (frame->hops > sql->config.limits.hops && sql->route != DBR_SQL_ROUTE_SELF) {
        answer_failure(sql, stream, frame->id, DEBROS_ENOTLEADER, "not the leader", now);
        return;
    }
    struct dbr_caller caller = dbr_sql_take_caller(sql, frame, from);
    if (!is_query && sql->writes != NULL && answer_again(sql, stream, frame, now)) {
        return;
    }
    dbr_time deadline = deadline_of(frame, &caller, now);
    struct dbr_pending *p = is_query ? dbr_sql_admit_read(sql, &frame->query, deadline)
                                     : dbr_sql_admit(sql, &frame->transaction, deadline);
    if (p == NULL) {
        dbr_sql_stats_refused(sql, from, frame, DEBROS_EBUSY);
        const char *full = "too many requests are pending";
        dbr_request_log_refusal(sql, &caller, "a request", ns, full, now);
        answer_failure(sql, stream, frame->id, DEBROS_EBUSY, full, now);
        return;
    }
    p->route.is_capped =
        frame->timeout_ms == DEBROS_NO_DEADLINE && deadline != DBR_TIME_NEVER;
    dbr_sql_note_deadline(sql, p);
    p->internal = ns[0] == '_';
    p->route.is_routed = true;
    /* Members of earlier versions do not say for whom a command is. */
    p->transaction.for_user = ns[0] != '_' || frame->transaction.for_user;
    p->origin.stream = stream;
    p->origin.remote_id = frame->id;
    p->origin.hops = frame->hops;
    p->write.first_try_at =
        (int64_t)now - (int64_t)dbr_time_min(frame->transaction.age_ms, UINT32_MAX);
    p->origin.takes_notices = frame->takes_notices;
    dbr_deaths_hear(sql, p, frame, now);
    p->route.epoch = is_query ? frame->query.route_epoch : frame->transaction.route_epoch;
    p->origin.is_client = from->kind != DBR_CALLER_MEMBER;
    p->transaction.caller = caller;
    const struct dbr_peer_id *pinned = dbr_pins_find(&sql->router->pins, p);
    if (pinned != NULL) {
        p->route.only = *pinned;
    }
    dbr_sql_stats_begin(sql, p, now);
    dbr_owners_note(sql, p, frame);
    (void)dbr_sql_take_share(sql, p, now);
}

/* False: it has got its answer. */
static bool admit_archiver(struct dbr_router *router, uint64_t stream,
                           const struct dbr_caller *from, struct dbr_sql_frame *frame,
                           dbr_time now)
{
    struct dbr_sql *sql = dbr_siblings_first(router);
    debros_detail why;
    int err = dbr_archiver_admit(&frame->query, router, from, &why);
    if (err != 0) {
        const struct dbr_sql_reply reply = {
            .status = err, .reason = debros_detail_reason(&why), .detail = why.text};
        dbr_sql_stats_refused(sql, from, frame, err);
        dbr_request_log_refusal(sql, from, "a request", frame->query.ns, why.text, now);
        dbr_sql_answer(sql, stream, frame->id, &reply, now);
    }
    return err == 0;
}

static void route_request(struct dbr_router *router, uint64_t stream,
                          const struct dbr_caller *from, struct dbr_sql_frame *frame,
                          dbr_time now)
{
    bool is_query = frame->kind == DBR_SQL_FRAME_QUERY;
    uint32_t group = is_query ? frame->query.group : frame->transaction.group;
    if (is_of_archiver(frame)) {
        if (!admit_archiver(router, stream, from, frame, now)) {
            return;
        }
        group = frame->query.group;
    } else if (from->kind != DBR_CALLER_MEMBER) {
        frame->query.min_copied = group = 0;
    }
    struct dbr_sql *sql = dbr_siblings_choose(
        router, group, is_query ? frame->query.ns : frame->transaction.ns);
    if (sql != NULL) {
        recv_request(sql, stream, from, frame, now);
    } else {
        answer_failure(dbr_siblings_first(router), stream, frame->id, DEBROS_EBUSY,
                       "this member has no route to the group", now);
    }
}

static void recv_cancel(struct dbr_router *router, uint64_t stream, uint64_t id,
                        dbr_time now)
{
    struct dbr_pending *p;
    struct dbr_pending *tmp;
    DBR_FOREACH_SIBLING(sql, router)
    {
        HASH_ITER(hh, sql->table, p, tmp)
        {
            if (!p->origin.is_local && p->origin.stream == stream &&
                p->origin.remote_id == id) {
                dbr_siblings_wake(sql);
                dbr_sql_finish(sql, p, NULL, now);
                return;
            }
        }
    }
    struct dbr_pin_request answered = {stream, id};
    if (dbr_pins_call_off(&router->pins, &answered)) {
        dbr_sql_call_off(dbr_siblings_first(router), answered.stream, answered.id, now);
        return;
    }
    DBR_FOREACH_SIBLING(sql, router)
    {
        dbr_sessions_call_off(sql, stream, id);
    }
}

/* ---- Answers of the route's peer ------------------------------------------------------
 */

static bool is_retriable(int status)
{
    return status == DEBROS_ENOTLEADER || status == DEBROS_EBUSY ||
           status == DEBROS_ECANCELED || status == DEBROS_EUNREACHABLE;
}

/* It has waited at the peer for all of its time, and has not run. */
static bool has_waited(int reason)
{
    return reason == DEBROS_REASON_LOCKED || reason == DEBROS_REASON_MOVING;
}

/* True of this attempt, which says nothing about those before: a member whose disk is
 * full does not know what became of them. */
static bool is_not_sent(int status)
{
    return is_retriable(status) || status == DEBROS_EQUORUM || status == DEBROS_ENOSPC ||
           status == DEBROS_ENOMEM;
}

/* Members try again until the request's deadline, clients a few times, ever later. */
static uint32_t pause_before_retry(const struct dbr_sql *sql, const struct dbr_pending *p)
{
    const struct dbr_sql_limits *limits = &sql->config.limits;
    uint64_t pause = limits->retry_ms;
    for (uint32_t i = 1; limits->attempts != 0 && i < p->attempts; i++) {
        pause = pause * 5 < limits->retry_max_ms ? pause * 5 : limits->retry_max_ms;
    }
    return (uint32_t)pause;
}

/* The member has done nothing with it. It goes to the leader as soon as the route does.
 */
static void follow_redirect(struct dbr_sql *sql, struct dbr_pending *p,
                            struct dbr_sql_reply *reply, dbr_time now)
{
    dbr_assert(p->state == DBR_PENDING_FORWARDED && p->attempts > 0);
    p->attempts--;
    p->route.redirects++;
    dbr_sql_reply_destroy(sql->router->redirect);
    sql->router->redirect = reply;
    dbr_sql_wait(sql, p, now + sql->config.limits.retry_ms * p->route.redirects);
    p->route.lost = true; /* the next route hurries it */
}

/* A slot may be free soon. But the caller must hear of the refusal before its time is
 * over, and a peer tries again by itself. */
static bool waits_for_share(const struct dbr_sql *sql, const struct dbr_pending *p,
                            dbr_time now)
{
    uint64_t last_try = 2 * (uint64_t)pause_before_retry(sql, p);
    return dbr_time_add(now, last_try) < p->deadline &&
           (p->origin.is_local || p->route.n_quota < QUOTA_ATTEMPTS);
}

/* Takes the reply, or leaves it to be the answer. */
static bool tries_again(struct dbr_sql *sql, struct dbr_pending *p,
                        struct dbr_sql_reply *reply, dbr_time now)
{
    if (!is_retriable(reply->status) || has_waited(reply->reason) || p->deadline <= now) {
        return false;
    }
    if (reply->reason == DEBROS_REASON_QUOTA && !waits_for_share(sql, p, now)) {
        return false;
    }
    if (reply->leader.len > 0 && dbr_sql_is_client(sql)) {
        if (p->route.redirects >= sql->config.limits.redirects) {
            return false;
        }
        follow_redirect(sql, p, reply, now);
        return true;
    }
    if (!dbr_sql_has_attempts(sql, p)) {
        return false;
    }
    dbr_sql_reply_destroy(reply);
    dbr_sql_wait(sql, p, now + pause_before_retry(sql, p));
    return true;
}

/* A member that does not know what min_index is. Indexes of two logs do not compare. */
static bool is_early(const struct dbr_pending *p, const struct dbr_sql_reply *reply)
{
    bool is_elsewhere =
        p->read.min_log != 0 && reply->log != 0 && reply->log != p->read.min_log;
    return p->is_query && reply->status == 0 && reply->index < p->read.min_index &&
           !is_elsewhere;
}

/* A read that went well names the peer that has answered it, if this member could not.
 * The client then knows that it is not near. Old clients ignore this hint. */
static void take_hint(struct dbr_sql *sql, const struct dbr_pending *p,
                      struct dbr_sql_reply *reply, dbr_time now)
{
    if (reply->status != 0) {
        return;
    }
    if (sql->config.group != 0) { /* so a forwarder finds the leader */
        const struct dbr_peer_id last = reply->leader.len > 0 ? reply->leader : reply->by;
        if (!p->is_query ||
            (p->read.level != DEBROS_NONE && p->read.level != DEBROS_AUTO &&
             (p->route.only.len == 0 || p->internal))) {
            sql->siblings.leader = last;
        }
        if (!p->origin.is_client && !p->origin.is_local) {
            reply->leader = last;
            return;
        }
    }
    if (reply->leader.len > 0 && reply->group == 0 && dbr_near_has(sql, p)) {
        dbr_near_pause(sql, now);
    }
    bool is_hint = p->origin.is_client && p->is_query && !sql->has_replica;
    reply->leader = is_hint ? reply->by : (struct dbr_peer_id){0};
}

static void recv_reply(struct dbr_sql *sql, uint64_t stream, struct dbr_sql_frame *frame,
                       dbr_time now)
{
    DBR_FAILPOINT("sql.forward.recv_reply");
    struct dbr_pending *p;
    HASH_FIND(hh, sql->table, &frame->id, sizeof(frame->id), p);
    if (p == NULL || p->state != DBR_PENDING_FORWARDED || stream != p->route.upstream) {
        dbr_sql_reply_destroy(frame->reply); /* late: it was sent again or gave up */
        return;
    }
    if (dbr_sql_is_client(sql)) {
        dbr_routes_learn(sql, p, asked_peer(sql, stream), frame->reply, now);
    }
    if (is_retriable(frame->reply->status) && dbr_near_has(sql, p)) {
        dbr_sql_reply_destroy(frame->reply);
        dbr_near_take_back(sql, p, now);
        return;
    }
    if (is_early(p, frame->reply) && p->route.only.len == 0) {
        dbr_sql_reply_destroy(frame->reply);
        dbr_sql_wait(sql, p, now + sql->config.limits.retry_ms);
        p->attempts--;
        return;
    }
    p->route.n_quota += frame->reply->reason == DEBROS_REASON_QUOTA;
    if (p->route.only.len == 0 && tries_again(sql, p, frame->reply, now)) {
        return;
    }
    frame->reply->by = *asked_peer(sql, stream);
    take_hint(sql, p, frame->reply, now);
    if (!p->origin.is_local) {
        dbr_pins_note(&sql->router->pins, p, frame->reply, now);
        dbr_lease_proxy_note(sql, p, frame->reply, now);
    }
    if (frame->reply->reason == 0 && frame->reply->status != 0) {
        frame->reply->reason =
            dbr_sql_reason_of_text(frame->reply->status, frame->reply->detail);
    }
    dbr_pending_set_state(p, DBR_PENDING_WAITING); /* the peer has done its part */
    /* A refusal that is in the log holds for all copies. */
    bool is_final = frame->reply->status == DEBROS_ENOSPC && frame->reply->index != 0;
    if (p->attempts > 1 && !p->is_query && is_not_sent(frame->reply->status) &&
        !is_final && p->route.n_quota < p->attempts) {
        int reason =
            frame->reply->reason != DEBROS_REASON_QUOTA ? frame->reply->reason : 0;
        /* They promise that nothing has happened. That is always true of a trial. */
        if (has_waited(reason) && dbr_sql_tx_step(p) != DBR_TX_TRY) {
            reason = 0;
        }
        dbr_sql_reply_fail(frame->reply, DEBROS_ETIMEDOUT,
                           "%s; it was sent before: the write may have happened or may "
                           "still happen",
                           frame->reply->detail);
        frame->reply->reason = reason != 0 ? reason : DEBROS_REASON_OUTCOME_UNKNOWN;
    }
    if (p->attempts > 1 && !p->is_query) {
        dbr_sql_doubt_refusal(frame->reply);
    }
    dbr_sql_finish(sql, p, frame->reply, now);
}

static void recv_notice(struct dbr_sql *sql, uint64_t stream,
                        const struct dbr_sql_frame *frame, dbr_time now)
{
    struct dbr_pending *p;
    HASH_FIND(hh, sql->table, &frame->id, sizeof(frame->id), p);
    if (p != NULL && p->state == DBR_PENDING_FORWARDED && stream == p->route.upstream) {
        dbr_deaths_hear(sql, p, frame, now);
        dbr_progress_note(sql, p, now);
    }
}

/* The sibling that has opened the stream, which it wakes; else that of group 0. */
static struct dbr_sql *owner_of(struct dbr_router *router, uint64_t stream)
{
    struct dbr_sql *sql = dbr_siblings_of_stream(router, stream);
    if (sql == NULL) {
        sql = dbr_siblings_first(router);
        while (sql != NULL && asked_peer(sql, stream) == NULL) {
            sql = dbr_siblings_next(sql);
        }
        if (sql == NULL || sql->config.group == 0) {
            return dbr_siblings_first(router);
        }
        dbr_siblings_note_stream(sql, stream);
    }
    dbr_siblings_wake(sql);
    return sql;
}

static bool reads_system(const struct dbr_sql_frame *frame)
{
    return frame->kind == DBR_SQL_FRAME_QUERY && !is_of_archiver(frame) &&
           strcmp(frame->query.ns, DBR_SQL_SYSTEM_NAMESPACE) == 0;
}

static void recv_frame(struct dbr_router *router, uint64_t stream,
                       const struct dbr_caller *from, bool is_removed,
                       debros_bytes message, dbr_time now)
{
    struct dbr_sql *sql = dbr_siblings_first(router);
    struct dbr_arena arena;
    struct dbr_sql_frame frame;
    dbr_siblings_wake(sql);
    dbr_arena_init(&arena, MESSAGE_ARENA_MAX);
    int err = dbr_sql_frame_decode(&frame, &arena, message);
    if (err == 0 &&
        (frame.kind == DBR_SQL_FRAME_REPLY || frame.kind == DBR_SQL_FRAME_NOTICE)) {
        sql = owner_of(router, stream);
    }
    bool is_ours = asked_peer(sql, stream) != NULL;
    if (err == 0 && frame.kind == DBR_SQL_FRAME_NOTICE) {
        recv_notice(sql, stream, &frame, now);
    } else if (err != 0 || (is_ours != (frame.kind == DBR_SQL_FRAME_REPLY))) {
        if (err == 0 && frame.kind == DBR_SQL_FRAME_REPLY) {
            dbr_sql_reply_destroy(frame.reply); /* of a stream that we have left */
        } else {
            dbr_log(sql->config.logger, DEBROS_LOG_WARN, "sql",
                    "malformed frame of a peer");
            dbr_swarm_reset(sql->config.swarm, stream, now);
        }
    } else if (is_ours) {
        recv_reply(sql, stream, &frame, now);
        dbr_upstream_tidy(sql, now);
    } else if (frame.kind == DBR_SQL_FRAME_CANCEL) {
        recv_cancel(router, stream, frame.id, now);
    } else if (is_removed && !reads_system(&frame)) {
        /* Not EACCES: it may pass on the request of a client, which can ask others. */
        answer_failure(sql, stream, frame.id, DEBROS_EUNREACHABLE,
                       "this member was removed from the cluster: use another one", now);
    } else {
        route_request(router, stream, from, &frame, now);
    }
    dbr_arena_finish(&arena);
}

void dbr_router_recv(struct dbr_router *router, uint64_t stream,
                     const struct dbr_caller *from, debros_bytes message, dbr_time now)
{
    recv_frame(router, stream, from, false, message, now);
}

void dbr_router_recv_of_removed(struct dbr_router *router, uint64_t stream,
                                const struct dbr_peer_id *peer, debros_bytes message,
                                dbr_time now)
{
    const struct dbr_caller from = {.peer = *peer, .kind = DBR_CALLER_MEMBER};
    recv_frame(router, stream, &from, true, message, now);
}
