#include <string.h>

#include "base/check.h"
#include "base/detail.h"
#include "base/exhaustion.h"
#include "os/clock.h"
#include "store/internal.h"
#include "store/read/read.h"
#include "command/check.h"
#include "store/read/tx_snapshot.h"
#include "vfs/old_sqlite.h"

#define REST_MS           100  /* queries wait so long for a WAL's new beginning */
#define REST_PAUSE_MS     1000 /* until the next time; twice that after each in vain */
#define REST_PAUSE_MAX_MS 64000
/* The node thread begins no query with larger parameters. */
#define QUICK_PARAM_BYTES 4096u
#define OPEN_TRIES        3u
#define READERS_SHARE     4u /* a reader connects to this part of `max_open`, at most */

static int64_t now_ms(void)
{
    return (int64_t)(dbr_clock_now_us() / 1000);
}

/* Under the lock. */
static bool must_rest(struct dbr_store *store, const struct dbr_query_job *job)
{
    const struct dbr_namespace *ns =
        store->resting ? dbr_namespace_find(store, job->ns) : NULL;
    return ns != NULL && !ns->is_idle && atomic_load(&ns->wal.is_long);
}

/* Under the lock. */
static void rest(struct dbr_store *store)
{
    uint64_t until_us = (uint64_t)(store->rested_ms + REST_MS) * 1000;
    while (store->resting && !store->swapping) {
        if (!dbr_cond_wait_until(&store->changed, &store->lock, until_us)) {
            store->resting = false;
        }
    }
}

void dbr_store_rest_queries(struct dbr_store *store, bool wanted)
{
    dbr_mutex_lock(&store->lock);
    int64_t now = now_ms();
    if (!wanted) {
        store->rest_pause_ms = REST_PAUSE_MS;
        if (store->resting) {
            store->resting = false;
            dbr_cond_broadcast(&store->changed);
        }
    } else if (store->n_reading > 0 && now >= store->rested_ms + store->rest_pause_ms) {
        int64_t pause = 2 * store->rest_pause_ms;
        store->resting = true;
        store->rested_ms = now;
        store->rest_pause_ms = pause < REST_PAUSE_MS       ? REST_PAUSE_MS
                               : pause > REST_PAUSE_MAX_MS ? REST_PAUSE_MAX_MS
                                                           : pause;
    }
    dbr_mutex_unlock(&store->lock);
}

enum entry { KEPT_OUT, IS_IDLE, ENTERED };

/* Queries wait while an image is swapped in, or are kept out. *out is NULL where there is
 * no such namespace for them. Until leave(), its database stays open. */
static enum entry enter(struct dbr_store *store, const struct dbr_query_job *job,
                        bool wait, struct dbr_namespace **out)
{
    dbr_mutex_lock(&store->lock);
    if (wait && must_rest(store, job)) {
        rest(store);
    }
    while (store->swapping && wait) {
        dbr_cond_wait(&store->changed, &store->lock);
    }
    bool is_in = !store->swapping && (wait || !must_rest(store, job));
    struct dbr_namespace *ns = is_in ? dbr_namespace_find(store, job->ns) : NULL;
    bool system = strcmp(job->ns, DBR_SQL_SYSTEM_NAMESPACE) == 0;
    if (ns != NULL &&
        (!ns->visible || (system && !job->internal) || (ns->is_idle && !store->ready))) {
        ns = NULL;
    }
    enum entry entry = !is_in ? KEPT_OUT : ns != NULL && ns->is_idle ? IS_IDLE : ENTERED;
    store->n_reading += entry == ENTERED;
    if (entry == ENTERED && ns != NULL) {
        ns->n_reading++;
        dbr_idle_touch(store, ns);
    }
    dbr_mutex_unlock(&store->lock);
    dbr_checks_set_met(NULL);
    *out = ns;
    return entry;
}

/* Only the applier opens and closes databases, so the reader becomes it for a moment. It
 * must not wait for that as a query: the applier may wait for all queries to end. */
static int wake_and_enter(struct dbr_store *store, const struct dbr_query_job *job,
                          struct dbr_namespace **out, debros_detail *detail)
{
    int err = 0;
    dbr_turn_take(store);
    if (enter(store, job, true, out) == IS_IDLE &&
        (err = dbr_idle_use(store, *out, detail)) == 0) {
        enum entry entry = enter(store, job, true, out);
        dbr_assert(entry == ENTERED);
    }
    dbr_turn_end(store);
    return err;
}

/* The file of a namespace that has gone meanwhile may have been erased. Then the query
 * loses its reply. So does a local one if the namespace moves: only the node thread knows
 * whether it may be read here. False: it has none now. */
static bool leave(struct dbr_store *store, struct dbr_query_job *job,
                  struct dbr_namespace *ns, bool is_local)
{
    dbr_mutex_lock(&store->lock);
    bool is_stale = ns != NULL && (!ns->visible || (is_local && ns->last_index != 0));
    dbr_assert(store->n_reading > 0);
    store->n_reading--;
    if (ns != NULL) {
        ns->n_reading--;
    }
    if (store->n_reading == 0) {
        dbr_cond_broadcast(&store->changed);
    }
    dbr_mutex_unlock(&store->lock);
    if (is_stale) {
        dbr_sql_reply_destroy(job->reply);
        job->reply = NULL;
    }
    return job->reply != NULL;
}

/* The first two readers answer most queries. The others stand in for them. */
static size_t connections_kept(const struct dbr_store *store, size_t reader, size_t max)
{
    if (reader < 2 || reader >= store->config.n_readers) {
        return max;
    }
    return reader < 4 ? max / 4 : max / 32;
}

/* Each connection takes two files: a reader keeps those that it has used last. True:
 * it may have to close more. */
static bool close_oldest(struct dbr_store *store, size_t reader)
{
    /* Requests go to all partitions alike, and their connections have small caches. */
    const size_t whole = DBR_STORE_PARTITION_READERS;
    size_t max_weight = whole * connections_kept(store, reader, DBR_STORE_READERS_KEPT);
    size_t max = connections_kept(store, reader, dbr_idle_share(store) / READERS_SHARE);
    size_t weight = 0;
    struct dbr_namespace *oldest = NULL;
    size_t n = 0;
    dbr_mutex_lock(&store->lock);
    for (struct dbr_namespace *ns = store->open; ns != NULL; ns = ns->next_open) {
        const struct dbr_db *db = ns->readers[reader];
        if (db == NULL) {
            continue;
        }
        n++;
        weight += ns->is_partition ? 1 : whole;
        if (oldest == NULL || db->used_at < oldest->readers[reader]->used_at) {
            oldest = ns;
        }
    }
    struct dbr_db *db = NULL;
    if (oldest != NULL && (n >= max || weight >= max_weight)) {
        db = oldest->readers[reader];
        oldest->readers[reader] = NULL;
    }
    dbr_mutex_unlock(&store->lock);
    dbr_db_close(db);
    return n > max || weight > max_weight;
}

static bool is_usable(const struct dbr_store *store, const struct dbr_namespace *ns,
                      const struct dbr_db *db)
{
    return db != NULL && db->generation == ns->generation &&
           dbr_sqlite_is_old(db->sql) == dbr_namespace_reads_with_old_sqlite(store, ns);
}

static int open_reader(struct dbr_store *store, struct dbr_namespace *ns, size_t reader,
                       debros_detail *detail)
{
    char path[DBR_PATH_MAX];
    if (is_usable(store, ns, ns->readers[reader])) {
        return 0;
    }
    dbr_db_close(ns->readers[reader]);
    ns->readers[reader] = NULL;
    dbr_namespace_path(path, ns->name);
    while (close_oldest(store, reader)) {
    }
    const struct dbr_db_options options = {
        .kind = DBR_DB_READER,
        .has_old_sqlite = dbr_namespace_reads_with_old_sqlite(store, ns),
        .dates = DBR_DATES_FIRST_SET};
    uint64_t generation = ns->generation;
    int err = dbr_db_open_with(&ns->readers[reader], store->vfs, path, &options, detail);
    if (err == 0) {
        ns->readers[reader]->generation = generation;
        dbr_namespace_limit_cache(ns, ns->readers[reader], UINT32_MAX);
    }
    return err;
}

/* One read transaction: the index and the rows belong together. */
static void run_query(struct dbr_store *store, const struct dbr_query_job *job,
                      struct dbr_db *db, struct dbr_sql_reply *reply)
{
    uint64_t index = 0;
    sqlite3_stmt *meta = NULL;
    if (dbr_store_begin_read(store, job, db, &meta, &index)) {
        /* Due times are of the node's clock, as in a write. */
        bool looks = dbr_command_is(&job->statement, DBR_CMD_STREAM_LOOK);
        dbr_vfs_set_reader_time(looks ? job->wall_ms : 0);
        dbr_store_read(db, &job->statement, reply);
        dbr_vfs_set_reader_time(0);
        reply->index = index;
    }
    (void)sqlite3_reset(meta);
    db->deadline = (struct dbr_db_deadline){0};
}

/* Fills job->reply, or returns why no connection could be opened. */
static int answer(struct dbr_store *store, struct dbr_query_job *job,
                  struct dbr_namespace *ns, size_t reader, debros_detail *detail)
{
    enum dbr_command_type type = dbr_command_type(job->statement.sql);
    int err = 0;
    bool describes = type == DBR_CMD_DESCRIBE;
    if (dbr_command_is_backup(type) || dbr_command_is_rows(type) || describes) {
        dbr_assert(dbr_command_check(&job->statement, &err) == NULL);
    }
    if (describes && dbr_tx_snapshot_describe(store, job)) {
        return 0;
    }
    if (type == DBR_CMD_TX) {
        dbr_tx_snapshot_query(store, job, ns->generation);
    } else if (dbr_command_is_backup(type)) {
        dbr_backup_query(store, job);
    } else if (dbr_command_is_rows(type) && type != DBR_CMD_ROWS_BEGIN) {
        dbr_cursor_query(store, job, NULL);
    } else if ((err = open_reader(store, ns, reader, detail)) != 0) {
        return err;
    } else if (type == DBR_CMD_ROWS_BEGIN) {
        dbr_cursor_query(store, job, &ns->readers[reader]);
    } else {
        run_query(store, job, ns->readers[reader], job->reply);
    }
    return 0;
}

/* Between enter() and leave(). _system says which namespaces exist, and who may read. */
static bool differs(const struct dbr_store *store, const struct dbr_namespace *ns)
{
    return store->ready && (store->system->differs || (ns != NULL && ns->differs));
}

/* SQLite may go on after a read that has failed, and remember what it has made of it. */
static void fail_by_damage(struct dbr_store *store, struct dbr_query_job *job,
                           struct dbr_namespace *ns, size_t reader)
{
    char words[DBR_VFS_DAMAGE];
    dbr_db_close(ns->readers[reader]);
    ns->readers[reader] = NULL;
    job->is_damaged = true;
    (void)dbr_sql_reply_fail(job->reply, DEBROS_EIO, "%s",
                             dbr_vfs_damage(store->vfs, words));
    job->reply->reason = DEBROS_REASON_DAMAGED;
    job->reply->n_results = 0;
    job->reply->failed = 0;
}

/* True: the process had no files for its connection. */
static bool query(struct dbr_store *store, struct dbr_query_job *job, size_t reader)
{
    dbr_assert(reader < store->config.n_readers);
    if (atomic_load(&job->canceled)) {
        return false;
    }
    struct dbr_sql_reply *reply = dbr_sql_reply_create();
    job->reply = reply;
    if (reply == NULL) {
        return false;
    }
    struct dbr_namespace *ns = NULL;
    debros_detail detail = {{0}};
    bool is_idle = enter(store, job, true, &ns) == IS_IDLE;
    int err = is_idle ? wake_and_enter(store, job, &ns, &detail) : 0;
    if (err != 0) {
        (void)dbr_sql_reply_fail(reply, err, "%s", detail.text);
        job->is_denied = err == DBR_EDENIED;
        return err == DEBROS_ELIMIT;
    }
    job->is_damaged = differs(store, ns);
    if (ns == NULL && !job->is_damaged) {
        /* _system is missing only after a swap that failed. */
        err = dbr_detail_set(&detail, store->ready ? DEBROS_ENOTFOUND : DEBROS_ESTATE,
                             store->ready ? "there is no namespace '%s'"
                                          : "namespace '%s' waits for a snapshot",
                             job->ns);
        (void)dbr_detail_reason(&detail,
                                store->ready ? DEBROS_REASON_NO_SUCH_NAMESPACE : 0, err);
        reply->index = store->ready ? atomic_load(&store->applied) : 0;
    } else if (job->is_damaged) {
        err = dbr_detail_set(&detail, DEBROS_ESTATE,
                             "this node's copy of the namespace '%s' differs from the "
                             "leader's and is replaced: ask another member; if all "
                             "say so, see `debros health`",
                             job->ns);
        (void)dbr_detail_reason(&detail, DEBROS_REASON_STALE_READ, err);
    } else {
        err = answer(store, job, ns, reader, &detail);
        dbr_checks_blame(&ns->checks);
    }
    if (err != 0) {
        (void)dbr_sql_reply_fail(reply, err, "%s", detail.text);
        reply->reason = debros_detail_reason(&detail);
        job->is_denied = err == DBR_EDENIED;
    }
    if (ns != NULL && dbr_checks_met() != NULL) {
        fail_by_damage(store, job, ns, reader);
    }
    if (!leave(store, job, ns, false) && (job->reply = dbr_sql_reply_create()) != NULL) {
        (void)dbr_sql_reply_fail(job->reply, DEBROS_ENOTFOUND,
                                 "there is no namespace '%s'", job->ns);
        job->reply->reason = DEBROS_REASON_NO_SUCH_NAMESPACE;
    }
    return err == DEBROS_ELIMIT;
}

void dbr_store_query(struct dbr_store *store, struct dbr_query_job *job, size_t reader)
{
    for (unsigned i = 1; query(store, job, reader) && i < OPEN_TRIES; i++) {
        dbr_sql_reply_destroy(job->reply);
        job->reply = NULL;
        dbr_turn_take(store);
        if (store->ready) {
            dbr_idle_give_files_back(store);
        }
        dbr_turn_end(store);
    }
}

/* The reader that found the text short when it ran it, or NULL. */
static struct dbr_db *find_quick(const struct dbr_store *store,
                                 const struct dbr_namespace *ns, const char *text)
{
    for (size_t i = 0; i < store->config.n_readers; i++) {
        struct dbr_db *db = ns->readers[i];
        if (is_usable(store, ns, db) && dbr_quick_steps(db, text, false) != 0) {
            return db;
        }
    }
    return NULL;
}

/* If it is stopped, the job has no reply. */
static void try_query(struct dbr_store *store, struct dbr_query_job *job,
                      struct dbr_db *db, bool is_local)
{
    job->reply = dbr_sql_reply_create();
    if (job->reply != NULL) {
        dbr_store_begin_quick(store, db, is_local);
        run_query(store, job, db, job->reply);
        dbr_store_end_quick(job, db);
    }
}

static bool has_small_params(const debros_statement *statement)
{
    size_t bytes = 0;
    for (size_t i = 0; i < statement->n_params; i++) {
        const debros_value *value = &statement->params[i];
        bool has_bytes = value->type == DEBROS_TEXT || value->type == DEBROS_BLOB;
        bytes += has_bytes ? value->as.bytes.len : 0;
    }
    return bytes <= QUICK_PARAM_BYTES;
}

bool dbr_store_query_quick(struct dbr_store *store, struct dbr_query_job *job)
{
    struct dbr_namespace *ns = NULL;
    if (enter(store, job, false, &ns) != ENTERED) {
        return false;
    }
    struct dbr_db *db = NULL;
    bool may_run = ns != NULL && !differs(store, ns) && has_small_params(&job->statement);
    if (may_run && dbr_command_is(&job->statement, DBR_CMD_TX)) {
        dbr_tx_snapshot_query_quick(store, job, ns->generation);
    } else if (may_run && (db = find_quick(store, ns, job->statement.sql)) != NULL) {
        try_query(store, job, db, false);
    }
    return leave(store, job, ns, false);
}

void dbr_store_query_local(struct dbr_store *store, struct dbr_query_job *job,
                           size_t reader)
{
    dbr_assert(reader < store->config.n_local);
    struct dbr_namespace *ns = NULL;
    debros_detail detail;
    size_t i = store->config.n_readers + reader;
    if (dbr_command_type(job->statement.sql) != DBR_CMD_SQL ||
        enter(store, job, false, &ns) != ENTERED) {
        return;
    }
    if (ns != NULL && !differs(store, ns) && open_reader(store, ns, i, &detail) == 0 &&
        !dbr_quick_was_slow(ns->readers[i], job->statement.sql)) {
        try_query(store, job, ns->readers[i], true);
    }
    if (ns != NULL && dbr_checks_met() != NULL) {
        dbr_db_close(ns->readers[i]);
        ns->readers[i] = NULL;
    }
    (void)leave(store, job, ns, true);
}

void dbr_store_stop_queries(struct dbr_store *store)
{
    dbr_mutex_lock(&store->lock);
    store->swapping = true;
    atomic_store(&store->ends_queries, true); /* a report may take an hour */
    while (store->n_reading > 0) {
        dbr_cond_wait(&store->changed, &store->lock);
    }
    dbr_mutex_unlock(&store->lock);
}

void dbr_store_resume_queries(struct dbr_store *store)
{
    dbr_mutex_lock(&store->lock);
    store->swapping = false;
    atomic_store(&store->ends_queries, false);
    dbr_cond_broadcast(&store->changed);
    dbr_mutex_unlock(&store->lock);
}
