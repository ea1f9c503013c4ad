#include "db/reindex/index_drift.h"

#include <float.h>
#include <string.h>

#include "db/rewrite/rewrite.h"

#define MAX_TEXT   4096U /* a longer statement is not read, and may drift */
#define MAX_DIGITS 9U
#define MAX_REAL   6U   /* characters: 3.40 and 3.53 read each such number alike */
#define EXPRESSION (-2) /* cid of PRAGMA index_xinfo */
#define VIRTUAL    2    /* hidden of PRAGMA table_xinfo */

/* COMPUTED_COLUMN: each build makes its own values of it. */
enum column { NO_COLUMN, TEXT_COLUMN, OTHER_COLUMN, COMPUTED_COLUMN };

struct reading {
    sqlite3 *sql;
    const struct dbr_index_text *index;
    bool defaults_count;
    int rc; /* the first error */
};

/* Values of different terms never meet. */
struct term {
    unsigned n_columns;
    bool may_have_number;
    bool needs_text;
};

/* ---- What SQLite tells ------------------------------------------------------------- */

/* A table of the user could hide pragma_NAME(). */
static sqlite3_stmt *pragma(struct reading *r, const char *name, const char *of)
{
    sqlite3_stmt *stmt = NULL;
    char *text = sqlite3_mprintf("PRAGMA main.%s(%Q)", name, of);
    if (r->rc == SQLITE_OK) {
        r->rc = text != NULL ? sqlite3_prepare_v2(r->sql, text, -1, &stmt, NULL)
                             : SQLITE_NOMEM;
    }
    sqlite3_free(text);
    return stmt;
}

/* Frees the statement when it returns false. */
static bool next_row(struct reading *r, sqlite3_stmt *stmt)
{
    int rc = r->rc == SQLITE_OK ? sqlite3_step(stmt) : r->rc;
    if (rc != SQLITE_ROW) {
        r->rc = rc == SQLITE_DONE ? SQLITE_OK : rc;
        (void)sqlite3_finalize(stmt);
    }
    return rc == SQLITE_ROW;
}

static const char *text_of(sqlite3_stmt *row, int column)
{
    const char *text = (const char *)sqlite3_column_text(row, column);
    return text != NULL ? text : "";
}

/* "Datatypes In SQLite", 3.1. */
static bool has_text_affinity(const char *type)
{
    return sqlite3_strlike("%INT%", type, 0) != 0 &&
           (sqlite3_strlike("%CHAR%", type, 0) == 0 ||
            sqlite3_strlike("%CLOB%", type, 0) == 0 ||
            sqlite3_strlike("%TEXT%", type, 0) == 0);
}

static bool begins_with_doubtful_number(const char *text)
{
    text += strspn(text, "'\"[`+- \t\n\v\f\r");
    size_t n = strspn(text, "0123456789.");
    if (n > 0 && strspn(text + n, "xXeE") > 0) {
        return true;
    }
    if (memchr(text, '.', n) == NULL) {
        return n > (*text == '0' ? MAX_DIGITS : DBL_DIG);
    }
    while (n <= DBL_DIG && text[n - 1] == '0') {
        n--;
    }
    return n > MAX_REAL;
}

/* A row from before ADD COLUMN does not store its value: SQLite reads the default. */
static bool has_doubtful_default(sqlite3_stmt *column)
{
    const char *text = text_of(column, 4);
    bool is_text = has_text_affinity(text_of(column, 2));
    struct dbr_sql_token value = dbr_sql_token(text);
    while (dbr_rewrite_is_sign_of(value, "(+-")) {
        value = dbr_sql_token_after(value);
    }
    return !(is_text && *text == '\'') &&
           (dbr_rewrite_is_among(value, is_text ? "CAST TRUE FALSE " : "CAST ") ||
            begins_with_doubtful_number(value.at));
}

static enum column find_column(struct reading *r, const char *name, size_t len)
{
    enum column found = NO_COLUMN;
    for (sqlite3_stmt *row = pragma(r, "table_xinfo", r->index->table);
         next_row(r, row);) {
        const char *own = text_of(row, 1);
        if (strlen(own) == len && sqlite3_strnicmp(own, name, (int)len) == 0) {
            bool is_computed = sqlite3_column_int(row, 6) == VIRTUAL ||
                               (r->defaults_count && has_doubtful_default(row));
            found = is_computed                          ? COMPUTED_COLUMN
                    : has_text_affinity(text_of(row, 2)) ? TEXT_COLUMN
                                                         : OTHER_COLUMN;
        }
    }
    return found;
}

/* ---- The text ---------------------------------------------------------------------- */

static struct dbr_sql_token after(struct dbr_sql_token token)
{
    return dbr_sql_token_exact(token.at + token.len);
}

static struct dbr_sql_token unquoted(struct dbr_sql_token token)
{
    return token.type == DBR_TOKEN_QUOTED && token.len >= 2
               ? (struct dbr_sql_token){DBR_TOKEN_WORD, token.at + 1, token.len - 2}
               : token;
}

static bool has_word(const char *text, const char *words, bool is_call)
{
    for (struct dbr_sql_token t = dbr_sql_token(text); t.type != DBR_TOKEN_END;
         t = after(t)) {
        if (dbr_rewrite_is_among(unquoted(t), words) &&
            (!is_call || dbr_sql_token_is_sign(after(t), '('))) {
            return true;
        }
    }
    return false;
}

static bool calls_mathematics(const char *text)
{
    return has_word(
        text,
        "ACOS ACOSH ASIN ASINH ATAN ATAN2 ATANH COS COSH EXP LN LOG LOG10 LOG2 "
        "POW POWER SIN SINH TAN TANH ",
        true);
}

static bool is_small_integer(struct dbr_sql_token token)
{
    return token.len <= MAX_DIGITS && strspn(token.at, "0123456789") >= token.len;
}

static bool is_safe(struct reading *r, struct term *term, struct dbr_sql_token token)
{
    struct dbr_sql_token name = unquoted(token);
    if (*token.at == '\'') { /* unless it may become a REAL */
        return is_small_integer(name) ||
               strspn(name.at, "0123456789.eE+- \t\n\v\f\r") < name.len;
    }
    if (token.type == DBR_TOKEN_SIGN) {
        return dbr_rewrite_is_sign_of(token, "(),=<>!");
    }
    if (is_small_integer(token) ||
        dbr_rewrite_is_among(token,
                             "AND OR NOT IS IN NULL ISNULL NOTNULL COLLATE WHERE ")) {
        return true;
    }
    if (dbr_sql_token_is_sign(after(token), '(')) {
        bool needs_text =
            dbr_rewrite_is_among(name, "LOWER UPPER TRIM LTRIM RTRIM LENGTH SUBSTR ");
        term->needs_text |= needs_text;
        return needs_text || dbr_rewrite_is_among(name, "COALESCE IFNULL NULLIF ");
    }
    enum column column = find_column(r, name.at, name.len);
    if (column == NO_COLUMN) {
        return dbr_rewrite_is_among(name, "ASC DESC TRUE FALSE BINARY NOCASE RTRIM ");
    }
    term->n_columns++;
    term->may_have_number |= column == OTHER_COLUMN;
    return column != COMPUTED_COLUMN &&
           !dbr_rewrite_is_among(token, "LIKE GLOB REGEXP MATCH ");
}

static bool has_safe_text(struct reading *r)
{
    struct dbr_sql_token token = dbr_sql_token(r->index->create);
    struct term term = {0};
    int depth = -1; /* of brackets within an expression */
    while (token.type != DBR_TOKEN_END && !dbr_sql_token_is_sign(token, '(')) {
        token = after(token);
    }
    for (; token.type != DBR_TOKEN_END; token = after(token)) {
        depth += dbr_sql_token_is_sign(token, '(') + dbr_sql_token_is(token, "WHERE") -
                 dbr_sql_token_is_sign(token, ')');
        if (depth == 0 && (dbr_sql_token_is_sign(token, ',') ||
                           dbr_rewrite_is_among(token, "WHERE AND OR "))) {
            term = (struct term){0};
        }
        if (!is_safe(r, &term, token) ||
            (term.may_have_number && (term.needs_text || term.n_columns > 1))) {
            return false;
        }
    }
    return true;
}

int dbr_index_may_drift(bool *out, sqlite3 *sql, const struct dbr_index_text *index,
                        bool is_same_version)
{
    struct reading r = {.sql = sql, .index = index};
    bool may_generate = has_word(index->create_table, "AS ", true);
    bool computes = has_word(index->create, "WHERE ", false);
    *out = false;
    if (is_same_version && !calls_mathematics(index->create) &&
        !(may_generate && calls_mathematics(index->create_table))) {
        return SQLITE_OK;
    }
    /* ADD COLUMN makes no constraint with an index. */
    r.defaults_count = !is_same_version && *index->create != '\0' &&
                       has_word(index->create_table, "DEFAULT ", false);
    for (sqlite3_stmt *row = pragma(&r, "index_xinfo", index->name); next_row(&r, row);) {
        const char *name = text_of(row, 2);
        computes |= sqlite3_column_int(row, 1) == EXPRESSION;
        *out = *out || ((may_generate || r.defaults_count) &&
                        find_column(&r, name, strlen(name)) == COMPUTED_COLUMN);
    }
    *out = *out || (computes && (strlen(index->create) > MAX_TEXT || !has_safe_text(&r)));
    return r.rc;
}
