/* Watches on keys. A watch asks a replica, on this node or on a member, for the changes
 * after the position that it has reached; the replica waits until there are some, see
 * sql/watch.h. So any replica can answer the next request. A watch requests only as many
 * changes as its feed has room for: a slow reader misses intermediate states but never
 * the latest one.
 *
 * Each watch has its own copy of a value. So the watches of handles (debros_node_as)
 * share a pool of bytes. One that finds no room for a large change stays before it, and
 * asks again when there is room. */
#include "requests/watch.h"

#include <stdio.h>

#include "access/losses.h"
#include "base/alloc.h"
#include "base/event.h"
#include "base/hash.h"
#include "command/change.h"
#include "command/types.h"
#include "core/effects.h"
#include "core/frame.h"
#include "core/operations.h"
#include "core/request.h"
#include "core/wake.h"
#include "group/group.h"
#include "group/status.h"
#include "sql/sql.h"
#include "sql/watch.h"

#define WATCHES_MAX      4096u
#define WAIT_MS          30000u /* for a change on this node */
#define ANSWER_MS        10000u /* an answer may take so much longer */
#define RETRY_MS         100u
#define RETRY_MAX_MS     5000u
#define ROOM_MS          10u /* between two looks for room in the pool */

struct dbr_watch {
    UT_hash_handle hh; /* by id of the feed */
    debros_feed feed;
    struct dbr_caller caller;
    uint64_t token; /* of the query that is running; 0: none */
    char ns[DBR_SQL_MAX_NAME + 1];
    struct dbr_buf key;
    bool is_exact;
    struct dbr_moment after;
    size_t events; /* number and total size of the events in the feed's queue */
    size_t size;
    dbr_time ask_at; /* NEVER: the feed has no room, or a query is running */
    uint32_t failures;
    bool has_waited; /* a member has answered it, so it has had a slot */
    bool is_behind;  /* the next answer may be large, and come at once */
    size_t reserved; /* for that answer, while its query runs */
    size_t pooled;   /* what it holds of core->watch_bytes */
    struct dbr_pool_holder *holder;
    dbr_time waits_until;
};

static bool is_pooled(const struct dbr_watch *watch)
{
    return watch->caller.kind != DBR_CALLER_MEMBER;
}

/* A feed may not report that a small rest is taken, so that does not count. Without
 * memory, the bytes are counted the next time. */
static void count_bytes(struct dbr_core *core, struct dbr_watch *watch)
{
    size_t queued = watch->size < DBR_WATCH_SMALL_SIZE ? 0 : watch->size;
    size_t n = is_pooled(watch) ? queued + watch->reserved : 0;
    if (n < watch->pooled) {
        dbr_pool_remove(&core->watch_bytes, watch->holder, watch->pooled - n);
        watch->pooled = n;
    } else if (n > watch->pooled) {
        struct dbr_pool_holder *holder =
            dbr_pool_add(&core->watch_bytes, dbr_bytes_str(watch->ns), n - watch->pooled);
        if (holder != NULL) {
            watch->holder = holder;
            watch->pooled = n;
        }
    }
}

static bool pool_has_room(const struct dbr_core *core, const struct dbr_watch *watch)
{
    const struct dbr_pool *pool = &core->watch_bytes;
    return dbr_pool_allows(dbr_pool_held(pool, dbr_bytes_str(watch->ns)), pool->used,
                           DBR_WATCH_POOL_SIZE);
}

static void destroy(struct dbr_core *core, struct dbr_watch *watch)
{
    watch->size = watch->reserved = 0;
    count_bytes(core, watch);
    HASH_DELETE(hh, core->watches, watch);
    dbr_buf_finish(&watch->key);
    dbr_free(watch);
}

static struct dbr_watch *find(const struct dbr_core *core, debros_feed feed)
{
    struct dbr_watch *watch;
    HASH_FIND(hh, core->watches, &feed, sizeof(feed), watch);
    return watch;
}

void dbr_watches_finish(struct dbr_core *core)
{
    struct dbr_watch *watch;
    struct dbr_watch *tmp;
    HASH_ITER(hh, core->watches, watch, tmp)
    {
        destroy(core, watch);
    }
    dbr_pool_finish(&core->watch_bytes);
}

/* ---- Questions ------------------------------------------------------------------- */

/* The wait must be shorter than the time after which a client leaves a silent member. */
static uint32_t wait_ms(const struct dbr_core *core)
{
    return dbr_group_has_replica(core->group) ? WAIT_MS
                                              : core->config.retry_delay_ms / 2 + 1;
}

static void plan_ask(struct dbr_core *core, struct dbr_watch *watch, dbr_time at)
{
    watch->ask_at = at;
    dbr_wake(core, DBR_PART_WATCHES);
}

static void ask(struct dbr_core *core, struct dbr_watch *watch, dbr_time now)
{
    if (watch->is_behind && !pool_has_room(core, watch)) {
        plan_ask(core, watch, dbr_time_add(now, ROOM_MS));
        return;
    }
    uint8_t version[DBR_MOMENT_SIZE];
    uint32_t wait = watch->is_behind ? 1 : wait_ms(core);
    size_t room = DBR_WATCH_QUEUE_EVENTS - watch->events;
    debros_value params[DBR_WATCH_PARAMS] = {
        {.type = DEBROS_BLOB, .as.bytes = dbr_bytes(watch->key.data, watch->key.len)},
        {.type = DEBROS_INTEGER, .as.integer = watch->is_exact},
        {.type = DEBROS_BLOB, .as.bytes = dbr_moment_write(watch->after, version)},
        {.type = DEBROS_INTEGER, .as.integer = (int64_t)room},
        {.type = DEBROS_INTEGER, .as.integer = wait}};
    struct dbr_sql_read read = {
        .ns = watch->ns,
        .caller = watch->caller,
        .statement = {DBR_COMMAND(DBR_CMD_KV_WATCH), params, DBR_WATCH_PARAMS},
        .level = DEBROS_NONE};
    struct dbr_operation *op =
        dbr_operation_create(core, DBR_OPERATION_WATCH, DBR_TIME_NEVER);
    int err = op == NULL ? DEBROS_ENOMEM
                         : dbr_sql_query(dbr_group_sql(core->group), op->token, &read,
                                         false, dbr_time_add(now, wait + ANSWER_MS), now);
    if (err != 0) {
        dbr_operation_destroy(core, op);
        plan_ask(core, watch, dbr_time_add(now, RETRY_MS));
        return;
    }
    op->id = watch->feed;
    watch->token = op->token;
    watch->ask_at = DBR_TIME_NEVER;
    watch->waits_until = dbr_time_add(now, wait);
    watch->reserved = watch->is_behind ? DBR_WATCH_ANSWER_SIZE : 0;
    count_bytes(core, watch);
}

/* Asks again when half of the queue is free. */
static void ask_again(struct dbr_core *core, struct dbr_watch *watch, dbr_time now)
{
    bool has_room = watch->events <= DBR_WATCH_QUEUE_EVENTS / 2 &&
                    watch->size <= DBR_WATCH_QUEUE_SIZE / 2;
    if (has_room && watch->token == 0 && watch->ask_at == DBR_TIME_NEVER) {
        plan_ask(core, watch, now);
    }
}

dbr_time dbr_watches_deadline(const struct dbr_core *core)
{
    dbr_time at = DBR_TIME_NEVER;
    if (core->is_stopping || core->is_fatal) {
        return at;
    }
    for (struct dbr_watch *watch = core->watches; watch != NULL; watch = watch->hh.next) {
        at = dbr_time_min(at, watch->ask_at);
    }
    return at;
}

bool dbr_watches_pump(struct dbr_core *core, dbr_time now)
{
    bool busy = false;
    if (core->is_stopping || core->is_fatal) {
        return false;
    }
    for (struct dbr_watch *watch = core->watches; watch != NULL; watch = watch->hh.next) {
        if (watch->ask_at <= now) {
            ask(core, watch, now);
            busy = true;
        }
    }
    return busy;
}

/* ---- Answers --------------------------------------------------------------------- */

static struct dbr_event *make_event(const struct dbr_watch *watch,
                                    const debros_value *row)
{
    bool is_last = row[0].type != DEBROS_BLOB;
    debros_bytes parts[3] = {row[0].as.bytes, row[1].as.bytes, row[2].as.bytes};
    if (is_last) {
        parts[0] = parts[1] = dbr_bytes(NULL, 0);
    } else if (row[1].type != DEBROS_BLOB) {
        parts[1] = dbr_bytes(NULL, 0);
    }
    size_t size = parts[0].len + parts[1].len + parts[2].len;
    struct dbr_event *event =
        dbr_event_create(is_last                      ? DEBROS_EVENT_LIST_AGAIN
                         : row[1].type == DEBROS_BLOB ? DEBROS_EVENT_PUT
                                                      : DEBROS_EVENT_DELETE,
                         watch->feed, sizeof(debros_pair) + size);
    if (event == NULL) {
        return NULL;
    }
    debros_pair *pair = (debros_pair *)(void *)event->data;
    uint8_t *to = (uint8_t *)(pair + 1);
    for (size_t i = 0; i < 3; i++) {
        if (parts[i].len > 0) {
            memcpy(to, parts[i].data, parts[i].len);
        }
        parts[i].data = to;
        to += parts[i].len;
    }
    *pair = (debros_pair){.key = parts[0], .value = parts[1], .version = parts[2]};
    event->event.pair = pair;
    return event;
}

/* False: out of memory; the rest is requested again. */
static bool tell(struct dbr_core *core, struct dbr_watch *watch, const debros_value *row)
{
    struct dbr_event *event = make_event(watch, row);
    if (event == NULL) {
        return false;
    }
    struct dbr_effect effect = {.type = DBR_CORE_EVENT, .event = event};
    watch->events++;
    watch->size += event->size;
    dbr_core_effect(core, &effect);
    return true;
}

static bool is_sound(const struct dbr_sql_reply *reply)
{
    const debros_result *rows = reply->results;
    struct dbr_moment at;
    if (reply->n_results != 1 || rows->n_columns != DBR_WATCH_COLUMNS ||
        rows->n_rows == 0 || rows->n_rows > DBR_WATCH_ANSWER_MAX + 1) {
        return false;
    }
    for (size_t i = 0; i < rows->n_rows; i++) {
        const debros_value *row = &rows->cells[i * DBR_WATCH_COLUMNS];
        bool is_last = i + 1 == rows->n_rows;
        if (row[2].type != DEBROS_BLOB || !dbr_moment_read(&at, row[2].as.bytes) ||
            (row[0].type != DEBROS_BLOB) != is_last ||
            (is_last && row[1].type != DEBROS_INTEGER)) {
            return false;
        }
    }
    return true;
}

static size_t size_of(const debros_result *rows)
{
    size_t size = 0;
    for (size_t i = 0; i < rows->n_rows * DBR_WATCH_COLUMNS; i++) {
        size += rows->cells[i].type == DEBROS_BLOB ? rows->cells[i].as.bytes.len : 0;
    }
    return size;
}

static void take(struct dbr_core *core, struct dbr_watch *watch,
                 const debros_result *rows, dbr_time now)
{
    if (is_pooled(watch)) {
        bool had_room = watch->is_behind;
        bool is_large = size_of(rows) > DBR_WATCH_SMALL_SIZE;
        bool is_put_off = !had_room && rows->n_rows == 1 && now < watch->waits_until;
        watch->is_behind = is_large || is_put_off;
        if (is_large && !had_room && !pool_has_room(core, watch)) {
            return;
        }
    }
    for (size_t i = 0; i < rows->n_rows; i++) {
        const debros_value *row = &rows->cells[i * DBR_WATCH_COLUMNS];
        bool is_last = i + 1 == rows->n_rows;
        bool is_event = !is_last || row[1].as.integer != 0;
        if (is_event && !tell(core, watch, row)) {
            break;
        }
        (void)dbr_moment_read(&watch->after, row[2].as.bytes);
    }
    count_bytes(core, watch);
}

/* Whether trying again would be useless. */
static bool is_final(int err)
{
    return err == DEBROS_ENOTFOUND || err == DEBROS_EACCES || err == DEBROS_EINVAL ||
           err == DEBROS_ESQL || err == DEBROS_EPROTO;
}

static void end(struct dbr_core *core, struct dbr_watch *watch, int err, int reason,
                const char *detail)
{
    if (dbr_core_end_feed(core, watch->feed, err, reason, detail)) {
        destroy(core, watch); /* otherwise the next answer ends it */
    }
}

void dbr_watches_end(struct dbr_core *core, int status, const char *detail)
{
    struct dbr_watch *watch;
    struct dbr_watch *tmp;
    HASH_ITER(hh, core->watches, watch, tmp)
    {
        end(core, watch, status, DEBROS_REASON_UNKNOWN_KEY, detail);
    }
}

void dbr_watch_answered(struct dbr_core *core, const struct dbr_operation *op,
                        const struct dbr_sql_reply *reply, dbr_time now)
{
    struct dbr_watch *watch = find(core, op->id);
    if (watch == NULL || watch->token != op->token) {
        return;
    }
    int err = reply == NULL ? DEBROS_ENOMEM : reply->status;
    watch->token = 0;
    watch->reserved = 0;
    count_bytes(core, watch);
    if (err == 0 && !is_sound(reply)) {
        end(core, watch, DEBROS_EPROTO, 0, "the member's answer is malformed");
    } else if (is_final(err) || (err == DEBROS_ELIMIT && !watch->has_waited)) {
        end(core, watch, err, reply->reason, reply->detail);
    } else if (err != 0) {
        uint32_t pause = RETRY_MS << (watch->failures < 6 ? watch->failures : 6);
        watch->failures++;
        plan_ask(core, watch,
                 dbr_time_add(now, pause < RETRY_MAX_MS ? pause : RETRY_MAX_MS));
    } else {
        watch->failures = 0;
        watch->has_waited = true;
        take(core, watch, &reply->results[0], now);
        ask_again(core, watch, now);
    }
}

/* ---- Life ------------------------------------------------------------------------ */

static struct dbr_watch *create(struct dbr_core *core, const struct dbr_request *request)
{
    debros_bytes key = request->watch->key;
    struct dbr_watch *watch = dbr_calloc(1, sizeof(*watch));
    if (watch == NULL) {
        return NULL;
    }
    watch->feed = request->feed;
    watch->is_exact = request->watch->exact;
    snprintf(watch->ns, sizeof(watch->ns), "%s", request->ns);
    dbr_buf_add(&watch->key, key.data, key.len);
    HASH_ADD(hh, core->watches, feed, sizeof(watch->feed), watch);
    if (!dbr_hash_added(watch)) {
        dbr_buf_finish(&watch->key);
        dbr_free(watch);
        return NULL;
    }
    if (watch->key.failed) {
        destroy(core, watch);
        return NULL;
    }
    return watch;
}

/* One key that this member acts for must leave room for the others. */
static bool has_share(const struct dbr_core *core, const struct dbr_caller *caller)
{
    size_t used = HASH_COUNT(core->watches);
    size_t held = 0;
    if (caller->kind == DBR_CALLER_MEMBER || dbr_pool_allows(used, used, WATCHES_MAX)) {
        return true;
    }
    for (const struct dbr_watch *watch = core->watches; watch != NULL;
         watch = watch->hh.next) {
        held += dbr_peer_id_equal(&watch->caller.peer, &caller->peer);
    }
    return dbr_pool_allows(held, used, WATCHES_MAX);
}

void dbr_watch_begin(struct dbr_core *core, struct dbr_operation *op,
                     const struct dbr_sql_reply *reply, dbr_time now)
{
    const struct dbr_request *request = op->request;
    if (reply->status != 0) {
        bool is_old = reply->reason == DEBROS_REASON_OLD_VERSION;
        op->request->reason = reply->reason;
        dbr_operation_done(core, op, is_old ? DEBROS_EUNREACHABLE : reply->status,
                           is_old ? "the member that answered has a version older than "
                                    "0.2, which has no watches"
                                  : reply->detail,
                           now);
        return;
    }
    if (HASH_COUNT(core->watches) >= WATCHES_MAX) {
        dbr_operation_done(core, op, DEBROS_ELIMIT,
                           "this node has reached the limit of 4,096 watches", now);
        return;
    }
    if (!has_share(core, &op->caller)) {
        op->request->reason = DEBROS_REASON_QUOTA;
        dbr_operation_done(core, op, DEBROS_ELIMIT,
                           "this key has its whole share of the watches of this member",
                           now);
        return;
    }
    struct dbr_watch *watch = create(core, request);
    if (watch == NULL) {
        dbr_operation_done(core, op, DEBROS_ENOMEM, NULL, now);
        return;
    }
    watch->caller = op->caller;
    watch->is_behind = is_pooled(watch) && request->watch->after.len > 0;
    if (request->watch->after.len == 0 ||
        !dbr_moment_read(&watch->after, request->watch->after)) {
        watch->after = dbr_moment_after(reply->index);
    }
    plan_ask(core, watch, now);
    dbr_operation_done(core, op, 0, NULL, now);
}

void dbr_watch_close(struct dbr_core *core, debros_feed feed, dbr_time now)
{
    struct dbr_watch *watch = find(core, feed);
    if (watch != NULL) {
        uint64_t token = watch->token;
        destroy(core, watch);
        if (token != 0) {
            dbr_sql_cancel(dbr_group_sql(core->group), token, now);
        }
    }
}

void dbr_watches_access_changed(struct dbr_core *core, const struct dbr_access *before,
                                dbr_time now)
{
    struct dbr_watch *watch;
    struct dbr_watch *tmp;
    debros_detail why;
    HASH_ITER(hh, core->watches, watch, tmp)
    {
        if (watch->caller.kind != DBR_CALLER_MEMBER &&
            dbr_access_check_kept(before, core->access, &watch->caller.peer,
                                  DBR_RIGHT_READ, dbr_bytes_str(watch->ns), &why) != 0 &&
            dbr_core_end_feed(core, watch->feed, DEBROS_EACCES,
                              debros_detail_reason(&why), why.text)) {
            dbr_watch_close(core, watch->feed, now);
        }
    }
}

void dbr_watch_drained(struct dbr_core *core, debros_feed feed, size_t events,
                       size_t size, dbr_time now)
{
    struct dbr_watch *watch = find(core, feed);
    if (watch != NULL) {
        watch->events -= events < watch->events ? events : watch->events;
        watch->size -= size < watch->size ? size : watch->size;
        count_bytes(core, watch);
        ask_again(core, watch, now);
    }
}
