#include "db/rewrite/strict_names.h"

#include <string.h>

#include "db/rewrite/column_names.h"
#include "db/db.h"
#include "db/rewrite/rewrite.h"
#include "command/token.h"

/* The end of a token, which may go on behind a doubled quote. */
static const char *end_of(struct dbr_sql_token token)
{
    if (token.type == DBR_TOKEN_QUOTED) {
        token = dbr_sql_token_exact(token.at);
    }
    return token.at + token.len;
}

/* `at` and `last` are the quotes. Two names in backticks must not touch. */
static void add_name(struct dbr_buf *out, const char *at, const char *last)
{
    dbr_buf_str(out, at[-1] == '`' ? " `" : "`");
    for (at++; at < last; at += *at == '"' ? 2 : 1) {
        dbr_buf_add(out, *at == '`' ? "``" : at, *at == '`' ? 2 : 1);
    }
    dbr_buf_str(out, last[1] == '`' ? "` " : "`");
}

/* False: the text has no name in double quotes. */
static bool add_with_backticks(struct dbr_buf *out, const char *sql)
{
    const char *done = sql;
    for (struct dbr_sql_token token = dbr_sql_token(sql); token.type != DBR_TOKEN_END;) {
        const char *end = end_of(token);
        if (*token.at == '"' && end - token.at >= 2 && end[-1] == '"') {
            dbr_buf_add(out, done, (size_t)(token.at - done));
            add_name(out, token.at, end - 1);
            done = end;
        }
        token = dbr_sql_token(end);
    }
    if (done != sql) {
        dbr_buf_add(out, done, strlen(done) + 1);
    }
    return done != sql;
}

static int try_to_prepare(struct dbr_db *db, const char *sql)
{
    sqlite3_stmt *stmt = NULL;
    int rc = sqlite3_prepare_v2(db->sql, sql, -1, &stmt, NULL);
    (void)sqlite3_finalize(stmt);
    return rc;
}

/* SQLite takes the CHECK or the expression of ADD COLUMN as it takes an old schema. So a
 * query looks at their names. */
static int check_new_column(struct dbr_db *db, struct dbr_sql_token alter)
{
    struct dbr_sql_token table = dbr_sql_token_after(dbr_sql_token_after(alter));
    struct dbr_sql_token add = table;
    while (add.type != DBR_TOKEN_END && !dbr_sql_token_is(add, "ADD")) {
        add = dbr_sql_token_after(add);
    }
    struct dbr_sql_token column = dbr_sql_token_after(add);
    column = dbr_sql_token_is(column, "COLUMN") ? dbr_sql_token_after(column) : column;
    if (dbr_rewrite_is_among(column, "CHECK CONSTRAINT ")) {
        return SQLITE_OK; /* no column: SQLite itself reads these names */
    }
    int rc = SQLITE_OK;
    for (struct dbr_sql_token t = column; rc == SQLITE_OK && t.type != DBR_TOKEN_END;) {
        bool has_names = dbr_sql_token_is(t, "CHECK") || dbr_sql_token_is(t, "AS");
        struct dbr_sql_token open = t = dbr_sql_token_after(t);
        if (!has_names || !dbr_sql_token_is_sign(open, '(')) {
            continue;
        }
        t = dbr_sql_token_after(dbr_rewrite_closing(open));
        char *query =
            sqlite3_mprintf("SELECT %.*s\nFROM %.*s, (SELECT NULL AS %.*s)",
                            (int)(t.at - open.at), open.at, (int)(add.at - table.at),
                            table.at, (int)(end_of(column) - column.at), column.at);
        rc = query == NULL ? SQLITE_NOMEM : try_to_prepare(db, query);
        sqlite3_free(query);
        /* The query does not have table.new_column; a name with a dot is no text. */
        if (rc == SQLITE_ERROR && strchr(sqlite3_errmsg(db->sql), '.') != NULL) {
            rc = SQLITE_OK;
        }
    }
    return rc;
}

static bool creates(struct dbr_sql_token verb, const char *kinds)
{
    struct dbr_sql_token kind = dbr_sql_token_after(verb);
    if (dbr_sql_token_is(kind, "TEMP") || dbr_sql_token_is(kind, "TEMPORARY")) {
        kind = dbr_sql_token_after(kind);
    }
    return dbr_sql_token_is(verb, "CREATE") && dbr_rewrite_is_among(kind, kinds);
}

static bool has_double_quotes(struct dbr_sql_token token)
{
    return *token.at == '"';
}

int dbr_strict_names_check(struct dbr_db *db, const char **sql, struct dbr_buf *copy)
{
    if (!dbr_db_runs_alone(db) || !dbr_sql_is_strict(*sql)) {
        return SQLITE_OK;
    }
    struct dbr_rewrite names = {0};
    const char *named = *sql;
    int rc = creates(dbr_sql_token(named), "VIEW ")
                 ? dbr_column_names_keep(&names, &named, has_double_quotes)
                 : SQLITE_OK;
    bool has_names = rc == SQLITE_OK && add_with_backticks(copy, named);
    dbr_buf_finish(&names.text);
    if (!has_names) {
        return rc;
    }
    if (copy->failed) {
        return SQLITE_NOMEM;
    }
    const char *text = (const char *)copy->data;
    struct dbr_sql_token verb = dbr_sql_token(text);
    if (creates(verb, "VIEW TRIGGER ")) {
        *sql = text;
        return SQLITE_OK;
    }
    rc = try_to_prepare(db, text);
    return rc == SQLITE_OK && dbr_sql_token_is(verb, "ALTER") ? check_new_column(db, verb)
                                                              : rc;
}
