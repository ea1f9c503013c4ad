#include "db/rewrite/new_rowids.h"

#include <string.h>
#include <strings.h>

#define NO_KEY SIZE_MAX

static struct dbr_sql_token next(struct dbr_sql_token token)
{
    return dbr_sql_token_after(token);
}

/* The ',' or ')' behind the item that follows `sign`; or END. */
static struct dbr_sql_token skip_item(struct dbr_sql_token sign)
{
    struct dbr_sql_token token = next(sign);
    while (token.type != DBR_TOKEN_END && !dbr_rewrite_is_sign_of(token, ",)")) {
        token =
            next(dbr_sql_token_is_sign(token, '(') ? dbr_rewrite_closing(token) : token);
    }
    return token;
}

static bool count_rows(struct dbr_insert *insert)
{
    struct dbr_sql_token token = insert->values;
    do {
        token = next(token);
        if (!dbr_sql_token_is_sign(token, '(')) {
            return false;
        }
        insert->n_rows++;
        token = next(dbr_rewrite_closing(token));
    } while (dbr_sql_token_is_sign(token, ','));
    if (token.type != DBR_TOKEN_END && !dbr_rewrite_is_among(token, "ON RETURNING ")) {
        return false;
    }
    while (token.type != DBR_TOKEN_END && !dbr_sql_token_is(token, "UPDATE")) {
        token = next(token);
    }
    return token.type == DBR_TOKEN_END;
}

bool dbr_insert_parse(struct dbr_insert *out, const char *sql)
{
    struct dbr_sql_token token = dbr_sql_token(sql);
    if (!dbr_rewrite_is_among(token, "INSERT REPLACE ")) {
        return false;
    }
    token = next(token);
    struct dbr_sql_token first =
        next(dbr_sql_token_is(token, "OR") ? next(next(token)) : token);
    token = dbr_sql_token_is_sign(next(first), '.') ? next(next(first)) : first;
    *out = (struct dbr_insert){
        .sql = sql,
        .table = dbr_bytes(first.at, (size_t)(token.at + token.len - first.at))};
    token = next(token);
    out->columns = token = dbr_sql_token_is(token, "AS") ? next(next(token)) : token;
    if (dbr_sql_token_is(token, "DEFAULT")) {
        out->values = next(token);
        out->n_rows = 1;
        return true;
    }
    out->values =
        dbr_sql_token_is_sign(token, '(') ? next(dbr_rewrite_closing(token)) : token;
    return dbr_sql_token_is(out->values, "VALUES") && count_rows(out);
}

static bool is_name(struct dbr_sql_token token, const char *name)
{
    size_t quote = token.type == DBR_TOKEN_QUOTED;
    return token.len == strlen(name) + 2 * quote &&
           strncasecmp(token.at + quote, name, strlen(name)) == 0;
}

static bool is_rowid(struct dbr_sql_token token)
{
    return is_name(token, "rowid") || is_name(token, "_rowid_") || is_name(token, "oid");
}

/* The place of the key among the values of a row, or NO_KEY. SQLite gives the column
 * _rowid_ the name of the INTEGER PRIMARY KEY, if the table has one. */
static bool find_key(size_t *out, const struct dbr_insert *insert, sqlite3_stmt *names)
{
    const char *key = sqlite3_column_name(names, 0);
    struct dbr_sql_token token = insert->columns;
    bool has_list = token.type == DBR_TOKEN_SIGN;
    *out = NO_KEY;
    for (int i = 1; key != NULL && i < sqlite3_column_count(names); i++) {
        const char *name = sqlite3_column_name(names, i);
        if (name == NULL || strpbrk(name, "\"'`") != NULL ||
            is_rowid((struct dbr_sql_token){DBR_TOKEN_WORD, name, strlen(name)})) {
            return false;
        }
        *out = !has_list && strcmp(name, key) == 0 ? (size_t)i - 1 : *out;
    }
    for (size_t i = 0; key != NULL && dbr_rewrite_is_sign_of(token, "(,"); i++) {
        if (is_name(next(token), key) || is_rowid(next(token))) {
            if (*out != NO_KEY) {
                return false;
            }
            *out = i;
        }
        token = skip_item(token);
    }
    return key != NULL;
}

static void add_key_column(struct dbr_rewrite *rewrite, const struct dbr_insert *insert,
                           sqlite3_stmt *names)
{
    if (insert->columns.type == DBR_TOKEN_SIGN) {
        dbr_rewrite_replace(rewrite, insert->columns.at, 1, "(_rowid_,");
        return;
    }
    dbr_rewrite_replace(rewrite, insert->values.at, 0, "(_rowid_");
    for (int i = 1; i < sqlite3_column_count(names); i++) {
        dbr_buf_str(&rewrite->text, ",\"");
        dbr_buf_str(&rewrite->text, sqlite3_column_name(names, i));
        dbr_buf_str(&rewrite->text, "\"");
    }
    dbr_buf_str(&rewrite->text, ")");
}

/* `end` follows the value that begins with `token`. */
static bool is_null_or_parameter(struct dbr_sql_token token, struct dbr_sql_token end)
{
    if (dbr_rewrite_is_sign_of(token, "?:@")) {
        bool has_name =
            next(token).type == DBR_TOKEN_WORD && next(token).at == token.at + 1;
        token = has_name ? next(token) : token;
    } else if (*token.at != '$' && !dbr_sql_token_is(token, "NULL")) {
        return false;
    }
    return next(token).at == end.at;
}

/* `sign` opens the row. Without a list of columns, `n_columns` is not 0: a generated one
 * has no value, and would shift the key. */
static bool rewrite_row(struct dbr_rewrite *rewrite, struct dbr_sql_token sign,
                        size_t key, size_t n_columns)
{
    size_t i = 0;
    if (key == NO_KEY) {
        dbr_rewrite_replace(rewrite, sign.at, 1, "(" DBR_NEW_ROWID "(),");
    }
    for (; dbr_rewrite_is_sign_of(sign, "(,"); i++) {
        struct dbr_sql_token end = skip_item(sign);
        if (i == key) {
            if (!is_null_or_parameter(next(sign), end)) {
                return false;
            }
            dbr_rewrite_replace(rewrite, sign.at + 1, 0, "ifnull(");
            dbr_rewrite_replace(rewrite, end.at, 0, "," DBR_NEW_ROWID "())");
        }
        sign = end;
    }
    return n_columns == 0 || i == n_columns;
}

static bool rewrite_rows(struct dbr_rewrite *rewrite, const struct dbr_insert *insert,
                         sqlite3_stmt *names, size_t key)
{
    bool has_list = insert->columns.type == DBR_TOKEN_SIGN;
    size_t n_columns = has_list ? 0 : (size_t)sqlite3_column_count(names) - 1;
    struct dbr_sql_token open = next(insert->values);
    if (key == NO_KEY) {
        add_key_column(rewrite, insert, names);
    }
    for (size_t i = 0; i < insert->n_rows; i++) {
        if (!rewrite_row(rewrite, open, key, n_columns)) {
            return false;
        }
        open = next(next(dbr_rewrite_closing(open)));
    }
    return true;
}

bool dbr_insert_rewrite(struct dbr_rewrite *rewrite, const char **out,
                        const struct dbr_insert *insert, sqlite3_stmt *names)
{
    size_t key = NO_KEY;
    *out = insert->sql;
    dbr_rewrite_begin(rewrite, insert->sql);
    if (!find_key(&key, insert, names)) {
        return false;
    }
    if (dbr_sql_token_is(insert->columns, "DEFAULT")) {
        const char *at = insert->columns.at;
        dbr_rewrite_replace(rewrite, at,
                            (size_t)(insert->values.at - at) + insert->values.len,
                            "(_rowid_)VALUES(" DBR_NEW_ROWID "())");
    } else if (!rewrite_rows(rewrite, insert, names, key)) {
        return false;
    }
    return dbr_rewrite_end(rewrite, out) == SQLITE_OK;
}
