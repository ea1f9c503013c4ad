/* Watches on keys. A watch asks a replica, on this node or on a member, for the changes
 * after the position that it has reached; the replica waits until there are some, see
 * sql/read/watch.h. So any replica can answer the next request. A watch requests only as
 * many changes as its feed has room for: a slow reader misses intermediate states but
 * never the latest one.
 *
 * Each watch has its own copy of a value. So the watches of handles (debros_node_as)
 * share a pool of bytes. One that finds no room for a large change stays before it, and
 * asks again when there is room.
 *
 * A watch over all partitions has one such query, a *leg*, for each group. It begins with
 * one leg for all. The partitions that an answer does not serve get a new leg.
 *
 * An answer can contradict the watch: the namespace is gone, it is in another log, or the
 * position is ahead of the replica. Either the namespace was replaced or restored, or the
 * replica is behind. Only a linearizable read can tell which. A watch begins with one,
 * and a leg makes another one after each such answer. */
#include "sessions/watch.h"

#include <stdio.h>

#include "access/losses.h"
#include "access/partitions.h"
#include "base/alloc.h"
#include "base/event.h"
#include "base/hash.h"
#include "command/change.h"
#include "command/types.h"
#include "frame/effects.h"
#include "frame/frame.h"
#include "frame/groups.h"
#include "frame/operations.h"
#include "frame/request.h"
#include "frame/wake.h"
#include "group/group.h"
#include "group/status.h"
#include "sql/read/watch.h"
#include "sql/router.h"
#include "sql/sql.h"

#define WATCHES_MAX      4096u
#define WAIT_MS          30000u /* for a change on this node */
#define ANSWER_MS        10000u /* an answer may take so much longer */
#define CHECK_MS         1000u  /* for a check without which the watch can go on */
#define RETRY_MS         100u
#define RETRY_MAX_MS     5000u
#define ROOM_MS          10u /* between two looks for room in the pool */
#define LEG_EVENTS_MIN   8u
#define EVENT_SIZE_MAX   (DBR_KV_VALUE_MAX + (4u << 10))

/* Whether the next or running query of a leg checks its `after` and `log`. */
enum check { CHECK_NONE, CHECK_WANTED, CHECK_NEEDED };

struct leg {
    struct leg *next;
    uint64_t token; /* of the query that is running; 0: none */
    struct dbr_moment after;
    uint64_t log;    /* 1 + the group whose log `after` is in; 0: not known */
    dbr_time ask_at; /* NEVER: the feed has no room, or a query is running */
    uint32_t failures;
    bool is_behind;  /* the next answer may be large, and come at once */
    size_t reserved; /* for that answer, while its query runs */
    dbr_time waits_until;
    enum check check;
    uint64_t told_log; /* as the last answer has named it */
    bool must_list;  /* `after` has replaced a position of another log; not told yet */
    /* Only with `starts`. */
    uint8_t set[DBR_PARTITION_SET_SIZE];
    uint32_t asked; /* the partition to which the query goes; `after` is of its group */
    bool is_settled; /* `after` counts for the whole set, in the place of `starts` */
};

/* Where the changes of a partition begin to be new. */
struct start {
    uint64_t index;
    uint64_t log; /* as in a leg */
};

struct dbr_watch {
    UT_hash_handle hh; /* by id of the feed */
    debros_feed feed;
    struct dbr_caller caller;
    char ns[DBR_SQL_MAX_NAME + 1];
    uint32_t partitions;
    struct start *starts; /* of each partition, on the heap; NULL: it has only the keys of
                             `ns` */
    struct dbr_buf key;
    bool is_exact;
    size_t events; /* number and total size of the events in the feed's queue */
    size_t size;
    bool has_waited; /* a member has answered it, so it has had a slot */
    size_t reserved; /* by all legs */
    struct dbr_watch_share share;
    struct leg legs; /* the others are on the heap */
    size_t n_legs;
};

static bool is_pooled(const struct dbr_watch *watch)
{
    return watch->caller.kind != DBR_CALLER_MEMBER;
}

void dbr_watch_share_set(struct dbr_core *core, struct dbr_watch_share *share,
                         const char *ns, size_t bytes)
{
    if (bytes < share->bytes) {
        dbr_pool_remove(&core->watch_bytes, share->holder, share->bytes - bytes);
        share->bytes = bytes;
    } else if (bytes > share->bytes) {
        struct dbr_pool_holder *holder =
            dbr_pool_add(&core->watch_bytes, dbr_bytes_str(ns), bytes - share->bytes);
        if (holder != NULL) {
            *share = (struct dbr_watch_share){bytes, holder};
        }
    }
}

bool dbr_watch_share_has_room(const struct dbr_core *core, const char *ns)
{
    const struct dbr_pool *pool = &core->watch_bytes;
    return dbr_pool_allows(dbr_pool_held(pool, dbr_bytes_str(ns)), pool->used,
                           DBR_WATCH_POOL_SIZE);
}

/* A feed may not report that a small rest is taken, so that does not count. */
static void count_bytes(struct dbr_core *core, struct dbr_watch *watch)
{
    size_t queued = watch->size < DBR_WATCH_SMALL_SIZE ? 0 : watch->size;
    dbr_watch_share_set(core, &watch->share, watch->ns,
                        is_pooled(watch) ? queued + watch->reserved : 0);
}

static void destroy(struct dbr_core *core, struct dbr_watch *watch)
{
    watch->size = watch->reserved = 0;
    count_bytes(core, watch);
    HASH_DELETE(hh, core->watches, watch);
    for (struct leg *leg = watch->legs.next; leg != NULL;) {
        struct leg *next = leg->next;
        dbr_free(leg);
        leg = next;
    }
    dbr_free(watch->starts);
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
uint32_t dbr_watch_wait_ms(const struct dbr_core *core, const char *ns)
{
    const struct dbr_group *group =
        dbr_groups_find(core, dbr_access_group(core->access, dbr_bytes_str(ns)));
    return group != NULL && dbr_sql_has_replica(dbr_group_sql_view(group))
               ? WAIT_MS
               : core->config.retry_delay_ms / 2 + 1;
}

static uint32_t wait_ms(const struct dbr_core *core, const struct dbr_watch *watch,
                        const struct leg *leg)
{
    char name[DBR_PARTITION_NAME_SIZE];
    const char *ns = watch->starts != NULL
                         ? dbr_partition_name(name, dbr_bytes_str(watch->ns), leg->asked)
                         : watch->ns;
    return dbr_watch_wait_ms(core, ns);
}

static void plan_ask(struct dbr_core *core, struct leg *leg, dbr_time at)
{
    leg->ask_at = at;
    dbr_wake(core, DBR_PART_WATCHES);
}

static void reserve(struct dbr_core *core, struct dbr_watch *watch, struct leg *leg,
                    size_t size)
{
    watch->reserved = watch->reserved - leg->reserved + size;
    leg->reserved = size;
    count_bytes(core, watch);
}

/* Whether half of the queue is free. */
static bool feed_has_room(const struct dbr_watch *watch)
{
    return watch->events <= DBR_WATCH_QUEUE_EVENTS / 2 &&
           watch->size <= DBR_WATCH_QUEUE_SIZE / 2;
}

static int send(struct dbr_core *core, const struct dbr_watch *watch,
                const struct leg *leg, uint64_t token, uint32_t wait, dbr_time now)
{
    uint8_t version[DBR_MOMENT_SIZE];
    char name[DBR_PARTITION_NAME_SIZE];
    size_t room = (DBR_WATCH_QUEUE_EVENTS - watch->events) / watch->n_legs;
    const debros_value params[DBR_WATCH_PARAMS + 1] = {
        dbr_sql_blob(watch->key.data, watch->key.len),
        dbr_sql_integer(watch->is_exact),
        {.type = DEBROS_BLOB, .as.bytes = dbr_moment_write(leg->after, version)},
        dbr_sql_integer(room > LEG_EVENTS_MIN ? room : LEG_EVENTS_MIN),
        dbr_sql_integer(wait),
        dbr_sql_blob(leg->set, sizeof(leg->set))};
    const debros_value any_key = dbr_sql_blob("", 1);
    struct dbr_sql_read read = {
        .ns = watch->ns,
        .partitions = watch->partitions,
        .caller = watch->caller,
        .statement = {DBR_COMMAND(DBR_CMD_KV_WATCH), params, DBR_WATCH_PARAMS},
        .level = DEBROS_NONE};
    if (watch->starts != NULL) {
        read.ns = dbr_partition_name(name, dbr_bytes_str(watch->ns), leg->asked);
        read.statement.n_params++;
    }
    if (leg->check != CHECK_NONE) {
        read.statement = (debros_statement){DBR_COMMAND(DBR_CMD_KV_GET), &any_key, 1};
        read.level = DEBROS_LINEARIZABLE;
    }
    uint32_t timeout = leg->check == CHECK_WANTED   ? CHECK_MS
                       : leg->check == CHECK_NEEDED ? ANSWER_MS
                                                    : wait + ANSWER_MS;
    return dbr_router_query(core->router, token, &read, false, dbr_time_add(now, timeout),
                            now);
}

static bool tell(struct dbr_core *core, struct dbr_watch *watch, const debros_value *row);

/* False: out of memory. */
static bool tell_to_list(struct dbr_core *core, struct dbr_watch *watch, struct leg *leg)
{
    uint8_t version[DBR_MOMENT_SIZE];
    const debros_value row[DBR_WATCH_COLUMNS] = {
        [2] = {.type = DEBROS_BLOB, .as.bytes = dbr_moment_write(leg->after, version)}};
    leg->must_list = !tell(core, watch, row);
    return !leg->must_list;
}

static void ask(struct dbr_core *core, struct dbr_watch *watch, struct leg *leg,
                dbr_time now)
{
    if (!feed_has_room(watch)) { /* another leg has filled it */
        leg->ask_at = DBR_TIME_NEVER;
        return;
    }
    if ((leg->must_list && !tell_to_list(core, watch, leg)) ||
        (leg->is_behind && !dbr_watch_share_has_room(core, watch->ns))) {
        plan_ask(core, leg, dbr_time_add(now, ROOM_MS));
        return;
    }
    uint32_t wait = leg->is_behind ? 1 : wait_ms(core, watch, leg);
    struct dbr_operation *op =
        dbr_operation_create(core, DBR_OPERATION_WATCH, DBR_TIME_NEVER);
    if (op == NULL || send(core, watch, leg, op->token, wait, now) != 0) {
        dbr_operation_destroy(core, op);
        plan_ask(core, leg, dbr_time_add(now, RETRY_MS));
        return;
    }
    op->id = watch->feed;
    leg->token = op->token;
    leg->ask_at = DBR_TIME_NEVER;
    leg->waits_until = dbr_time_add(now, wait);
    reserve(core, watch, leg, leg->is_behind ? DBR_WATCH_ANSWER_SIZE : 0);
}

static void ask_again(struct dbr_core *core, struct dbr_watch *watch, dbr_time now)
{
    for (struct leg *leg = &watch->legs; leg != NULL && feed_has_room(watch);
         leg = leg->next) {
        if (leg->token == 0 && leg->ask_at == DBR_TIME_NEVER) {
            plan_ask(core, leg, now);
        }
    }
}

dbr_time dbr_watches_deadline(const struct dbr_core *core)
{
    dbr_time at = DBR_TIME_NEVER;
    if (core->is_stopping || core->is_fatal) {
        return at;
    }
    for (struct dbr_watch *watch = core->watches; watch != NULL; watch = watch->hh.next) {
        for (const struct leg *leg = &watch->legs; leg != NULL; leg = leg->next) {
            at = dbr_time_min(at, leg->ask_at);
        }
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
        for (struct leg *leg = &watch->legs; leg != NULL; leg = leg->next) {
            if (leg->ask_at <= now) {
                ask(core, watch, leg, now);
                busy = true;
            }
        }
    }
    return busy;
}

/* ---- Legs ------------------------------------------------------------------------ */

/* A leg that is not settled begins with the lowest start of its set. That is early enough
 * for all that turn out to be in the same group. */
static void aim(const struct dbr_watch *watch, struct leg *leg)
{
    uint64_t start = UINT64_MAX;
    for (uint32_t i = 0; i < watch->partitions; i++) {
        if (dbr_partition_set_has(leg->set, i) && watch->starts[i].index <= start) {
            start = watch->starts[i].index;
            leg->asked = i;
        }
    }
    if (!leg->is_settled) {
        leg->after = dbr_moment_after(start);
        leg->log = watch->starts[leg->asked].log;
    }
}

/* `index` is that of a linearizable read, so no replica had given out a higher one. */
static void check_position(struct leg *leg, uint64_t index)
{
    if (leg->after.index <= index) {
        return;
    }
    leg->after = dbr_moment_after(index);
    leg->must_list = true;
}

/* A position says nothing in another log. Older members name no log in this reply. */
static void check_log(struct leg *leg, const struct dbr_sql_reply *reply)
{
    uint64_t log = reply->log != 0 ? reply->log : leg->told_log;
    leg->told_log = 0;
    if (log != 0 && leg->log != 0 && log != leg->log) {
        leg->after = dbr_moment_after(reply->index);
        leg->log = log;
        leg->must_list = true;
    }
}

/* False: the answer is from another log, and its rows do not count. */
static bool take_log(struct leg *leg, const debros_result *rows)
{
    const debros_value *last = &rows->cells[(rows->n_rows - 1) * DBR_WATCH_COLUMNS];
    leg->told_log = last->type == DEBROS_INTEGER ? (uint64_t)last->as.integer + 1 : 0;
    leg->log = leg->log != 0 ? leg->log : leg->told_log;
    return leg->told_log == 0 || leg->told_log == leg->log;
}

/* If a settled leg loses partitions, they move. Its moment is from before the move, and
 * so it counts in their new group too. False: the rows of this answer do not count. */
static bool take_served(struct dbr_watch *watch, struct leg *leg, const uint8_t *served)
{
    struct leg rest = {.next = leg->next,
                       .after = leg->after,
                       .log = leg->log,
                       .ask_at = DBR_TIME_NEVER,
                       .is_settled = leg->is_settled};
    bool has_rest = false;
    if (!dbr_partition_set_has(served, leg->asked)) {
        return false; /* the replica is behind */
    }
    for (size_t i = 0; i < sizeof(rest.set); i++) {
        rest.set[i] = leg->set[i] & (uint8_t)~served[i];
        has_rest = has_rest || rest.set[i] != 0;
    }
    struct leg *added = has_rest ? dbr_calloc(1, sizeof(*added)) : NULL;
    if (added != NULL) {
        aim(watch, &rest);
        *added = rest;
        leg->next = added;
        watch->n_legs++;
        for (size_t i = 0; i < sizeof(leg->set); i++) {
            leg->set[i] &= served[i];
        }
    }
    leg->is_settled = leg->is_settled || !has_rest || added != NULL;
    return !has_rest;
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

static bool has_set(const struct dbr_sql_reply *reply)
{
    const debros_result *set = reply->n_results == 2 ? &reply->results[1] : NULL;
    return set != NULL && set->n_columns == 1 && set->n_rows == 1 &&
           set->cells->type == DEBROS_BLOB &&
           set->cells->as.bytes.len == DBR_PARTITION_SET_SIZE;
}

static bool is_sound(const struct dbr_watch *watch, const struct dbr_sql_reply *reply)
{
    const debros_result *rows = reply->results;
    struct dbr_moment at;
    if (!(watch->starts != NULL ? has_set(reply) : reply->n_results == 1) ||
        rows->n_columns != DBR_WATCH_COLUMNS || rows->n_rows == 0 ||
        rows->n_rows > DBR_WATCH_ANSWER_MAX + 1) {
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

static void take(struct dbr_core *core, struct dbr_watch *watch, struct leg *leg,
                 const debros_result *rows, dbr_time now)
{
    if (is_pooled(watch)) {
        bool had_room = leg->is_behind;
        bool is_large = size_of(rows) > DBR_WATCH_SMALL_SIZE;
        bool is_put_off = !had_room && rows->n_rows == 1 && now < leg->waits_until;
        leg->is_behind = is_large || is_put_off;
        if (is_large && !had_room && !dbr_watch_share_has_room(core, watch->ns)) {
            return;
        }
    }
    for (size_t i = 0; i < rows->n_rows; i++) {
        const debros_value *row = &rows->cells[i * DBR_WATCH_COLUMNS];
        bool is_last = i + 1 == rows->n_rows;
        bool is_event = !is_last || row[1].as.integer != 0;
        /* The answers of several legs may not fit together. */
        bool is_full = watch->events >= DBR_WATCH_QUEUE_EVENTS ||
                       watch->size > DBR_WATCH_QUEUE_SIZE - EVENT_SIZE_MAX;
        if (is_event && (is_full || !tell(core, watch, row))) {
            break;
        }
        (void)dbr_moment_read(&leg->after, row[2].as.bytes);
    }
    count_bytes(core, watch);
}

/* Whether trying again would be useless. */
static bool is_final(int err)
{
    return err == DEBROS_EACCES || err == DEBROS_EINVAL || err == DEBROS_ESQL ||
           err == DEBROS_EPROTO;
}

static void cancel_legs(struct dbr_core *core, const struct dbr_watch *watch,
                        dbr_time now)
{
    for (const struct leg *leg = &watch->legs; leg != NULL; leg = leg->next) {
        if (leg->token != 0) {
            dbr_router_cancel(core->router, leg->token, now);
        }
    }
}

static void end(struct dbr_core *core, struct dbr_watch *watch, int err, int reason,
                const char *detail)
{
    if (dbr_core_end_feed(core, watch->feed, err, reason, detail)) {
        if (watch->n_legs > 1) {
            cancel_legs(core, watch, core->now);
        }
        destroy(core, watch); /* otherwise the next answer ends it */
    }
}

void dbr_watches_end(struct dbr_core *core, int status, int reason, const char *detail)
{
    struct dbr_watch *watch;
    struct dbr_watch *tmp;
    HASH_ITER(hh, core->watches, watch, tmp)
    {
        end(core, watch, status, reason, detail);
    }
}

static struct leg *leg_of(struct dbr_watch *watch, uint64_t token)
{
    struct leg *leg = watch != NULL ? &watch->legs : NULL;
    while (leg != NULL && leg->token != token) {
        leg = leg->next;
    }
    return leg;
}

static void ask_later(struct dbr_core *core, struct leg *leg, dbr_time now)
{
    uint32_t pause = RETRY_MS << (leg->failures < 6 ? leg->failures : 6);
    leg->failures++;
    plan_ask(core, leg, dbr_time_add(now, pause < RETRY_MAX_MS ? pause : RETRY_MAX_MS));
}

/* A replica that is behind repeats its answer, so only the first check comes at once. */
static void doubt(struct dbr_core *core, struct leg *leg, dbr_time now)
{
    leg->check = CHECK_NEEDED;
    if (leg->failures == 0) {
        leg->failures++;
        plan_ask(core, leg, now);
    } else {
        ask_later(core, leg, now);
    }
}

static bool has_other_partitions(const struct dbr_sql_reply *reply)
{
    return reply->status == DEBROS_ESTATE && reply->partitions != 0;
}

/* The reply to the linearizable read. */
static void take_check(struct dbr_core *core, struct dbr_watch *watch, struct leg *leg,
                       const struct dbr_sql_reply *reply, dbr_time now)
{
    if (has_other_partitions(reply)) {
        end(core, watch, DEBROS_ENOTFOUND, DEBROS_REASON_NO_SUCH_NAMESPACE,
            "the namespace was erased, and a new one has its name");
    } else if (reply->status == DEBROS_ENOTFOUND || reply->status == DEBROS_EACCES) {
        end(core, watch, reply->status, reply->reason, reply->detail);
    } else if (reply->status != 0 && leg->check == CHECK_NEEDED) {
        ask_later(core, leg, now);
    } else {
        leg->check = CHECK_NONE;
        if (reply->status == 0) {
            check_log(leg, reply);
            check_position(leg, reply->index);
        }
        ask_again(core, watch, now);
    }
}

static void take_changes(struct dbr_core *core, struct dbr_watch *watch, struct leg *leg,
                         const struct dbr_sql_reply *reply, dbr_time now)
{
    watch->has_waited = true;
    bool is_served = watch->starts == NULL ||
                     take_served(watch, leg, reply->results[1].cells->as.bytes.data);
    if (take_log(leg, &reply->results[0])) {
        leg->failures = 0;
        if (is_served) {
            take(core, watch, leg, &reply->results[0], now);
        }
        bool is_ahead = reply->index != 0 && reply->index < leg->after.index;
        leg->check = is_ahead ? CHECK_WANTED : CHECK_NONE;
    } else {
        doubt(core, leg, now);
    }
    ask_again(core, watch, now);
}

void dbr_watch_answered(struct dbr_core *core, const struct dbr_operation *op,
                        const struct dbr_sql_reply *reply, dbr_time now)
{
    struct dbr_watch *watch = find(core, op->id);
    struct leg *leg = leg_of(watch, op->token);
    if (leg == NULL) {
        return;
    }
    int err = reply == NULL ? DEBROS_ENOMEM : reply->status;
    leg->token = 0;
    reserve(core, watch, leg, 0);
    if (reply == NULL) {
        ask_later(core, leg, now);
    } else if (leg->check != CHECK_NONE) {
        take_check(core, watch, leg, reply, now);
    } else if (err == DEBROS_ENOTFOUND || has_other_partitions(reply)) {
        doubt(core, leg, now);
    } else if (is_final(err) || (err == DEBROS_ELIMIT && !watch->has_waited)) {
        end(core, watch, err, reply->reason, reply->detail);
    } else if (err != 0) {
        ask_later(core, leg, now);
    } else if (!is_sound(watch, reply)) {
        end(core, watch, DEBROS_EPROTO, 0, "the member's answer is malformed");
    } else {
        take_changes(core, watch, leg, reply, now);
    }
}

/* ---- Life ------------------------------------------------------------------------ */

/* `starts`: see dbr_merge_begin(). False: out of memory. */
static bool cover_partitions(struct dbr_watch *watch, const debros_result *starts)
{
    watch->starts = dbr_calloc(watch->partitions, sizeof(*watch->starts));
    if (watch->starts == NULL) {
        return false;
    }
    for (uint32_t i = 0; i < watch->partitions; i++) {
        const debros_value *row = &starts->cells[i * starts->n_columns];
        watch->starts[i] =
            (struct start){(uint64_t)row[0].as.integer, (uint64_t)row[1].as.integer};
        dbr_partition_set_put(watch->legs.set, i, true);
    }
    aim(watch, &watch->legs);
    return true;
}

/* `ns` is NULL for a watch over all partitions. */
static struct dbr_watch *create(struct dbr_core *core, const struct dbr_operation *op,
                                const char *ns, const struct dbr_sql_reply *reply)
{
    const struct dbr_request *request = op->request;
    debros_bytes key = request->watch->key;
    struct dbr_watch *watch = dbr_calloc(1, sizeof(*watch));
    if (watch == NULL) {
        return NULL;
    }
    watch->feed = request->feed;
    watch->is_exact = request->watch->exact;
    snprintf(watch->ns, sizeof(watch->ns), "%s", ns != NULL ? ns : request->ns);
    watch->partitions = op->partitions;
    watch->caller = op->caller;
    watch->n_legs = 1;
    watch->legs.log = reply->log;
    watch->legs.is_behind = is_pooled(watch) && request->watch->after.len > 0;
    if (request->watch->after.len == 0 ||
        !dbr_moment_read(&watch->legs.after, request->watch->after)) {
        watch->legs.after = dbr_moment_after(reply->index);
    }
    check_position(&watch->legs, reply->index);
    dbr_buf_add(&watch->key, key.data, key.len);
    HASH_ADD(hh, core->watches, feed, sizeof(watch->feed), watch);
    if (!dbr_hash_added(watch)) {
        dbr_buf_finish(&watch->key);
        dbr_free(watch);
        return NULL;
    }
    if (watch->key.failed || (ns == NULL && !cover_partitions(watch, reply->results))) {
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

void dbr_watch_begin(struct dbr_core *core, struct dbr_operation *op, const char *ns,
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
    if (ns == NULL && request->watch->after.len > 0) {
        op->request->reason = DEBROS_REASON_SEVERAL_PARTITIONS;
        dbr_operation_done(
            core, op, DEBROS_EINVAL,
            "the namespace has partitions, so a watch can continue after a "
            "version only for one key, or for a prefix with two '/': watch "
            "from now on, and then list the keys",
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
    struct dbr_watch *watch = create(core, op, ns, reply);
    if (watch == NULL) {
        dbr_operation_done(core, op, DEBROS_ENOMEM, NULL, now);
        return;
    }
    plan_ask(core, &watch->legs, now);
    dbr_operation_done(core, op, 0, NULL, now);
}

void dbr_watch_close(struct dbr_core *core, debros_feed feed, dbr_time now)
{
    struct dbr_watch *watch = find(core, feed);
    if (watch != NULL) {
        cancel_legs(core, watch, now);
        destroy(core, watch);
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
