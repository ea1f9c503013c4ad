#include "db/rewrite/rewrite.h"

#include <sqlite3.h>
#include <string.h>
#include <strings.h>

bool dbr_rewrite_is_allowed(const char *sql)
{
    struct dbr_sql_token token = dbr_sql_token(sql);
    if (!dbr_sql_token_is(token, "CREATE")) {
        return !dbr_sql_token_is(token, "ALTER");
    }
    do {
        token = dbr_sql_token_after(token);
    } while (dbr_rewrite_is_among(token, "TEMP TEMPORARY "));
    if (!dbr_sql_token_is(token, "TABLE")) {
        return false;
    }
    /* Of CREATE TABLE ... AS SELECT, the schema keeps only the columns. */
    while (token.type != DBR_TOKEN_END && !dbr_sql_token_is_sign(token, '(') &&
           !dbr_sql_token_is(token, "AS")) {
        token = dbr_sql_token_after(token);
    }
    return token.type == DBR_TOKEN_WORD;
}

void dbr_rewrite_begin(struct dbr_rewrite *rewrite, const char *sql)
{
    *rewrite = (struct dbr_rewrite){.copied = sql};
}

void dbr_rewrite_replace(struct dbr_rewrite *rewrite, const char *at, size_t len,
                         const char *text)
{
    dbr_buf_add(&rewrite->text, rewrite->copied, (size_t)(at - rewrite->copied));
    dbr_buf_str(&rewrite->text, text);
    rewrite->copied = at + len;
}

int dbr_rewrite_end(struct dbr_rewrite *rewrite, const char **sql)
{
    if (rewrite->copied == *sql) {
        return SQLITE_OK;
    }
    dbr_buf_add(&rewrite->text, rewrite->copied, strlen(rewrite->copied) + 1);
    if (rewrite->text.failed) {
        return SQLITE_NOMEM;
    }
    *sql = (const char *)rewrite->text.data;
    return SQLITE_OK;
}

bool dbr_rewrite_is_among(struct dbr_sql_token token, const char *words)
{
    for (size_t len; token.type == DBR_TOKEN_WORD && *words != '\0'; words += len + 1) {
        len = (size_t)(strchr(words, ' ') - words);
        if (len == token.len && strncasecmp(token.at, words, len) == 0) {
            return true;
        }
    }
    return false;
}

bool dbr_rewrite_is_sign_of(struct dbr_sql_token token, const char *signs)
{
    return token.type == DBR_TOKEN_SIGN && strchr(signs, *token.at) != NULL;
}

struct dbr_sql_token dbr_rewrite_closing(struct dbr_sql_token open)
{
    struct dbr_sql_token token = open;
    for (size_t depth = 1; depth > 0 && token.type != DBR_TOKEN_END;) {
        token = dbr_sql_token_after(token);
        depth += dbr_sql_token_is_sign(token, '(') ? 1 : 0;
        depth -= dbr_sql_token_is_sign(token, ')') ? 1 : 0;
    }
    return token;
}
