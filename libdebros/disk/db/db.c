#include "db.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/detail.h"
#include "base/exhaustion.h"
#include "build.h"
#include "db/rewrite/catalog.h"
#include "db/capture/capture.h"
#include "changes.h"
#include "checkpointer.h"
#include "db/functions/dates.h"
#include "db/dedup/dedup.h"
#include "depth.h"
#include "pages/leader_file.h"
#include "db/rewrite/like.h"
#include "command/like_mark.h"
#include "command/token.h"
#include "vfs/page.h"
#include "db/rewrite/strict_names.h"
#include "vfs/old_sqlite.h"

#define BUSY_MS 10000

/* ---- Opening ---------------------------------------------------------------------- */

bool dbr_db_is_too_large(const struct dbr_db *db)
{
    return db->budget.now_ms != NULL && db->budget.max_pages != 0 &&
           dbr_leader_file_written(db->pages) > db->budget.max_pages;
}

bool dbr_db_is_over_budget(struct dbr_db *db)
{
    const struct dbr_db_budget *budget = &db->budget;
    bool is_over =
        (budget->now_ms != NULL && budget->now_ms(budget->data) >= budget->at_ms) ||
        dbr_db_is_too_large(db);
    is_over = is_over || (db->quick && db->quick_steps > DBR_QUICK_STEPS);
    db->stopped = db->stopped || is_over;
    return is_over;
}

static int must_stop(struct dbr_db *db)
{
    if (dbr_db_is_over_budget(db)) {
        return 1;
    }
    if (db->trusted && !db->may_stop) {
        return 0;
    }
    if (db->quick) {
        db->stopped = true;
        return 1;
    }
    if (db->kind == DBR_DB_APPLIER && db->proposes == 0) {
        /* Counted in steps and not in time: every replica stops at the same one. */
        if (db->units_left == 0) {
            return 1;
        }
        db->units_left--;
        return 0;
    }
    if ((db->ends != NULL && atomic_load(db->ends)) || dbr_usage_must_stop(db)) {
        return 1;
    }
    const struct dbr_db_deadline *deadline = &db->deadline;
    if (deadline->lane.may_go_on != NULL &&
        !deadline->lane.may_go_on(deadline->lane.data)) {
        return 1;
    }
    return (deadline->canceled != NULL && atomic_load(deadline->canceled)) ||
           (deadline->now_ms != NULL &&
            deadline->now_ms(deadline->data) >= deadline->at_ms);
}

int dbr_db_progress(void *data)
{
    int stops = must_stop(data);
    dbr_usage_note_look(data, stops != 0);
    return stops;
}

/* One step of the virtual machine can walk through a whole table: DELETE without WHERE,
 * DROP TABLE, count(*). Entries of statements count only steps, as they always did. */
static int page_was_read(void *data)
{
    struct dbr_db *db = data;
    bool counts = db->quick || db->kind == DBR_DB_READER || db->proposes != 0;
    bool looks =
        counts && (++db->pages_read % DBR_DB_PAGE_UNIT == 0 || dbr_quick_is_late(db));
    return looks && dbr_db_progress(db) != 0 ? SQLITE_INTERRUPT : SQLITE_OK;
}

/* In a table that has the largest rowid, SQLite takes new ones of 62 bits from a
 * generator that no connection can seed. One in a billion has only 32 bits. */
static void row_was_written(void *data, int action, const char *schema, const char *table,
                            sqlite3_int64 rowid)
{
    struct dbr_db *db = data;
    if (db->streams.exist && action == SQLITE_INSERT && strcmp(schema, "main") == 0) {
        dbr_streams_see_insert(db, table);
    }
    if (action == SQLITE_INSERT && rowid > UINT32_MAX) {
        db->has_large_rowid = true;
    }
}

void dbr_db_use_old_limits(struct dbr_db *db, bool is_old)
{
    static const struct {
        int which;
        int old;
        int now;
    } limits[] = {
        /* The request bounds a text, and our rewriting makes it longer. */
        {SQLITE_LIMIT_SQL_LENGTH, DBR_SQL_OLD_TEXT, 1000000000},
        {SQLITE_LIMIT_VDBE_OP, 25000000, 250000000},
        {SQLITE_LIMIT_FUNCTION_ARG, 100, DBR_DB_MAX_ARGS},
        {SQLITE_LIMIT_TRIGGER_DEPTH, 100, DBR_DB_MAX_TRIGGERS},
    };
    for (size_t i = 0; i < DBR_COUNT(limits); i++) {
        (void)sqlite3_limit(db->sql, limits[i].which,
                            is_old ? limits[i].old : limits[i].now);
    }
}

static void set_limits(sqlite3 *sql)
{
    /* The same on every replica: they decide what succeeds. */
    (void)sqlite3_limit(sql, SQLITE_LIMIT_LENGTH, DBR_DB_MAX_LENGTH);
    (void)sqlite3_limit(sql, SQLITE_LIMIT_COLUMN, 2000);
    (void)sqlite3_limit(sql, SQLITE_LIMIT_EXPR_DEPTH, DBR_DEPTH_EXPRESSION);
    (void)sqlite3_limit(sql, SQLITE_LIMIT_COMPOUND_SELECT, 500);
    (void)sqlite3_limit(sql, SQLITE_LIMIT_ATTACHED, 0);
    (void)sqlite3_limit(sql, SQLITE_LIMIT_LIKE_PATTERN_LENGTH, DBR_WILDCARDS_MAX_PATTERN);
    (void)sqlite3_limit(sql, SQLITE_LIMIT_VARIABLE_NUMBER, 32766);
    (void)sqlite3_limit(sql, SQLITE_LIMIT_WORKER_THREADS, 0);
}

static const char *message_of(struct dbr_db *db, sqlite3 *sql, char out[DBR_VFS_DAMAGE])
{
    if (sql == NULL) {
        return "out of memory";
    }
    int rc = sqlite3_extended_errcode(sql);
    int below = dbr_db_below(db, rc);
    /* SQLite knows of no error where pages were written without a statement. */
    bool is_known = rc != SQLITE_OK && below != DEBROS_ELIMIT && below != DBR_EDENIED;
    return rc == SQLITE_IOERR_DATA  ? dbr_vfs_damage(db->vfs, out)
           : below == 0 || is_known ? sqlite3_errmsg(sql)
                                    : dbr_exhaustion_text(below);
}

const char *dbr_db_message(struct dbr_db *db, char out[DBR_VFS_DAMAGE])
{
    return message_of(db, db->sql, out);
}

int dbr_db_checkpoint(struct dbr_db *db, const char **why, char out[DBR_VFS_DAMAGE])
{
    int rc = dbr_checkpointer_run(db->checkpointer, &db->wal_pages);
    *why = rc == SQLITE_OK ? "" : message_of(db, db->checkpointer, out);
    return rc;
}

int dbr_db_below(struct dbr_db *db, int rc)
{
    if (db->kind == DBR_DB_APPLIER) {
        return dbr_vfs_error(db->vfs, false);
    }
    bool is_file = (rc & 0xff) == SQLITE_IOERR || (rc & 0xff) == SQLITE_CANTOPEN;
    return is_file ? sqlite3_system_errno(db->sql) : 0;
}

/* Whoever writes the schema may call the same functions in a statement, and none of them
 * reaches further: there is nothing to be kept from it. */
void dbr_db_trust_schema(struct dbr_db *db, bool trusted)
{
    if (trusted != db->trusts_schema) {
        (void)sqlite3_db_config(db->sql, SQLITE_DBCONFIG_TRUSTED_SCHEMA, (int)trusted,
                                NULL);
        db->trusts_schema = trusted;
    }
}

static int configure(struct dbr_db *db, const char *vfs, bool system)
{
    static const char applier[] =
        DBR_LEADER_FILE_SETUP "PRAGMA synchronous = OFF; PRAGMA temp_store = FILE; "
                              "PRAGMA foreign_keys = ON; PRAGMA mmap_size = 0; "
                              /* Else each freed page would go through the log. */
                              "PRAGMA secure_delete = FAST";
    static const char reader[] =
        "PRAGMA temp_store = FILE; PRAGMA mmap_size = 0; PRAGMA foreign_keys = ON; "
        "PRAGMA query_only = ON; PRAGMA secure_delete = FAST"; /* a query can ask */
    sqlite3 *sql = db->sql;
    (void)sqlite3_extended_result_codes(sql, 1);
    (void)sqlite3_busy_timeout(sql,
                               db->kind == DBR_DB_APPLIER ? DBR_VFS_HOLD_MS : BUSY_MS);
    (void)sqlite3_db_config(sql, SQLITE_DBCONFIG_DEFENSIVE, 1, NULL);
    /* Otherwise SQLite 3.40 cannot read a schema with JSON functions. An entry of an
     * old level switches it off for its own statements. */
    dbr_db_trust_schema(db, true);
    if (db->kind == DBR_DB_READER) {
        db->script.is_known = true;
    }
    (void)sqlite3_db_config(sql, SQLITE_DBCONFIG_ENABLE_LOAD_EXTENSION, 0, NULL);
    set_limits(sql);
    dbr_db_use_old_limits(db, false);
    (void)sqlite3_set_authorizer(sql, dbr_db_authorize, db);
    int rc = dbr_db_add_functions(db, system);
    if (rc == SQLITE_OK) {
        rc = dbr_kv_add_functions(db);
    }
    if (rc == SQLITE_OK) {
        rc = db->kind == DBR_DB_APPLIER
                 ? dbr_dates_add(sql, vfs, db->dates, &db->proposes)
                 : dbr_db_supply(db, true);
    }
    const char *setup = db->kind == DBR_DB_APPLIER ? applier : reader;
    rc = rc == SQLITE_OK ? dbr_builtin_exec(db, setup) : rc;
    /* Of these, only the applier's settings load the schema. */
    if (rc != SQLITE_OK && !system && dbr_unreadable_is_met(db)) {
        rc = dbr_unreadable_load(db);
        rc = rc == SQLITE_OK ? dbr_builtin_exec(db, setup) : rc;
    }
    /* Members must find each other after a power cut, before the log can come again. */
    if (rc == SQLITE_OK && db->kind == DBR_DB_APPLIER && system) {
        rc = dbr_builtin_exec(db, "PRAGMA synchronous = FULL");
    }
    if (rc == SQLITE_OK && db->kind == DBR_DB_APPLIER) {
        (void)sqlite3_update_hook(sql, row_was_written, db);
        db->pages = dbr_leader_file_join(sql, &db->proposes, &db->wal_pages);
        if (!system) {
            dbr_leader_file_shorten_journal(db->pages);
        }
    }
    sqlite3_progress_handler(sql, DBR_DB_STEP_UNIT, dbr_db_progress, db);
    struct dbr_vfs_progress on_read = {page_was_read, db};
    (void)sqlite3_file_control(sql, "main", DBR_VFS_SET_PROGRESS, &on_read);
    return rc;
}

/* Where it fails, its connection stands in the other's place and says why. */
static int open_checkpointer(struct dbr_db *db, const char *path)
{
    int rc = dbr_checkpointer_open(&db->sql, db->vfs, path);
    if (rc == SQLITE_OK) {
        db->checkpointer = db->sql;
        db->sql = NULL;
    }
    return rc;
}

int dbr_db_open_with(struct dbr_db **out, struct dbr_vfs *vfs, const char *path,
                     const struct dbr_db_options *options, debros_detail *detail)
{
    struct dbr_db *db = dbr_calloc(1, sizeof(*db));
    if (db == NULL) {
        return dbr_detail_set(detail, DEBROS_ENOMEM, "%s: out of memory", path);
    }
    bool applier = options->kind == DBR_DB_APPLIER;
    db->kind = options->kind;
    db->ns = "";
    db->dates = options->dates;
    db->vfs = vfs;
    dbr_cache_init(&db->cache, &dbr_vfs_memory(vfs)->prepared,
                   applier ? DBR_CACHE_WRITER : DBR_CACHE_READER);
    int flags = SQLITE_OPEN_NOMUTEX | SQLITE_OPEN_PRIVATECACHE |
                (options->has_old_sqlite ? DBR_OPEN_OLD_SQLITE : 0) |
                (applier ? SQLITE_OPEN_READWRITE : SQLITE_OPEN_READONLY);
    const char *name = applier ? dbr_leader_file_vfs(vfs) : dbr_vfs_reader(vfs);
    if (dbr_spill_open(&db->usage.spill, vfs, path) != 0) {
        dbr_free(db);
        return dbr_detail_set(detail, DEBROS_ENOMEM, "%s: out of memory", path);
    }
    int rc = applier && !options->is_shadow ? open_checkpointer(db, path) : SQLITE_OK;
    if (rc == SQLITE_OK) {
        rc = sqlite3_open_v2(path, &db->sql, flags, name);
    }
    if (rc == SQLITE_OK && options->is_shadow) {
        dbr_leader_file_renew_shadow(db->sql);
    }
    if (rc == SQLITE_OK) {
        db->build = dbr_db_build_of(vfs, db->sql);
        rc = configure(db, name, options->is_system);
    }
    if (rc == SQLITE_OK) {
        *out = db;
        return 0;
    }
    int below = db->sql == NULL ? DEBROS_ENOMEM : dbr_db_below(db, rc);
    int err = (rc & 0xff) == SQLITE_NOMEM  ? DEBROS_ENOMEM
              : (rc & 0xff) == SQLITE_FULL ? DEBROS_ENOSPC
              : (rc & 0xff) == SQLITE_BUSY ? DEBROS_EBUSY
              : dbr_is_exhaustion(below)   ? below
                                           : DEBROS_EIO;
    char words[DBR_VFS_DAMAGE];
    dbr_detail_set(detail, err, "%s: cannot be opened: %s", path,
                   err == DEBROS_EBUSY && applier ? dbr_vfs_damage(vfs, words)
                                                  : dbr_db_message(db, words));
    dbr_db_close(db);
    return err;
}

int dbr_db_open(struct dbr_db **out, struct dbr_vfs *vfs, enum dbr_db_kind kind,
                const char *path, bool system, debros_detail *detail)
{
    const struct dbr_db_options options = {
        .kind = kind, .is_system = system, .dates = DBR_DATES_FIRST_SET};
    return dbr_db_open_with(out, vfs, path, &options, detail);
}

void dbr_db_close(struct dbr_db *db)
{
    if (db == NULL) {
        return;
    }
    dbr_usage_reset(db);
    dbr_db_clear_cache(db);
    dbr_changes_drop(db);
    dbr_capture_close(db);
    dbr_stale_finish(&db->stale);
    dbr_streams_close(&db->streams);
    dbr_keyrings_forget(&db->keyrings);
    dbr_dedup_destroy(db->dedup);
    for (size_t i = 0; i < DBR_COUNT(db->internal); i++) {
        (void)sqlite3_finalize(db->internal[i]);
    }
    db->trusted = true;
    int rc = sqlite3_close(db->sql);
    dbr_assert(rc == SQLITE_OK);
    /* The last one to close checkpoints and removes the WAL. */
    rc = sqlite3_close(db->checkpointer);
    dbr_assert(rc == SQLITE_OK);
    dbr_spill_close(&db->usage.spill);
    dbr_free(db);
}

/* ---- Statements of users ----------------------------------------------------------- */

void dbr_db_clear_cache(struct dbr_db *db)
{
    db->kv.table = DBR_KV_UNKNOWN;
    db->dates_known = false; /* whoever calls this has changed the schema, or undone it */
    db->stale.is_known = db->knows_captures = db->keyrings.is_at_risk = false;
    dbr_streams_forget(&db->streams);
    dbr_cache_clear(&db->cache);
}

/* Takes the statement. */
static int keep(struct dbr_db *db, const struct dbr_cache_key *key, sqlite3_stmt *stmt)
{
    struct dbr_cached *cached = dbr_cache_add(&db->cache, key, stmt);
    if (cached == NULL) {
        return SQLITE_NOMEM;
    }
    cached->changes_schema = db->changes_schema;
    cached->needs_admin = db->needs_admin;
    cached->has_slow_call = db->has_slow_call;
    return SQLITE_OK;
}

/* The leader's file answers PRAGMA journal_mode, and SQLite gives the column the name of
 * the answer. */
static int name_column(struct dbr_db *db, sqlite3_stmt **stmt)
{
    const char *name = db->is_pragma && sqlite3_column_count(*stmt) == 1
                           ? sqlite3_column_name(*stmt, 0)
                           : NULL;
    if (name == NULL || strcmp(name, "wal") != 0) {
        return SQLITE_OK;
    }
    (void)sqlite3_finalize(*stmt);
    return sqlite3_prepare_v3(db->sql, "SELECT 'wal' AS journal_mode", -1,
                              SQLITE_PREPARE_PERSISTENT, stmt, NULL);
}

/* Whether it is [EXPLAIN [QUERY PLAN]] PRAGMA [schema.]data_version. */
static bool is_data_version(const char *text)
{
    struct dbr_sql_token verb = dbr_sql_token(text);
    while (dbr_sql_token_is(verb, "EXPLAIN") || dbr_sql_token_is(verb, "QUERY") ||
           dbr_sql_token_is(verb, "PLAN")) {
        verb = dbr_sql_token_after(verb);
    }
    struct dbr_sql_token name = dbr_sql_token_after(verb);
    struct dbr_sql_token dot = dbr_sql_token_after(name);
    name = dbr_sql_token_is_sign(dot, '.') ? dbr_sql_token_after(dot) : name;
    return dbr_sql_token_is(verb, "PRAGMA") && dbr_sql_token_names(name, "DATA_VERSION");
}

static bool is_case_sensitive(const struct dbr_db *db)
{
    return db->has_like_mark || db->script.is_case_sensitive;
}

static int rewrite_like(struct dbr_db *db, struct dbr_rewrite *rewrite, const char **sql)
{
    db->has_like_mark = dbr_db_runs_alone(db) && dbr_like_is_marked(*sql);
    int rc = is_case_sensitive(db) ? dbr_like_rewrite(rewrite, sql) : SQLITE_OK;
    if (rc == SQLITE_TOOBIG) {
        (void)snprintf(db->refusal, sizeof(db->refusal),
                       "more than %u LIKE within each other are not allowed with PRAGMA "
                       "case_sensitive_like: use GLOB",
                       DBR_LIKE_MAX_DEPTH);
    }
    return rc;
}

static int prepare_anew(struct dbr_db *db, const char *text, sqlite3_stmt **out,
                        bool *more)
{
    struct dbr_buf copy = {0};
    struct dbr_rewrite like = {0};
    struct dbr_rewrite catalog = {0};
    struct dbr_rewrite probes = {0};
    const char *tail = "";
    const char *word = dbr_sql_skip_blanks(text);
    db->is_pragma =
        strncasecmp(word, "PRAGMA", 6) == 0 || strncasecmp(word, "EXPLAIN", 7) == 0;
    db->asks_version = db->is_pragma && is_data_version(word);
    db->is_alter = strncasecmp(word, "ALTER", 5) == 0;
    const char *sql = db->kv.is_named ? dbr_kv_statement(db, text) : text;
    int rc = dbr_usage_allows_text(db, sql) ? dbr_dates_read_text(db, sql)
                                            : SQLITE_INTERRUPT;
    if (rc == SQLITE_OK && db->proposes != 0 && !db->trusted &&
        dbr_sql_token_is(dbr_sql_token(sql), "ALTER")) { /* also behind a BOM */
        rc = dbr_db_authorize_alter(db, sql);
    }
    rc = rc == SQLITE_OK ? dbr_db_tell_planner(db) : rc;
    rc = rc == SQLITE_OK && db->proposes != 0 ? dbr_streams_load(db) : rc;
    rc = rc == SQLITE_OK ? rewrite_like(db, &like, &sql) : rc;
    if (rc == SQLITE_OK && dbr_db_runs_alone(db) && !db->kv.is_named) {
        rc = dbr_catalog_rewrite(&catalog, &sql, db->sql, &db->has_catalog);
    }
    if (rc == SQLITE_OK && db->proposes != 0) {
        rc = dbr_counters_rewrite(&probes, &sql);
    }
    rc = rc == SQLITE_OK ? dbr_strict_names_check(db, &sql, &copy) : rc;
    if (rc == SQLITE_OK) {
        unsigned views = is_case_sensitive(db) ? DBR_LIKE_IN_VIEWS : 0;
        rc = sqlite3_prepare_v3(db->sql, sql, (int)strlen(sql) + 1,
                                SQLITE_PREPARE_PERSISTENT | views, out, &tail);
    }
    db->asks_version = false;
    *more = rc == SQLITE_OK && (*out != NULL || db->script.word != DBR_SCRIPT_NONE) &&
            *dbr_sql_skip_blanks(tail) != '\0';
    dbr_buf_finish(&copy);
    dbr_buf_finish(&like.text);
    dbr_buf_finish(&catalog.text);
    dbr_buf_finish(&probes.text);
    return rc;
}

int dbr_db_prepare(struct dbr_db *db, const char *text, sqlite3_stmt **out, bool *more)
{
    struct dbr_cache_key key = dbr_db_cache_key(db, text);
    struct dbr_cached *cached = dbr_cache_find(&db->cache, &key);
    *out = NULL;
    *more = false;
    db->refusal[0] = '\0';
    db->changes_schema = false;
    db->script.word = DBR_SCRIPT_NONE;
    db->needs_admin = db->has_slow_call = false;
    if (cached != NULL && cached->needs_admin && db->is_restricted) {
        cached = NULL; /* the authorizer must see it again */
    }
    if (db->kind == DBR_DB_READER &&
        strncasecmp(dbr_sql_skip_blanks(text), "EXPLAIN", 7) == 0) {
        /* EXPLAIN does not notice that another connection has changed the schema. So a
         * real query loads the schema, and the statement is prepared again. */
        int rc = sqlite3_exec(db->sql, "SELECT 1 FROM sqlite_schema LIMIT 1", NULL, NULL,
                              NULL);
        if (rc != SQLITE_OK) {
            return rc;
        }
    } else if (cached != NULL) {
        dbr_cache_use(&db->cache, cached);
        db->changes_schema = cached->changes_schema;
        db->has_slow_call = cached->has_slow_call;
        *out = cached->stmt;
        return SQLITE_OK;
    }
    sqlite3_stmt *stmt = NULL;
    int rc = prepare_anew(db, text, &stmt, more);
    if (stmt == NULL || *more || db->script.word != DBR_SCRIPT_NONE) {
        (void)sqlite3_finalize(stmt);
        return rc;
    }
    rc = name_column(db, &stmt);
    if (rc == SQLITE_OK) {
        rc = keep(db, &key, stmt);
    }
    *out = rc == SQLITE_OK ? stmt : NULL;
    return rc;
}

int dbr_db_prepare_once(struct dbr_db *db, const char *text, sqlite3_stmt **out,
                        bool *more)
{
    *out = NULL;
    db->refusal[0] = '\0';
    db->changes_schema = db->needs_admin = false;
    db->script.word = DBR_SCRIPT_NONE;
    /* SQLite notices only in a step that another connection has changed the schema. */
    int rc = db->kind == DBR_DB_READER
                 ? dbr_builtin_exec(db, "SELECT 1 FROM sqlite_schema LIMIT 1")
                 : SQLITE_OK;
    rc = rc == SQLITE_OK ? prepare_anew(db, text, out, more) : rc;
    return rc == SQLITE_OK && *out != NULL ? name_column(db, out) : rc;
}

static int count_pages(struct dbr_db *db, enum dbr_builtin which, uint64_t *out)
{
    sqlite3_stmt *stmt = NULL;
    int rc = dbr_builtin_get(db, which, &stmt);
    if (rc == SQLITE_OK) {
        rc = dbr_builtin_step(db, stmt);
    }
    if (rc == SQLITE_ROW) {
        *out = (uint64_t)sqlite3_column_int64(stmt, 0);
        rc = SQLITE_OK;
    }
    (void)sqlite3_reset(stmt);
    return rc;
}

int dbr_db_full_size(struct dbr_db *db, uint64_t *out)
{
    uint64_t all = 0;
    int rc = count_pages(db, DBR_BUILTIN_PAGES, &all);
    *out = all * DBR_PAGE_SIZE;
    return rc;
}

int dbr_db_size(struct dbr_db *db, uint64_t *out)
{
    uint64_t all = 0;
    uint64_t unused = 0;
    int rc = count_pages(db, DBR_BUILTIN_PAGES, &all);
    if (rc == SQLITE_OK) {
        rc = count_pages(db, DBR_BUILTIN_FREE_PAGES, &unused);
    }
    if (rc == SQLITE_OK) {
        *out = (all - unused) * DBR_PAGE_SIZE;
    }
    return rc;
}

int dbr_db_time(sqlite3_int64 *out_ms, const struct dbr_db *db)
{
    sqlite3_vfs *vfs = NULL;
    int rc =
        sqlite3_file_control(db->sql, "main", SQLITE_FCNTL_VFS_POINTER, (void *)&vfs);
    return rc == SQLITE_OK ? vfs->xCurrentTimeInt64(vfs, out_ms) : rc;
}

void dbr_db_begin_transaction(struct dbr_db *db, uint64_t seed, uint64_t index)
{
    dbr_rng_seed(&db->rng, seed);
    db->index = index;
    db->versions = 0;
    db->has_large_rowid = false;
    db->deletions = 0;
    db->changes_base = sqlite3_total_changes64(db->sql);
    db->units_left = (uint64_t)db->max_steps * (1000000 / DBR_DB_STEP_UNIT);
    db->stopped = false;
    db->pages_read = db->quick_steps = 0;
    db->schema_changed = false;
    dbr_usage_reset(db);
    dbr_counters_begin_transaction(db);
    dbr_streams_begin_transaction(&db->streams);
}
