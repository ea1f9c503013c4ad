#include "store/read/tx_snapshot.h"

#include <stdio.h>

#include "base/alloc.h"
#include "base/detail.h"
#include "command/token.h"
#include "command/tx.h"
#include "db/run.h"
#include "store/internal.h"
#include "store/read/read.h"

struct dbr_tx_snapshot {
    struct dbr_tx_snapshot *next;
    uint64_t seed; /* of its transaction; 0: the connection waits for the next one */
    struct dbr_peer_id caller;
    char ns[DBR_SQL_MAX_NAME + 1];
    struct dbr_db *db;
    sqlite3_stmt *pin; /* keeps the read transaction open; NULL: there is none */
    uint64_t index;
    int64_t time_ms; /* Unix time of the first read */
    int64_t begun_ms;
    int64_t used_ms;
    bool is_busy;         /* a reader uses it, without the lock */
    bool is_ended;        /* meanwhile */
    struct dbr_slot slot; /* a connection that waits has none */
};

static int64_t now_ms(const struct dbr_store *store)
{
    const struct dbr_store_config *c = &store->config;
    return c->now_ms == NULL ? 0 : c->now_ms(c->clock_data);
}

static void release(struct dbr_store *store, struct dbr_tx_snapshot *s)
{
    dbr_slot_give_back(store, &s->slot);
    (void)sqlite3_reset(s->pin);
    s->pin = NULL;
    s->seed = 0;
}

size_t dbr_tx_snapshots_expire(struct dbr_store *store)
{
    int64_t now = now_ms(store);
    size_t n = 0;
    struct dbr_tx_snapshot **at = &store->cursors.snapshots;
    while (*at != NULL) {
        struct dbr_tx_snapshot *s = *at;
        if (!s->is_busy &&
            (s->is_ended || now - s->used_ms >= (int64_t)DBR_ROWS_KEEP_MS ||
             now - s->begun_ms >= DBR_TX_AGE_MS || dbr_slot_is_over(store, &s->slot))) {
            *at = s->next;
            release(store, s);
            dbr_db_close(s->db);
            dbr_free(s);
        } else {
            at = &s->next;
            n++;
        }
    }
    return n;
}

void dbr_tx_snapshots_end(struct dbr_store *store, const char *ns)
{
    for (struct dbr_tx_snapshot *s = store->cursors.snapshots; s != NULL; s = s->next) {
        s->is_ended = s->is_ended || ns == NULL || strcmp(s->ns, ns) == 0;
    }
    (void)dbr_tx_snapshots_expire(store);
}

void dbr_tx_snapshots_close_free(struct dbr_store *store, const char *ns)
{
    dbr_mutex_lock(&store->cursors.lock);
    for (struct dbr_tx_snapshot *s = store->cursors.snapshots; s != NULL; s = s->next) {
        s->is_ended =
            s->is_ended || (!s->is_busy && s->seed == 0 && strcmp(s->ns, ns) == 0);
    }
    (void)dbr_tx_snapshots_expire(store);
    dbr_mutex_unlock(&store->cursors.lock);
}

/* A `seed` of 0 finds a free connection. */
static struct dbr_tx_snapshot *find(struct dbr_store *store,
                                    const struct dbr_query_job *job, uint64_t seed)
{
    struct dbr_tx_snapshot *s = store->cursors.snapshots;
    while (s != NULL && (s->seed != seed || s->is_ended || strcmp(s->ns, job->ns) != 0 ||
                         (seed != 0 && !dbr_peer_id_equal(&s->caller, &job->caller)))) {
        s = s->next;
    }
    return s;
}

/* Free connections of other namespaces make room. */
static void make_room(struct dbr_store *store)
{
    if (dbr_tx_snapshots_expire(store) < DBR_TX_SNAPSHOTS_MAX) {
        return;
    }
    for (struct dbr_tx_snapshot *s = store->cursors.snapshots; s != NULL; s = s->next) {
        s->is_ended = s->is_ended || s->seed == 0;
    }
    (void)dbr_tx_snapshots_expire(store);
}

/* NULL: the reply says why not. */
static struct dbr_tx_snapshot *add(struct dbr_store *store, struct dbr_query_job *job,
                                   const struct dbr_tx_head *head)
{
    struct dbr_tx_snapshot *s = find(store, job, 0);
    bool is_new = s == NULL;
    if (is_new) {
        make_room(store);
        s = dbr_calloc(1, sizeof(*s));
    }
    if (s == NULL) {
        (void)dbr_sql_reply_fail(job->reply, DEBROS_ENOMEM, "out of memory");
        return NULL;
    }
    if (!dbr_slot_take_or_fail(store, &s->slot, DBR_POOL_SNAPSHOTS, job)) {
        dbr_free(is_new ? s : NULL);
        return NULL;
    }
    if (is_new) {
        (void)snprintf(s->ns, sizeof(s->ns), "%s", job->ns);
        s->next = store->cursors.snapshots;
        store->cursors.snapshots = s;
    }
    s->seed = head->seed;
    s->caller = job->caller;
    bool has_time =
        head->resumes != 0 && (uint64_t)job->wall_ms - head->resumes <= DBR_TX_AGE_MS;
    s->time_ms = has_time ? (int64_t)head->resumes : job->wall_ms;
    s->begun_ms = now_ms(store);
    return s;
}

/* False: the reply says why not. */
static bool pin(struct dbr_store *store, struct dbr_tx_snapshot *s,
                struct dbr_query_job *job, uint64_t generation)
{
    char path[DBR_PATH_MAX];
    debros_detail detail;
    dbr_namespace_path(path, s->ns);
    if (s->db != NULL && s->db->generation != generation) {
        dbr_db_close(s->db);
        s->db = NULL;
    }
    int err = s->db != NULL
                  ? 0
                  : dbr_db_open(&s->db, store->vfs, DBR_DB_READER, path, false, &detail);
    if (err != 0) {
        (void)dbr_sql_reply_fail(job->reply, err, "%s", detail.text);
        return false;
    }
    s->db->generation = generation;
    if (!dbr_store_begin_read(store, job, s->db, &s->pin, &s->index)) {
        return false;
    }
    /* A later read could not wait for them: its snapshot would stay as it is. */
    if (dbr_stale_load(s->db) == SQLITE_OK && dbr_stale_has_any(s->db)) {
        (void)dbr_sql_reply_fail(job->reply, DEBROS_ESTATE, "the indexes are stale");
        job->reply->reason = DBR_SQL_REASON_STALE_INDEX;
        return false;
    }
    return true;
}

/* An error such as "no such table" or "malformed JSON" tells of the data, so a replay
 * must give it too. Other errors are about this reader, or about the text alone. */
static bool is_result(const struct dbr_sql_reply *reply, const char *sql)
{
    return reply->status == 0 ||
           (reply->status == DEBROS_ESQL && reply->reason == SQLITE_ERROR &&
            dbr_sql_is_select(sql) &&
            strncmp(reply->detail, DBR_READ_FAILED, strlen(DBR_READ_FAILED)) == 0 &&
            strstr(reply->detail, DBR_SQL_NO_EARLIER_WRITE) == NULL);
}

/* The reply has the result or the error of the statement; the outcome goes in front. */
static void add_outcome(struct dbr_sql_reply *reply, int64_t time_ms)
{
    struct dbr_buf digest = {0};
    struct dbr_tx_outcome outcome = {.time_ms = time_ms};
    debros_result *results = dbr_arena_calloc(&reply->arena, 2, sizeof(*results));
    debros_result result = reply->status == 0 ? reply->results[0] : (debros_result){0};
    if (reply->status != 0) {
        outcome.state = DBR_TX_NO_TRIAL;
        outcome.status = reply->status;
        outcome.reason = reply->reason;
        outcome.detail = dbr_bytes_str(reply->detail + strlen(DBR_READ_FAILED));
    }
    dbr_buf_le64(&digest, dbr_tx_digest(outcome.status, outcome.reason, &result));
    outcome.digests = dbr_bytes(digest.data, digest.len);
    if (results == NULL || digest.failed ||
        !dbr_tx_outcome_encode(results, &reply->arena, &outcome)) {
        (void)dbr_sql_reply_fail(reply, DEBROS_ENOMEM, "out of memory for the result");
    } else {
        results[1] = result;
        reply->results = results;
        reply->n_results = 2;
        reply->status = reply->reason = 0;
        reply->failed = 0;
        reply->detail = "";
    }
    dbr_buf_finish(&digest);
}

/* One request. */
struct step {
    struct dbr_tx_head head;
    debros_statement statement; /* of a READ */
    uint64_t generation;
};

/* False: the reply says why not. */
static bool decode(struct step *out, struct dbr_query_job *job)
{
    const debros_statement *statement = &job->statement;
    bool has_text = statement->n_params >= 2 && statement->params[1].type == DEBROS_TEXT;
    if (!dbr_tx_head_decode(&out->head, statement) ||
        out->head.step != (has_text ? DBR_TX_READ : DBR_TX_END)) {
        (void)dbr_sql_reply_fail(job->reply, DEBROS_EINVAL,
                                 "the head of the transaction is malformed");
        return false;
    }
    if (!has_text) {
        return true;
    }
    debros_bytes text = statement->params[1].as.bytes;
    out->statement = (debros_statement){
        dbr_arena_strndup(&job->reply->arena, (const char *)text.data, text.len),
        statement->params + 2, statement->n_params - 2};
    if (out->statement.sql == NULL) {
        (void)dbr_sql_reply_fail(job->reply, DEBROS_ENOMEM, "out of memory");
    }
    return out->statement.sql != NULL;
}

static void run(struct dbr_store *store, struct dbr_tx_snapshot *s,
                struct dbr_query_job *job, const struct step *step)
{
    dbr_store_set_deadline(store, job, s->db);
    dbr_rng_seed(&s->db->rng, step->head.seed + step->head.first);
    dbr_vfs_set_reader_time(s->time_ms);
    dbr_store_read(s->db, &step->statement, job->reply);
    dbr_vfs_set_reader_time(0);
    s->db->deadline = (struct dbr_db_deadline){0};
    job->reply->index = s->index;
    if (is_result(job->reply, step->statement.sql)) {
        add_outcome(job->reply, s->time_ms);
    }
}

/* The snapshot for a READ. NULL: the reply says why there is none. */
static struct dbr_tx_snapshot *take(struct dbr_store *store, struct dbr_query_job *job,
                                    const struct dbr_tx_head *head)
{
    struct dbr_tx_snapshot *s = find(store, job, head->seed);
    bool is_first = head->time_ms == 0;
    if (!is_first && (s == NULL || s->time_ms != head->time_ms)) {
        (void)dbr_sql_reply_fail(job->reply, DEBROS_ECONFLICT,
                                 "the snapshot is gone, after a minute without a call, "
                                 "very many writes, or a leader change" DBR_TX_AGAIN);
        return NULL;
    }
    if (s != NULL && s->is_busy) {
        job->is_blocked = true;
        (void)dbr_sql_reply_fail(job->reply, DEBROS_EBUSY,
                                 "another read of this transaction is still running: try "
                                 "again later");
        return NULL;
    }
    if (s == NULL) {
        return add(store, job, head);
    }
    return dbr_slot_take_or_fail(store, &s->slot, DBR_POOL_SNAPSHOTS, job) ? s : NULL;
}

/* Holds the lock, except while the statement runs. */
static void read_step(struct dbr_store *store, struct dbr_query_job *job,
                      const struct step *step)
{
    struct dbr_tx_snapshot *s = take(store, job, &step->head);
    if (s == NULL) {
        return;
    }
    s->is_busy = true;
    dbr_mutex_unlock(&store->cursors.lock);
    bool is_pinned = s->pin != NULL || pin(store, s, job, step->generation);
    if (is_pinned) {
        run(store, s, job, step);
    }
    dbr_mutex_lock(&store->cursors.lock);
    s->is_busy = false;
    s->is_ended = s->is_ended || !is_pinned;
    s->used_ms = now_ms(store);
    if (s->is_ended) {
        (void)dbr_tx_snapshots_expire(store);
    }
}

static void end_step(struct dbr_store *store, const struct dbr_query_job *job,
                     uint64_t seed)
{
    struct dbr_tx_snapshot *s = find(store, job, seed);
    if (s != NULL && s->is_busy) {
        s->is_ended = true;
    } else if (s != NULL) {
        release(store, s);
    }
}

void dbr_tx_snapshot_query(struct dbr_store *store, struct dbr_query_job *job,
                           uint64_t generation)
{
    struct step step = {.generation = generation};
    if (!decode(&step, job)) {
        return;
    }
    dbr_mutex_lock(&store->cursors.lock);
    if (step.head.step == DBR_TX_READ) {
        read_step(store, job, &step);
    } else {
        end_step(store, job, step.head.seed);
    }
    dbr_mutex_unlock(&store->cursors.lock);
}

/* Holds the lock throughout. False: it is for a reader. */
static bool read_quickly(struct dbr_store *store, struct dbr_query_job *job,
                         const struct step *step)
{
    struct dbr_tx_snapshot *s = find(store, job, step->head.seed);
    s = s != NULL ? s : find(store, job, 0);
    if (s == NULL || s->is_busy || s->db->generation != step->generation ||
        dbr_quick_steps(s->db, step->statement.sql, false) == 0 ||
        take(store, job, &step->head) != s) {
        return false;
    }
    s->used_ms = now_ms(store);
    dbr_store_begin_quick(store, s->db, false);
    bool is_pinned =
        s->pin != NULL || (pin(store, s, job, step->generation) && !s->db->stopped);
    if (is_pinned) {
        run(store, s, job, step);
    } else {
        release(store, s);
        s->is_ended = !s->db->stopped;
        s->db->deadline = (struct dbr_db_deadline){0};
    }
    dbr_store_end_quick(job, s->db);
    return is_pinned && job->reply != NULL;
}

void dbr_tx_snapshot_query_quick(struct dbr_store *store, struct dbr_query_job *job,
                                 uint64_t generation)
{
    struct step step = {.generation = generation};
    job->reply = dbr_sql_reply_create();
    if (job->reply == NULL || !decode(&step, job)) {
        return;
    }
    bool is_done = dbr_mutex_try_lock(&store->cursors.lock);
    if (is_done) {
        if (step.head.step == DBR_TX_READ) {
            is_done = read_quickly(store, job, &step);
        } else {
            end_step(store, job, step.head.seed);
        }
        dbr_mutex_unlock(&store->cursors.lock);
    }
    if (!is_done) {
        dbr_sql_reply_destroy(job->reply);
        job->reply = NULL;
    }
}

bool dbr_tx_snapshot_describe(struct dbr_store *store, struct dbr_query_job *job)
{
    uint64_t seed = (uint64_t)job->statement.params[0].as.integer;
    dbr_mutex_lock(&store->cursors.lock);
    struct dbr_tx_snapshot *s = seed != 0 ? find(store, job, seed) : NULL;
    bool is_there = s != NULL && !s->is_busy && s->pin != NULL;
    if (is_there) {
        s->is_busy = true;
        dbr_mutex_unlock(&store->cursors.lock);
        dbr_store_set_deadline(store, job, s->db);
        dbr_store_read(s->db, &job->statement, job->reply);
        s->db->deadline = (struct dbr_db_deadline){0};
        job->reply->index = s->index;
        dbr_mutex_lock(&store->cursors.lock);
        s->is_busy = false;
        s->used_ms = now_ms(store);
        if (s->is_ended) {
            (void)dbr_tx_snapshots_expire(store);
        }
    }
    dbr_mutex_unlock(&store->cursors.lock);
    return is_there;
}
