#include "db/description.h"

#include <string.h>

#include "command/check.h"
#include "command/token.h"
#include "command/writes.h"
#include "db/pragma.h"
#include "db/rewrite/rewrite.h"

/* SQLite searches a list for each name, so 32,766 names take a second. */
#define NAMES_BETWEEN_LOOKS 256

bool dbr_description_is_asked(const struct dbr_db *db, const debros_statement *statement)
{
    int err = 0;
    return dbr_command_is(statement, DBR_CMD_DESCRIBE) && dbr_db_runs_alone(db) &&
           dbr_command_check(statement, &err) == NULL;
}

bool dbr_description_is_vacuum(const char *sql)
{
    struct dbr_sql_token verb = dbr_sql_token(sql);
    struct dbr_sql_token next = dbr_sql_token_after(verb);
    next = dbr_sql_token_names(next, "MAIN") ? dbr_sql_token_after(next) : next;
    return dbr_sql_token_is(verb, "VACUUM") && next.type == DBR_TOKEN_END;
}

/* The authorizer notes in `script` what it has seen. */
static int prepare(struct dbr_db *db, const char *sql, sqlite3_stmt **stmt, bool *more,
                   bool *is_word)
{
    struct dbr_script script = db->script;
    bool is_restricted = db->is_restricted;
    bool lost_changes = db->lost_changes;
    struct dbr_sql_token verb = dbr_sql_token(sql);
    db->is_restricted = false;
    db->script.is_one = true;
    db->script.has_temp =
        script.has_temp || (dbr_sql_token_is(verb, "CREATE") && dbr_sql_is_in_temp(verb));
    int rc = dbr_db_prepare_once(db, sql, stmt, more);
    *is_word = db->script.word != DBR_SCRIPT_NONE;
    db->script = script;
    db->is_restricted = is_restricted;
    db->lost_changes = lost_changes;
    db->changes_schema = db->needs_admin = false;
    return rc;
}

/* As in SQLite, BEGIN, COMMIT and savepoints change nothing by themselves. */
static bool only_reads(sqlite3_stmt *stmt, const char *sql)
{
    struct dbr_sql_token verb = dbr_sql_token(sql);
    if (dbr_rewrite_is_among(verb, "BEGIN COMMIT END ROLLBACK SAVEPOINT RELEASE ")) {
        return !dbr_sql_token_is(verb, "BEGIN") ||
               !dbr_rewrite_is_among(dbr_sql_token_after(verb), "IMMEDIATE EXCLUSIVE ");
    }
    return sqlite3_stmt_isexplain(stmt) != 0 || dbr_pragma_has_no_value(sql) ||
           (sqlite3_stmt_readonly(stmt) != 0 && !dbr_sql_is_write(sql));
}

static int list_params(debros_result *out, struct dbr_db *db, sqlite3_stmt *stmt,
                       struct dbr_arena *arena)
{
    static const char *const columns[] = {"name"};
    static const char *const types[] = {"TEXT"};
    int n = sqlite3_bind_parameter_count(stmt);
    debros_value *cells = dbr_arena_calloc(arena, (size_t)n, sizeof(*cells));
    if (cells == NULL) {
        return SQLITE_NOMEM;
    }
    for (int i = 1; i <= n; i++) {
        if (i % NAMES_BETWEEN_LOOKS == 0 && dbr_db_progress(db) != 0) {
            return SQLITE_INTERRUPT;
        }
        const char *name = sqlite3_bind_parameter_name(stmt, i);
        cells[i - 1] =
            name != NULL ? dbr_sql_text(name) : (debros_value){.type = DEBROS_NULL};
        if (!dbr_sql_value_keep(arena, &cells[i - 1])) {
            return SQLITE_NOMEM;
        }
    }
    *out = (debros_result){.columns = columns,
                           .types = types,
                           .cells = cells,
                           .n_columns = 1,
                           .n_rows = (size_t)n};
    return SQLITE_OK;
}

static int add_rest(struct dbr_description *out, struct dbr_db *db, sqlite3_stmt *stmt,
                    const char *sql, struct dbr_arena *arena)
{
    static const char *const columns[] = {"read_only", "explain"};
    static const char *const types[] = {"INTEGER", "INTEGER"};
    const debros_value kind[] = {dbr_sql_integer(only_reads(stmt, sql)),
                                 dbr_sql_integer(sqlite3_stmt_isexplain(stmt) != 0)};
    debros_result *rest = dbr_arena_calloc(arena, 2, sizeof(*rest));
    const debros_value *cells = dbr_arena_memdup(arena, kind, sizeof(kind));
    if (rest == NULL || cells == NULL) {
        return SQLITE_NOMEM;
    }
    rest[1] = (debros_result){
        .columns = columns, .types = types, .cells = cells, .n_columns = 2, .n_rows = 1};
    out->rest = rest;
    return list_params(rest, db, stmt, arena);
}

int dbr_description_make(struct dbr_description *out, struct dbr_db *db, const char *sql,
                         struct dbr_rows *rows)
{
    sqlite3_stmt *stmt = NULL;
    bool more = false;
    bool is_word = false;
    int rc = prepare(db, sql, &stmt, &more, &is_word);
    *out = (struct dbr_description){.n_statements = more ? 2 : stmt != NULL || is_word};
    if (rc == SQLITE_OK && out->n_statements == 1) {
        if (is_word) {
            dbr_rows_none(rows);
        } else {
            dbr_rows_begin(rows, stmt);
        }
        rc = add_rest(out, db, stmt, sql, rows->arena);
    }
    (void)sqlite3_finalize(stmt);
    return rc;
}
