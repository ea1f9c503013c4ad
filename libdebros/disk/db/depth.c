#include "depth.h"

#include <sqlite3.h>
#include <string.h>

#include "base/bytes.h"
#include "base/check.h"
#include "command/token.h"
#include "db/rewrite/rewrite.h"
#include "vfs/old_sqlite.h"

#define MAX_GROUPS       2500U /* within each other: SQLite's parser takes no more */
#define LEVELS_PER_TABLE 4U
#define HAS_VALUE_LIMITS 3053000

/* ---- Statements -------------------------------------------------------------------- */

/* Brackets or a CASE. Its items stand side by side. An item is at most as deep as all its
 * operators on top of its deepest group. */
struct group {
    uint32_t deepest; /* of the items that have ended */
    uint32_t operators;
    uint32_t inner;
    bool hides; /* SQLite does not count all operators of this item */
    bool is_case;
};

struct scan {
    struct group groups[MAX_GROUPS + 1];
    struct group *top;
    bool is_unsure; /* an END may have been a name, so no CASE is followed any more */
};

static uint32_t larger(uint32_t a, uint32_t b)
{
    return a > b ? a : b;
}

static void end_item(struct group *group)
{
    bool is_capped = !group->hides && group->operators > DBR_DEPTH_EXPRESSION;
    uint32_t depth = group->inner + (is_capped ? DBR_DEPTH_EXPRESSION : group->operators);
    *group = (struct group){.deepest = larger(group->deepest, depth),
                            .is_case = group->is_case};
}

static void end_group(struct scan *scan)
{
    struct group *group = scan->top--;
    end_item(group);
    scan->top->inner = larger(scan->top->inner, group->deepest + 1);
}

/* Makes each CASE whose end is not known a part of the item around it. */
static void merge_cases(struct scan *scan)
{
    while (scan->top->is_case) {
        const struct group *group = scan->top--;
        scan->top->operators += group->operators + 1;
        scan->top->inner = larger(scan->top->inner, larger(group->inner, group->deepest));
        scan->top->hides = scan->top->hides || group->hides;
    }
}

static bool is_operator(struct dbr_sql_token token)
{
    static const char *const words[] = {
        "AND",   "OR",   "NOT",     "IS",     "IN",     "LIKE",    "GLOB",
        "MATCH", "CASE", "BETWEEN", "REGEXP", "ISNULL", "NOTNULL", "COLLATE"};
    bool is_word = token.type == DBR_TOKEN_WORD && *token.at > '9';
    for (size_t i = 0; is_word && i < DBR_COUNT(words); i++) {
        if (dbr_sql_token_is(token, words[i])) {
            return true;
        }
    }
    return dbr_rewrite_is_sign_of(token, "+-*/%&|<>=~");
}

static bool may_precede_name(struct dbr_sql_token token)
{
    return is_operator(token) || dbr_rewrite_is_sign_of(token, ".:@$#") ||
           dbr_rewrite_is_among(token, "WHEN THEN ELSE ESCAPE FROM OVER ");
}

static void take_word(struct scan *scan, struct dbr_sql_token last,
                      struct dbr_sql_token token)
{
    struct group *top = scan->top;
    bool is_in_case = top->is_case && !scan->is_unsure;
    if (is_in_case && dbr_sql_token_is(token, "END")) {
        scan->is_unsure = may_precede_name(last);
        if (!scan->is_unsure) {
            end_group(scan);
        }
    } else if ((is_in_case && dbr_sql_token_is(token, "WHEN")) ||
               dbr_sql_token_is(token, "SELECT") || dbr_sql_token_is(token, "WHERE")) {
        end_item(top);
    } else if (is_operator(token)) {
        top->operators++;
        top->hides = top->hides || dbr_sql_token_is(token, "COLLATE") ||
                     dbr_sql_token_is(token, "BETWEEN");
    }
}

/* False: there are too many groups. */
static bool take(struct scan *scan, struct dbr_sql_token last, struct dbr_sql_token token)
{
    bool is_case = !scan->is_unsure && dbr_sql_token_is(token, "CASE");
    if (is_case || dbr_sql_token_is_sign(token, '(')) {
        if (scan->top == &scan->groups[MAX_GROUPS]) {
            return false;
        }
        *++scan->top = (struct group){.is_case = is_case};
    } else if (dbr_rewrite_is_sign_of(token, ",)")) {
        merge_cases(scan);
        if (*token.at == ')' && scan->top != scan->groups) {
            end_group(scan);
        } else {
            end_item(scan->top);
        }
    } else {
        take_word(scan, last, token);
    }
    return true;
}

/* No token may hide an operator that SQLite sees. A word can touch ?1 or 0x1. The name of
 * a parameter can be a keyword, and can end with any signs in brackets. */
static struct dbr_sql_token next_token(const char *at)
{
    struct dbr_sql_token token = dbr_sql_token(at);
    token = token.type == DBR_TOKEN_QUOTED ? dbr_sql_token_exact(token.at) : token;
    if (*token.at == '?') {
        token.len = 1 + strspn(token.at + 1, "0123456789");
    } else if (token.at[0] == '0' && (token.at[1] | 0x20) == 'x') {
        size_t len = 2 + strspn(token.at + 2, "0123456789abcdefABCDEF");
        token.len = token.len - len < sizeof("NOTNULL") ? len : token.len;
    }
    if (*token.at != ':' && *token.at != '@' && *token.at != '$' && *token.at != '#') {
        return token;
    }
    const char *end = token.at + 1;
    while ((uint8_t)*end >= 0x80 || (uint8_t)((*end | 0x20) - 'a') < 26 ||
           (*end >= '0' && *end <= ':') || *end == '_' || *end == '$') {
        end++;
    }
    if (*end == '(') {
        end += strcspn(end, ")");
        end += *end == ')';
    }
    return (struct dbr_sql_token){DBR_TOKEN_QUOTED, token.at, (size_t)(end - token.at)};
}

__attribute__((noinline)) static uint32_t depth_of(const char *sql, bool counts_tables)
{
    struct scan scan = {.top = scan.groups};
    struct dbr_sql_token last = {.type = DBR_TOKEN_END, .at = sql};
    uint32_t n_tables = 0;
    for (struct dbr_sql_token token = next_token(sql); token.type != DBR_TOKEN_END;
         last = token, token = next_token(token.at + token.len)) {
        if (!take(&scan, last, token)) {
            return UINT32_MAX;
        }
        n_tables += counts_tables && dbr_sql_token_is_sign(token, '(') &&
                    dbr_rewrite_is_among(last, "AS MATERIALIZED ");
    }
    /* SQLite also walks through the tree of a text that is cut off, to free it. */
    for (merge_cases(&scan); scan.top != scan.groups; merge_cases(&scan)) {
        end_group(&scan);
    }
    end_item(scan.top);
    return scan.top->deepest + LEVELS_PER_TABLE * n_tables;
}

static bool is_long(const char *sql)
{
    return strnlen(sql, DBR_DEPTH_MAX) == DBR_DEPTH_MAX;
}

bool dbr_depth_is_passed_by_text(const char *sql, bool counts_tables)
{
    return is_long(sql) && depth_of(sql, counts_tables) > DBR_DEPTH_MAX;
}

/* ---- Values ------------------------------------------------------------------------ */

static bool is_in_word(uint8_t c)
{
    return (uint8_t)((c | 0x20) - 'a') < 26 || c == '_';
}

/* FTS5 makes one level of a row of AND or of OR, but not of NOT. Most values are no
 * search texts, so a NOT in a longer word or in a string does not count. */
static bool is_deep(debros_bytes value)
{
    size_t levels = 0;
    if (value.len <= DBR_DEPTH_MAX) {
        return false;
    }
    bool is_path = memcmp(value.data, "$.", 2) == 0 || memcmp(value.data, "$[", 2) == 0;
    bool is_quoted = false;
    for (const uint8_t *at = value.data + 1; at + 3 < value.data + value.len; at++) {
        is_quoted = is_quoted != (at[-1] == '"');
        levels += is_path ? *at == '.' || *at == '['
                          : *at == 'N' && !is_quoted && memcmp(at, "NOT", 3) == 0 &&
                                !is_in_word(at[-1]) && !is_in_word(at[3]);
    }
    return levels > DBR_DEPTH_MAX;
}

bool dbr_depth_is_passed_by_values(sqlite3 *sql, const debros_statement *statement)
{
    if (dbr_sqlite_version(sql) >= HAS_VALUE_LIMITS) {
        return false;
    }
    for (size_t i = 0; i < statement->n_params; i++) {
        const debros_value *value = &statement->params[i];
        if ((value->type == DEBROS_TEXT || value->type == DEBROS_BLOB) &&
            is_deep(value->as.bytes)) {
            return true;
        }
    }
    struct dbr_sql_token token =
        next_token(is_long(statement->sql) ? statement->sql : "");
    for (; token.type != DBR_TOKEN_END; token = next_token(token.at + token.len)) {
        if (is_deep(dbr_bytes(token.at + 1, token.len - 1))) {
            return true;
        }
    }
    return false;
}

/* ---- Files ------------------------------------------------------------------------- */

/* SQLite parses each row of the schema after this call. */
static int check_object(unsigned event, void *is_refused, void *stmt, void *unused)
{
    enum { SQL_COLUMN = 4 };
    (void)event;
    (void)unused;
    if (sqlite3_data_count(stmt) <= SQL_COLUMN) {
        return 0;
    }
    const char *sql = (const char *)sqlite3_column_text(stmt, SQL_COLUMN);
    if (sql != NULL && dbr_depth_is_passed_by_text(sql, false)) {
        (void)sqlite3_limit(sqlite3_db_handle(stmt), SQLITE_LIMIT_SQL_LENGTH, 1);
        *(bool *)is_refused = true;
    }
    return 0;
}

int dbr_depth_load_schema(sqlite3 *sql)
{
    bool is_refused = false;
    (void)sqlite3_trace_v2(sql, SQLITE_TRACE_ROW, check_object, &is_refused);
    int rc = sqlite3_exec(sql, "SELECT count(*) FROM sqlite_schema", NULL, NULL, NULL);
    (void)sqlite3_trace_v2(sql, 0, NULL, NULL);
    return is_refused ? SQLITE_TOOBIG : rc;
}
