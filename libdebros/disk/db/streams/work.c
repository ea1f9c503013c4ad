#include "db/streams/work.h"

#include <stdarg.h>

#include "base/alloc.h"
#include "base/text.h"

#define TEXT_SIZE     2048U
#define UNIX_EPOCH_MS INT64_C(210866760000000) /* as a Julian day */

void dbr_stream_fail(struct dbr_stream_work *w, int err, int reason, const char *format,
                     ...)
{
    if (!dbr_stream_is_ok(w)) {
        return;
    }
    va_list args;
    va_start(args, format);
    dbr_text_format(w->out->detail, sizeof(w->out->detail), format, args);
    va_end(args);
    w->out->err = err;
    w->out->reason = reason;
}

bool dbr_stream_use(struct dbr_stream_work *w, debros_bytes name)
{
    if (!dbr_stream_is_name(name)) {
        return false;
    }
    memcpy(w->stream, name.data, name.len);
    w->stream[name.len] = '\0';
    return true;
}

static const char *expand(char out[TEXT_SIZE], const char *sql, const char *stream)
{
    size_t name_len = strlen(stream);
    size_t n = 0;
    for (const char *at = strchr(sql, '$'); at != NULL; at = strchr(sql, '$')) {
        size_t len = (size_t)(at - sql);
        dbr_assert(n + len + name_len < TEXT_SIZE);
        memcpy(out + n, sql, len);
        memcpy(out + n + len, stream, name_len + 1);
        n += len + name_len;
        sql = at + 1;
    }
    if (n == 0) {
        return sql;
    }
    size_t rest = strlen(sql) + 1;
    dbr_assert(n + rest <= TEXT_SIZE);
    memcpy(out + n, sql, rest);
    return out;
}

/* ---- Statements -------------------------------------------------------------------- */

/* A cache of their own keeps them from users, and leaves the user's statement alone. */
static int prepare(sqlite3_stmt **out, struct dbr_db *db, const char *text)
{
    struct dbr_streams *streams = &db->streams;
    if (streams->cache == NULL) {
        streams->cache = dbr_malloc(sizeof(*streams->cache));
        if (streams->cache == NULL) {
            return SQLITE_NOMEM;
        }
        dbr_cache_init(streams->cache, db->cache.pool, db->cache.max);
    }
    struct dbr_cache_key key = dbr_cache_key_of(text, 0);
    struct dbr_cached *cached = dbr_cache_find(streams->cache, &key);
    if (cached == NULL) {
        sqlite3_stmt *stmt = NULL;
        streams->is_own = true;
        int rc =
            sqlite3_prepare_v3(db->sql, text, -1, SQLITE_PREPARE_PERSISTENT, &stmt, NULL);
        streams->is_own = false;
        cached = rc == SQLITE_OK ? dbr_cache_add(streams->cache, &key, stmt) : NULL;
        if (cached == NULL) {
            return rc == SQLITE_OK ? SQLITE_NOMEM : rc;
        }
    }
    dbr_cache_use(streams->cache, cached);
    *out = cached->stmt;
    return SQLITE_OK;
}

/* Short statements never call the progress handler, however many they are. */
static bool must_stop(struct dbr_db *db, uint32_t steps)
{
    db->trial_steps += steps;
    if (db->quick) {
        db->quick_steps += steps;
        return dbr_db_is_over_budget(db);
    }
    db->streams.steps += steps;
    if (db->streams.steps < DBR_DB_STEP_UNIT) {
        return false;
    }
    db->streams.steps = 0;
    return dbr_db_progress(db) != 0;
}

int dbr_stream_end(struct dbr_stream_work *w)
{
    if (w->stmt == NULL) {
        return w->rc;
    }
    uint32_t steps = (uint32_t)sqlite3_stmt_status(w->stmt, SQLITE_STMTSTATUS_VM_STEP, 1);
    (void)sqlite3_reset(w->stmt);
    (void)sqlite3_clear_bindings(w->stmt);
    w->stmt = NULL;
    w->steps += steps;
    if (dbr_stream_is_ok(w) && must_stop(w->db, steps)) {
        w->rc = SQLITE_INTERRUPT;
    }
    return w->rc;
}

/* A step can prepare it again. */
static int step(struct dbr_streams *streams, sqlite3_stmt *stmt)
{
    streams->is_own = true;
    streams->running = stmt;
    int rc = sqlite3_step(stmt);
    streams->is_own = false;
    streams->running = NULL;
    return rc;
}

bool dbr_stream_next(struct dbr_stream_work *w)
{
    if (w->stmt != NULL && dbr_stream_is_ok(w)) {
        int rc = step(&w->db->streams, w->stmt);
        if (rc == SQLITE_ROW) {
            return true;
        }
        w->rc = rc == SQLITE_DONE ? SQLITE_OK : rc;
    }
    (void)dbr_stream_end(w);
    return false;
}

bool dbr_stream_query(struct dbr_stream_work *w, const char *sql,
                      const debros_value *args, size_t n_args)
{
    char text[TEXT_SIZE];
    (void)dbr_stream_end(w);
    if (dbr_stream_is_ok(w)) {
        w->rc = prepare(&w->stmt, w->db, expand(text, sql, w->stream));
    }
    if (dbr_stream_is_ok(w)) {
        w->rc = dbr_run_bind(w->stmt, &(debros_statement){sql, args, n_args});
    }
    return dbr_stream_next(w);
}

int64_t dbr_stream_number(const struct dbr_stream_work *w, int column)
{
    int64_t n = w->stmt != NULL ? sqlite3_column_int64(w->stmt, column) : 0;
    n = n > 0 ? n : 0;
    return n < DBR_STREAM_NUMBER_MAX ? n : DBR_STREAM_NUMBER_MAX;
}

int64_t dbr_stream_write(struct dbr_stream_work *w, const char *sql,
                         const debros_value *args, size_t n_args)
{
    (void)dbr_stream_query(w, sql, args, n_args);
    return dbr_stream_is_ok(w) ? sqlite3_changes64(w->db->sql) : 0;
}

/* None of the statements has rows. */
static int run_script(struct dbr_db *db, const char *text)
{
    int rc = SQLITE_OK;
    while (rc == SQLITE_OK && text[0] != '\0') {
        sqlite3_stmt *stmt = NULL;
        db->streams.is_own = true;
        rc = sqlite3_prepare_v3(db->sql, text, -1, 0, &stmt, &text);
        db->streams.is_own = false;
        if (stmt != NULL) {
            (void)step(&db->streams, stmt);
            rc = sqlite3_finalize(stmt);
        }
    }
    return rc;
}

void dbr_stream_change_schema(struct dbr_stream_work *w, const char *sql)
{
    struct dbr_db *db = w->db;
    char text[TEXT_SIZE];
    (void)dbr_stream_end(w);
    if (!dbr_stream_is_ok(w)) {
        return;
    }
    if (db->quick) {
        db->stopped = true;
        w->rc = SQLITE_INTERRUPT;
        return;
    }
    bool is_restricted = db->is_restricted; /* a writer's take can make a stream */
    db->is_restricted = false;
    db->schema_changed = true;
    w->rc = run_script(db, expand(text, sql, w->stream));
    db->needs_admin = false;
    db->is_restricted = is_restricted;
    if (w->rc == SQLITE_OK) {
        dbr_db_clear_cache(db);
        w->rc = dbr_streams_load(db);
    }
}

/* ---- What many commands need ------------------------------------------------------- */

int64_t dbr_stream_now_ms(struct dbr_stream_work *w)
{
    sqlite3_int64 ms = 0;
    if (dbr_stream_is_ok(w)) {
        w->rc = dbr_db_time(&ms, w->db);
    }
    return ms > UNIX_EPOCH_MS ? ms - UNIX_EPOCH_MS : 0;
}

struct dbr_stream_range dbr_stream_range(struct dbr_stream_work *w)
{
    (void)dbr_stream_query(w,
                           "SELECT (SELECT min(seq) FROM main.debros_stream_$), "
                           "(SELECT max(seq) FROM main.debros_stream_$)",
                           NULL, 0);
    return (struct dbr_stream_range){dbr_stream_number(w, 0), dbr_stream_number(w, 1)};
}
