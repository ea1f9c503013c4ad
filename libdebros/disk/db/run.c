#include "run.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/exhaustion.h"
#include "base/text.h"
#include "cached_settings.h"
#include "command/token.h"
#include "db/capture/capture.h"
#include "description.h"
#include "db/functions/extra.h"
#include "pragma.h"
#include "db/backup/source_schema.h"
#include "command/types.h"
#include "command/streams.h"
#include "db/streams/tables.h"

#ifdef __GNUC__
__attribute__((format(printf, 4, 5)))
#endif
static int
fail(struct dbr_run *out, int err, int reason, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    dbr_text_format(out->detail, sizeof(out->detail), format, args);
    va_end(args);
    out->err = err;
    out->reason = reason;
    return err;
}

int dbr_run_trouble(int rc, int disk)
{
    if (disk != 0) {
        return dbr_is_exhaustion(disk) ? disk : DEBROS_EIO;
    }
    if (rc == SQLITE_CORRUPT_VTAB) {
        return 0; /* full text search says so about wrong commands too */
    }
    switch (rc & 0xff) {
    case SQLITE_NOMEM:
        return DEBROS_ENOMEM;
    case SQLITE_IOERR:
    case SQLITE_CORRUPT:
    case SQLITE_NOTADB:
    case SQLITE_CANTOPEN:
    case SQLITE_PROTOCOL:
        return DEBROS_EIO;
    default:
        return 0; /* FULL without a full disk: no rowid is left */
    }
}

static int refuse_unreadable(struct dbr_run *out, const struct dbr_db *db,
                             const char *what)
{
    return fail(out, DEBROS_ESTATE, SQLITE_CORRUPT,
                "%.80s: SQLite %s of this member cannot read the schema of the "
                "namespace: %s: update its SQLite, or drop this object with one "
                "statement alone",
                what, sqlite3_libversion(), db->unreadable.why);
}

/* Puts SQLite's code into words. */
static int explain(struct dbr_run *out, struct dbr_db *db, struct dbr_vfs *vfs, int rc)
{
    bool applier = db->kind == DBR_DB_APPLIER;
    int disk = applier ? dbr_vfs_error(vfs, false) : dbr_db_below(db, rc);
    int trouble = dbr_run_trouble(rc, disk);
    if (db->proposes != 0 && disk == 0 && (rc & 0xff) == SQLITE_CORRUPT) {
        trouble = 0; /* of a schema that the statement itself brings; SQLite undoes it */
    }
    if (trouble != 0) {
        char words[DBR_VFS_DAMAGE];
        out->trouble = true;
        return fail(out, trouble, rc, "%s",
                    trouble == DEBROS_ENOMEM ? "out of memory"
                                             : dbr_db_message(db, words));
    }
    if (db->refusal[0] != '\0') {
        bool lacks_role = db->needs_admin && db->is_restricted;
        return fail(out, DEBROS_EACCES, lacks_role ? DEBROS_REASON_MISSING_ROLE : rc,
                    "%s", db->refusal);
    }
    if (dbr_db_is_unreadable(db) && !db->kv.is_named &&
        (rc == SQLITE_ERROR || rc == SQLITE_AUTH)) {
        return refuse_unreadable(out, db, sqlite3_errmsg(db->sql));
    }
    switch (rc & 0xff) {
    case SQLITE_AUTH:
        return fail(out, DEBROS_EACCES, rc, "%s", sqlite3_errmsg(db->sql));
    case SQLITE_INTERRUPT:
        return applier && db->proposes != 0
                   ? fail(out, DEBROS_ELIMIT, rc, "stopped before its end")
               : applier
                   ? fail(out, DEBROS_ELIMIT, rc,
                          "stopped: the transaction took more than %u million steps",
                          db->max_steps)
               : db->ends != NULL && atomic_load(db->ends)
                   ? fail(out, DEBROS_EBUSY, rc,
                          "stopped: a snapshot takes the databases' place: ask again")
                   : fail(out, DEBROS_ETIMEDOUT, rc, "stopped: the deadline passed");
    case SQLITE_FULL:
        return applier ? fail(out, DEBROS_ESQL, rc, "%s", sqlite3_errmsg(db->sql))
                       : fail(out, DEBROS_ENOSPC, rc,
                              "no space left on the disk for what the query sorts");
    case SQLITE_TOOBIG:
        return fail(out, DEBROS_ELIMIT, rc, "%s: a value or row may have %d bytes",
                    sqlite3_errmsg(db->sql), DBR_DB_MAX_LENGTH);
    case SQLITE_BUSY:
        out->trouble = applier;
        return fail(out, applier ? DEBROS_EIO : DEBROS_EBUSY, rc, "%s",
                    sqlite3_errmsg(db->sql));
    default:
        return fail(out, DEBROS_ESQL, rc, "%s", sqlite3_errmsg(db->sql));
    }
}

int dbr_run_bind(sqlite3_stmt *stmt, const debros_statement *statement)
{
    int rc = SQLITE_OK;
    for (size_t i = 0; rc == SQLITE_OK && i < statement->n_params; i++) {
        const debros_value *value = &statement->params[i];
        /* A NULL pointer would bind NULL. */
        const void *data = value->as.bytes.data;
        int at = (int)i + 1;
        switch (value->type) {
        case DEBROS_INTEGER:
            rc = sqlite3_bind_int64(stmt, at, value->as.integer);
            break;
        case DEBROS_REAL:
            rc = sqlite3_bind_double(stmt, at, value->as.real);
            break;
        case DEBROS_TEXT:
            rc = sqlite3_bind_text64(stmt, at, value->as.bytes.len == 0 ? "" : data,
                                     value->as.bytes.len, SQLITE_STATIC, SQLITE_UTF8);
            break;
        case DEBROS_BLOB:
            rc = sqlite3_bind_blob64(stmt, at, value->as.bytes.len == 0 ? "" : data,
                                     value->as.bytes.len, SQLITE_STATIC);
            break;
        case DEBROS_NULL:
        default:
            rc = sqlite3_bind_null(stmt, at);
            break;
        }
    }
    return rc;
}

static int check_text(struct dbr_run *out, struct dbr_db *db, struct dbr_vfs *vfs,
                      const debros_statement *statement)
{
    /* VACUUM asks the authorizer late and in others' words. */
    if (strncasecmp(dbr_sql_skip_blanks(statement->sql), "VACUUM", 6) == 0) {
        if (dbr_db_need_admin(db, "VACUUM") != SQLITE_OK) {
            return explain(out, db, vfs, SQLITE_AUTH);
        }
        return fail(out, DEBROS_EACCES, SQLITE_AUTH,
                    "VACUUM is not allowed here: send it alone, as a transaction of its "
                    "own, without INTO");
    }
    if (db->proposes != 0 && dbr_command_is(statement, DBR_CMD_RESTORE)) {
        return fail(out, DEBROS_ESQL, SQLITE_MISMATCH,
                    "the leader cannot use the pages of this backup: send its rows");
    }
    const char *refusal = dbr_dates_refusal(db, statement->sql);
    if (refusal != NULL) {
        return fail(out, DEBROS_EACCES, SQLITE_AUTH, "%s", refusal);
    }
    /* An earlier version could become the leader, and could not write to the table. */
    bool is_mixed =
        db->proposes != 0 && !dbr_level_allows_extras_in_schema(db->feature_level);
    const char *function = is_mixed ? dbr_extra_in_schema(statement->sql) : NULL;
    if (function != NULL) {
        return fail(out, DEBROS_EACCES, SQLITE_AUTH,
                    "%s in the schema is not allowed yet: all members with a replica "
                    "must run libdebros 0.8 or later",
                    function);
    }
    /* It would also write to a captured table without a message. */
    if (db->proposes != 0 && !dbr_level_has_streams(db->feature_level) &&
        strncasecmp(dbr_sql_skip_blanks(statement->sql), "CREATE", 6) == 0 &&
        strstr(statement->sql, DBR_STREAMS_MARK) != NULL) {
        return fail(out, DEBROS_EACCES, SQLITE_AUTH, DBR_STREAM_TOO_EARLY);
    }
    return 0;
}

static int refuse_count(struct dbr_run *out, bool has_more)
{
    return fail(out, DEBROS_EINVAL, DEBROS_REASON_STATEMENT_COUNT, "%s",
                has_more ? "more than one statement in the text: send each on its own in "
                           "one transaction"
                         : "the text holds no statement");
}

static int refuse_write(struct dbr_run *out)
{
    return fail(out, DEBROS_EINVAL, DEBROS_REASON_STATEMENT_WRITES,
                "this statement writes: use exec");
}

/* The whole request is undone. A short one waits, and runs again. */
static int await_old_replicas(struct dbr_run *out, struct dbr_db *db)
{
    bool waits = db->budget.now_ms != NULL && db->stale.awaits_refill != NULL;
    if (waits) {
        *db->stale.awaits_refill = true;
    }
    db->stopped = db->stopped || db->quick || waits;
    return fail(out, DEBROS_EBUSY, DEBROS_REASON_LOCKED, DBR_SQL_OLD_REPLICA);
}

static int check_indexes(struct dbr_run *out, struct dbr_db *db, struct dbr_vfs *vfs,
                         const debros_statement *statement, sqlite3_stmt *stmt)
{
    const struct dbr_stale_index *index = NULL;
    int rc = dbr_stale_find(&index, db, stmt, statement, dbr_run_bind);
    if (rc != SQLITE_OK || index == NULL) {
        return rc != SQLITE_OK ? explain(out, db, vfs, rc) : 0;
    }
    if (index->is_broken && index->search != NULL) {
        return fail(out, DEBROS_ESQL, SQLITE_CORRUPT_INDEX,
                    "the full-text index %.80s has words of another SQLite, and differs "
                    "from its table: drop it, and create and fill it again",
                    index->name);
    }
    if (index->is_broken) {
        return fail(out, DEBROS_ESQL, SQLITE_CORRUPT_INDEX,
                    "SQLite %s could not fill the index %.80s again, because it computes "
                    "other values than the one before: drop the index, and create it "
                    "again to see why",
                    sqlite3_libversion(), index->name);
    }
    if (dbr_db_is_unreadable(db)) {
        return refuse_unreadable(out, db, "another SQLite has filled its index");
    }
    if (db->kind == DBR_DB_APPLIER) {
        return await_old_replicas(out, db);
    }
    db->stopped = db->quick; /* only the node knows what to do */
    return fail(out, DEBROS_ESTATE, DBR_SQL_REASON_STALE_INDEX,
                "another SQLite has filled the index %.80s", index->name);
}

/* 0 and a bound statement. */
static int prepare(struct dbr_run *out, struct dbr_db *db, struct dbr_vfs *vfs,
                   const debros_statement *statement, sqlite3_stmt **stmt)
{
    bool more = false;
    if (check_text(out, db, vfs, statement) != 0) {
        return out->err;
    }
    const char *sql = statement->sql;
    db->refusal[0] = '\0';
    int rc = !db->kv.is_named             ? dbr_foreign_keys_choose(db, &sql)
             : db->kind == DBR_DB_APPLIER ? dbr_kv_make(db)
                                          : SQLITE_OK;
    rc = rc == SQLITE_OK ? dbr_dates_read_params(db, statement) : rc;
    rc = rc == SQLITE_OK && !db->kv.is_named ? dbr_capture_load(db) : rc;
    if (rc == SQLITE_OK) {
        rc = dbr_db_prepare(db, sql, stmt, &more);
    }
    if (db->kv.is_named && db->kind == DBR_DB_READER && rc == SQLITE_ERROR) {
        const char *plain = dbr_kv_plain(statement->sql);
        rc = plain == NULL ? rc : dbr_db_prepare(db, plain, stmt, &more);
        if (rc == SQLITE_ERROR) {
            return 0; /* there is no table: nothing was ever put */
        }
    }
    if (rc != SQLITE_OK) {
        explain(out, db, vfs, rc);
        if (dbr_command_type(statement->sql) > DBR_CMD_UNKNOWN &&
            out->err == DEBROS_ESQL) {
            out->reason = DEBROS_REASON_OLD_VERSION; /* the feature level is too low */
        }
        return out->err;
    }
    if (more || (*stmt == NULL && db->script.word == DBR_SCRIPT_NONE)) {
        return refuse_count(out, more);
    }
    size_t needed = (size_t)sqlite3_bind_parameter_count(*stmt);
    bool needs_none = statement->n_params == 0 && dbr_db_runs_alone(db) &&
                      sqlite3_stmt_isexplain(*stmt) != 0;
    if (needed != statement->n_params && !needs_none) {
        return fail(out, DEBROS_EINVAL, DEBROS_REASON_PARAMETER_COUNT,
                    "%zu parameter%s given, %zu needed", statement->n_params,
                    statement->n_params == 1 ? "" : "s", needed);
    }
    if (db->kind == DBR_DB_READER && !sqlite3_stmt_readonly(*stmt) &&
        sqlite3_stmt_isexplain(*stmt) == 0 && !dbr_pragma_has_no_value(statement->sql)) {
        return refuse_write(out);
    }
    if (*stmt != NULL && check_indexes(out, db, vfs, statement, *stmt) != 0) {
        return out->err;
    }
    rc = dbr_usage_allows_values(db, statement) ? dbr_run_bind(*stmt, statement)
                                                : SQLITE_INTERRUPT;
    if (rc != SQLITE_OK) {
        explain(out, db, vfs, rc);
        (void)sqlite3_clear_bindings(*stmt);
        return out->err;
    }
    return 0;
}

static int step_all(struct dbr_db *db, sqlite3_stmt *stmt, struct dbr_rows *rows)
{
    int rc = sqlite3_step(stmt);
    if (rows == NULL) {
        while (rc == SQLITE_ROW) {
            rc = sqlite3_step(stmt);
        }
        return rc;
    }
    /* Only now: the step may have prepared anew, with other columns. */
    dbr_rows_begin(rows, stmt);
    while (rc == SQLITE_ROW) {
        dbr_rows_add(rows, stmt);
        /* A replica whose rows nobody wants runs to the end, so all appliers must:
         * random() would go on from elsewhere. */
        if ((rows->too_large || rows->failed) && db->kind == DBR_DB_READER) {
            return SQLITE_DONE;
        }
        rc = sqlite3_step(stmt);
    }
    return rc;
}

/* BEGIN, COMMIT or a setting. */
static int run_word(struct dbr_run *out, struct dbr_db *db, struct dbr_vfs *vfs)
{
    const char *wrong = NULL;
    int rc = dbr_script_do(db, &wrong);
    if (db->script.word == DBR_SCRIPT_REMEMBER && rc == SQLITE_READONLY) {
        return refuse_write(out);
    }
    if (db->script.word == DBR_SCRIPT_REMEMBER && rc == SQLITE_CONSTRAINT) {
        return fail(out, DEBROS_ELIMIT, 0,
                    "%d keys have turned foreign keys off in this namespace within an "
                    "hour: use one of them, or wait",
                    DBR_FOREIGN_KEYS_MAX_CALLERS);
    }
    return wrong != NULL     ? fail(out, DEBROS_ESQL, SQLITE_ERROR, "%s", wrong)
           : rc != SQLITE_OK ? explain(out, db, vfs, rc)
                             : 0;
}

/* After a statement, also one that has failed: OR FAIL keeps rows. SQLite's code. */
static int review_indexes(struct dbr_run *out, struct dbr_db *db)
{
    bool has_failed = out->err != 0;
    bool misleads = false;
    int rc = !has_failed && db->changes_schema ? dbr_stale_forget_dropped(db) : SQLITE_OK;
    rc = rc == SQLITE_OK ? dbr_old_replicas_after(&misleads, db, has_failed) : rc;
    if (misleads) {
        (void)await_old_replicas(out, db);
    }
    return rc;
}

/* SQLite counts each run of a trigger or a cascade as a run of the statement. */
static unsigned count_runs(sqlite3_stmt *stmt)
{
    return (unsigned)sqlite3_stmt_status(stmt, SQLITE_STMTSTATUS_RUN, 0);
}

/* SQLite keeps a journal for a statement only if it expects an error, as of a constraint.
 * And it counts the rows that OR FAIL leaves only outside of triggers. Any statement can
 * also fail while a search index writes the words of earlier ones. */
static bool may_be_torn(const struct dbr_db *db, int rc, bool ran_trigger)
{
    bool is_expected =
        (rc & 0xff) == SQLITE_CONSTRAINT && rc != SQLITE_CONSTRAINT_DATATYPE;
    return db->proposes != 0 && (!is_expected || (ran_trigger && !db->kv.is_named));
}

/* A row must not stay without its message, and SQLite cannot undo the statement now. */
static void end_capture(struct dbr_run *out, struct dbr_db *db, int result)
{
    char why[sizeof(out->detail)] = "";
    int rc = dbr_capture_end(db, result, why, sizeof(why));
    if (rc == SQLITE_OK) {
        return;
    }
    if (why[0] != '\0') {
        fail(out, DEBROS_EINVAL, DEBROS_REASON_CANNOT_CAPTURE, "%s", why);
    } else if (rc != result) {
        explain(out, db, db->vfs, rc);
    }
    (void)dbr_builtin_run(db, DBR_BUILTIN_ROLLBACK);
    dbr_db_clear_cache(db);
    out->undone = sqlite3_get_autocommit(db->sql) != 0;
    out->trouble = out->trouble || (!out->undone && !db->stopped);
}

static int run_statement(struct dbr_run *out, struct dbr_db *db, struct dbr_vfs *vfs,
                         const debros_statement *statement, struct dbr_rows *rows)
{
    sqlite3_stmt *stmt = NULL;
    dbr_counters_read_mark(db, statement->sql);
    if (prepare(out, db, vfs, statement, &stmt) != 0) {
        return out->err;
    }
    if (stmt == NULL) {
        if (rows != NULL) {
            dbr_rows_none(rows);
        }
        return db->kv.is_named ? 0 : run_word(out, db, vfs);
    }
    int rc = dbr_old_replicas_before(db, statement->sql);
    rc = rc == SQLITE_OK ? dbr_keyrings_note(db) : rc;
    rc = rc == SQLITE_OK ? dbr_capture_begin(db, stmt) : rc;
    rc = rc == SQLITE_OK ? dbr_counters_before(db, statement->sql) : rc;
    int64_t before = sqlite3_total_changes64(db->sql);
    unsigned runs = count_runs(stmt);
    /* The limit in steps begins anew with each run of a kept statement. */
    (void)sqlite3_stmt_status(stmt, SQLITE_STMTSTATUS_VM_STEP, 1);
    struct dbr_quick_start start = dbr_quick_before_run(db);
    rc = rc == SQLITE_OK ? step_all(db, stmt, rows) : rc;
    dbr_quick_after_run(db, stmt, start);
    dbr_counters_after(db, statement->sql);
    if (rc != SQLITE_DONE) {
        explain(out, db, vfs, rc);
        out->undone = db->kind == DBR_DB_APPLIER && sqlite3_get_autocommit(db->sql) != 0;
        out->is_torn = may_be_torn(db, rc, count_runs(stmt) - runs > 1);
    } else if (sqlite3_total_changes64(db->sql) != before) {
        out->rows_affected = sqlite3_changes64(db->sql);
    }
    if (rc == SQLITE_DONE && db->kv.is_named &&
        !dbr_kv_end(db, statement, out->rows_affected > 0, rows)) {
        out->trouble = true;
        fail(out, DEBROS_ENOMEM, SQLITE_NOMEM, "out of memory");
    }
    bool gives_version =
        db->kv.is_named && dbr_level_tells_kv_versions(db->feature_level);
    out->last_insert_id = gives_version ? db->kv.given : dbr_counters_last_id(db);
    (void)sqlite3_reset(stmt);
    (void)sqlite3_clear_bindings(stmt);
    int result = rc;
    rc = dbr_cached_settings_publish(db, statement->sql);
    rc = rc == SQLITE_OK && !out->trouble ? review_indexes(out, db) : rc;
    if (rc != SQLITE_OK) {
        explain(out, db, vfs, rc);
        out->undone = sqlite3_get_autocommit(db->sql) != 0;
    }
    if (db->changes_schema) {
        /* Kept statements would prepare anew in their middle. */
        db->schema_changed = true;
        dbr_db_clear_cache(db);
    }
    if (db->capture != NULL) {
        end_capture(out, db, result);
    }
    return out->err;
}

/* A statement of a user for an applier that has left out a part of the schema. */
static int run_unreadable(struct dbr_run *out, struct dbr_db *db, struct dbr_vfs *vfs,
                          const char *sql, struct dbr_rows *rows)
{
    if (db->proposes == 0) { /* the other members have run it */
        refuse_unreadable(out, db, "an entry of statements cannot be applied");
        out->trouble = true;
        return out->err = DEBROS_EIO;
    }
    db->refusal[0] = '\0';
    int rc = db->script.is_one || !dbr_unreadable_can_drop(sql) ? SQLITE_NOTFOUND
             : dbr_db_need_admin(db, "a change of the schema") != SQLITE_OK
                 ? SQLITE_AUTH
                 : dbr_unreadable_drop(db, sql);
    if (rc == SQLITE_OK && rows != NULL) {
        dbr_rows_none(rows);
    }
    return rc == SQLITE_OK         ? 0
           : rc == SQLITE_NOTFOUND ? refuse_unreadable(out, db, "nothing is written")
                                   : explain(out, db, vfs, rc);
}

/* Shadow tables are for an admin, and never for an entry of an old log. */
static bool may_write_shadows(const struct dbr_db *db)
{
    return db->kind == DBR_DB_APPLIER && db->proposes != 0 && !db->is_restricted;
}

/* Whether it is DBR_CMD_RAW with an INSERT, and the namespace is being restored. */
static bool may_run_raw(struct dbr_db *db, const debros_statement *statement)
{
    static const char insert[] = "INSERT ";
    if (!dbr_command_is(statement, DBR_CMD_RAW) || !may_write_shadows(db)) {
        return false;
    }
    debros_bytes sql = statement->params->as.bytes;
    return sql.len >= sizeof(insert) &&
           memcmp(sql.data, insert, sizeof(insert) - 1) == 0 &&
           sqlite3_table_column_metadata(db->sql, "main", DBR_SCRIPT_RESTORING, NULL,
                                         NULL, NULL, NULL, NULL, NULL) == SQLITE_OK;
}

/* It may write to the tables in which a search index keeps its words. */
static int run_shadow_insert(struct dbr_run *out, struct dbr_db *db, struct dbr_vfs *vfs,
                             const debros_statement *insert, struct dbr_rows *rows)
{
    (void)sqlite3_db_config(db->sql, SQLITE_DBCONFIG_DEFENSIVE, 0, NULL);
    int err = run_statement(out, db, vfs, insert, rows);
    (void)sqlite3_db_config(db->sql, SQLITE_DBCONFIG_DEFENSIVE, 1, NULL);
    dbr_script_note(db, insert->sql);
    db->is_outdated = true; /* FTS5 does not know what its tables have got */
    return err;
}

static int run_raw(struct dbr_run *out, struct dbr_db *db, struct dbr_vfs *vfs,
                   const debros_statement *raw, struct dbr_rows *rows)
{
    debros_bytes text = raw->params->as.bytes;
    char *sql = dbr_calloc(text.len + 1, 1);
    if (sql == NULL) {
        out->trouble = true;
        return fail(out, DEBROS_ENOMEM, SQLITE_NOMEM, "out of memory");
    }
    memcpy(sql, text.data, text.len);
    const debros_statement insert = {sql, raw->params + 1, raw->n_params - 1};
    int err = run_shadow_insert(out, db, vfs, &insert, rows);
    dbr_free(sql);
    return err;
}

/* What an entry does to an applier never changes. */
static debros_statement question(const struct dbr_db *db, char out[DBR_PRAGMA_SIZE],
                                 const debros_statement *statement)
{
    debros_statement asked = *statement;
    if (db->kind == DBR_DB_READER) {
        const char *sql = dbr_pragma_question(out, statement->sql);
        if (sql != statement->sql && !dbr_script_does_more(statement->sql)) {
            asked.sql = sql;
        }
    }
    return asked;
}

static int describe(struct dbr_run *out, struct dbr_db *db, struct dbr_vfs *vfs,
                    debros_bytes sql, struct dbr_rows *rows)
{
    char text[DBR_PRAGMA_SIZE];
    struct dbr_description description;
    debros_statement asked = {
        .sql = dbr_arena_strndup(rows->arena, (const char *)sql.data, sql.len)};
    if (asked.sql == NULL) {
        rows->failed = true;
        return 0;
    }
    asked = question(db, text, &asked);
    db->refusal[0] = '\0';
    if (!dbr_description_is_vacuum(asked.sql) && check_text(out, db, vfs, &asked) != 0) {
        return out->err;
    }
    int rc = dbr_description_make(&description, db, asked.sql, rows);
    if (rc != SQLITE_OK) {
        return explain(out, db, vfs, rc);
    }
    out->described = description.rest;
    return description.n_statements == 1
               ? 0
               : refuse_count(out, description.n_statements > 1);
}

/* Takes the code of a function of db/streams/streams.h. */
static int explain_streams(struct dbr_run *out, struct dbr_db *db, int rc)
{
    if (rc != SQLITE_OK) {
        explain(out, db, db->vfs, rc);
        out->undone = db->kind == DBR_DB_APPLIER && sqlite3_get_autocommit(db->sql) != 0;
        out->is_torn = may_be_torn(db, rc, false);
    }
    return out->err;
}

int dbr_run_end_transaction(struct dbr_run *out, struct dbr_db *db)
{
    memset(out, 0, sizeof(*out));
    return explain_streams(out, db, dbr_streams_end_transaction(out, db));
}

static int run_any(struct dbr_run *out, struct dbr_db *db, struct dbr_vfs *vfs,
                   const debros_statement *statement, struct dbr_rows *rows)
{
    if (rows != NULL && dbr_description_is_asked(db, statement)) {
        return describe(out, db, vfs, statement->params[1].as.bytes, rows);
    }
    char text[DBR_PRAGMA_SIZE];
    debros_statement asked = question(db, text, statement);
    if (db->kind == DBR_DB_APPLIER && dbr_db_is_unreadable(db) &&
        !dbr_command_is_kv(dbr_command_type(statement->sql))) {
        return run_unreadable(out, db, vfs, statement->sql, rows);
    }
    if (dbr_command_is_stream(dbr_command_type(asked.sql)) && dbr_db_runs_alone(db)) {
        return explain_streams(out, db, dbr_streams_run(out, db, statement, rows));
    }
    dbr_kv_begin(db, asked.sql);
    if (may_run_raw(db, statement)) {
        return run_raw(out, db, vfs, statement, rows);
    }
    if (may_write_shadows(db) &&
        strncmp(dbr_sql_skip_blanks(asked.sql), DBR_SHADOW_INSERT,
                strlen(DBR_SHADOW_INSERT)) == 0) {
        return run_shadow_insert(out, db, vfs, &asked, rows);
    }
    dbr_vfs_hold_reader_time(true);
    int err = run_statement(out, db, vfs, &asked, rows);
    dbr_vfs_hold_reader_time(false);
    db->kv.is_named = false;
    dbr_script_note(db, asked.sql);
    if (err == 0 && db->streams.has_receipts) {
        err = explain_streams(out, db, dbr_streams_use_receipts(out, db));
    }
    return err;
}

/* ---- Within the limits ------------------------------------------------------------- */

static int run_with_limits(struct dbr_run *out, struct dbr_db *db, struct dbr_vfs *vfs,
                           const debros_statement *statement, struct dbr_rows *rows)
{
    if (dbr_db_runs_alone(db)) {
        return run_any(out, db, vfs, statement, rows);
    }
    dbr_db_use_old_limits(db, true);
    int err = run_any(out, db, vfs, statement, rows);
    dbr_db_use_old_limits(db, false);
    return err;
}

/* SQLite reports what db/usage.h has refused as a lack of memory or as an interrupt. That
 * is no trouble of the node. */
static int explain_excess(struct dbr_run *out, struct dbr_db *db, struct dbr_vfs *vfs)
{
    bool applier = db->kind == DBR_DB_APPLIER;
    if (applier && dbr_vfs_error(vfs, false) != 0) {
        return explain(out, db, vfs, SQLITE_IOERR);
    }
    out->trouble = false;
    out->undone = applier && sqlite3_get_autocommit(db->sql) != 0;
    if (db->usage.excess == DBR_EXCESS_INTERRUPT) {
        db->refusal[0] = '\0';
        return explain(out, db, vfs, SQLITE_INTERRUPT);
    }
    dbr_usage_fail(out, db);
    return out->err;
}

/* True: the read has got the memory that it lacked. Its rows are forgotten. */
static bool starts_again(struct dbr_db *db, struct dbr_rows *rows, size_t bytes_before)
{
    if (db->usage.excess != DBR_EXCESS_SHARED_MEMORY || !db->usage.can_restart ||
        !dbr_usage_wait(db)) {
        return false;
    }
    if (rows != NULL) {
        rows->bytes = bytes_before;
        rows->too_large = rows->failed = false;
    }
    return true;
}

int dbr_run(struct dbr_run *out, struct dbr_db *db, struct dbr_vfs *vfs,
            const debros_statement *statement, struct dbr_rows *rows)
{
    bool reads = db->kind == DBR_DB_READER;
    size_t bytes_before = rows != NULL ? rows->bytes : 0;
    enum dbr_usage_kind kind = reads ? DBR_USAGE_REPEATABLE : DBR_USAGE_ONCE;
    if (dbr_command_is_kv(dbr_command_type(statement->sql))) {
        kind = DBR_USAGE_KEYS;
    }
    if (reads) {
        dbr_usage_reset(db);
    }
    do {
        memset(out, 0, sizeof(*out));
        bool is_whole = dbr_usage_enter(db, kind) &&
                        run_with_limits(out, db, vfs, statement, rows) == 0 &&
                        (rows == NULL || !rows->failed);
        if (dbr_usage_leave(db) == DBR_EXCESS_NONE || is_whole) {
            return out->err;
        }
    } while (starts_again(db, rows, bytes_before));
    return explain_excess(out, db, vfs);
}

/* ---- In parts ---------------------------------------------------------------------- */

int dbr_run_begin(struct dbr_run *out, struct dbr_run_cursor *cursor,
                  const debros_statement *statement)
{
    struct dbr_db *db = cursor->db;
    char text[DBR_PRAGMA_SIZE];
    debros_statement asked = question(db, text, statement);
    memset(out, 0, sizeof(*out));
    dbr_assert(dbr_command_type(statement->sql) <= DBR_CMD_UNKNOWN && !db->kv.is_named);
    dbr_usage_reset(db);
    (void)dbr_usage_enter(db, DBR_USAGE_ONCE);
    if (prepare(out, db, cursor->vfs, &asked, &cursor->stmt) == 0 &&
        cursor->stmt == NULL) {
        (void)run_word(out, db, cursor->vfs);
        cursor->is_over = true;
    }
    bool is_stopped = dbr_usage_pause(db, false) != DBR_EXCESS_NONE && out->err != 0;
    return is_stopped ? explain_excess(out, db, cursor->vfs) : out->err;
}

/* False: there is no room for the row in this part; it is the first one of the next. */
static bool add_row(struct dbr_rows *rows, sqlite3_stmt *stmt)
{
    size_t before = rows->n_cells;
    dbr_rows_add(rows, stmt);
    if (!rows->too_large || before == 0) {
        return true;
    }
    rows->n_cells = before;
    rows->too_large = false;
    return false;
}

static int read_part(struct dbr_run *out, struct dbr_run_cursor *cursor,
                     struct dbr_rows *rows, size_t size)
{
    memset(out, 0, sizeof(*out));
    if (cursor->is_over) {
        dbr_rows_none(rows);
        return 0;
    }
    int rc = cursor->has_row ? SQLITE_ROW : sqlite3_step(cursor->stmt);
    cursor->has_row = false;
    dbr_rows_begin(rows, cursor->stmt);
    while (rc == SQLITE_ROW && !rows->too_large && !rows->failed) {
        if (!add_row(rows, cursor->stmt)) {
            cursor->has_row = true;
            return 0;
        }
        if (rows->bytes >= size) {
            return 0;
        }
        rc = sqlite3_step(cursor->stmt);
    }
    if (rc != SQLITE_ROW && rc != SQLITE_DONE) {
        return explain(out, cursor->db, cursor->vfs, rc);
    }
    cursor->is_over = true;
    return 0;
}

int dbr_run_part(struct dbr_run *out, struct dbr_run_cursor *cursor,
                 struct dbr_rows *rows, size_t size)
{
    struct dbr_db *db = cursor->db;
    size_t bytes_before = rows->bytes;
    enum dbr_usage_kind kind = cursor->has_begun ? DBR_USAGE_ONCE : DBR_USAGE_REPEATABLE;
    cursor->has_begun = true;
    do {
        dbr_vfs_hold_reader_time(true);
        bool is_whole = dbr_usage_enter(db, kind) &&
                        read_part(out, cursor, rows, size) == 0 && !rows->failed;
        dbr_vfs_hold_reader_time(false);
        if (dbr_usage_pause(db, is_whole && !cursor->is_over) == DBR_EXCESS_NONE ||
            (is_whole && cursor->is_over)) {
            return out->err;
        }
        (void)sqlite3_reset(cursor->stmt);
        cursor->has_row = cursor->is_over = false;
    } while (starts_again(db, rows, bytes_before));
    return explain_excess(out, db, cursor->vfs);
}

void dbr_run_end(struct dbr_run_cursor *cursor)
{
    if (cursor->stmt != NULL) {
        (void)sqlite3_reset(cursor->stmt);
        (void)sqlite3_clear_bindings(cursor->stmt);
        cursor->stmt = NULL;
    }
    if (cursor->db != NULL) {
        dbr_usage_end(cursor->db);
    }
}
