#include "db/rewrite/like.h"

#include <string.h>

#include "db/functions/characters.h"
#include "db/functions/wildcards.h"
#include "db/rewrite/column_names.h"
#include "db/rewrite/operands.h"
#include "vfs/old_sqlite.h"

#define TO_GLOB "debros_glob" /* (pattern [, escape]) */
#define CALL    "debros_like" /* (pattern, text [, escape]), as like() */

/* ---- Functions --------------------------------------------------------------------- */

/* `escape` may be "". */
static void add_glob(sqlite3_str *out, const char *like, const char *escape)
{
    size_t escape_size = strlen(escape);
    for (size_t size; *like != '\0'; like += size) {
        size = dbr_character_size(like);
        bool is_escaped = size == escape_size && memcmp(like, escape, size) == 0;
        if (is_escaped && like[size] == '\0') {
            sqlite3_str_appendall(out, "["); /* neither matches anything */
            return;
        }
        if (is_escaped) {
            like += size;
            size = dbr_character_size(like);
        }
        if (!is_escaped && (*like == '%' || *like == '_')) {
            sqlite3_str_appendall(out, *like == '%' ? "*" : "?");
        } else if (*like == '*' || *like == '?' || *like == '[') {
            sqlite3_str_appendf(out, "[%c]", *like);
        } else {
            sqlite3_str_append(out, like, (int)size);
        }
    }
}

/* For sqlite3_free(). NULL: the result is set, to NULL or to an error as LIKE has it. */
static char *glob_of(sqlite3_context *context, sqlite3_value *pattern,
                     sqlite3_value *escape_value)
{
    sqlite3 *sql = sqlite3_context_db_handle(context);
    const char *like = (const char *)sqlite3_value_text(pattern);
    const char *escape =
        escape_value == NULL ? "" : (const char *)sqlite3_value_text(escape_value);
    if (sqlite3_value_bytes(pattern) >
        sqlite3_limit(sql, SQLITE_LIMIT_LIKE_PATTERN_LENGTH, -1)) {
        sqlite3_result_error(context, "LIKE or GLOB pattern too complex", -1);
        return NULL;
    }
    if (escape_value != NULL && escape != NULL &&
        dbr_character_size(escape) != strlen(escape)) {
        sqlite3_result_error(context, "ESCAPE expression must be a single character", -1);
        return NULL;
    }
    if (like == NULL || escape == NULL) {
        return NULL;
    }
    sqlite3_str *out = sqlite3_str_new(sql);
    add_glob(out, like, escape);
    sqlite3_str_appendchar(out, 1, '\0'); /* SQLite would give NULL for an empty one */
    char *glob = sqlite3_str_finish(out);
    if (glob == NULL) {
        sqlite3_result_error_nomem(context);
    }
    return glob;
}

static void to_glob(sqlite3_context *context, int argc, sqlite3_value **argv)
{
    bool is_blob = sqlite3_value_type(argv[0]) == SQLITE_BLOB;
    char *glob = glob_of(context, argv[0], argc > 1 ? argv[1] : NULL);
    if (glob != NULL && is_blob) { /* some builds of SQLite match no blob */
        sqlite3_result_blob(context, glob, (int)strlen(glob), sqlite3_free);
    } else if (glob != NULL) {
        sqlite3_result_text(context, glob, -1, sqlite3_free);
    }
}

static void call(sqlite3_context *context, int argc, sqlite3_value **argv)
{
    sqlite3 *sql = sqlite3_context_db_handle(context);
    bool has_blob = sqlite3_value_type(argv[0]) == SQLITE_BLOB ||
                    sqlite3_value_type(argv[1]) == SQLITE_BLOB;
    if (has_blob && dbr_sqlite_has_option(sql, "LIKE_DOESNT_MATCH_BLOBS")) {
        sqlite3_result_int(context, 0);
        return;
    }
    char *glob = glob_of(context, argv[0], argc > 2 ? argv[2] : NULL);
    const char *text = (const char *)sqlite3_value_text(argv[1]);
    if (glob != NULL && text != NULL) {
        dbr_wildcards_glob(context, sqlite3_user_data(context), glob, text);
    }
    sqlite3_free(glob);
}

int dbr_like_switch(sqlite3 *sql, struct dbr_work *work, bool is_on)
{
    int flags = SQLITE_UTF8 | SQLITE_DETERMINISTIC | SQLITE_DIRECTONLY;
    int rc = SQLITE_OK;
    for (int escapes = 0; rc == SQLITE_OK && escapes <= 1; escapes++) {
        rc = sqlite3_create_function(sql, TO_GLOB, 1 + escapes, flags, NULL,
                                     is_on ? to_glob : NULL, NULL, NULL);
        if (rc == SQLITE_OK) {
            rc = sqlite3_create_function(sql, CALL, 2 + escapes, flags, work,
                                         is_on ? call : NULL, NULL, NULL);
        }
    }
    return rc;
}

/* ---- Where a pattern ends: sqlite.org/lang_expr.html ------------------------------- */

static void take_operand(struct dbr_operands *c)
{
    while (dbr_rewrite_is_sign_of(c->next, "+-~") || dbr_sql_token_is(c->next, "NOT")) {
        dbr_operands_take(c);
    }
    if (dbr_sql_token_is(c->next, "CASE")) {
        dbr_operands_take_case(c);
    } else {
        do {
            dbr_operands_take_group(c);
        } while (dbr_operands_go_on(c) || dbr_sql_token_is_sign(c->next, '('));
    }
    while (dbr_rewrite_is_among(c->next, "COLLATE FILTER OVER ")) {
        dbr_operands_take(c);
        dbr_operands_take_group(c);
    }
}

/* With the operators that bind more tightly than LIKE; <> does not. */
static void take_expression(struct dbr_operands *c)
{
    take_operand(c);
    while (dbr_rewrite_is_sign_of(c->next, "|*/%+-&<>") &&
           strncmp(c->next.at, "<>", 2) != 0) {
        while (dbr_rewrite_is_sign_of(c->next, "|*/%+-&<>=")) {
            dbr_operands_take(c);
        }
        take_operand(c);
    }
}

/* ---- Rewriting --------------------------------------------------------------------- */

/* A call of TO_GLOB that is not closed yet. */
struct open_call {
    const char *escape; /* the word ESCAPE, or NULL */
    const char *end;
};

static struct open_call call_after(struct dbr_sql_token like)
{
    struct dbr_operands c = {.last = like, .next = dbr_sql_token_after(like)};
    take_expression(&c);
    const char *escape = dbr_sql_token_is(c.next, "ESCAPE") ? c.next.at : NULL;
    if (escape != NULL) {
        dbr_operands_take(&c);
        take_expression(&c);
    }
    return (struct open_call){escape, c.last.at + c.last.len};
}

/* The WHERE of a conflict target must be that of its index. */
static void take_conflict_target(struct dbr_operands *c)
{
    while (c->next.type != DBR_TOKEN_END && !dbr_sql_token_is(c->next, "DO")) {
        dbr_operands_take_group(c);
    }
}

static bool is_like(struct dbr_sql_token token)
{
    return dbr_sql_token_names(token, "LIKE");
}

/* Whether the name like(...) is of a table: its columns, and then AS (...). */
static bool is_table(const struct dbr_operands *c)
{
    if (c->expects_name || dbr_rewrite_is_among(c->last, "AS INTO ")) {
        return true;
    }
    struct dbr_sql_token t = dbr_sql_token_after(c->next);
    do {
        t = dbr_sql_token_after(dbr_sql_token_after(t));
    } while (dbr_sql_token_is_sign(t, ','));
    struct dbr_sql_token as = dbr_sql_token_after(t);
    struct dbr_sql_token body = dbr_sql_token_after(as);
    while (dbr_rewrite_is_among(body, "NOT MATERIALIZED ")) {
        body = dbr_sql_token_after(body);
    }
    return dbr_sql_token_is(as, "AS") && dbr_sql_token_is_sign(body, '(');
}

static int replace_likes(struct dbr_rewrite *rewrite, const char **sql)
{
    struct open_call calls[DBR_LIKE_MAX_DEPTH];
    size_t n = 0;
    struct dbr_operands c = {.next = dbr_sql_token(*sql)};
    dbr_rewrite_begin(rewrite, *sql);
    while (c.next.type != DBR_TOKEN_END) {
        struct dbr_operands before = c;
        bool has_target = n == 0 && dbr_sql_token_is(c.last, "ON") &&
                          dbr_sql_token_is(c.next, "CONFLICT");
        dbr_operands_take(&c);
        struct dbr_sql_token token = c.last;
        bool has_bracket = dbr_sql_token_is_sign(c.next, '(');
        if (dbr_sql_token_is(token, "LIKE") && before.has_operand) {
            if (n == DBR_LIKE_MAX_DEPTH) {
                return SQLITE_TOOBIG;
            }
            calls[n++] = call_after(token);
            dbr_rewrite_replace(rewrite, token.at, token.len, "GLOB " TO_GLOB "(");
        } else if (is_like(token) && has_bracket && !is_table(&before)) {
            dbr_rewrite_replace(rewrite, token.at, token.len, " " CALL);
        } else if (n > 0 && token.at == calls[n - 1].escape) {
            dbr_rewrite_replace(rewrite, token.at, token.len, ",");
        } else if (has_target && has_bracket) {
            take_conflict_target(&c);
        }
        for (; n > 0 && calls[n - 1].end <= token.at + token.len; n--) {
            dbr_rewrite_replace(rewrite, token.at + token.len, 0, ")");
        }
    }
    return dbr_rewrite_end(rewrite, sql);
}

int dbr_like_rewrite(struct dbr_rewrite *rewrite, const char **sql)
{
    struct dbr_rewrite names;
    const char *text = *sql;
    dbr_rewrite_begin(rewrite, text);
    if (!dbr_rewrite_is_allowed(text)) {
        return SQLITE_OK;
    }
    int rc = dbr_column_names_keep(&names, &text, is_like);
    const char *named = text;
    rc = rc == SQLITE_OK ? replace_likes(rewrite, &text) : rc;
    *sql = text != named ? text : *sql;
    dbr_buf_finish(&names.text);
    return rc;
}
