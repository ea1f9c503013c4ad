#include "script.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/check.h"
#include "changes.h"
#include "command/token.h"
#include "db.h"
#include "pragma.h"
#include "command/types.h"

#define SAVEPOINT "debros_begin" /* BEGIN of a script */
#define LOADING   "INSERT INTO \""

static bool is_one_of(const char *name, const char *const *names, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        if (strcasecmp(name, names[i]) == 0) {
            return true;
        }
    }
    return false;
}

/* As SQLite reads it: what it does not know is off. */
static bool is_on(const char *value)
{
    static const char *const words[] = {"on", "yes", "true"};
    return value[0] >= '0' && value[0] <= '9' ? strtol(value, NULL, 10) != 0
                                              : is_one_of(value, words, DBR_COUNT(words));
}

/* ---- Settings ------------------------------------------------------------------------
 */

/* How fast it goes, how long somebody waits, when it is written: whatever is said here,
 * what the statement asks for holds, or was a wish. */
static bool has_no_effect(const char *name)
{
    static const char *const names[] = {
        "journal_mode",       "synchronous",         "busy_timeout",
        "cache_size",         "cache_spill",         "mmap_size",
        "temp_store",         "page_size",           "threads",
        "wal_autocheckpoint", "journal_size_limit",  "analysis_limit",
        "automatic_index",    "read_uncommitted",    "soft_heap_limit",
        "fullfsync",          "checkpoint_fullfsync"};
    return is_one_of(name, names, DBR_COUNT(names));
}

/* Those that can only be said as they are. */
static bool is_as_it_is(const char *name, const char *value)
{
    static const char *const off[] = {"recursive_triggers", "ignore_check_constraints",
                                      "writable_schema",    "case_sensitive_like",
                                      "query_only",         "count_changes"};
    static const struct {
        const char *name;
        const char *value;
    } others[] = {{"auto_vacuum", "none"},
                  {"auto_vacuum", "0"},
                  {"locking_mode", "normal"},
                  {"encoding", "utf-8"},
                  {"encoding", "utf8"}};
    if (is_one_of(name, off, DBR_COUNT(off))) {
        return !is_on(value);
    }
    for (size_t i = 0; i < DBR_COUNT(others); i++) {
        if (strcasecmp(name, others[i].name) == 0 &&
            strcasecmp(value, others[i].value) == 0) {
            return true;
        }
    }
    return false;
}

static enum dbr_script_word switch_of(const char *name)
{
    return strcasecmp(name, "foreign_keys") == 0         ? DBR_SCRIPT_FOREIGN_KEYS
           : strcasecmp(name, "defer_foreign_keys") == 0 ? DBR_SCRIPT_DEFER_FOREIGN_KEYS
           : strcasecmp(name, "legacy_alter_table") == 0 ? DBR_SCRIPT_LEGACY_ALTER_TABLE
                                                         : DBR_SCRIPT_NONE;
}

static bool switches_like(const struct dbr_db *db, const char *name)
{
    return dbr_db_runs_alone(db) && strcasecmp(name, "case_sensitive_like") == 0;
}

bool dbr_script_switches(const struct dbr_db *db, const char *name)
{
    return db->script.is_known &&
           (switch_of(name) != DBR_SCRIPT_NONE || switches_like(db, name));
}

/* The numbers that migration tools and applications keep in the file's head. */
static bool is_stored(const char *name)
{
    static const char *const names[] = {"user_version", "application_id"};
    return is_one_of(name, names, DBR_COUNT(names));
}

bool dbr_script_has_effect(const char *name, const char *value)
{
    enum dbr_script_word word = switch_of(name);
    return value != NULL &&
           (is_stored(name) || (word != DBR_SCRIPT_NONE &&
                                is_on(value) != (word == DBR_SCRIPT_FOREIGN_KEYS)));
}

/* Without its quotes, and cut to fit. */
static void copy_word(char out[DBR_PRAGMA_SIZE], struct dbr_sql_token token)
{
    int quote = token.type == DBR_TOKEN_QUOTED && token.len > 1;
    (void)snprintf(out, DBR_PRAGMA_SIZE, "%.*s", (int)token.len - 2 * quote,
                   token.at + quote);
}

static bool does_nothing(struct dbr_sql_token verb)
{
    char name[DBR_PRAGMA_SIZE];
    char value[DBR_PRAGMA_SIZE];
    struct dbr_sql_token token = dbr_pragma_name(verb.at);
    if (dbr_pragma_question(value, verb.at) != verb.at) {
        return true;
    }
    copy_word(name, token);
    copy_word(value, dbr_sql_token_after(dbr_sql_token_after(token)));
    return has_no_effect(name) || is_as_it_is(name, value) ||
           strcasecmp(name, "optimize") == 0 ||
           (switch_of(name) != DBR_SCRIPT_NONE && !dbr_script_has_effect(name, value));
}

bool dbr_script_does_more(const char *sql)
{
    struct dbr_sql_token token = dbr_sql_token(sql);
    while (token.type != DBR_TOKEN_END) {
        bool ends = dbr_sql_token_is_sign(token, ';');
        token = (ends ? dbr_sql_token : dbr_sql_token_exact)(token.at + token.len);
        if (ends && token.type != DBR_TOKEN_END && !does_nothing(token)) {
            return true;
        }
    }
    return false;
}

bool dbr_script_tells(const struct dbr_db *db, const char *name)
{
    static const char *const names[] = {"journal_mode", "auto_vacuum",
                                        "recursive_triggers"};
    static const char *const here[] = {
        "synchronous",       "busy_timeout",       "cache_size",
        "page_size",         "schema_version",     "compile_options",
        "temp_store",        "locking_mode",       "secure_delete",
        "mmap_size",         "journal_size_limit", "wal_autocheckpoint",
        "threads",           "analysis_limit",     "soft_heap_limit",
        "hard_heap_limit",   "cell_size_check",    "trusted_schema",
        "cache_spill",       "automatic_index",    "read_uncommitted",
        "fullfsync",         "writable_schema",    "checkpoint_fullfsync",
        "max_page_count",    "count_changes",      "ignore_check_constraints",
        "full_column_names", "short_column_names", "reverse_unordered_selects"};
    return db->script.is_known &&
           (is_stored(name) || switch_of(name) != DBR_SCRIPT_NONE ||
            is_one_of(name, names, DBR_COUNT(names)) ||
            (db->kind == DBR_DB_READER && is_one_of(name, here, DBR_COUNT(here))));
}

int dbr_script_pragma(struct dbr_db *db, const char *name, const char *value)
{
    struct dbr_script *script = &db->script;
    enum dbr_script_word word = switch_of(name);
    if (!script->is_known) {
        return SQLITE_DENY;
    }
    /* It would look at what this replica has done lately. */
    if (strcasecmp(name, "optimize") == 0) {
        return SQLITE_IGNORE;
    }
    if (value == NULL) {
        return dbr_script_tells(db, name) ? SQLITE_OK : SQLITE_DENY;
    }
    if (is_stored(name)) {
        return SQLITE_OK;
    }
    if (switches_like(db, name)) {
        script->is_on = is_on(value);
        script->word = DBR_SCRIPT_CASE_SENSITIVE_LIKE;
        bool is_lost = script->is_on && !script->is_one && !db->has_like_mark;
        return is_lost ? SQLITE_DENY : SQLITE_IGNORE;
    }
    if (word == DBR_SCRIPT_NONE) {
        return has_no_effect(name) || is_as_it_is(name, value) ? SQLITE_IGNORE
                                                               : SQLITE_DENY;
    }
    script->is_on = is_on(value);
    if (word == DBR_SCRIPT_FOREIGN_KEYS && script->marks.remembers) {
        word = DBR_SCRIPT_REMEMBER;
    } else if (!script->is_one && script->is_on != (word == DBR_SCRIPT_FOREIGN_KEYS)) {
        return SQLITE_DENY;
    }
    script->word = word; /* so it is not kept prepared, as something that does nothing */
    return SQLITE_IGNORE;
}

/* ---- Transactions --------------------------------------------------------------------
 */

int dbr_script_transaction(struct dbr_db *db, const char *word)
{
    if (!db->script.is_one) {
        return SQLITE_DENY;
    }
    db->script.word = strcmp(word, "BEGIN") == 0    ? DBR_SCRIPT_BEGIN
                      : strcmp(word, "COMMIT") == 0 ? DBR_SCRIPT_COMMIT
                                                    : DBR_SCRIPT_ROLLBACK;
    return SQLITE_IGNORE;
}

int dbr_script_savepoint(struct dbr_db *db, const char *word, const char *name)
{
    if (!db->script.is_one || strncasecmp(name, "debros", 6) == 0) {
        return SQLITE_DENY;
    }
    /* The schema may be another one behind it. */
    if (strcmp(word, "ROLLBACK") == 0) {
        db->changes_schema = true;
        dbr_changes_lose(db);
    }
    return SQLITE_OK;
}

const char *dbr_script_loading_names(const struct dbr_db *db)
{
    return db->proposes == 0 ? "_load_*" /* as old entries have run */
                             : "_load_[a-z][a-z][a-z][a-z][a-z][a-z][a-z][a-z]_[0-9]*";
}

void dbr_script_alter(struct dbr_db *db, const char *table)
{
    if (db->script.is_known &&
        sqlite3_strglob(dbr_script_loading_names(db), table) == 0) {
        db->script.orphans.are_possible = db->script.orphans.alters_changed = true;
        db->script.is_step = false;
    } else {
        dbr_orphans_see_alter(&db->script.orphans, table);
    }
}

bool dbr_script_is_alone(const struct dbr_sql_transaction *transaction)
{
    for (size_t i = 0; transaction->n_statements > 1 && i < transaction->n_statements;
         i++) {
        const char *word = dbr_sql_skip_blanks(transaction->statements[i].sql);
        if (strncasecmp(word, "PRAGMA", 6) == 0) {
            return true;
        }
    }
    return false;
}

/* Rows that go to tables of debros load, and nowhere else. */
static bool is_loading(const struct dbr_db *db,
                       const struct dbr_sql_transaction *transaction)
{
    for (size_t i = 0; i < transaction->n_statements; i++) {
        const char *sql = transaction->statements[i].sql;
        if (strncmp(sql, LOADING, strlen(LOADING)) != 0 ||
            sqlite3_strglob(dbr_script_loading_names(db), sql + strlen(LOADING)) != 0) {
            return false;
        }
    }
    return true;
}

/* Settings, and then one DROP or RENAME TO. */
static bool is_step_of_rebuild(const struct dbr_sql_transaction *transaction)
{
    size_t i = 0;
    while (i < transaction->n_statements &&
           dbr_sql_token_is(dbr_sql_token(transaction->statements[i].sql), "PRAGMA")) {
        i++;
    }
    if (i + 1 != transaction->n_statements) {
        return false;
    }
    struct dbr_sql_token token = dbr_sql_token(transaction->statements[i].sql);
    if (!dbr_sql_token_is(token, "ALTER")) {
        return dbr_sql_token_is(token, "DROP");
    }
    while (token.type != DBR_TOKEN_END && !dbr_sql_token_is(token, "TO")) {
        token = dbr_sql_token_after(token);
    }
    return token.type != DBR_TOKEN_END;
}

static void set_legacy_alter(struct dbr_db *db, bool on)
{
    (void)sqlite3_db_config(db->sql, SQLITE_DBCONFIG_LEGACY_ALTER_TABLE, (int)on, NULL);
}

void dbr_script_begin(struct dbr_db *db, const struct dbr_sql_transaction *transaction)
{
    bool is_known = dbr_level_has_scripts(db->feature_level);
    db->script = (struct dbr_script){.is_known = is_known,
                                     .is_one = is_known && transaction->n_statements > 1,
                                     .is_loading = is_known && !db->is_restricted &&
                                                   is_loading(db, transaction)};
    dbr_keyrings_forget(&db->keyrings);
    db->script.is_step = is_step_of_rebuild(transaction);
    db->script.orphans.are_anywhere = db->proposes == 0; /* as old entries have run */
}

void dbr_script_end(struct dbr_db *db)
{
    if (db->script.is_one) {
        set_legacy_alter(db, false);
    }
    db->script.is_one = db->script.is_loading = db->script.has_temp = false;
    db->script.is_case_sensitive = false;
    db->script.keys = DBR_KEYS_ON;
    dbr_keyrings_forget(&db->keyrings);
}

static int go_back(struct dbr_db *db)
{
    db->schema_changed = true;
    dbr_changes_lose(db);
    int rc = dbr_builtin_exec(db, "ROLLBACK TO " SAVEPOINT "; RELEASE " SAVEPOINT);
    dbr_db_clear_cache(db);
    return rc;
}

void dbr_script_note(struct dbr_db *db, const char *sql)
{
    db->script.asked_for_keys = db->script.is_one && dbr_pragma_asks(sql, "FOREIGN_KEYS");
    dbr_orphans_note(&db->script.orphans, sql);
}

static enum dbr_script_keys keys_after_off(const struct dbr_script *script)
{
    enum dbr_script_keys keys = script->keys;
    if (script->has_begun) {
        return keys == DBR_KEYS_HELD || keys == DBR_KEYS_OFF ? keys : DBR_KEYS_IN_BEGIN;
    }
    /* Knex and SQLAlchemy read the setting, switch it off for each table that they copy,
     * and put it back. Their transaction goes on with statements of the application. */
    return keys == DBR_KEYS_ON && script->asked_for_keys ? DBR_KEYS_OFF : DBR_KEYS_HELD;
}

static enum dbr_script_keys keys_after_on(const struct dbr_script *script)
{
    return script->keys == DBR_KEYS_OFF && !script->has_begun ? DBR_KEYS_ON
           : script->keys == DBR_KEYS_IN_BEGIN                ? DBR_KEYS_ENDING
                                                              : script->keys;
}

static void switch_keys(struct dbr_db *db)
{
    struct dbr_script *script = &db->script;
    if (db->proposes == 0) { /* entries of statements must run as they did */
        script->keys = script->is_on ? DBR_KEYS_ON : DBR_KEYS_OFF;
    } else {
        script->keys = script->is_on ? keys_after_on(script) : keys_after_off(script);
    }
    if (script->keys != DBR_KEYS_ON) {
        script->ignored_on = script->ignored_on || script->is_on;
        dbr_orphans_watch(db);
    }
}

/* What the COMMIT or ROLLBACK of a script does to the settings. */
static int end_transaction(struct dbr_db *db)
{
    struct dbr_script *script = &db->script;
    script->has_begun = false;
    if (script->keys == DBR_KEYS_ENDING) {
        script->keys = DBR_KEYS_ON;
    }
    script->keys = script->keys == DBR_KEYS_ON ? DBR_KEYS_ON : DBR_KEYS_OFF;
    if (script->word == DBR_SCRIPT_COMMIT && script->orphans.were_counted &&
        dbr_orphans_are_counted(db)) {
        return SQLITE_OK; /* the count stays, and fails the request */
    }
    bool defers = script->defers;
    script->defers = false;
    return defers ? dbr_builtin_exec(db, "PRAGMA defer_foreign_keys = OFF") : SQLITE_OK;
}

int dbr_script_do(struct dbr_db *db, const char **wrong)
{
    struct dbr_script *script = &db->script;
    bool is_begin = script->word == DBR_SCRIPT_BEGIN;
    bool ends = script->word == DBR_SCRIPT_COMMIT || script->word == DBR_SCRIPT_ROLLBACK;
    *wrong = is_begin && script->has_begun ? "BEGIN within a transaction that has begun"
             : ends && !script->has_begun  ? "there is no BEGIN that this ends"
                                           : NULL;
    if (*wrong != NULL) {
        return SQLITE_OK;
    }
    int rc = ends ? end_transaction(db) : SQLITE_OK;
    if (rc != SQLITE_OK) {
        return rc;
    }
    switch (script->word) {
    case DBR_SCRIPT_BEGIN:
        script->has_begun = true;
        return dbr_builtin_exec(db, "SAVEPOINT " SAVEPOINT);
    case DBR_SCRIPT_COMMIT:
        return dbr_builtin_exec(db, "RELEASE " SAVEPOINT);
    case DBR_SCRIPT_ROLLBACK:
        return go_back(db);
    case DBR_SCRIPT_FOREIGN_KEYS:
        switch_keys(db);
        return SQLITE_OK;
    case DBR_SCRIPT_DEFER_FOREIGN_KEYS:
        dbr_orphans_watch_deferred(db);
        script->defers = script->is_on && db->proposes != 0;
        return dbr_builtin_exec(db, script->is_on ? "PRAGMA defer_foreign_keys = ON"
                                                  : "PRAGMA defer_foreign_keys = OFF");
    case DBR_SCRIPT_LEGACY_ALTER_TABLE:
        set_legacy_alter(db, script->is_on);
        return SQLITE_OK;
    case DBR_SCRIPT_CASE_SENSITIVE_LIKE:
        script->is_case_sensitive = script->is_on && script->is_one;
        return SQLITE_OK;
    case DBR_SCRIPT_REMEMBER:
        return dbr_foreign_keys_remember(db, script->is_on);
    case DBR_SCRIPT_NONE:
        break;
    }
    return SQLITE_OK;
}

/* ---- What is left at the end ---------------------------------------------------------
 */

int dbr_script_check(struct dbr_db *db, int *reason, char *words, int size)
{
    words[0] = '\0';
    *reason = SQLITE_ERROR;
    if (db->script.has_begun) {
        (void)snprintf(words, (size_t)size,
                       "BEGIN without COMMIT: the end of the script is missing");
        return SQLITE_OK;
    }
    int rc = dbr_keyrings_check(db, words, size);
    if (rc != SQLITE_OK || words[0] != '\0') {
        *reason = SQLITE_CONSTRAINT;
        return rc;
    }
    const struct dbr_orphans *orphans = &db->script.orphans;
    bool has_changes = orphans->n_changed > 0 && !db->script.is_step;
    if (!orphans->are_possible || !(has_changes || orphans->are_anywhere)) {
        return SQLITE_OK;
    }
    rc = sqlite3_table_column_metadata(db->sql, "main", DBR_SCRIPT_RESTORING, NULL, NULL,
                                       NULL, NULL, NULL, NULL);
    if (rc != SQLITE_ERROR) { /* the table is there, or nobody knows */
        return rc;
    }
    rc = dbr_orphans_find(db, words, size);
    *reason = SQLITE_CONSTRAINT_FOREIGNKEY;
    if (rc == SQLITE_ERROR) { /* foreign key mismatch */
        *reason = rc;
        rc = SQLITE_OK;
    }
    return rc;
}
