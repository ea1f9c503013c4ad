#include "db/dedup/dedup.h"

#include <string.h>

#include "base/alloc.h"
#include "base/detail.h"
#include "base/failpoint.h"
#include "base/reader.h"
#include "db/run.h"
#include "command/bound_key.h"
#include "command/reason.h"

#define FORMAT      3
#define PRUNE_COUNT 3 /* old rows forgotten with each new one */

#define SLACK_MS 1000 /* for the way of a request, and the clocks of two leaders */
#define LAST_MS  (INT64_MAX / 2 / DBR_DEDUP_IDS_PER_MS)

static const char schema[] =
    "BEGIN IMMEDIATE;"
    "CREATE TABLE IF NOT EXISTS _debros_meta(id INTEGER PRIMARY KEY, format INTEGER NOT "
    "NULL,"
    " applied INTEGER NOT NULL);"
    "CREATE TABLE IF NOT EXISTS _debros_requests(id INTEGER PRIMARY KEY, client BLOB NOT "
    "NULL,"
    " seq INTEGER NOT NULL, count INTEGER NOT NULL, idx INTEGER NOT NULL,"
    " outcomes BLOB NOT NULL, UNIQUE(client, seq));"
    "INSERT OR IGNORE INTO _debros_meta VALUES(1, 3, 0);"
    "COMMIT";

static int report_trouble(struct dbr_db *db, int rc, debros_detail *detail)
{
    char words[DBR_VFS_DAMAGE];
    int err = dbr_run_trouble(rc, dbr_db_below(db, rc));
    err = err == 0 ? ((rc & 0xff) == SQLITE_FULL ? DEBROS_ENOSPC : DEBROS_EIO) : err;
    return dbr_detail_set(detail, err, "%s: %s", sqlite3_db_filename(db->sql, "main"),
                          dbr_db_message(db, words));
}

int dbr_dedup_make(struct dbr_db *db)
{
    return dbr_builtin_exec(db, schema);
}

int dbr_dedup_open(struct dbr_db *db, uint64_t applied, uint64_t *out,
                   debros_detail *detail)
{
    sqlite3_stmt *stmt = NULL;
    if (db->dedup == NULL && (db->dedup = dbr_calloc(1, sizeof(*db->dedup))) == NULL) {
        return dbr_detail_set(detail, DEBROS_ENOMEM, "%s: out of memory",
                              sqlite3_db_filename(db->sql, "main"));
    }
    int rc = dbr_builtin_get(db, DBR_BUILTIN_META_GET, &stmt);
    if (rc == SQLITE_ERROR && !dbr_db_is_unreadable(db)) {
        rc = dbr_dedup_make(db);
        if (rc == SQLITE_OK && applied > 0) {
            rc = dbr_dedup_set_applied(db, applied, false);
        }
        if (rc != SQLITE_OK && sqlite3_get_autocommit(db->sql) == 0) {
            (void)dbr_builtin_exec(db, "ROLLBACK");
        }
        if (rc == SQLITE_OK) {
            rc = dbr_builtin_get(db, DBR_BUILTIN_META_GET, &stmt);
        }
    }
    if (rc != SQLITE_OK) {
        return report_trouble(db, rc, detail);
    }
    rc = dbr_builtin_step(db, stmt);
    int64_t format = rc == SQLITE_ROW ? sqlite3_column_int64(stmt, 0) : 0;
    *out = rc == SQLITE_ROW ? (uint64_t)sqlite3_column_int64(stmt, 1) : 0;
    (void)sqlite3_reset(stmt);
    if (rc == SQLITE_ROW && format != FORMAT) {
        return dbr_detail_set(detail, DEBROS_EIO,
                              "%s: made by another version (format %lld)",
                              sqlite3_db_filename(db->sql, "main"), (long long)format);
    }
    return rc == SQLITE_ROW
               ? 0
               : report_trouble(db, rc == SQLITE_DONE ? SQLITE_CORRUPT : rc, detail);
}

static int step_meta(struct dbr_db *db, sqlite3_stmt **stmt)
{
    int rc = dbr_builtin_get(db, DBR_BUILTIN_META_GET, stmt);
    return rc == SQLITE_OK ? dbr_builtin_step(db, *stmt) : rc;
}

int dbr_dedup_applied(struct dbr_db *db, sqlite3_stmt **stmt, uint64_t *out)
{
    int rc = dbr_db_is_unreadable(db) ? dbr_unreadable_load(db) : SQLITE_OK;
    rc = rc == SQLITE_OK ? step_meta(db, stmt) : rc;
    if (rc != SQLITE_ROW && dbr_unreadable_is_met(db)) {
        (void)sqlite3_reset(*stmt);
        rc = dbr_unreadable_load(db);
        rc = rc == SQLITE_OK ? step_meta(db, stmt) : rc;
    }
    *out = rc == SQLITE_ROW ? (uint64_t)sqlite3_column_int64(*stmt, 1) : 0;
    return rc == SQLITE_ROW ? SQLITE_OK : rc == SQLITE_DONE ? SQLITE_CORRUPT : rc;
}

int dbr_dedup_set_applied(struct dbr_db *db, uint64_t applied, bool partly)
{
    struct dbr_dedup *dedup = db->dedup;
    const struct dbr_dedup_row *newest = &dedup->newest;
    sqlite3_stmt *stmt = NULL;
    if (!partly && dedup->says_it_all && newest->is_known && newest->index == applied) {
        return SQLITE_OK;
    }
    int rc = dbr_builtin_get(db, DBR_BUILTIN_META_SET, &stmt);
    if (rc == SQLITE_OK) {
        int64_t index = (int64_t)applied;
        (void)sqlite3_bind_int64(stmt, 1, partly ? -1 - index : index);
        rc = dbr_builtin_step(db, stmt);
        (void)sqlite3_reset(stmt);
    }
    dedup->says_it_all = rc == SQLITE_DONE && !partly;
    return rc == SQLITE_DONE ? SQLITE_OK : rc;
}

int dbr_dedup_is_paged(struct dbr_db *db, bool *out)
{
    struct dbr_dedup *dedup = db->dedup;
    sqlite3_stmt *stmt = NULL;
    int rc = SQLITE_OK;
    if (!dedup->knows_paged) {
        rc = dbr_builtin_get(db, DBR_BUILTIN_PAGED_GET, &stmt);
        rc = rc == SQLITE_OK ? dbr_builtin_step(db, stmt) : rc;
        dedup->is_paged = rc == SQLITE_ROW && sqlite3_column_int(stmt, 1) != 0;
        dedup->filled_by = rc == SQLITE_ROW ? sqlite3_column_int64(stmt, 0) : 0;
        (void)sqlite3_reset(stmt);
        dedup->knows_paged = rc == SQLITE_ROW || rc == SQLITE_DONE;
    }
    *out = dedup->is_paged;
    return dedup->knows_paged ? SQLITE_OK : rc;
}

int dbr_dedup_set_paged(struct dbr_db *db, bool is_paged, bool *changed)
{
    struct dbr_dedup *dedup = db->dedup;
    bool was_paged = false;
    int rc = dbr_dedup_is_paged(db, &was_paged);
    *changed = false;
    if (rc != SQLITE_OK || was_paged == is_paged) {
        return rc;
    }
    rc = dbr_builtin_run(db, is_paged ? DBR_BUILTIN_PAGED_SET : DBR_BUILTIN_PAGED_CLEAR);
    *changed = rc == SQLITE_OK;
    dedup->is_paged = rc == SQLITE_OK ? is_paged : dedup->is_paged;
    dedup->filled_by = 0;
    return rc;
}

int dbr_dedup_is_filled_by(struct dbr_db *db, int64_t build, bool *out)
{
    bool is_paged = false;
    int rc = dbr_dedup_is_paged(db, &is_paged);
    *out = db->dedup->filled_by == build;
    return rc;
}

int dbr_dedup_set_filled_by(struct dbr_db *db, int64_t build)
{
    sqlite3_stmt *stmt = NULL;
    int rc = dbr_builtin_get(db, DBR_BUILTIN_FILLED_SET, &stmt);
    if (rc == SQLITE_OK) {
        (void)sqlite3_bind_int64(stmt, 1, build);
        (void)sqlite3_bind_int(stmt, 2, db->dedup->is_paged);
        rc = dbr_builtin_step(db, stmt);
        (void)sqlite3_reset(stmt);
    }
    db->dedup->filled_by = rc == SQLITE_DONE ? build : db->dedup->filled_by;
    return rc == SQLITE_DONE ? SQLITE_OK : rc;
}

/* ---- Clients ------------------------------------------------------------------------
 */

static void forget_clients(struct dbr_dedup *dedup)
{
    struct dbr_dedup_client *client, *tmp;
    dedup->recent = NULL;
    HASH_ITER(hh, dedup->clients, client, tmp)
    {
        HASH_DEL(dedup->clients, client);
        dbr_free(client);
    }
}

void dbr_dedup_destroy(struct dbr_dedup *dedup)
{
    if (dedup != NULL) {
        forget_clients(dedup);
        dbr_buf_finish(&dedup->newest.outcomes);
        dbr_buf_finish(&dedup->outcomes);
        dbr_free(dedup);
    }
}

static void note_number(struct dbr_dedup_client *client, int64_t seq)
{
    if (!client->any || seq > client->last) {
        client->any = true;
        client->last = seq;
    }
}

static int load_client(struct dbr_db *db, struct dbr_dedup_client *client)
{
    const struct dbr_dedup *dedup = db->dedup;
    sqlite3_stmt *stmt = NULL;
    int rc = dbr_builtin_get(db, DBR_BUILTIN_REQUEST_LAST, &stmt);
    if (rc != SQLITE_OK) {
        return rc;
    }
    (void)sqlite3_bind_blob(stmt, 1, client->client, DBR_SQL_CLIENT_SIZE, SQLITE_STATIC);
    rc = dbr_builtin_step(db, stmt);
    client->any = rc == SQLITE_ROW;
    client->last = client->any ? sqlite3_column_int64(stmt, 0) : 0;
    (void)sqlite3_reset(stmt);
    if (dedup->count != 0 &&
        memcmp(dedup->client, client->client, DBR_SQL_CLIENT_SIZE) == 0) {
        note_number(client, dedup->first + (dedup->count - 1)); /* not in the file yet */
    }
    return rc == SQLITE_ROW || rc == SQLITE_DONE ? SQLITE_OK : rc;
}

static int find_client(struct dbr_db *db, const uint8_t *id,
                       struct dbr_dedup_client **out)
{
    struct dbr_dedup *dedup = db->dedup;
    struct dbr_dedup_client *client = dedup->recent;
    if (client == NULL || memcmp(client->client, id, DBR_SQL_CLIENT_SIZE) != 0) {
        HASH_FIND(hh, dedup->clients, id, DBR_SQL_CLIENT_SIZE, client);
    }
    *out = dedup->recent = client;
    if (client != NULL) {
        return SQLITE_OK;
    }
    if (HASH_COUNT(dedup->clients) >= DBR_DEDUP_MAX_CLIENTS) {
        forget_clients(dedup);
    }
    client = dbr_calloc(1, sizeof(*client));
    if (client == NULL) {
        return SQLITE_NOMEM;
    }
    memcpy(client->client, id, DBR_SQL_CLIENT_SIZE);
    int rc = load_client(db, client);
    rc = rc == SQLITE_OK ? dbr_fence_load(&client->fence, db, id) : rc;
    if (rc != SQLITE_OK) {
        dbr_free(client);
        return rc;
    }
    HASH_ADD(hh, dedup->clients, client, DBR_SQL_CLIENT_SIZE, client);
    if (!dbr_hash_added(client)) {
        dbr_free(client);
        *out = NULL;
        return SQLITE_NOMEM;
    }
    *out = dedup->recent = client;
    return SQLITE_OK;
}

/* ---- Rows ---------------------------------------------------------------------------
 */

/* status | number and words of the failed statement, or results: all but the first only
 * where there is something to say. */
static void encode(struct dbr_buf *out, const struct dbr_dedup_record *request)
{
    dbr_buf_uvarint(out, (uint64_t) - (int64_t)request->status);
    if (request->status != 0) {
        dbr_buf_uvarint(out, request->failed);
        dbr_buf_uvarint(out, request->detail.len);
        dbr_buf_add(out, request->detail.data, request->detail.len);
        return;
    }
    dbr_buf_uvarint(out, request->results.len);
    dbr_buf_add(out, request->results.data, request->results.len);
}

static void decode(struct dbr_reader *r, struct dbr_dedup_record *out)
{
    uint64_t len;
    out->status = -(int)dbr_reader_uvarint(r);
    out->failed = 0;
    out->detail = out->results = (debros_bytes){0};
    if (out->status != 0) {
        out->failed = (size_t)dbr_reader_uvarint(r);
        len = dbr_reader_uvarint(r);
        out->detail = dbr_reader_bytes(r, len);
    } else {
        len = dbr_reader_uvarint(r);
        out->results = dbr_reader_bytes(r, len);
    }
}

/* Row: first number, count, index of the newest, outcomes. These are groups, one for each
 * entry: index (beyond the group before) | how many | their outcomes. */
static int find_in_row(sqlite3_stmt *stmt, int64_t seq, struct dbr_dedup_record *out)
{
    uint64_t at = (uint64_t)seq - (uint64_t)sqlite3_column_int64(stmt, 0);
    if (at >= (uint64_t)sqlite3_column_int64(stmt, 1)) {
        return SQLITE_DONE;
    }
    const void *data = sqlite3_column_blob(stmt, 3);
    struct dbr_reader r;
    dbr_reader_init(&r, dbr_bytes(data, (size_t)sqlite3_column_bytes(stmt, 3)));
    uint64_t left = 0;
    out->index = 0;
    for (uint64_t i = 0; i <= at && !r.bad; i++, left--) {
        while (left == 0 && !r.bad) {
            out->index += dbr_reader_uvarint(&r);
            left = dbr_reader_uvarint(&r);
        }
        decode(&r, out);
    }
    return data == NULL ? SQLITE_NOMEM : r.bad ? SQLITE_CORRUPT : SQLITE_ROW;
}

static bool waits(const struct dbr_dedup *dedup, const struct dbr_sql_key *key)
{
    int64_t seq = (int64_t)key->seq;
    return dedup->count != 0 && seq >= dedup->first &&
           (uint64_t)seq - (uint64_t)dedup->first < dedup->count &&
           memcmp(dedup->client, key->client, DBR_SQL_CLIENT_SIZE) == 0;
}

int dbr_dedup_find(struct dbr_db *db, const struct dbr_sql_key *key, uint64_t min,
                   uint64_t max, struct dbr_dedup_record *out, sqlite3_stmt **stmt)
{
    struct dbr_dedup_client *client = NULL;
    int rc = waits(db->dedup, key) ? dbr_dedup_flush(db) : SQLITE_OK;
    if (rc == SQLITE_OK) {
        rc = find_client(db, key->client, &client);
    }
    if (rc == SQLITE_OK && (!client->any || (int64_t)key->seq > client->last)) {
        return SQLITE_DONE;
    }
    if (rc == SQLITE_OK) {
        rc = dbr_builtin_get(db, DBR_BUILTIN_REQUEST_FIND, stmt);
    }
    if (rc != SQLITE_OK) {
        return rc;
    }
    (void)sqlite3_bind_blob(*stmt, 1, key->client, DBR_SQL_CLIENT_SIZE, SQLITE_STATIC);
    (void)sqlite3_bind_int64(*stmt, 2, (sqlite3_int64)key->seq);
    /* A request that was made again long after may have a row inside another's run. */
    bool missed = true;
    while (missed && (rc = dbr_builtin_step(db, *stmt)) == SQLITE_ROW) {
        rc = find_in_row(*stmt, (int64_t)key->seq, out);
        missed = rc == SQLITE_DONE;
    }
    return rc != SQLITE_ROW || (out->index >= min && out->index <= max) ? rc
                                                                        : SQLITE_DONE;
}

static bool is_alias(const uint8_t *client, const struct dbr_sql_transaction *t)
{
    uint8_t bound[DBR_SQL_CLIENT_SIZE];
    dbr_sql_bind_client(bound, client, &t->caller.peer);
    return memcmp(bound, t->key.client, sizeof(bound)) == 0;
}

/* A member before 0.9.7 sends only the bound key. So this tries each client that the file
 * remembers. If none fits, `out` is the client of `t`. */
static int search_alias(uint8_t *out, struct dbr_db *db,
                        const struct dbr_sql_transaction *t)
{
    sqlite3_stmt *stmt = NULL;
    int rc = dbr_builtin_get(db, DBR_BUILTIN_REQUEST_NEXT_CLIENT, &stmt);
    memcpy(out, db->dedup->client, DBR_SQL_CLIENT_SIZE); /* may not be in the file yet */
    for (int len = 0; rc == SQLITE_OK && !is_alias(out, t); len = DBR_SQL_CLIENT_SIZE) {
        (void)sqlite3_bind_blob(stmt, 1, out, len, SQLITE_STATIC);
        rc = dbr_builtin_step(db, stmt);
        const void *next = rc == SQLITE_ROW ? sqlite3_column_blob(stmt, 0) : NULL;
        memcpy(out, next != NULL ? next : t->key.client, DBR_SQL_CLIENT_SIZE);
        rc = rc != SQLITE_ROW ? rc : next != NULL ? SQLITE_OK : SQLITE_NOMEM;
        (void)sqlite3_reset(stmt);
    }
    return rc == SQLITE_DONE ? SQLITE_OK : rc;
}

/* Once for each client, so that a write needs no hash and no search for its alias. */
static int link_alias(struct dbr_db *db, const struct dbr_sql_transaction *t,
                      struct dbr_dedup_client **client)
{
    struct dbr_dedup_client *alias = NULL;
    struct dbr_sql_key key = t->alias;
    bool is_bound = t->caller.kind != DBR_CALLER_OPERATOR;
    int rc = is_bound && key.seq == 0 ? search_alias(key.client, db, t) : SQLITE_OK;
    if (!is_bound) {
        dbr_sql_bind_client(key.client, t->key.client, &t->caller.peer);
    }
    if (HASH_COUNT(db->dedup->clients) >= DBR_DEDUP_MAX_CLIENTS - 1) {
        forget_clients(db->dedup); /* not between the two */
    }
    rc = rc == SQLITE_OK ? find_client(db, key.client, &alias) : rc;
    rc = rc == SQLITE_OK ? find_client(db, t->key.client, client) : rc;
    if (rc == SQLITE_OK) {
        (*client)->alias = alias;
    }
    if (rc == SQLITE_OK && !is_bound) {
        alias->alias = *client; /* an earlier search could not find it */
    }
    return rc;
}

int dbr_dedup_find_alias(struct dbr_db *db, const struct dbr_sql_transaction *t,
                         uint64_t min, uint64_t max)
{
    struct dbr_dedup_client *client = NULL;
    if (t->caller.kind == DBR_CALLER_MEMBER && t->alias.seq == 0) {
        return SQLITE_DONE;
    }
    /* Clients count from 1. With 0, a tenant would hide its alias and cause a search. */
    if (t->caller.kind == DBR_CALLER_TENANT && t->key.seq == 0) {
        return SQLITE_DONE;
    }
    int rc = find_client(db, t->key.client, &client);
    if (rc == SQLITE_OK && client->alias == NULL) {
        rc = link_alias(db, t, &client);
    }
    if (rc != SQLITE_OK || client->alias == client || !client->alias->any) {
        return rc != SQLITE_OK ? rc : SQLITE_DONE;
    }
    struct dbr_sql_key key = {.seq = t->key.seq};
    struct dbr_dedup_record unused = {0};
    sqlite3_stmt *stmt = NULL;
    memcpy(key.client, client->alias->client, DBR_SQL_CLIENT_SIZE);
    rc = dbr_dedup_find(db, &key, min, max, &unused, &stmt);
    (void)sqlite3_reset(stmt);
    return rc;
}

int dbr_dedup_may_have_forgotten(struct dbr_db *db, uint64_t oldest, int64_t now_ms,
                                 uint64_t age_ms)
{
    sqlite3_stmt *stmt = NULL;
    int rc = dbr_builtin_get(db, DBR_BUILTIN_REQUEST_OLDEST, &stmt);
    rc = rc == SQLITE_OK ? dbr_builtin_step(db, stmt) : rc;
    if (rc == SQLITE_ROW) {
        int64_t since_ms = sqlite3_column_int64(stmt, 0) / DBR_DEDUP_IDS_PER_MS;
        bool has_pruned = (uint64_t)sqlite3_column_int64(stmt, 1) < oldest;
        /* A clock that was far ahead must not refuse writes for ever. */
        bool is_recent = since_ms - SLACK_MS <= now_ms &&
                         since_ms + SLACK_MS + (int64_t)age_ms >= now_ms;
        rc = has_pruned && is_recent ? SQLITE_ROW : SQLITE_DONE;
    }
    (void)sqlite3_reset(stmt);
    return rc;
}

int dbr_dedup_is_fenced(struct dbr_db *db, const struct dbr_sql_key *key,
                        uint64_t oldest)
{
    struct dbr_dedup_client *client = NULL;
    int rc = find_client(db, key->client, &client);
    if (rc != SQLITE_OK) {
        return rc;
    }
    const struct dbr_dedup_client *alias = client->alias != NULL ? client->alias : client;
    bool stops = key->seq < dbr_fence_height(&client->fence, oldest) ||
                 key->seq < dbr_fence_height(&alias->fence, oldest);
    return stops ? SQLITE_ROW : SQLITE_DONE;
}

int dbr_dedup_raise_fence(struct dbr_db *db, const struct dbr_sql_transaction *t,
                          uint64_t index, uint64_t oldest)
{
    struct dbr_dedup_client *client = NULL;
    int rc = find_client(db, t->key.client, &client);
    return rc == SQLITE_OK ? dbr_fence_raise(&client->fence, db, t, index, oldest) : rc;
}

/* Whether `key` goes on the run that waits. */
static bool follows(const struct dbr_dedup *dedup, const struct dbr_sql_key *key,
                    uint64_t index)
{
    return dedup->count != 0 && dedup->index == index &&
           dedup->first <= INT64_MAX - (int64_t)DBR_DEDUP_MAX_RUN &&
           (int64_t)key->seq == dedup->first + dedup->count &&
           dedup->count < DBR_DEDUP_MAX_RUN &&
           dedup->outcomes.len < DBR_DEDUP_MAX_BYTES &&
           memcmp(dedup->client, key->client, DBR_SQL_CLIENT_SIZE) == 0;
}

int dbr_dedup_add(struct dbr_db *db, const struct dbr_sql_key *key,
                  const struct dbr_dedup_record *request, uint64_t oldest)
{
    struct dbr_dedup *dedup = db->dedup;
    struct dbr_dedup_client *client = NULL;
    if (!follows(dedup, key, request->index)) {
        int rc = dbr_dedup_flush(db);
        if (rc != SQLITE_OK) {
            return rc;
        }
        memcpy(dedup->client, key->client, DBR_SQL_CLIENT_SIZE);
        dedup->first = (int64_t)key->seq;
    }
    int rc = find_client(db, key->client, &client);
    if (rc != SQLITE_OK) {
        return rc;
    }
    note_number(client, (int64_t)key->seq);
    dedup->index = request->index;
    dedup->oldest = oldest;
    dedup->time_ms = request->time_ms < LAST_MS ? request->time_ms : 0;
    dedup->count++;
    encode(&dedup->outcomes, request);
    return dedup->outcomes.failed ? SQLITE_NOMEM : SQLITE_OK;
}

/* Forgets some of the requests below `oldest`: of the first rows. Never of the newest
 * one. */
static int prune(struct dbr_db *db, uint64_t oldest)
{
    sqlite3_stmt *stmt = NULL;
    int rc = dbr_builtin_get(db, DBR_BUILTIN_REQUEST_PRUNE, &stmt);
    if (rc == SQLITE_OK) {
        int n_kept = db->dedup->time_ms != 0;
        (void)sqlite3_bind_int(stmt, 1, PRUNE_COUNT + n_kept);
        (void)sqlite3_bind_int64(stmt, 2, (sqlite3_int64)oldest);
        (void)sqlite3_bind_int(stmt, 3, n_kept);
        rc = dbr_builtin_step(db, stmt);
        (void)sqlite3_reset(stmt);
    }
    return rc == SQLITE_DONE ? SQLITE_OK : rc;
}

/* ---- What waits -----------------------------------------------------------------------
 */

static void drop_run(struct dbr_dedup *dedup)
{
    dedup->count = 0;
    if (dedup->outcomes.failed) {
        dbr_buf_finish(&dedup->outcomes);
        dbr_buf_init(&dedup->outcomes);
    }
    dbr_buf_clear(&dedup->outcomes);
}

int dbr_dedup_flush(struct dbr_db *db)
{
    DBR_FAILPOINT("db.dedup.flush");
    struct dbr_dedup *dedup = db->dedup;
    if (dedup->count == 0) {
        return SQLITE_OK;
    }
    int rc = dbr_dedup_row_load(db);
    bool grows = rc == SQLITE_OK && dbr_dedup_row_joins(dedup);
    if (rc == SQLITE_OK) {
        rc = grows ? dbr_dedup_row_grow(db) : dbr_dedup_row_add(db);
    }
    if (rc != SQLITE_OK) {
        dbr_dedup_row_forget(&dedup->newest);
        return rc;
    }
    uint64_t oldest = grows ? 0 : dedup->oldest;
    drop_run(dedup);
    return oldest > 0 ? prune(db, oldest) : SQLITE_OK;
}

void dbr_dedup_drop(struct dbr_db *db)
{
    drop_run(db->dedup);
    dbr_dedup_row_forget(&db->dedup->newest);
    db->dedup->says_it_all = false;
    db->dedup->knows_paged = false;
}

/* ---- Answers ------------------------------------------------------------------------
 */

void dbr_dedup_reply(struct dbr_sql_reply *reply, const struct dbr_dedup_record *request)
{
    reply->index = request->index;
    reply->is_recalled = true;
    reply->counters.flags = DEBROS_COUNTERS_LOST;
    if (request->status != 0) {
        (void)dbr_sql_reply_fail(reply, request->status, "%.*s", (int)request->detail.len,
                                 (const char *)request->detail.data);
        reply->reason = dbr_sql_reason_of_text(reply->status, reply->detail);
        reply->failed = request->failed;
        return;
    }
    size_t count = request->results.len / 16;
    debros_result *results = dbr_arena_calloc(&reply->arena, count, sizeof(*results));
    if (results == NULL) {
        (void)dbr_sql_reply_fail(reply, DEBROS_ENOMEM,
                                 "applied, but out of memory for the answer");
        reply->reason = DEBROS_REASON_RESULT_LOST;
        return;
    }
    struct dbr_reader r;
    dbr_reader_init(&r, request->results);
    for (size_t i = 0; i < count; i++) {
        results[i].rows_affected = (int64_t)dbr_reader_le64(&r);
        results[i].last_insert_id = (int64_t)dbr_reader_le64(&r);
    }
    reply->results = results;
    reply->n_results = count;
}
