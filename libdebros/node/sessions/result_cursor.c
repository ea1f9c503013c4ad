/* Results that are read in parts (command/job.h). The state is kept where the query runs:
 * on this node, or on a member that then answers all parts, even if the leader changes.
 * The read level is ensured first: the leader answers a query for the log index that the
 * data must contain. One part is requested at a time, and never more than the feed has
 * room for. */
#include "sessions/result_cursor.h"

#include <stdio.h>

#include "access/losses.h"
#include "base/alloc.h"
#include "base/event.h"
#include "base/hash.h"
#include "command/job.h"
#include "command/types.h"
#include "frame/effects.h"
#include "frame/frame.h"
#include "frame/operations.h"
#include "frame/request.h"
#include "frame/wake.h"
#include "sql/router.h"

#define STREAMS_MAX 1024u
#define KEEP_MS     (DBR_ROWS_KEEP_MS / 3)

struct dbr_result_cursor {
    UT_hash_handle hh; /* by id of the feed */
    debros_feed feed;
    struct dbr_caller caller;
    uint64_t token;        /* of the query that is running; 0: none */
    struct dbr_peer_id at; /* the member that answers; empty: this node */
    char ns[DBR_SQL_MAX_NAME + 1];
    int64_t id;
    uint64_t parts;
    size_t events; /* number of events in the feed's queue */
    uint32_t timeout_ms;
    dbr_time keep_at; /* if no part was requested by then, the member gets a sign of
                         life */
};

enum step {
    STEP_LOOK,  /* asks for the index of the data */
    STEP_BEGIN, /* asks for the first part */
    STEP_WHOLE  /* the member does not support parts */
};

static void destroy(struct dbr_core *core, struct dbr_result_cursor *s)
{
    HASH_DELETE(hh, core->cursors, s);
    dbr_free(s);
}

static struct dbr_result_cursor *find(const struct dbr_core *core, debros_feed feed)
{
    struct dbr_result_cursor *s;
    HASH_FIND(hh, core->cursors, &feed, sizeof(feed), s);
    return s;
}

void dbr_result_cursors_finish(struct dbr_core *core)
{
    struct dbr_result_cursor *s;
    struct dbr_result_cursor *tmp;
    HASH_ITER(hh, core->cursors, s, tmp)
    {
        destroy(core, s);
    }
}

bool dbr_result_cursor_reads_from(const struct dbr_core *core,
                                  const struct dbr_peer_id *peer)
{
    const struct dbr_result_cursor *s;
    for (s = core->cursors; s != NULL; s = s->hh.next) {
        if (dbr_peer_id_equal(&s->at, peer)) {
            return true;
        }
    }
    return false;
}

/* ---- Events ------------------------------------------------------------------------ */

/* Adds the rows of `reply` to the feed. False: out of memory. */
static bool tell(struct dbr_core *core, debros_feed feed, struct dbr_sql_reply *reply,
                 const debros_result *rows)
{
    struct dbr_event *event = dbr_event_create(DEBROS_EVENT_ROWS, feed, 0);
    if (event == NULL) {
        return false;
    }
    event->event.rows = rows;
    event->arena = reply->arena;
    event->size += reply->arena.used;
    reply->arena = (struct dbr_arena){0};
    reply->detail = "";
    reply->results = NULL;
    reply->n_results = 0;
    struct dbr_effect effect = {.type = DBR_CORE_EVENT, .event = event};
    dbr_core_effect(core, &effect);
    return true;
}

static void plan_keep(struct dbr_core *core, struct dbr_result_cursor *s, dbr_time now)
{
    s->keep_at = dbr_time_add(now, KEEP_MS);
    dbr_wake(core, DBR_PART_CURSORS);
}

/* When there is no memory for the message, the cursor stays, and its next answer ends
 * it. */
static void end(struct dbr_core *core, struct dbr_result_cursor *s, int status,
                int reason, const char *detail)
{
    if (dbr_core_end_feed(core, s->feed, status, reason, detail)) {
        destroy(core, s);
    } else {
        s->id = 0;
        plan_keep(core, s, core->now);
    }
}

void dbr_result_cursors_end(struct dbr_core *core, const struct dbr_peer_id *at,
                            int status, const char *detail)
{
    struct dbr_result_cursor *s;
    struct dbr_result_cursor *tmp;
    HASH_ITER(hh, core->cursors, s, tmp)
    {
        if (at == NULL || dbr_peer_id_equal(&s->at, at)) {
            end(core, s, status, DEBROS_REASON_UNKNOWN_KEY, detail);
        }
    }
}

/* ---- Questions --------------------------------------------------------------------- */

static int query(struct dbr_core *core, const struct dbr_result_cursor *s, uint64_t token,
                 const char *step, size_t n_params, dbr_time now)
{
    const debros_value params[] = {
        {.type = DEBROS_INTEGER, .as.integer = s->id},
        {.type = DEBROS_INTEGER, .as.integer = (int64_t)s->parts},
        {.type = DEBROS_INTEGER, .as.integer = DBR_STREAM_PART}};
    struct dbr_sql_read read = {.ns = s->ns,
                                .caller = s->caller,
                                .statement = {step, params, n_params},
                                .level = DEBROS_NONE};
    dbr_time deadline = dbr_time_add(now, s->timeout_ms);
    return s->at.len == 0
               ? dbr_router_query(core->router, token, &read, false, deadline, now)
               : dbr_router_query_at(core->router, token, &s->at, &read, deadline, now);
}

static void ask(struct dbr_core *core, struct dbr_result_cursor *s, const char *step,
                size_t n_params, dbr_time now)
{
    struct dbr_operation *op =
        dbr_operation_create(core, DBR_OPERATION_STREAM, DBR_TIME_NEVER);
    int err = op == NULL ? DEBROS_ENOMEM : query(core, s, op->token, step, n_params, now);
    if (err != 0) {
        dbr_operation_destroy(core, op);
        end(core, s, err, 0, "the rest of the result could not be requested");
        return;
    }
    op->id = s->feed;
    s->token = op->token;
    s->keep_at = DBR_TIME_NEVER;
}

/* Requests the next part, if there is room for it. */
static void go_on(struct dbr_core *core, struct dbr_result_cursor *s, dbr_time now)
{
    if (s->token == 0 && s->events < DBR_STREAM_QUEUE_EVENTS) {
        ask(core, s, DBR_COMMAND(DBR_CMD_ROWS_NEXT), 3, now);
    }
}

dbr_time dbr_result_cursors_deadline(const struct dbr_core *core)
{
    dbr_time at = DBR_TIME_NEVER;
    if (core->is_stopping || core->is_fatal) {
        return at;
    }
    for (const struct dbr_result_cursor *s = core->cursors; s != NULL; s = s->hh.next) {
        at = dbr_time_min(at, s->keep_at);
    }
    return at;
}

void dbr_result_cursors_expire(struct dbr_core *core, dbr_time now)
{
    struct dbr_result_cursor *s;
    struct dbr_result_cursor *tmp;
    HASH_ITER(hh, core->cursors, s, tmp)
    {
        if (s->keep_at <= now && !core->is_stopping && !core->is_fatal) {
            ask(core, s, DBR_COMMAND(DBR_CMD_ROWS_KEEP), 1, now);
        }
    }
}

/* ---- Answers ----------------------------------------------------------------------- */

/* The id at the beginning of the answer; below 0: it is not such an answer. */
static int64_t id_of(const struct dbr_sql_reply *reply)
{
    const debros_result *first = reply->results;
    bool is_sound = reply->n_results > 0 && first->n_columns == 1 && first->n_rows == 1 &&
                    first->cells[0].type == DEBROS_INTEGER;
    return is_sound ? first->cells[0].as.integer : -1;
}

void dbr_result_cursor_answered(struct dbr_core *core, const struct dbr_operation *op,
                                struct dbr_sql_reply *reply, dbr_time now)
{
    struct dbr_result_cursor *s = find(core, op->id);
    if (s == NULL || s->token != op->token) {
        return;
    }
    s->token = 0;
    plan_keep(core, s, now);
    if (reply == NULL || reply->status != 0) {
        end(core, s, reply == NULL ? DEBROS_ENOMEM : reply->status,
            reply == NULL ? 0 : reply->reason,
            reply == NULL ? "out of memory" : reply->detail);
        return;
    }
    int64_t id = id_of(reply);
    bool is_part = reply->n_results == 2;
    bool is_last = is_part && id == 0;
    if (!is_last && id != s->id) {
        end(core, s, DEBROS_EPROTO, 0, "the member's answer is malformed");
        return;
    }
    if (is_part) {
        s->parts++;
    }
    if (is_part && reply->results[1].n_rows > 0) {
        s->events++;
        if (!tell(core, s->feed, reply, &reply->results[1])) {
            end(core, s, DEBROS_ENOMEM, 0, "out of memory for a part of the result");
            return;
        }
    }
    if (is_last) {
        end(core, s, 0, 0, "the result is complete");
    } else {
        go_on(core, s, now);
    }
}

void dbr_result_cursor_drained(struct dbr_core *core, debros_feed feed, size_t events,
                               dbr_time now)
{
    struct dbr_result_cursor *s = find(core, feed);
    if (s != NULL) {
        s->events -= events < s->events ? events : s->events;
        go_on(core, s, now);
    }
}

void dbr_result_cursor_close(struct dbr_core *core, debros_feed feed, dbr_time now)
{
    struct dbr_result_cursor *s = find(core, feed);
    if (s == NULL) {
        return;
    }
    if (s->token != 0) {
        dbr_router_cancel(core->router, s->token, now);
    }
    (void)query(core, s, 0, DBR_COMMAND(DBR_CMD_ROWS_END), 1,
                now); /* nobody waits for the answer */
    destroy(core, s);
}

void dbr_result_cursors_access_changed(struct dbr_core *core,
                                       const struct dbr_access *before, dbr_time now)
{
    struct dbr_result_cursor *s;
    struct dbr_result_cursor *tmp;
    debros_detail why;
    HASH_ITER(hh, core->cursors, s, tmp)
    {
        if (s->caller.kind != DBR_CALLER_MEMBER &&
            dbr_access_check_kept(before, core->access, &s->caller.peer, DBR_RIGHT_READ,
                                  dbr_bytes_str(s->ns), &why) != 0 &&
            dbr_core_end_feed(core, s->feed, DEBROS_EACCES, debros_detail_reason(&why),
                              why.text)) {
            s->caller.kind = DBR_CALLER_MEMBER; /* the key may not even free its slot */
            dbr_result_cursor_close(core, s->feed, now);
        }
    }
}

/* ---- Begin ------------------------------------------------------------------------- */

static int ask_first(struct dbr_core *core, struct dbr_operation *op, enum step step,
                     dbr_time now)
{
    struct dbr_request *request = op->request;
    const debros_statement *statement = request->statements;
    struct dbr_sql_read read = {.ns = request->ns,
                                .caller = op->caller,
                                .level = request->level,
                                .freshness_ms = request->freshness_ms,
                                .min_index = request->min_index,
                                .min_log = request->min_log,
                                .may_be_near = dbr_sql_level_is_local(request->level)};
    if (step == STEP_BEGIN) {
        size_t n = statement->n_params;
        debros_value *params = dbr_arena_calloc(&request->arena, n + 2, sizeof(*params));
        if (params == NULL) {
            return DEBROS_ENOMEM;
        }
        params[0] = (debros_value){.type = DEBROS_INTEGER, .as.integer = DBR_STREAM_PART};
        params[1] = (debros_value){
            .type = DEBROS_TEXT,
            .as.bytes = dbr_bytes(statement->sql, strlen(statement->sql))};
        if (n > 0) {
            memcpy(params + 2, statement->params, n * sizeof(*params));
        }
        read.statement =
            (debros_statement){DBR_COMMAND(DBR_CMD_ROWS_BEGIN), params, n + 2};
        read.freshness_ms = read.level == DEBROS_NONE ? read.freshness_ms : 0;
        read.level = DEBROS_NONE;
    } else {
        read.statement = step == STEP_LOOK ? (debros_statement){.sql = "SELECT 1"}
                                           : *statement;
    }
    request->step = step;
    return dbr_router_query(core->router, op->token, &read, false, request->deadline,
                            now);
}

/* One key that this member acts for must leave room for the others. */
static bool has_share(const struct dbr_core *core, const struct dbr_caller *caller)
{
    size_t used = HASH_COUNT(core->cursors);
    size_t held = 0;
    if (caller->kind == DBR_CALLER_MEMBER || dbr_pool_allows(used, used, STREAMS_MAX)) {
        return true;
    }
    for (const struct dbr_result_cursor *s = core->cursors; s != NULL; s = s->hh.next) {
        held += dbr_peer_id_equal(&s->caller.peer, &caller->peer);
    }
    return dbr_pool_allows(held, used, STREAMS_MAX);
}

int dbr_result_cursor_look(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    bool is_any = op->request->level == DEBROS_NONE;
    if (HASH_COUNT(core->cursors) >= STREAMS_MAX) {
        return DEBROS_EBUSY;
    }
    if (!has_share(core, &op->caller)) {
        op->request->reason = DEBROS_REASON_QUOTA;
        return DEBROS_EBUSY;
    }
    op->request->timeout_ms = (uint32_t)(op->request->deadline - now);
    return ask_first(core, op, is_any ? STEP_BEGIN : STEP_LOOK, now);
}

static bool create(struct dbr_core *core, const struct dbr_operation *op,
                   const struct dbr_sql_reply *reply, dbr_time now)
{
    const struct dbr_request *request = op->request;
    struct dbr_result_cursor *s = dbr_calloc(1, sizeof(*s));
    if (s == NULL) {
        return false;
    }
    s->feed = request->feed;
    s->caller = op->caller;
    s->at = reply->by;
    snprintf(s->ns, sizeof(s->ns), "%s", request->ns);
    s->id = id_of(reply);
    s->parts = s->events = 1;
    s->timeout_ms = request->timeout_ms;
    plan_keep(core, s, now);
    HASH_ADD(hh, core->cursors, feed, sizeof(s->feed), s);
    if (!dbr_hash_added(s)) {
        dbr_free(s);
        return false;
    }
    return true;
}

/* The first rows have arrived. */
static void open_feed(struct dbr_core *core, struct dbr_operation *op,
                      struct dbr_sql_reply *reply, dbr_time now)
{
    struct dbr_request *request = op->request;
    bool is_whole = request->step == STEP_WHOLE;
    int64_t id = is_whole ? 0 : id_of(reply);
    if (reply->n_results != (is_whole ? 1 : 2) || id < 0) {
        dbr_operation_done(core, op, DEBROS_EPROTO, "the member's answer is malformed",
                           now);
        return;
    }
    request->index = reply->index;
    const debros_result *rows = &reply->results[reply->n_results - 1];
    debros_feed feed = request->feed;
    bool ok = (id == 0 || create(core, op, reply, now)) &&
              tell(core, feed, reply, rows) &&
              (id != 0 || dbr_core_end_feed(core, feed, 0, 0, "the result is complete"));
    if (!ok) {
        dbr_result_cursor_close(core, feed, now);
        dbr_operation_done(core, op, DEBROS_ENOMEM, "out of memory for the result", now);
        return;
    }
    dbr_operation_done(core, op, 0, NULL, now);
    struct dbr_result_cursor *s = find(core, feed);
    if (s != NULL) {
        go_on(core, s, now);
    }
}

void dbr_result_cursor_begin(struct dbr_core *core, struct dbr_operation *op,
                             struct dbr_sql_reply *reply, dbr_time now)
{
    struct dbr_request *request = op->request;
    bool goes_on = reply->status == 0 && request->step == STEP_LOOK;
    bool is_whole =
        request->step == STEP_BEGIN && reply->reason == DEBROS_REASON_OLD_VERSION;
    if (goes_on || is_whole) {
        if (goes_on && reply->index >= request->min_index) {
            request->min_index = reply->index;
            request->min_log = reply->log;
        }
        dbr_sql_reply_destroy(reply);
        int err = ask_first(core, op, goes_on ? STEP_BEGIN : STEP_WHOLE, now);
        if (err != 0) {
            dbr_operation_done(core, op, err, "too many requests are pending", now);
        }
        return;
    }
    if (reply->status == 0) {
        open_feed(core, op, reply, now);
        dbr_sql_reply_destroy(reply);
        return;
    }
    request->sql = reply; /* api/ frees it */
    dbr_operation_sql_done(core, op, now);
}
