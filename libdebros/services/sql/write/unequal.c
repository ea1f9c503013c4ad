#include "sql/write/unequal.h"

#include <stdio.h>

#include "base/check.h"
#include "command/token.h"

/* The SQLite versions from which on a function gives other results, or exists. ROUNDING:
 * SQLite's conversion of floating-point numbers was changed in several versions. */
enum { MATH, ROUNDING, SUMS = 3043000 };

/* From the release notes of SQLite 3.41 to 3.53. */
static const struct {
    const char *name;
    uint32_t since;
} functions[] = {
    {"acos", MATH},
    {"acosh", MATH},
    {"asin", MATH},
    {"asinh", MATH},
    {"atan", MATH},
    {"atan2", MATH},
    {"atanh", MATH},
    {"cos", MATH},
    {"cosh", MATH},
    {"exp", MATH},
    {"ln", MATH},
    {"log", MATH},
    {"log10", MATH},
    {"log2", MATH},
    {"pow", MATH},
    {"power", MATH},
    {"sin", MATH},
    {"sinh", MATH},
    {"tan", MATH},
    {"tanh", MATH},
    {"format", ROUNDING},
    {"printf", ROUNDING},
    {"round", ROUNDING},
    {"avg", SUMS},
    {"sum", SUMS},
    {"total", SUMS},
    {"unhex", 3041000},
    {"json_error_position", 3042000},
    {"octet_length", 3043000},
    {"timediff", 3043000},
    {"concat", 3044000},
    {"concat_ws", 3044000},
    {"string_agg", 3044000},
    {"jsonb", 3045000},
    {"jsonb_array", 3045000},
    {"jsonb_extract", 3045000},
    {"jsonb_group_array", 3045000},
    {"jsonb_group_object", 3045000},
    {"jsonb_insert", 3045000},
    {"jsonb_object", 3045000},
    {"jsonb_patch", 3045000},
    {"jsonb_remove", 3045000},
    {"jsonb_replace", 3045000},
    {"jsonb_set", 3045000},
    {"json_pretty", 3046000},
    {"median", 3047000},
    {"percentile", 3047000},
    {"percentile_cont", 3047000},
    {"percentile_disc", 3047000},
    {"if", 3048000},
    {"unistr", 3050000},
    {"unistr_quote", 3050000},
    {"jsonb_each", 3051000},
    {"jsonb_tree", 3051000},
    {"json_array_insert", 3053000},
    {"jsonb_array_insert", 3053000},
};

static bool is_unequal(uint32_t since, const struct dbr_sql_builds *builds)
{
    switch (since) {
    case MATH:
        return builds->math_differs;
    case ROUNDING:
        return builds->oldest != builds->newest;
    default:
        return builds->oldest < since && builds->newest >= since;
    }
}

/* `name` is in small letters. */
static bool is_name(const char *word, size_t len, const char *name)
{
    for (size_t i = 0; i < len; i++) {
        char c = word[i];
        if ((c >= 'A' && c <= 'Z' ? c | 0x20 : c) != name[i]) {
            return false;
        }
    }
    return name[len] == '\0';
}

static bool find(const char *word, size_t len, const struct dbr_sql_builds *builds,
                 char name[DBR_SQL_FUNCTION_MAX])
{
    for (size_t i = 0; i < DBR_COUNT(functions); i++) {
        if (is_name(word, len, functions[i].name) &&
            is_unequal(functions[i].since, builds)) {
            (void)snprintf(name, DBR_SQL_FUNCTION_MAX, "%s", functions[i].name);
            return true;
        }
    }
    return false;
}

static bool calls_unequal(const char *text, const struct dbr_sql_builds *builds,
                          char name[DBR_SQL_FUNCTION_MAX])
{
    struct dbr_sql_token next;
    for (struct dbr_sql_token token = dbr_sql_token(text); token.type != DBR_TOKEN_END;
         token = next) {
        next = dbr_sql_token_after(token);
        size_t quotes = token.type == DBR_TOKEN_QUOTED ? 1 : 0;
        bool is_string = *token.at == '\'' || (quotes == 1 && token.len < 2);
        if (dbr_sql_token_is_sign(next, '(') && !is_string &&
            find(token.at + quotes, token.len - 2 * quotes, builds, name)) {
            return true;
        }
    }
    return false;
}

bool dbr_sql_finds_unequal(const struct dbr_sql_transaction *transaction,
                           const struct dbr_sql_builds *builds,
                           char name[DBR_SQL_FUNCTION_MAX])
{
    if (builds->oldest == builds->newest && !builds->math_differs) {
        return false;
    }
    for (size_t i = 0; i < transaction->n_statements; i++) {
        if (calls_unequal(transaction->statements[i].sql, builds, name)) {
            return true;
        }
    }
    return false;
}
