#include "base/check.h"
#include "sql/read/watch.h"

#include <stdlib.h>

#include "access/partitions.h"
#include "base/alloc.h"
#include "base/failpoint.h"
#include "base/large_hash.h"
#include "sql/damaged.h"
#include "sql/internal.h"
#include "sql/read/state.h"
#include "sql/replica.h"
#include "sql/route/moving.h"

void dbr_watch_log_init(struct dbr_watch_log *log)
{
    *log = (struct dbr_watch_log){
        .waiting = {.kind = DBR_POOL_WATCHES, .size = DBR_WATCHING_MAX}};
    dbr_list_init(&log->order);
}

static void forget(struct dbr_watch_log *log, struct dbr_change *change)
{
    HASH_DELETE(hh, log->table, change);
    dbr_list_remove(&change->link);
    log->size -= change->size;
    dbr_free(change);
}

static struct dbr_change *first_of(const struct dbr_watch_log *log)
{
    return DBR_LIST_ENTRY(log->order.next, struct dbr_change, link);
}

void dbr_watch_log_finish(struct dbr_watch_log *log)
{
    while (!dbr_list_is_empty(&log->order)) {
        forget(log, first_of(log));
    }
    dbr_pool_finish(&log->waiting);
}

static struct dbr_moment later(struct dbr_moment a, struct dbr_moment b)
{
    return dbr_moment_compare(a, b) < 0 ? b : a;
}

/* ---- The log ----------------------------------------------------------------------- */

/* Nothing up to `moment` can be told any more. */
static void begin_at(struct dbr_watch_log *log, struct dbr_moment moment)
{
    while (!dbr_list_is_empty(&log->order) &&
           dbr_moment_compare(first_of(log)->at, moment) <= 0) {
        forget(log, first_of(log));
    }
    log->from = later(log->from, moment);
}

/* After a start the databases may hold entries that have yet to be gone through. */
static bool is_ready(const struct dbr_watch_log *log)
{
    return dbr_moment_compare(log->from, log->upto) <= 0;
}

/* The log may have a part of the limits: one of `n_parts`. */
static void add(struct dbr_watch_log *log, struct dbr_change *change, size_t n_parts)
{
    struct dbr_change *old;
    struct dbr_moment at = change->at;
    debros_bytes path = change->path;
    unsigned hash;
    HASH_VALUE(path.data, path.len, hash);
    HASH_FIND_BYHASHVALUE(hh, log->table, path.data, path.len, hash, old);
    if (old != NULL) {
        forget(log, old);
    }
    HASH_ADD_KEYPTR_BYHASHVALUE(hh, log->table, path.data, path.len, hash, change);
    if (!dbr_hash_added(change)) {
        dbr_free(change);
        begin_at(log, at);
        return;
    }
    dbr_large_hash_limit(&change->hh);
    dbr_list_push_back(&log->order, &change->link);
    log->size += change->size;
    while (log->size * n_parts > DBR_WATCH_SIZE_MAX ||
           HASH_COUNT(log->table) * n_parts > DBR_WATCH_KEYS_MAX) {
        begin_at(log, first_of(log)->at);
    }
}

static int by_moment(const void *a, const void *b)
{
    const struct dbr_change *const *x = a;
    const struct dbr_change *const *y = b;
    return dbr_moment_compare((*x)->at, (*y)->at);
}

/* Each namespace commits on its own, so that the changes of several are mixed. False: out
 * of memory. */
static bool sort(struct dbr_changes *changes)
{
    size_t n = 0;
    bool is_sorted = true;
    for (struct dbr_change *c = changes->first; c != NULL; c = c->next, n++) {
        is_sorted = is_sorted && (c->next == NULL || by_moment(&c, &c->next) <= 0);
    }
    if (is_sorted) {
        return true;
    }
    struct dbr_change **all = dbr_calloc(n, sizeof(*all));
    if (all == NULL) {
        return false;
    }
    n = 0;
    for (struct dbr_change *c = changes->first; c != NULL; c = c->next) {
        all[n++] = c;
    }
    qsort(all, n, sizeof(struct dbr_change *), by_moment);
    *changes = (struct dbr_changes){0};
    for (size_t i = 0; i < n; i++) {
        dbr_changes_add(changes, all[i]);
    }
    dbr_free(all);
    return true;
}

/* ---- Who waits --------------------------------------------------------------------- */

struct wish {
    const char *ns;
    debros_bytes key;
    bool is_exact;
    bool wants_wakes;
    struct dbr_moment after;
    uint64_t created; /* the log index of the namespace; 0: it does not exist here */
    uint64_t last;    /* it moves, and later indexes are not its own; or 0 */
    uint32_t group;
    size_t max;
    int64_t wait_ms;
    const uint8_t *set; /* of partitions; NULL: only `ns` */
};

/* False: it is malformed. */
static bool read_wish(struct wish *out, const struct dbr_sql *sql,
                      const struct dbr_pending *p)
{
    const debros_value *params = p->transaction.statements->params;
    bool has_set = p->transaction.statements->n_params > DBR_WATCH_PARAMS;
    out->set = has_set ? params[DBR_WATCH_PARAMS].as.bytes.data : NULL;
    if ((has_set && params[DBR_WATCH_PARAMS].as.bytes.len != DBR_PARTITION_SET_SIZE) ||
        !dbr_moment_read(&out->after, params[2].as.bytes) || params[3].as.integer < 1 ||
        params[4].as.integer < 0) {
        return false;
    }
    const struct dbr_access_namespace *ns =
        dbr_access_namespace(sql->config.access, dbr_bytes_str(p->transaction.ns));
    out->created = ns != NULL ? ns->created : 0;
    out->last = dbr_moving_since(sql, p->transaction.ns);
    out->group = sql->config.group;
    out->ns = p->transaction.ns;
    out->key = params[0].as.bytes;
    out->is_exact = ((uint64_t)params[1].as.integer & DBR_WATCH_EXACT) != 0;
    out->wants_wakes = ((uint64_t)params[1].as.integer & DBR_WATCH_WAKES) != 0;
    out->max = params[3].as.integer < DBR_WATCH_ANSWER_MAX
                   ? (size_t)params[3].as.integer
                   : DBR_WATCH_ANSWER_MAX;
    out->wait_ms = params[4].as.integer;
    return true;
}

static bool is_wanted(const struct wish *wish, const char *ns)
{
    uint32_t number = 0;
    if (wish->set == NULL) {
        return strcmp(ns, wish->ns) == 0;
    }
    debros_bytes name = dbr_bytes_str(ns);
    return dbr_partition_number(&number, name) &&
           dbr_partition_set_has(wish->set, number) &&
           dbr_bytes_equal(dbr_partition_parent(name),
                           dbr_partition_parent(dbr_bytes_str(wish->ns)));
}

/* NULL: its changes are not in this log. */
static const struct dbr_access_namespace *find_partition(const struct dbr_sql *sql,
                                                         const char *name)
{
    const struct dbr_access_namespace *ns =
        dbr_access_namespace(sql->config.access, dbr_bytes_str(name));
    return ns != NULL && ns->is_partition && ns->created != 0 && ns->group == 0 ? ns
                                                                                : NULL;
}

/* Those of the set that can go on from the same moment as `ns`: they are here, and stay
 * or move with it. False: this replica is behind the watch, and serves none yet. */
static bool find_served(uint8_t out[DBR_PARTITION_SET_SIZE], const struct dbr_sql *sql,
                        const struct wish *wish)
{
    char name[DBR_PARTITION_NAME_SIZE];
    debros_bytes parent = dbr_partition_parent(dbr_bytes_str(wish->ns));
    const struct dbr_access_namespace *asked = find_partition(sql, wish->ns);
    memset(out, 0, DBR_PARTITION_SET_SIZE);
    if (asked == NULL || parent.len > DBR_PARENT_NAME_MAX) {
        return false;
    }
    for (uint32_t i = 0; i < DBR_PARTITIONS_MAX; i++) {
        const struct dbr_access_namespace *ns =
            dbr_partition_set_has(wish->set, i)
                ? find_partition(sql, dbr_partition_name(name, parent, i))
                : NULL;
        dbr_partition_set_put(out, i, ns != NULL && ns->moving == asked->moving);
    }
    return true;
}

static bool fits(const struct wish *wish, const struct dbr_change *change)
{
    debros_bytes key = change->key;
    if (key.len < wish->key.len || (wish->is_exact && key.len > wish->key.len) ||
        dbr_change_is_wake(change) != wish->wants_wakes) {
        return false;
    }
    return (wish->key.len == 0 || memcmp(key.data, wish->key.data, wish->key.len) == 0) &&
           is_wanted(wish, change->ns) && change->at.index >= wish->created;
}

/* The first one behind `moment`; those are few, mostly. None if some between are missing:
 * a log that is not ready has changes, but a watch must not go on from these. */
static struct dbr_list *find(const struct dbr_watch_log *log, struct dbr_moment moment)
{
    bool has_all = dbr_moment_compare(moment, log->from) >= 0;
    struct dbr_list *item = log->order.prev;
    while (has_all && item != &log->order &&
           dbr_moment_compare(DBR_LIST_ENTRY(item, struct dbr_change, link)->at, moment) >
               0) {
        item = item->prev;
    }
    return item->next;
}

static debros_value blob_of(struct dbr_arena *arena, debros_bytes bytes, bool *ok)
{
    const void *copy = dbr_arena_memdup(arena, bytes.len > 0 ? bytes.data : (void *)"",
                                        bytes.len > 0 ? bytes.len : 1);
    *ok = *ok && copy != NULL;
    return (debros_value){.type = DEBROS_BLOB, .as.bytes = dbr_bytes(copy, bytes.len)};
}

static debros_value version_of(struct dbr_arena *arena, struct dbr_moment at, bool *ok)
{
    uint8_t text[DBR_MOMENT_SIZE];
    return blob_of(arena, dbr_moment_write(at, text), ok);
}

static bool fill_row(struct dbr_arena *arena, debros_value *row,
                     const struct dbr_change *change)
{
    bool ok = true;
    row[0] = blob_of(arena, change->key, &ok);
    row[2] = version_of(arena, change->at, &ok);
    if (!change->is_deletion) {
        row[1] = blob_of(arena, change->value, &ok);
    }
    return ok;
}

static bool is_replaced(const struct wish *wish)
{
    return wish->after.index != 0 && wish->after.index < wish->created;
}

/* What wish->after names is forgotten, or belongs to a namespace that was dropped. */
static bool is_late(const struct dbr_watch_log *log, const struct wish *wish)
{
    if (wish->last != 0 &&
        dbr_moment_compare(wish->after, dbr_moment_after(wish->last)) >= 0) {
        return false;
    }
    return is_ready(log) &&
           (dbr_moment_compare(wish->after, log->from) < 0 || is_replaced(wish));
}

static struct dbr_list *next_fit(const struct dbr_watch_log *log, const struct wish *wish,
                                 struct dbr_list *item)
{
    while (item != &log->order &&
           !fits(wish, DBR_LIST_ENTRY(item, struct dbr_change, link))) {
        item = item->next;
    }
    return item;
}

/* How many changes the answer has, the moment that it reaches, and its bytes. */
static size_t measure(const struct dbr_watch_log *log, const struct wish *wish,
                      struct dbr_moment *upto, size_t *bytes)
{
    size_t n = 0;
    size_t size = 0;
    struct dbr_list *item = next_fit(log, wish, find(log, wish->after));
    *upto = wish->after;
    while (item != &log->order && n < wish->max && size < DBR_WATCH_ANSWER_SIZE) {
        const struct dbr_change *change = DBR_LIST_ENTRY(item, struct dbr_change, link);
        n++;
        size += change->size;
        *upto = change->at;
        item = next_fit(log, wish, item->next);
    }
    if (item == &log->order && is_ready(log)) {
        *upto = later(*upto, log->upto);
    }
    *bytes = size;
    return n;
}

/* Rows of what is behind wish->after, and the last one. False: out of memory. */
static bool fill(const struct dbr_watch_log *log, const struct wish *wish,
                 struct dbr_sql_reply *reply)
{
    static const char *const names[DBR_WATCH_COLUMNS] = {"key", "value", "version"};
    static const char *const types[DBR_WATCH_COLUMNS] = {"BLOB", "BLOB", "BLOB"};
    bool late = is_late(log, wish);
    struct dbr_moment upto = log->upto;
    size_t size;
    size_t n = late ? 0 : measure(log, wish, &upto, &size);
    if (wish->last != 0 && upto.index > wish->last) {
        upto = dbr_moment_after(wish->last);
    }
    debros_result *result = dbr_arena_calloc(&reply->arena, 2, sizeof(*result));
    debros_value *cells =
        dbr_arena_calloc(&reply->arena, (n + 1) * DBR_WATCH_COLUMNS, sizeof(*cells));
    bool ok = result != NULL && cells != NULL;
    struct dbr_list *item = n > 0 ? find(log, wish->after) : NULL;
    for (size_t i = 0; ok && i < n; i++) {
        item = next_fit(log, wish, item);
        ok = fill_row(&reply->arena, &cells[i * DBR_WATCH_COLUMNS],
                      DBR_LIST_ENTRY(item, struct dbr_change, link));
        item = item->next;
    }
    if (!ok) {
        return false;
    }
    if (is_ready(log) && wish->created != 0) {
        cells[n * DBR_WATCH_COLUMNS] = dbr_sql_integer(wish->group);
    }
    cells[n * DBR_WATCH_COLUMNS + 1] =
        (debros_value){.type = DEBROS_INTEGER, .as.integer = late};
    cells[n * DBR_WATCH_COLUMNS + 2] = version_of(&reply->arena, upto, &ok);
    *result = (debros_result){.columns = names,
                              .types = types,
                              .cells = cells,
                              .n_columns = DBR_WATCH_COLUMNS,
                              .n_rows = n + 1};
    reply->results = result;
    reply->n_results = 1;
    reply->index = log->upto.index;
    return ok;
}

static bool add_served(const struct dbr_sql *sql, const struct wish *wish,
                       struct dbr_sql_reply *reply)
{
    static const char *const names[] = {"partitions"};
    static const char *const types[] = {"BLOB"};
    uint8_t served[DBR_PARTITION_SET_SIZE];
    bool ok = true;
    (void)find_served(served, sql, wish);
    debros_value cell = blob_of(&reply->arena, dbr_bytes(served, sizeof(served)), &ok);
    reply->results[reply->n_results++] =
        (debros_result){.columns = names,
                        .types = types,
                        .cells = dbr_arena_memdup(&reply->arena, &cell, sizeof(cell)),
                        .n_columns = 1,
                        .n_rows = 1};
    return ok && reply->results[1].cells != NULL;
}

static void answer(struct dbr_sql *sql, struct dbr_pending *p, const struct wish *wish,
                   dbr_time now)
{
    struct dbr_sql_reply *reply = dbr_sql_reply_create();
    if (reply != NULL && (!fill(&sql->reads->changes, wish, reply) ||
                          (wish->set != NULL && !add_served(sql, wish, reply)))) {
        dbr_sql_reply_fail(reply, DEBROS_ENOMEM, "out of memory");
    }
    dbr_sql_finish(sql, p, reply, now);
}

static bool has_news(const struct dbr_watch_log *log, const struct wish *wish)
{
    return is_late(log, wish) ||
           next_fit(log, wish, find(log, wish->after)) != &log->order;
}

static bool lacks_partitions(const struct dbr_sql *sql, const struct wish *wish)
{
    uint8_t served[DBR_PARTITION_SET_SIZE];
    return find_served(served, sql, wish) &&
           memcmp(served, wish->set, sizeof(served)) != 0;
}

bool dbr_sql_watch_is_orphan(struct dbr_sql *sql, struct dbr_pending *p, dbr_time now)
{
    const struct dbr_access *access = sql->config.access;
    struct wish wish;
    uint64_t known =
        access->index > sql->replica->applied ? access->index : sql->replica->applied;
    if (!access->is_current || !read_wish(&wish, sql, p)) {
        return false;
    }
    if (wish.set != NULL && lacks_partitions(sql, &wish)) {
        answer(sql, p, &wish, now); /* it must ask their group */
        return true;
    }
    /* A replica that is behind the watch may not have the namespace yet. */
    if (wish.created != 0 || wish.after.index > known) {
        return false;
    }
    dbr_sql_fail_for(sql, p, now, DEBROS_ENOTFOUND, DEBROS_REASON_NO_SUCH_NAMESPACE,
                     "there is no namespace '%s'", wish.ns);
    return true;
}

/* Whether the log may lack changes of the watch, because a database has differed. A
 * follower need not know which one it was: it can ask the leader. */
static bool meets_gap(const struct dbr_sql *sql, const struct wish *wish)
{
    const struct dbr_watch_log *log = &sql->reads->changes;
    const struct dbr_damaged *damaged = &sql->replica->damaged;
    bool follows = sql->route == DBR_SQL_ROUTE_PEER;
    if (log->differs[0] == '\0') {
        return follows && wish->after.index < log->gap_end;
    }
    return follows || is_wanted(wish, log->differs) || damaged->lacks_system ||
           (damaged->known.n_differing != 1 && damaged->hopeless[0] == '\0');
}

void dbr_sql_watch(struct dbr_sql *sql, struct dbr_pending *p, dbr_time now)
{
    struct wish wish;
    dbr_assert(sql->has_replica && p->is_query);
    if (!dbr_sql_authorize(sql, p, now) || dbr_sql_watch_is_orphan(sql, p, now)) {
        return;
    }
    if (!read_wish(&wish, sql, p)) {
        dbr_sql_fail(sql, p, now, DEBROS_EINVAL, "this is no way to watch keys");
    } else if (meets_gap(sql, &wish)) {
        p->n_repairs = sql->replica->damaged.known.n_repaired; /* it had no job */
        dbr_damaged_meet(sql, p, now);
    } else if (has_news(&sql->reads->changes, &wish)) {
        answer(sql, p, &wish, now);
    } else if (dbr_sql_take_watch(sql, p, now)) {
        dbr_time until = dbr_time_add(now, (uint64_t)wish.wait_ms);
        p->deadline = dbr_time_min(p->deadline, until);
        sql->next_deadline = dbr_time_min(sql->next_deadline, p->deadline);
        dbr_sql_set_busy(sql, p, DBR_PENDING_WATCHING);
    }
}

void dbr_sql_watch_ends(struct dbr_sql *sql, struct dbr_pending *p, dbr_time now)
{
    struct wish wish;
    if (read_wish(&wish, sql, p)) {
        answer(sql, p, &wish, now);
    }
}

/* ---- What is applied --------------------------------------------------------------- */

/* Each answer is a copy. `told` counts the bytes of the large ones in this round. */
static void put_off_if_large(const struct dbr_watch_log *log, struct wish *wish,
                             size_t *told)
{
    struct dbr_moment upto;
    size_t size;
    (void)measure(log, wish, &upto, &size);
    *told += size > DBR_WATCH_SMALL_SIZE ? size : 0;
    if (size > DBR_WATCH_SMALL_SIZE && *told > DBR_WATCH_ROUND_SIZE) {
        wish->max = 0;
    }
}

/* Who waits has seen all that was there before: `old`. */
static void tell(struct dbr_sql *sql, struct dbr_moment old, dbr_time now)
{
    struct dbr_list *item;
    struct dbr_list *tmp;
    struct wish wish;
    size_t told = 0;
    if (sql->reads->changes.waiting.used == 0) {
        return;
    }
    DBR_LIST_FOREACH(item, tmp, &sql->busy)
    {
        struct dbr_pending *p = DBR_LIST_ENTRY(item, struct dbr_pending, link);
        if (p->state != DBR_PENDING_WATCHING || !read_wish(&wish, sql, p)) {
            continue;
        }
        wish.after = is_replaced(&wish) ? wish.after : later(wish.after, old);
        if (has_news(&sql->reads->changes, &wish)) {
            put_off_if_large(&sql->reads->changes, &wish, &told);
            answer(sql, p, &wish, now);
        }
    }
}

void dbr_sql_begin(struct dbr_sql *sql, uint64_t applied)
{
    begin_at(&sql->reads->changes, dbr_moment_after(applied));
    sql->reads->changes.upto = dbr_moment_after(applied);
    dbr_horizon_begin(sql);
}

/* Before the log goes on: the watches that wait look again whether they can stay. */
static void note_gap(struct dbr_sql *sql, struct dbr_apply_job *job, dbr_time now)
{
    struct dbr_store_report *report = &job->report;
    struct dbr_watch_log *log = &sql->reads->changes;
    const char *differs = report->differs[0] != '\0' ? report->resync : "";
    struct dbr_list *item;
    struct dbr_list *tmp;
    if (strcmp(differs, log->differs) == 0 && job->type != DBR_APPLY_RESUME) {
        return;
    }
    if (log->differs[0] != '\0') {
        log->gap_end = report->applied;
        report->changes_from = report->changes_from > report->applied
                                   ? report->changes_from
                                   : report->applied;
    }
    memcpy(log->differs, differs, strlen(differs) + 1);
    DBR_LIST_FOREACH(item, tmp, &sql->busy)
    {
        struct dbr_pending *p = DBR_LIST_ENTRY(item, struct dbr_pending, link);
        if (p->state == DBR_PENDING_WATCHING) {
            dbr_pool_remove(&log->waiting, p->account.watch, 1);
            p->account.watch = NULL;
            dbr_sql_wait(sql, p, now);
        }
    }
}

void dbr_sql_changed(struct dbr_sql *sql, struct dbr_apply_job *job, dbr_time now)
{
    DBR_FAILPOINT("sql.watch.changed");
    struct dbr_watch_log *log = &sql->reads->changes;
    struct dbr_moment old = is_ready(log) ? log->upto : (struct dbr_moment){0};
    bool is_news = job->changes.first != NULL || job->system_changed || !is_ready(log);
    if (job->report.differs[0] != '\0' || log->differs[0] != '\0') {
        note_gap(sql, job, now);
    }
    if (!sort(&job->changes)) {
        dbr_changes_cut(&job->changes, NULL);
        job->report.changes_from = job->report.applied;
    }
    for (struct dbr_change *change = job->changes.first; change != NULL;) {
        struct dbr_change *next = change->next;
        add(log, change,
            1 + dbr_router_count_replicas(sql->router) / DBR_WATCH_FULL_LOGS);
        change = next;
    }
    job->changes = (struct dbr_changes){0};
    struct dbr_moment from = dbr_moment_after(job->report.changes_from);
    if (dbr_moment_compare(log->from, from) < 0) {
        begin_at(log, from);
        old = (struct dbr_moment){0}; /* what they have seen says nothing now */
        is_news = true;
    }
    log->upto = later(log->upto, dbr_moment_after(job->report.applied));
    if (is_news) {
        tell(sql, old, now);
    }
}
