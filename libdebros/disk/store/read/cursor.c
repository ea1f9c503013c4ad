#include "base/check.h"
#include "store/read/cursor.h"

#include <stdio.h>
#include <string.h>

#include "base/alloc.h"
#include "db/run.h"
#include "store/internal.h"
#include "store/read/read.h"
#include "store/read/tx_snapshot.h"

struct dbr_cursor {
    struct dbr_cursor *next;
    int64_t id;
    char ns[DBR_SQL_MAX_NAME + 1];
    struct dbr_run_cursor run; /* without a connection: it was ended, see `status` */
    uint64_t index;
    uint64_t parts;
    int64_t begun_ms;
    int64_t asked_ms;
    bool is_busy; /* a reader works on it, and sees afterwards what is in `status` */
    int status;
    const char *why;
    struct dbr_arena arena; /* of the statement */
    struct dbr_slot slot;
};

static int64_t now_ms(const struct dbr_store *store)
{
    return store->config.now_ms == NULL ? 0
                                        : store->config.now_ms(store->config.clock_data);
}

void dbr_cursors_init(struct dbr_cursors *cursors)
{
    cursors->list = NULL;
    dbr_mutex_init(&cursors->lock);
}

/* ---- One --------------------------------------------------------------------------- */

static void disconnect(struct dbr_cursor *c)
{
    dbr_run_end(&c->run);
    dbr_db_close(c->run.db);
    c->run.db = NULL;
}

static void destroy(struct dbr_cursor *c)
{
    disconnect(c);
    dbr_arena_finish(&c->arena);
    dbr_free(c);
}

static struct dbr_cursor **find(struct dbr_store *store, int64_t id)
{
    struct dbr_cursor **at = &store->cursors.list;
    while (*at != NULL && (*at)->id != id) {
        at = &(*at)->next;
    }
    return at;
}

static void remove_at(struct dbr_store *store, struct dbr_cursor **at)
{
    struct dbr_cursor *c = *at;
    dbr_slot_give_back(store, &c->slot);
    *at = c->next;
    destroy(c);
}

/* Its state goes now, and whoever asks for it next is told. */
static void end(struct dbr_cursor *c, int status, const char *why)
{
    if (c->status == 0) {
        c->status = status;
        c->why = why;
    }
    if (!c->is_busy) {
        disconnect(c);
    }
}

/* ---- Answers ----------------------------------------------------------------------- */

/* `rows` may be NULL. */
static void answer(struct dbr_sql_reply *reply, int64_t number, struct dbr_rows *rows)
{
    static const char *const columns[] = {"id"};
    static const char *const types[] = {""};
    debros_result *results = dbr_arena_calloc(&reply->arena, 2, sizeof(*results));
    debros_value *cell = dbr_arena_calloc(&reply->arena, 1, sizeof(*cell));
    if (rows != NULL && results != NULL) {
        dbr_rows_end(rows, &results[1]);
    }
    if (results == NULL || cell == NULL || (rows != NULL && rows->failed)) {
        (void)dbr_sql_reply_fail(reply, DEBROS_ENOMEM, "out of memory for the result");
        return;
    }
    *cell = (debros_value){.type = DEBROS_INTEGER, .as.integer = number};
    results[0] = (debros_result){
        .columns = columns, .types = types, .cells = cell, .n_columns = 1, .n_rows = 1};
    reply->results = results;
    reply->n_results = rows != NULL ? 2 : 1;
}

static void fail(struct dbr_sql_reply *reply, const struct dbr_run *run)
{
    (void)dbr_sql_reply_fail(reply, run->err, "%s%s", run->trouble ? "" : "statement 1: ",
                             run->detail);
    reply->reason = run->reason;
    reply->failed = run->trouble ? 0 : 1;
}

/* Reads some rows, without the lock. False: the reply says why there are none. */
static bool read_part(struct dbr_store *store, struct dbr_cursor *c,
                      struct dbr_query_job *job, int64_t size)
{
    struct dbr_sql_reply *reply = job->reply;
    struct dbr_rows rows;
    struct dbr_run run;
    size_t max = size < 1 ? 1 : size > DBR_CURSOR_PART ? DBR_CURSOR_PART : (size_t)size;
    dbr_store_set_deadline(store, job, c->run.db);
    dbr_rows_init(&rows, &reply->arena, DBR_SQL_MAX_REPLY);
    if (dbr_run_part(&run, &c->run, &rows, max) != 0) {
        fail(reply, &run);
    } else if (rows.too_large) {
        (void)dbr_sql_reply_fail(reply, DEBROS_ELIMIT,
                                 "a row of the result is larger than %u bytes: read its "
                                 "values in parts, by substr()",
                                 DBR_SQL_MAX_REPLY);
        reply->reason = DEBROS_REASON_RESULT_TOO_LARGE;
    } else {
        answer(reply, c->run.is_over ? 0 : c->id, &rows);
    }
    dbr_rows_finish(&rows);
    c->run.db->deadline = (struct dbr_db_deadline){0};
    reply->index = c->index;
    c->parts++;
    return reply->status == 0;
}

/* ---- Begin ------------------------------------------------------------------------- */

/* Whoever forgets a result must not keep others from theirs. */
static void expire(struct dbr_store *store)
{
    int64_t now = now_ms(store);
    struct dbr_cursor **at = &store->cursors.list;
    while (*at != NULL) {
        struct dbr_cursor *c = *at;
        if (!c->is_busy && (now - c->asked_ms >= (int64_t)DBR_ROWS_KEEP_MS ||
                            dbr_slot_is_over(store, &c->slot))) {
            remove_at(store, at);
            continue;
        }
        if (now - c->begun_ms >= DBR_CURSOR_AGE_MS) {
            end(c, DEBROS_ELIMIT,
                "the result was read for more than 10 minutes, and a member keeps its "
                "state no longer: read it in parts that are queries of their own, or "
                "from a backup");
        }
        at = &c->next;
    }
}

static struct dbr_cursor *create(struct dbr_store *store, const struct dbr_query_job *job,
                                 debros_statement *statement)
{
    const debros_value *params = job->statement.params;
    struct dbr_rng rng;
    debros_statement from = {.params = params + 2,
                             .n_params = job->statement.n_params - 2};
    struct dbr_cursor *c = dbr_calloc(1, sizeof(*c));
    if (c == NULL) {
        return NULL;
    }
    dbr_arena_init(&c->arena, 0);
    debros_bytes text = params[1].as.bytes;
    from.sql = dbr_arena_strndup(&c->arena, (const char *)text.data, text.len);
    if (from.sql == NULL || !dbr_sql_statement_copy(&c->arena, statement, &from)) {
        destroy(c);
        return NULL;
    }
    dbr_rng_seed(&rng, store->config.seed + atomic_fetch_add(&store->n_queries, 1));
    c->id = (int64_t)(dbr_rng_u64(&rng) >> 1) | 1; /* never 0 */
    snprintf(c->ns, sizeof(c->ns), "%s", job->ns);
    c->begun_ms = c->asked_ms = now_ms(store);
    return c;
}

/* There are more rows than the first part has. False: the reply says why not. */
static bool keep(struct dbr_store *store, struct dbr_cursor *c, struct dbr_query_job *job)
{
    dbr_mutex_lock(&store->cursors.lock);
    expire(store);
    bool has_room = dbr_slot_take_or_fail(store, &c->slot, DBR_POOL_STREAMS, job);
    if (has_room) {
        c->next = store->cursors.list;
        store->cursors.list = c;
    }
    dbr_mutex_unlock(&store->cursors.lock);
    return has_room;
}

static void begin(struct dbr_store *store, struct dbr_query_job *job,
                  struct dbr_db **reader)
{
    const debros_value *params = job->statement.params;
    struct dbr_sql_reply *reply = job->reply;
    debros_statement statement;
    sqlite3_stmt *meta = NULL;
    struct dbr_run run;
    struct dbr_cursor *c = create(store, job, &statement);
    if (c == NULL) {
        (void)dbr_sql_reply_fail(reply, DEBROS_ENOMEM, "out of memory");
        return;
    }
    c->run.db = *reader;
    c->run.vfs = store->vfs;
    bool is_read = false;
    if (dbr_store_begin_read(store, job, *reader, &meta, &c->index)) {
        if (dbr_run_begin(&run, &c->run, &statement) != 0) {
            fail(reply, &run);
        } else {
            is_read = read_part(store, c, job, params[0].as.integer);
        }
    }
    (void)sqlite3_reset(meta); /* the statement itself keeps the state */
    (*reader)->deadline = (struct dbr_db_deadline){0};
    if (is_read && !c->run.is_over) {
        *reader = NULL; /* it goes with the rows; the next query opens another one */
        if (keep(store, c, job)) {
            return;
        }
    } else {
        dbr_run_end(&c->run);
        c->run.db = NULL;
    }
    destroy(c);
}

/* ---- The other steps --------------------------------------------------------------- */

/* Lock held, but not meanwhile. */
static void next(struct dbr_store *store, struct dbr_query_job *job,
                 struct dbr_cursor **at)
{
    const debros_value *params = job->statement.params;
    struct dbr_cursor *c = *at;
    if (c->is_busy || c->parts != (uint64_t)params[1].as.integer) {
        (void)dbr_sql_reply_fail(job->reply, DEBROS_EPROTO,
                                 "another part of the result is next");
        return;
    }
    c->is_busy = true;
    dbr_mutex_unlock(&store->cursors.lock);
    bool is_read = read_part(store, c, job, params[2].as.integer);
    dbr_mutex_lock(&store->cursors.lock);
    c->is_busy = false;
    if (!is_read || c->run.is_over || c->status == DEBROS_ECANCELED) {
        remove_at(store, find(store, c->id));
    } else if (c->status != 0) {
        disconnect(c);
    }
}

static int64_t count(const struct dbr_store *store)
{
    int64_t n = 0;
    for (const struct dbr_cursor *c = store->cursors.list; c != NULL; c = c->next) {
        n++;
    }
    return n;
}

/* Lock held. */
static void run_step(struct dbr_store *store, struct dbr_query_job *job)
{
    const debros_statement *statement = &job->statement;
    struct dbr_sql_reply *reply = job->reply;
    bool is_end = dbr_command_is(statement, DBR_CMD_ROWS_END);
    struct dbr_cursor **at = find(store, statement->params[0].as.integer);
    if (*at == NULL || strcmp((*at)->ns, job->ns) != 0) {
        (void)dbr_sql_reply_fail(reply, DEBROS_ENOTFOUND,
                                 "this member has the rest of the result no longer");
        return;
    }
    struct dbr_cursor *c = *at;
    c->asked_ms = now_ms(store);
    if (is_end && c->is_busy) {
        end(c, DEBROS_ECANCELED, "");
        answer(reply, 0, NULL);
    } else if (is_end) {
        remove_at(store, at);
        answer(reply, 0, NULL);
    } else if (c->status != 0) {
        (void)dbr_sql_reply_fail(reply, c->status, "%s", c->why);
        remove_at(store, at);
    } else if (!dbr_slot_take_or_fail(store, &c->slot, DBR_POOL_STREAMS, job)) {
        return;
    } else if (dbr_command_is(statement, DBR_CMD_ROWS_NEXT)) {
        next(store, job, at);
    } else {
        answer(reply, c->id, NULL);
    }
}

void dbr_cursor_query(struct dbr_store *store, struct dbr_query_job *job,
                      struct dbr_db **reader)
{
    if (dbr_command_is(&job->statement, DBR_CMD_ROWS_BEGIN)) {
        begin(store, job, reader);
        return;
    }
    if (dbr_command_is(&job->statement, DBR_CMD_ROWS_LEAVE)) {
        dbr_slots_leave(store, (uint64_t)job->statement.params[0].as.integer);
        answer(job->reply, 0, NULL);
        return;
    }
    bool sweeps = dbr_command_is(&job->statement, DBR_CMD_ROWS_SWEEP);
    bool has_backups = sweeps && dbr_backups_expire(store);
    dbr_mutex_lock(&store->cursors.lock);
    expire(store);
    if (sweeps) {
        int64_t n = count(store) + (int64_t)dbr_tx_snapshots_expire(store);
        answer(job->reply, n + has_backups, NULL);
    } else {
        run_step(store, job);
    }
    dbr_mutex_unlock(&store->cursors.lock);
}

/* ---- The applier's ----------------------------------------------------------------- */

void dbr_cursors_expire(struct dbr_store *store, const struct dbr_namespace *ns,
                        bool is_long)
{
    dbr_mutex_lock(&store->cursors.lock);
    expire(store);
    /* Short transactions that overlap would never let the WAL start again. */
    if (ns->db->wal_pages / 2 >= store->config.wal_pages) {
        dbr_tx_snapshots_end(store, ns->name);
    }
    for (struct dbr_cursor *c = store->cursors.list; c != NULL && is_long; c = c->next) {
        if (strcmp(c->ns, ns->name) == 0) {
            end(c, DEBROS_ELIMIT,
                "too much was written to the namespace while the result was read, for "
                "whose state the member keeps all of it: read it in parts that are "
                "queries of their own, or from a backup");
        }
    }
    dbr_mutex_unlock(&store->cursors.lock);
}

void dbr_cursors_cancel(struct dbr_store *store)
{
    dbr_assert(store->swapping);
    dbr_mutex_lock(&store->cursors.lock);
    dbr_tx_snapshots_end(store, NULL);
    for (struct dbr_cursor *c = store->cursors.list; c != NULL; c = c->next) {
        end(c, DEBROS_EBUSY, "stopped: a snapshot takes the databases' place: ask again");
    }
    dbr_mutex_unlock(&store->cursors.lock);
}

void dbr_cursors_finish(struct dbr_store *store)
{
    dbr_tx_snapshots_end(store, NULL);
    while (store->cursors.list != NULL) {
        remove_at(store, &store->cursors.list);
    }
    dbr_mutex_finish(&store->cursors.lock);
}
