#include "db/rewrite/catalog.h"

#include <string.h>
#include <strings.h>

#include "base/check.h"
#include "db/rewrite/catalog_tables.h"

static const struct list {
    const char *name;
    const char *in_main; /* its virtual table; NULL: that schema has no such list */
    const char *in_temp;
} lists[] = {
    {"SQLITE_SCHEMA", DBR_CATALOG_SCHEMA, DBR_CATALOG_TEMP_SCHEMA},
    {"SQLITE_MASTER", DBR_CATALOG_SCHEMA, DBR_CATALOG_TEMP_SCHEMA},
    {"SQLITE_TEMP_SCHEMA", NULL, DBR_CATALOG_TEMP_SCHEMA},
    {"SQLITE_TEMP_MASTER", NULL, DBR_CATALOG_TEMP_SCHEMA},
    {"SQLITE_STAT1", DBR_CATALOG_STAT1, NULL},
    {"PRAGMA_TABLE_LIST", DBR_CATALOG_TABLE_LIST, DBR_CATALOG_TABLE_LIST},
};

/* Most statements need no look at their tokens. */
static bool may_name_a_list(const char *text)
{
    for (const char *at = strchr(text, '_'); at != NULL; at = strchr(at + 1, '_')) {
        if ((at - text >= 6 && strncasecmp(at - 6, "sqlite", 6) == 0) ||
            strncasecmp(at, "_list", 5) == 0) {
            return true;
        }
    }
    return false;
}

static const struct list *list_named(struct dbr_sql_token name)
{
    for (size_t i = 0; i < DBR_COUNT(lists); i++) {
        if (dbr_sql_token_names(name, lists[i].name)) {
            return &lists[i];
        }
    }
    return NULL;
}

/* WITH sqlite_master AS (...) */
static bool has_own_list(const char *text)
{
    for (struct dbr_sql_token t = dbr_sql_token(text); t.type != DBR_TOKEN_END;) {
        bool is_list = list_named(t) != NULL;
        t = dbr_sql_token_after(t);
        if (is_list && dbr_sql_token_is_sign(t, '(')) { /* its columns */
            t = dbr_sql_token_after(dbr_rewrite_closing(t));
        }
        struct dbr_sql_token open = dbr_sql_token_after(t);
        if (is_list && dbr_sql_token_is(t, "AS") &&
            (dbr_sql_token_is_sign(open, '(') ||
             dbr_rewrite_is_among(open, "NOT MATERIALIZED "))) {
            return true;
        }
    }
    return false;
}

/* SELECT sqlite_master.name FROM sqlite_schema: a virtual table has only one name. */
static bool uses_other_name(const char *text)
{
    unsigned qualifiers = 0;
    unsigned tables = 0;
    for (struct dbr_sql_token t = dbr_sql_token(text); t.type != DBR_TOKEN_END;) {
        const struct list *list = list_named(t);
        t = dbr_sql_token_after(t);
        if (list != NULL) {
            *(dbr_sql_token_is_sign(t, '.') ? &qualifiers : &tables) |= 1u
                                                                        << (list - lists);
        }
    }
    return (qualifiers & ~tables) != 0;
}

/* ---- PRAGMA table_list ------------------------------------------------------------- */

/* Adds a word or a quoted name as a text of SQL. Returns the token after it. */
static struct dbr_sql_token add_text(sqlite3_str *out, struct dbr_sql_token name)
{
    sqlite3_str_appendall(out, "'");
    for (bool goes_on = true; goes_on; name = dbr_sql_token_after(name)) {
        bool is_quoted = name.type == DBR_TOKEN_QUOTED && name.len >= 2;
        goes_on = is_quoted && name.at[name.len] == *name.at; /* a doubled quote */
        sqlite3_str_appendf(out, "%.*q", (int)name.len - 2 * is_quoted + goes_on,
                            name.at + is_quoted);
    }
    sqlite3_str_appendall(out, "'");
    return name;
}

static int rewrite_pragma(struct dbr_rewrite *rewrite, struct dbr_sql_token verb)
{
    struct dbr_sql_token schema = dbr_sql_token_after(verb);
    struct dbr_sql_token dot = dbr_sql_token_after(schema);
    bool has_schema = dbr_sql_token_is_sign(dot, '.');
    struct dbr_sql_token name = has_schema ? dbr_sql_token_after(dot) : schema;
    if (!dbr_sql_token_names(name, "TABLE_LIST") ||
        (has_schema && !dbr_sql_token_names(schema, "MAIN") &&
         !dbr_sql_token_names(schema, "TEMP"))) {
        return SQLITE_OK;
    }
    sqlite3_str *query = sqlite3_str_new(NULL);
    sqlite3_str_appendall(query, "SELECT * FROM " DBR_CATALOG_TABLE_LIST " WHERE 1");
    if (has_schema) {
        sqlite3_str_appendf(query, " AND schema = '%s'",
                            dbr_sql_token_names(schema, "MAIN") ? "main" : "temp");
    }
    struct dbr_sql_token rest = dbr_sql_token_after(name);
    bool has_bracket = dbr_sql_token_is_sign(rest, '(');
    if (has_bracket || dbr_sql_token_is_sign(rest, '=')) {
        sqlite3_str_appendall(query, " AND arg = ");
        rest = add_text(query, dbr_sql_token_after(rest));
    }
    bool is_closed = has_bracket && dbr_sql_token_is_sign(rest, ')');
    rest = is_closed ? dbr_sql_token_after(rest) : rest;
    int rc = sqlite3_str_errcode(query);
    /* SQLite says what is wrong with any other text. */
    if (rc == SQLITE_OK && is_closed == has_bracket && rest.type == DBR_TOKEN_END) {
        dbr_rewrite_replace(rewrite, verb.at, strlen(verb.at), sqlite3_str_value(query));
    }
    sqlite3_free(sqlite3_str_finish(query));
    return rc;
}

/* ---- FROM -------------------------------------------------------------------------- */

#define AFTER_TABLES                                                                     \
    "EXCEPT GROUP HAVING INTERSECT LIMIT ORDER RETURNING UNION WHERE WINDOW "
#define AFTER_TABLE "CROSS FULL INDEXED INNER JOIN LEFT NATURAL NOT ON RIGHT USING "

/* SQLite names a result column after its text. So what we put in keeps the original:
 * WAS original, the end of this comment, our text, DONE. */
#define WAS  "/*debros was:"
#define DONE "/*debros done*/"

void dbr_catalog_restore_name(char *name)
{
    char *to = strstr(name, WAS);
    const char *from = to;
    while (from != NULL && *from != '\0') {
        if (strncmp(from, WAS, strlen(WAS)) != 0) {
            *to++ = *from++;
            continue;
        }
        const char *original = from + strlen(WAS);
        const char *done = strstr(original, DONE);
        if (done == NULL) {
            break;
        }
        size_t len = (size_t)(strstr(original, "*/") - original);
        memmove(to, original, len);
        to += len;
        from = done + strlen(DONE);
    }
    if (from != NULL) {
        memmove(to, from, strlen(from) + 1);
    }
}

static bool is_alias(struct dbr_sql_token token)
{
    return token.type == DBR_TOKEN_QUOTED ||
           (token.type == DBR_TOKEN_WORD &&
            !dbr_rewrite_is_among(token, AFTER_TABLE AFTER_TABLES));
}

/* NULL: [schema.]name is no list. */
static const char *virtual_table(sqlite3 *sql, struct dbr_sql_token schema,
                                 struct dbr_sql_token name)
{
    const struct list *list = list_named(name);
    if (list == NULL) {
        return NULL;
    }
    /* A user may have a table pragma_table_list. */
    const char *in = dbr_sql_token_names(schema, "TEMP") ? "temp" : NULL;
    if (list->in_main == list->in_temp &&
        sqlite3_table_column_metadata(sql, in, list->name, NULL, NULL, NULL, NULL, NULL,
                                      NULL) == SQLITE_OK) {
        return NULL;
    }
    if (schema.at == name.at) {
        return list->in_main != NULL ? list->in_main : list->in_temp;
    }
    return dbr_sql_token_names(schema, "MAIN")   ? list->in_main
           : dbr_sql_token_names(schema, "TEMP") ? list->in_temp
                                                 : NULL;
}

/* A table begins at `first`. Its columns are still found under its old name. Returns the
 * last token of the part that was replaced, or `first`. */
static struct dbr_sql_token rewrite_table(struct dbr_rewrite *rewrite, sqlite3 *sql,
                                          struct dbr_sql_token first)
{
    struct dbr_sql_token dot = dbr_sql_token_after(first);
    struct dbr_sql_token name =
        dbr_sql_token_is_sign(dot, '.') ? dbr_sql_token_after(dot) : first;
    const char *table = virtual_table(sql, first, name);
    if (table == NULL) {
        return first;
    }
    size_t len = (size_t)(name.at + name.len - first.at);
    bool has_comment = memchr(first.at, '*', len) != NULL; /* it would end ours */
    dbr_rewrite_replace(rewrite, first.at, len, WAS);
    dbr_buf_add(&rewrite->text, has_comment ? name.at : first.at,
                has_comment ? name.len : len);
    dbr_buf_printf(&rewrite->text, "*/%s" DONE, table);
    struct dbr_sql_token open = dbr_sql_token_after(name);
    struct dbr_sql_token last =
        dbr_sql_token_is_sign(open, '(') ? dbr_rewrite_closing(open) : name;
    if (!is_alias(dbr_sql_token_after(last))) {
        dbr_rewrite_replace(rewrite, last.at + last.len, 0, WAS "*/AS ");
        dbr_buf_printf(&rewrite->text, "%.*s" DONE, (int)name.len, name.at);
    }
    return last;
}

/* Elsewhere the name can be a text, as in WHERE name <> "sqlite_stat1". */
static void rewrite_tables(struct dbr_rewrite *rewrite, sqlite3 *sql,
                           struct dbr_sql_token token)
{
    struct dbr_sql_token before = {0};
    uint64_t in_from = 0;  /* a bit for each open bracket; the lowest is the innermost */
    bool is_table = false; /* one begins at `token` */
    for (; token.type != DBR_TOKEN_END; token = dbr_sql_token_after(before = token)) {
        if (dbr_sql_token_is_sign(token, '(')) {
            in_from = in_from << 1 | is_table;
            continue;
        }
        if (dbr_sql_token_is_sign(token, ')')) {
            in_from >>= 1;
        } else if (dbr_rewrite_is_among(token, AFTER_TABLES "DO SELECT VALUES WITH ")) {
            in_from &= ~UINT64_C(1);
        } else if (is_table) {
            token = rewrite_table(rewrite, sql, token);
        }
        bool is_from = dbr_sql_token_is(token, "FROM") &&
                       !dbr_rewrite_is_among(before, "DELETE DISTINCT ");
        in_from |= is_from;
        is_table = is_from || dbr_sql_token_is(token, "JOIN") ||
                   ((in_from & 1) != 0 && dbr_sql_token_is_sign(token, ','));
    }
}

int dbr_catalog_rewrite(struct dbr_rewrite *rewrite, const char **text, sqlite3 *sql,
                        bool *has_tables)
{
    const char *original = *text;
    dbr_rewrite_begin(rewrite, original);
    if (!may_name_a_list(original) || !dbr_rewrite_is_allowed(original) ||
        has_own_list(original) || uses_other_name(original)) {
        return SQLITE_OK;
    }
    struct dbr_sql_token verb = dbr_sql_token(original);
    int rc = SQLITE_OK;
    if (dbr_sql_token_is(verb, "PRAGMA")) {
        rc = rewrite_pragma(rewrite, verb);
    } else {
        rewrite_tables(rewrite, sql, verb);
    }
    rc = rc == SQLITE_OK ? dbr_rewrite_end(rewrite, text) : rc;
    if (rc == SQLITE_OK && *text != original && !*has_tables) {
        rc = dbr_catalog_tables_add(sql);
        *has_tables = rc == SQLITE_OK;
    }
    return rc;
}
