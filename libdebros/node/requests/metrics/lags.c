#include "requests/metrics/lags.h"

#include <string.h>

#include "base/hash.h"
#include "base/list.h"
#include "directory/questions.h"
#include "frame/frame.h"
#include "health/health.h"
#include "requests/metrics/namespaces.h"
#include "sql/router.h"

#define READ_TIMEOUT_MS 2000U
#define ROWS_FOR_A_MS   16U /* of rest, before a namespace is read again */

struct consumer {
    char stream[DBR_STREAM_NAME_MAX + 1];
    char name[DBR_STREAM_NAME_MAX + 1];
    uint64_t lag;
    uint64_t pending;
};

/* What the last read of a namespace has found. */
struct finding {
    UT_hash_handle hh;
    struct dbr_list link;      /* in `queue`, if it is due */
    struct dbr_ns_usage usage; /* before that read */
    uint64_t created;          /* another namespace can get the name */
    uint64_t seen_in;          /* this round */
    dbr_time rests_until;
    bool is_queued;
    bool is_known;
    bool has_streams;
    struct consumer *consumers;
    size_t n_consumers;
};

struct dbr_lags {
    struct finding *findings; /* by name */
    struct dbr_list queue;
    struct finding *reading; /* NULL also if it has gone meanwhile */
    bool is_reading;
    uint64_t round;
    uint64_t timer; /* the operation that ends the wait of the requests; 0: none waits */
    bool has_waited;
};

/* ---- Rankings ---- */

/* Of equal ones the first stays, so the choice is the same for the next request. */
static void rank(struct dbr_lag *items, size_t *n, size_t max, struct dbr_lag item)
{
    size_t at = *n;
    while (at > 0 &&
           items[at - 1].lag + items[at - 1].pending < item.lag + item.pending) {
        at--;
    }
    if (at < max) {
        *n += *n < max;
        memmove(items + at + 1, items + at, (*n - at - 1) * sizeof(item));
        items[at] = item;
    }
}

/* 0: there is no such namespace. */
static uint64_t creation_of(const struct dbr_core *core, const char *name)
{
    const struct dbr_access_namespace *ns =
        dbr_access_namespace(core->access, dbr_bytes_str(name));
    return ns != NULL && !ns->is_partition ? ns->created : 0;
}

void dbr_lags_choose(struct dbr_lag_ranking *out, const struct dbr_core *core,
                     const struct dbr_caller *caller)
{
    const struct finding *f = core->lags != NULL ? core->lags->findings : NULL;
    for (; f != NULL; f = f->hh.next) {
        const char *ns = f->usage.ns;
        bool is_shown = f->n_consumers > 0 && f->created == creation_of(core, ns) &&
                        dbr_metrics_may_read(core->access, caller, ns);
        for (size_t i = 0; is_shown && i < f->n_consumers; i++) {
            const struct consumer *c = &f->consumers[i];
            rank(out->items, &out->n, DBR_METRICS_CONSUMERS,
                 (struct dbr_lag){ns, dbr_bytes_str(c->stream), dbr_bytes_str(c->name),
                                  c->lag, c->pending});
        }
    }
}

/* ---- Reads ---- */

/* An admin's SQL can store any value in the tables of streams. */
static bool is_consumer(const debros_value *row)
{
    int err = 0;
    return row[DBR_LISTED_LAG].type == DEBROS_INTEGER &&
           row[DBR_LISTED_PENDING].type == DEBROS_INTEGER &&
           row[DBR_LISTED_LAG].as.integer >= 0 &&
           row[DBR_LISTED_PENDING].as.integer >= 0 &&
           dbr_stream_check(DBR_PARAM_STREAM, &row[DBR_LISTED_STREAM_NAME], &err) ==
               NULL &&
           dbr_stream_check(DBR_PARAM_CONSUMER, &row[DBR_LISTED_NAME], &err) == NULL;
}

/* False: out of memory. */
static bool keep_consumers(struct finding *f, const debros_result *rows)
{
    struct dbr_lag top[DBR_METRICS_CONSUMERS_OF_NS];
    size_t n = 0;
    for (size_t i = 0; i < rows->n_rows; i++) {
        const debros_value *row = rows->cells + i * rows->n_columns;
        if (is_consumer(row)) {
            rank(top, &n, DBR_METRICS_CONSUMERS_OF_NS,
                 (struct dbr_lag){.stream = row[DBR_LISTED_STREAM_NAME].as.bytes,
                                  .consumer = row[DBR_LISTED_NAME].as.bytes,
                                  .lag = (uint64_t)row[DBR_LISTED_LAG].as.integer,
                                  .pending =
                                      (uint64_t)row[DBR_LISTED_PENDING].as.integer});
        }
    }
    f->consumers = n > 0 ? dbr_calloc(n, sizeof(*f->consumers)) : NULL;
    for (size_t i = 0; f->consumers != NULL && i < n; i++) {
        struct consumer *c = &f->consumers[f->n_consumers++];
        memcpy(c->stream, top[i].stream.data, top[i].stream.len);
        memcpy(c->name, top[i].consumer.data, top[i].consumer.len);
        c->lag = top[i].lag;
        c->pending = top[i].pending;
    }
    return f->n_consumers == n;
}

/* Without `rows`, the namespace has no samples, and the next request reads it again. */
static void note(struct finding *f, const debros_result *rows, dbr_time now)
{
    dbr_free(f->consumers);
    f->consumers = NULL;
    f->n_consumers = 0;
    f->has_streams = rows != NULL && rows->n_columns >= DBR_LISTED_COLUMNS;
    f->is_known = rows != NULL && (!f->has_streams || keep_consumers(f, rows));
    f->rests_until = dbr_time_add(now, rows != NULL ? rows->n_rows / ROWS_FOR_A_MS : 0);
}

static void end_wait(struct dbr_core *core, struct dbr_operation *timer, dbr_time now)
{
    (void)now;
    if (timer != NULL) {
        dbr_operation_destroy(core, timer);
        core->lags->timer = 0;
        core->lags->has_waited = true;
        dbr_health_ask_host(core);
    }
}

static void answered(struct dbr_core *core, const struct dbr_operation *op,
                     struct dbr_sql_reply *reply, dbr_time now);

static bool ask(struct dbr_core *core, const char *ns, dbr_time now)
{
    static const debros_value all = {.type = DEBROS_NULL};
    const struct dbr_sql_read read = {
        .ns = ns,
        .statement = {.sql = dbr_commands[DBR_CMD_STREAM_LIST].name,
                      .params = &all,
                      .n_params = 1},
        .level = DEBROS_NONE};
    return dbr_question_ask(core, read, 0, dbr_time_add(now, READ_TIMEOUT_MS), answered,
                            now) != NULL;
}

static void read_next(struct dbr_core *core, dbr_time now)
{
    struct dbr_lags *lags = core->lags;
    while (!lags->is_reading && !core->is_stopping && !dbr_list_is_empty(&lags->queue)) {
        struct finding *f = DBR_LIST_ENTRY(lags->queue.next, struct finding, link);
        dbr_list_remove(&f->link);
        f->is_queued = false;
        lags->is_reading = ask(core, f->usage.ns, now);
        if (lags->is_reading) {
            lags->reading = f;
        } else {
            note(f, NULL, now);
        }
    }
}

static void answered(struct dbr_core *core, const struct dbr_operation *op,
                     struct dbr_sql_reply *reply, dbr_time now)
{
    struct dbr_lags *lags = core->lags;
    (void)op;
    if (lags->reading != NULL) {
        note(lags->reading, dbr_question_rows(reply), now);
    }
    dbr_sql_reply_destroy(reply);
    lags->reading = NULL;
    lags->is_reading = false;
    read_next(core, now);
    if (!lags->is_reading) {
        end_wait(core, dbr_operation_find(core, lags->timer), now);
    }
}

/* ---- Which namespaces are due ---- */

static void forget(struct dbr_lags *lags, struct finding *f)
{
    if (f->is_queued) {
        dbr_list_remove(&f->link);
    }
    if (lags->reading == f) {
        lags->reading = NULL;
    }
    HASH_DELETE(hh, lags->findings, f);
    dbr_free(f->consumers);
    dbr_free(f);
}

/* Forgets the namespaces that this round has not seen. */
static void end_round(struct dbr_lags *lags)
{
    struct finding *f = NULL;
    struct finding *next = NULL;
    HASH_ITER(hh, lags->findings, f, next)
    {
        if (f->seen_in != lags->round) {
            forget(lags, f);
        }
    }
    lags->round++;
}

/* NULL: out of memory. */
static struct finding *finding_of(struct dbr_lags *lags, const struct dbr_ns_usage *usage,
                                  uint64_t created)
{
    struct finding *f = NULL;
    HASH_FIND_STR(lags->findings, usage->ns, f);
    if (f != NULL && f->created == created) {
        return f;
    }
    if (f != NULL) {
        forget(lags, f);
    }
    f = dbr_calloc(1, sizeof(*f));
    if (f == NULL) {
        return NULL;
    }
    f->usage = *usage;
    f->created = created;
    HASH_ADD_STR(lags->findings, usage.ns, f);
    if (!dbr_hash_added(f)) {
        dbr_free(f);
        return NULL;
    }
    return f;
}

static void look_at(struct dbr_core *core, const struct dbr_ns_usage *usage, dbr_time now)
{
    uint64_t created = usage->may_have_streams ? creation_of(core, usage->ns) : 0;
    struct finding *f = created != 0 ? finding_of(core->lags, usage, created) : NULL;
    if (f == NULL) {
        return;
    }
    f->seen_in = core->lags->round;
    bool has_changed = f->usage.applied != usage->applied &&
                       (f->has_streams || f->usage.schema != usage->schema);
    if ((has_changed || !f->is_known) && !f->is_queued && now >= f->rests_until) {
        f->usage = *usage;
        f->is_queued = true;
        dbr_list_push_back(&core->lags->queue, &f->link);
    }
}

bool dbr_lags_refresh(struct dbr_core *core, const struct dbr_ns_usage *usage,
                      size_t n_usage, dbr_time now)
{
    if (core->lags == NULL) {
        core->lags = dbr_calloc(1, sizeof(*core->lags));
        if (core->lags == NULL) {
            return false;
        }
        dbr_list_init(&core->lags->queue);
    }
    struct dbr_lags *lags = core->lags;
    if (lags->has_waited || dbr_operation_find(core, lags->timer) != NULL) {
        return !lags->has_waited;
    }
    for (size_t i = 0; i < n_usage; i++) {
        look_at(core, &usage[i], now);
    }
    end_round(lags);
    read_next(core, now);
    dbr_time end = dbr_time_add(now, DBR_METRICS_LAG_WAIT_MS);
    struct dbr_operation *timer =
        lags->is_reading ? dbr_operation_create(core, DBR_OPERATION_DIRECTORY, end)
                         : NULL;
    if (timer != NULL) {
        timer->expire = end_wait;
        lags->timer = timer->token;
    }
    return timer != NULL;
}

void dbr_lags_answered(struct dbr_core *core)
{
    if (core->lags != NULL) {
        core->lags->has_waited = false;
    }
}

void dbr_lags_finish(struct dbr_core *core)
{
    if (core->lags != NULL) {
        end_round(core->lags);
        dbr_free(core->lags);
        core->lags = NULL;
    }
}
