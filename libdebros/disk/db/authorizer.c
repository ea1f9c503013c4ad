/* What users' statements may not do, each with its reason in words. SQLite asks while it
 * prepares a statement; also for those that its virtual tables run on their own. */
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "access/roles.h"
#include "base/check.h"
#include "cached_settings.h"
#include "db.h"
#include "command/token.h"
#include "command/types.h"

/* An action of sqlite/changes.sed: INSERT OR IGNORE into a table "debros_*". With the
 * answer SQLITE_IGNORE, a row that breaks a CHECK is an error all the same. */
#define SKIP_WRONG_ROWS 100

static int refuse(struct dbr_db *db, const char *what, const char *why)
{
    if (db->refusal[0] == '\0') {
        (void)snprintf(db->refusal, sizeof(db->refusal), "%s is not allowed: %s", what,
                       why);
    }
    return SQLITE_DENY;
}

int dbr_db_need_admin(struct dbr_db *db, const char *what)
{
    debros_detail why;
    db->needs_admin = true;
    if (!db->is_restricted) {
        return SQLITE_OK;
    }
    (void)dbr_roles_check(DBR_RIGHTS_ALL & ~DBR_RIGHT_ADMIN, DBR_RIGHT_ADMIN,
                          dbr_bytes_str(db->ns), what, &why);
    (void)snprintf(db->refusal, sizeof(db->refusal), "%.190s", why.text);
    return SQLITE_DENY;
}

static bool is_one_of(const char *name, const char *const *names, size_t count)
{
    for (size_t i = 0; name != NULL && i < count; i++) {
        if (strcasecmp(name, names[i]) == 0) {
            return true;
        }
    }
    return false;
}

static bool starts_with(const char *name, const char *prefix)
{
    return name != NULL && strncasecmp(name, prefix, strlen(prefix)) == 0;
}

/* Those that only tell about the schema. */
static bool is_open_pragma(const char *name)
{
    static const char *const names[] = {
        "table_info",     "table_xinfo",     "table_list",       "index_list",
        "index_info",     "index_xinfo",     "foreign_key_list", "foreign_key_check",
        "collation_list", "function_list",   "module_list",      "pragma_list",
        "quick_check",    "integrity_check", "encoding",         "page_count",
        "page_size",      "freelist_count"};
    return is_one_of(name, names, DBR_COUNT(names));
}

/* They would leave out what SQLite could not read. */
static bool needs_whole_schema(const char *name)
{
    return starts_with(name, "table_") || starts_with(name, "index_") ||
           starts_with(name, "foreign_key_") || strcasecmp(name, "quick_check") == 0 ||
           strcasecmp(name, "integrity_check") == 0;
}

/* Their content differs between replicas, or shows the file behind SQL's back. */
static bool is_local_table(const struct dbr_db *db, const char *name)
{
    static const char *const pragmas[] = {"page_count", "freelist_count", "quick_check",
                                          "integrity_check"};
    static const char *const names[] = {"dbstat", "sqlite_dbpage", "sqlite_stmt",
                                        "bytecode", "tables_used"};
    if (starts_with(name, "pragma_")) {
        const char *pragma = name + strlen("pragma_");
        /* So does ALTER TABLE look whether a new column fits. */
        if (dbr_script_tells(db, pragma) || (db->script.is_known && db->is_alter &&
                                             strcasecmp(pragma, "quick_check") == 0)) {
            return false;
        }
        /* Each replica runs an entry of statements, on pages of its own. */
        return !is_open_pragma(pragma) ||
               (!dbr_db_runs_alone(db) && is_one_of(pragma, pragmas, DBR_COUNT(pragmas)));
    }
    return is_one_of(name, names, DBR_COUNT(names));
}

static int check_pragma(struct dbr_db *db, const char *name, const char *value)
{
    static const char alone[] =
        "alone it would be forgotten at once: send it together with "
        "the statements that need it, as debros tx does";
    static const char *const without_value[] = {"encoding", "page_size"};
    char what[64];
    /* FTS5 looks at it on its own; the table pragma_data_version is denied. */
    if (!db->asks_version && strcasecmp(name, "data_version") == 0) {
        return SQLITE_OK;
    }
    if (dbr_db_is_unreadable(db) && needs_whole_schema(name)) {
        return SQLITE_DENY;
    }
    if (is_open_pragma(name) &&
        (value == NULL || !is_one_of(name, without_value, DBR_COUNT(without_value)))) {
        return SQLITE_OK;
    }
    if (dbr_script_has_effect(name, value) &&
        dbr_db_need_admin(db, "this PRAGMA") != SQLITE_OK) {
        return SQLITE_DENY;
    }
    int rc = dbr_script_pragma(db, name, value);
    if (rc != SQLITE_DENY) {
        return rc;
    }
    (void)snprintf(what, sizeof(what), "PRAGMA %.40s", name);
    bool is_switch = value != NULL && dbr_script_switches(db, name);
    return refuse(db, what, is_switch ? alone : "the store decides its settings");
}

/* Their time can be the product of two lengths, and we cannot replace them. */
static bool may_be_slow(const char *function)
{
    static const char *const names[] = {"match",   "snippet",   "highlight",
                                        "offsets", "matchinfo", "bm25"};
    return starts_with(function, "json") || starts_with(function, "geopoly") ||
           is_one_of(function, names, DBR_COUNT(names));
}

static int refuse_caller(struct dbr_db *db)
{
    return refuse(db, DBR_DB_CALLER "() in a constraint",
                  "a restore could not keep the rows; use a trigger");
}

static int check_function(struct dbr_db *db, const char *name, const char *trigger)
{
    static const char *const names[] = {"load_extension", "fts3_tokenizer",
                                        "sqlite_offset", "sqlite_log"};
    static const char *const own[] = {DBR_DB_CLOCK, DBR_DB_LEFT, DBR_DB_CHANGED};
    db->has_slow_call = db->has_slow_call || may_be_slow(name);
    if (trigger != NULL && strcasecmp(name, "changes") == 0) {
        db->schema_reads_changes = true;
    }
    if (db->kind == DBR_DB_APPLIER && !dbr_level_knows_caller(db->feature_level) &&
        strcasecmp(name, DBR_DB_CALLER) == 0) {
        return refuse(db, name, DBR_DB_CALLER_TOO_EARLY);
    }
    if (db->changes_schema && db->needs_admin && trigger == NULL &&
        strcasecmp(name, DBR_DB_CALLER) == 0) {
        return refuse_caller(db);
    }
    if (is_one_of(name, own, DBR_COUNT(own))) {
        return refuse(db, name, "it is the store's");
    }
    return is_one_of(name, names, DBR_COUNT(names))
               ? refuse(db, name, "it reaches outside the database")
               : SQLITE_OK;
}

bool dbr_db_allows_module(const char *name)
{
    static const char *const names[] = {"fts5",  "fts4",      "fts3",   "fts5vocab",
                                        "rtree", "rtree_i32", "geopoly"};
    return is_one_of(name, names, DBR_COUNT(names));
}

static int check_module(struct dbr_db *db, const char *name)
{
    char what[64];
    if (dbr_db_allows_module(name)) {
        return SQLITE_OK;
    }
    (void)snprintf(what, sizeof(what), "the module %.40s", name);
    return refuse(db, what, "only fts3, fts4, fts5, rtree and geopoly are");
}

static int check_names(struct dbr_db *db, const char *a, const char *b)
{
    const char *name = starts_with(a, DBR_DB_INTERNAL)   ? a
                       : starts_with(b, DBR_DB_INTERNAL) ? b
                                                         : NULL;
    char what[64];
    if (name != NULL) {
        (void)snprintf(what, sizeof(what), "%.60s", name);
        return refuse(db, what,
                      "names that begin with " DBR_DB_INTERNAL " are the store's");
    }
    if (is_local_table(db, a)) {
        (void)snprintf(what, sizeof(what), "%.60s", a);
        return refuse(db, what, "it tells about this replica only");
    }
    return SQLITE_OK;
}

static int check_transaction(struct dbr_db *db, const char *word, int rc)
{
    return rc != SQLITE_DENY ? rc
                             : refuse(db, word, "send the statements as one transaction");
}

/* For CREATE ... temp.x, SQLite reports the actions without TEMP. */
static int check_temp(struct dbr_db *db, int action, const char *name, const char *schema)
{
    /* Entries of old logs must run as they did. */
    bool is_temp = db->proposes != 0 && schema != NULL && strcmp(schema, "temp") == 0;
    switch (action) {
    case SQLITE_INSERT: /* each new object is a row of temp.sqlite_schema */
        return is_temp && !db->script.has_temp
                   ? refuse(db, "TEMP", "use an interactive transaction")
                   : SQLITE_OK;
    case SQLITE_CREATE_TEMP_TABLE:
    case SQLITE_CREATE_TEMP_INDEX:
    case SQLITE_CREATE_TEMP_TRIGGER:
    case SQLITE_CREATE_TEMP_VIEW:
        if (!db->script.has_temp) {
            return refuse(db, "TEMP", "it would live on one replica only");
        }
        return action != SQLITE_CREATE_TEMP_TRIGGER
                   ? SQLITE_OK
                   : refuse(db, "a TEMP trigger", "use an ordinary table");
    case SQLITE_CREATE_TABLE:
        /* temp.sqlite_sequence would hide the real one, and nobody can drop it. */
        return is_temp && strcmp(name, "sqlite_sequence") == 0
                   ? refuse(db, "AUTOINCREMENT in a TEMP table",
                            "use INTEGER PRIMARY KEY alone")
                   : SQLITE_OK;
    default:
        return SQLITE_OK;
    }
}

/* An action that a later SQLite adds needs an admin. */
static bool is_for_writers(int action)
{
    switch (action) {
    case SQLITE_SELECT:
    case SQLITE_RECURSIVE:
    case SQLITE_READ:
    case SQLITE_INSERT:
    case SQLITE_UPDATE:
    case SQLITE_DELETE:
    case SQLITE_FUNCTION:
    case SQLITE_TRANSACTION:
    case SQLITE_SAVEPOINT:
    case SQLITE_PRAGMA: /* see check_pragma() */
        return true;
    default:
        return false;
    }
}

static int check_action(struct dbr_db *db, int action, const char *a, const char *b,
                        const char *schema, const char *inner)
{
    if (!is_for_writers(action) &&
        dbr_db_need_admin(db, "a change of the schema") != SQLITE_OK) {
        return SQLITE_DENY;
    }
    if (check_temp(db, action, a, schema) != SQLITE_OK) {
        return SQLITE_DENY;
    }
    switch (action) {
    case SQLITE_ATTACH:
        return refuse(db, "ATTACH", "use a namespace");
    case SQLITE_DETACH:
        return refuse(db, "DETACH", "use a namespace");
    case SQLITE_TRANSACTION:
        return check_transaction(db, a, dbr_script_transaction(db, a));
    case SQLITE_SAVEPOINT:
        return check_transaction(db, strcmp(a, "BEGIN") == 0 ? "SAVEPOINT" : a,
                                 dbr_script_savepoint(db, a, b));
    case SQLITE_PRAGMA:
        return check_pragma(db, a, b);
    case SQLITE_FUNCTION:
        return check_function(db, b, inner);
    case SQLITE_CREATE_VTABLE:
        db->changes_schema = true;
        return check_names(db, a, NULL) == SQLITE_OK ? check_module(db, b) : SQLITE_DENY;
    case SQLITE_SELECT:
    case SQLITE_RECURSIVE:
        return SQLITE_OK;
    case SQLITE_INSERT:
    case SQLITE_UPDATE:
    case SQLITE_DELETE: /* also for DROP TABLE */
        dbr_orphans_see_write(&db->script.orphans, a);
        __attribute__((fallthrough));
    case SQLITE_READ:
        dbr_stale_see_table(&db->stale, a);
        return check_names(db, a, NULL);
    case SQLITE_ANALYZE:
        db->changes_schema = true;
        /* With the statistics of an idle stream, SQLite would scan a busy one. */
        return dbr_streams_own(db, a) ? SQLITE_IGNORE : SQLITE_OK;
    case SQLITE_REINDEX:
        db->changes_schema = true;
        return SQLITE_OK;
    case SQLITE_ALTER_TABLE:
        dbr_script_alter(db, b);
        __attribute__((fallthrough));
    case SQLITE_DROP_TABLE:
        dbr_keyrings_see(db, action == SQLITE_DROP_TABLE ? a : b);
        __attribute__((fallthrough));
    default:
        /* CREATE, DROP */
        db->changes_schema = true;
        return check_names(db, a, b);
    }
}

int dbr_db_authorize(void *data, int action, const char *a, const char *b,
                     const char *schema, const char *inner)
{
    struct dbr_db *db = data;
    if (db->keeps_schema) {
        db->stopped = true;
        return SQLITE_DENY;
    }
    if (action == SKIP_WRONG_ROWS) {
        bool is_stream = strcmp(schema, "main") == 0 && dbr_streams_has_messages(db, a);
        return is_stream ? SQLITE_IGNORE : SQLITE_OK;
    }
    if (action == SQLITE_INSERT) {
        db->trigger_inserts = db->trigger_inserts || inner != NULL;
        dbr_cached_settings_see_insert(db, a);
    }
    if (db->trusted || db->kv.is_named) {
        return SQLITE_OK;
    }
    if (db->streams.exist && db->proposes != 0 &&
        dbr_streams_authorize(db, action, a, b, schema, inner) != SQLITE_OK) {
        return SQLITE_DENY;
    }
    return check_action(db, action, a, b, schema, inner);
}

/* ---- What SQLite does not ask in ALTER TABLE --------------------------------------- */

static int check_call_in_constraint(struct dbr_db *db, struct dbr_sql_token token)
{
    char name[32];
    size_t quote = token.type == DBR_TOKEN_QUOTED && token.len >= 2;
    (void)snprintf(name, sizeof(name), "%.*s", (int)(token.len - 2 * quote),
                   token.at + quote);
    return strcasecmp(name, DBR_DB_CALLER) == 0 ? refuse_caller(db)
                                                : check_function(db, name, NULL);
}

static int check_expressions(struct dbr_db *db, const char *sql)
{
    size_t depth = 0; /* of parentheses, in a CHECK or a generated column */
    struct dbr_sql_token before = dbr_sql_token(sql);
    while (before.type != DBR_TOKEN_END) {
        struct dbr_sql_token token = dbr_sql_token_after(before);
        if (dbr_sql_token_is_sign(token, '(')) {
            if (depth > 0 && check_call_in_constraint(db, before) != SQLITE_OK) {
                return SQLITE_AUTH;
            }
            depth += depth > 0 || dbr_sql_token_is(before, "CHECK") ||
                     dbr_sql_token_is(before, "AS");
        } else if (dbr_sql_token_is_sign(token, ')') && depth > 0) {
            depth--;
        }
        before = token;
    }
    return SQLITE_OK;
}

static struct dbr_sql_token next(struct dbr_sql_token token)
{
    return dbr_sql_token_exact(dbr_sql_token_after(token).at);
}

/* Without its quotes. For sqlite3_free(); NULL: out of memory. */
static char *name_of(struct dbr_sql_token token)
{
    size_t quote = token.type == DBR_TOKEN_QUOTED;
    size_t n = 0;
    char *name = sqlite3_malloc64(token.len + 1);
    if (name != NULL) {
        for (size_t i = quote; i + quote < token.len; i++) {
            name[n++] = token.at[i];
            i += quote && *token.at != '[' && token.at[i] == *token.at;
        }
        name[n] = '\0';
    }
    return name;
}

/* A virtual table gives its name to its shadow tables, and FTS also to a hidden column.
 * With two equal columns, nobody could open, rename or drop it. */
static int check_virtual_name(struct dbr_db *db, const char *table, const char *name)
{
    static const char has_column[] = /* NULL: it is not virtual */
        "SELECT max(c.hidden = 1) AND max(c.name = ?2 COLLATE NOCASE) FROM "
        "main.sqlite_schema s CROSS JOIN temp.pragma_table_xinfo(s.name, 'main') c WHERE "
        "s.type = 'table' AND s.rootpage = 0 AND s.name = ?1 COLLATE NOCASE AND "
        "s.name <> ?2 COLLATE NOCASE";
    char shadow[64];
    sqlite3_stmt *stmt = NULL;
    int rc = sqlite3_prepare_v2(db->sql, has_column, -1, &stmt, NULL);
    rc = rc == SQLITE_OK ? sqlite3_bind_text(stmt, 1, table, -1, SQLITE_STATIC) : rc;
    rc = rc == SQLITE_OK ? sqlite3_bind_text(stmt, 2, name, -1, SQLITE_STATIC) : rc;
    rc = rc == SQLITE_OK ? sqlite3_step(stmt) : rc;
    if (rc == SQLITE_ROW && sqlite3_column_type(stmt, 0) != SQLITE_NULL) {
        (void)snprintf(shadow, sizeof(shadow), "%.60s_*", name);
        int answer = sqlite3_column_int(stmt, 0) == 0
                         ? check_names(db, shadow, NULL)
                         : refuse(db, "the name of a column for its full-text table",
                                  "rename it to another one");
        rc = answer == SQLITE_OK ? rc : SQLITE_AUTH;
    }
    (void)sqlite3_finalize(stmt);
    return rc == SQLITE_ROW ? SQLITE_OK : rc;
}

/* A restore creates the table, so CREATE must accept its new name. */
static int check_rename(struct dbr_db *db, struct dbr_sql_token from,
                        struct dbr_sql_token to)
{
    char *table = name_of(from);
    char *name = name_of(to);
    int rc = table == NULL || name == NULL ? SQLITE_NOMEM
             : check_names(db, name, NULL) != SQLITE_OK
                 ? SQLITE_AUTH
                 : check_virtual_name(db, table, name);
    sqlite3_free(table);
    sqlite3_free(name);
    return rc;
}

int dbr_db_authorize_alter(struct dbr_db *db, const char *sql)
{
    struct dbr_sql_token table = next(next(dbr_sql_token(sql)));
    if (dbr_sql_token_is_sign(next(table), '.')) {
        table = next(next(table));
    }
    struct dbr_sql_token verb = next(table);
    return dbr_sql_token_is(verb, "RENAME") && dbr_sql_token_is(next(verb), "TO")
               ? check_rename(db, table, next(next(verb)))
               : check_expressions(db, sql);
}
