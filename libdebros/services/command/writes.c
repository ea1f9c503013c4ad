#include "command/writes.h"

#include <string.h>

#include "base/check.h"

/* The other pragmas that db/script.c allows do not change the file. */
bool dbr_pragma_stores_number(struct dbr_sql_token pragma)
{
    struct dbr_sql_token name = dbr_sql_token_after(pragma);
    struct dbr_sql_token next = dbr_sql_token_after(name);
    if (dbr_sql_token_is_sign(next, '.')) {
        name = dbr_sql_token_after(next);
        next = dbr_sql_token_after(name);
    }
    return (dbr_sql_token_names(name, "USER_VERSION") ||
            dbr_sql_token_names(name, "APPLICATION_ID")) &&
           (dbr_sql_token_is_sign(next, '=') || dbr_sql_token_is_sign(next, '('));
}

/* The name of a parameter such as $a(...) can contain quotes and brackets. */
static bool is_parameter_with_brackets(struct dbr_sql_token token)
{
    if (strchr("$@:#", token.at[0]) == NULL) {
        return false;
    }
    struct dbr_sql_token next = dbr_sql_token_after(token);
    return token.at[token.len] == '(' ||
           (token.type == DBR_TOKEN_SIGN && next.at[next.len] == '(');
}

/* Returns the keyword that follows the tables of WITH, or END if it is not certain. Only
 * its position shows it, because a table can have the name "replace". */
static struct dbr_sql_token skip_tables(struct dbr_sql_token token)
{
    size_t depth = 0;
    while (token.type != DBR_TOKEN_END && !is_parameter_with_brackets(token)) {
        struct dbr_sql_token next = dbr_sql_token_after(token);
        if (dbr_sql_token_is_sign(token, '(')) {
            depth++;
        } else if (dbr_sql_token_is_sign(token, ')') && depth > 0) {
            depth--;
            if (depth == 0 && !dbr_sql_token_is(next, "AS") &&
                !dbr_sql_token_is_sign(next, ',')) {
                return next;
            }
        }
        token = next;
    }
    return dbr_sql_token("");
}

bool dbr_sql_is_write(const char *sql)
{
    static const char *const verbs[] = {"INSERT",  "UPDATE",   "DELETE",    "REPLACE",
                                        "CREATE",  "DROP",     "ALTER",     "ANALYZE",
                                        "REINDEX", "VACUUM",   "BEGIN",     "COMMIT",
                                        "END",     "ROLLBACK", "SAVEPOINT", "RELEASE"};
    struct dbr_sql_token verb = dbr_sql_token(sql == NULL ? "" : sql);
    if (dbr_sql_token_is(verb, "PRAGMA")) {
        return dbr_pragma_stores_number(verb);
    }
    if (dbr_sql_token_is(verb, "WITH")) {
        verb = skip_tables(verb);
    }
    for (size_t i = 0; i < DBR_COUNT(verbs); i++) {
        if (dbr_sql_token_is(verb, verbs[i])) {
            return true;
        }
    }
    return false;
}
