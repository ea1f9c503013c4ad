#include "db/reindex/search_drift.h"

#include <string.h>

#include "command/token.h"
#include "db/reindex/search_words.h"
#include "db/reindex/spellings.h"

#define MAX_COLUMNS 2000

struct options {
    struct dbr_sql_token content; /* if it is given, the texts are there, or nowhere */
    bool has_languages;
    bool has_trigrams;
    bool is_descending;
    bool is_unindexed[MAX_COLUMNS];
};

static struct dbr_sql_token module_of(const char *create)
{
    struct dbr_sql_token token = dbr_sql_token(create);
    while (token.type != DBR_TOKEN_END && !dbr_sql_token_is(token, "USING")) {
        token = dbr_sql_token_after(token);
    }
    return dbr_sql_token_after(token);
}

static bool has_index(struct dbr_sql_token module)
{
    return dbr_sql_token_names(module, "FTS3") || dbr_sql_token_names(module, "FTS4") ||
           dbr_sql_token_names(module, "FTS5");
}

bool dbr_search_is_made_by(const char *create)
{
    struct dbr_sql_token module = module_of(create);
    return has_index(module) || dbr_sql_token_names(module, "FTS5VOCAB");
}

static void read_options(struct options *out, struct dbr_sql_token module)
{
    bool is_fts5 = dbr_sql_token_names(module, "FTS5");
    bool is_option = false;
    size_t column = 0;
    *out =
        (struct options){.has_trigrams = sqlite3_strlike("%trigram%", module.at, 0) == 0};
    for (struct dbr_sql_token last = module, token = dbr_sql_token_after(last);
         token.type != DBR_TOKEN_END; last = token, token = dbr_sql_token_after(token)) {
        if (dbr_sql_token_is_sign(token, '=')) {
            is_option = true; /* FTS5 takes each beginning of a name */
            if (sqlite3_strnicmp(last.at, "content", (int)last.len) == 0) {
                out->content = dbr_sql_token_exact(token.at + token.len);
            }
            if (dbr_sql_token_is(last, "ORDER")) {
                out->is_descending =
                    dbr_sql_token_names(dbr_sql_token_after(token), "DESC");
            }
            out->has_languages |= dbr_sql_token_is(last, "LANGUAGEID");
        } else if (dbr_sql_token_is_sign(token, ',')) {
            column += !is_option;
            is_option = false;
        } else if (is_fts5 && last.type != DBR_TOKEN_SIGN && column < MAX_COLUMNS) {
            out->is_unindexed[column] |= dbr_sql_token_names(token, "UNINDEXED");
        }
    }
}

/* FTS4 names such columns in options. `row` has all columns. */
static void read_not_indexed(struct options *out, struct dbr_sql_token module,
                             sqlite3_stmt *row)
{
    for (struct dbr_sql_token token = module; token.type != DBR_TOKEN_END;
         token = dbr_sql_token_after(token)) {
        struct dbr_sql_token sign = dbr_sql_token_after(token);
        if (!dbr_sql_token_is(token, "NOTINDEXED") || !dbr_sql_token_is_sign(sign, '=')) {
            continue;
        }
        struct dbr_sql_token name = dbr_sql_token_after(sign);
        size_t quotes = name.type == DBR_TOKEN_QUOTED && name.len > 1;
        size_t len = name.len - 2 * quotes;
        for (int i = 0; i < sqlite3_column_count(row) && i < MAX_COLUMNS; i++) {
            const char *own = sqlite3_column_name(row, i);
            out->is_unindexed[i] |=
                own != NULL && strlen(own) == len &&
                sqlite3_strnicmp(own, name.at + quotes, (int)len) == 0;
        }
    }
}

/* Takes `text`. Returns the code of the first step. */
static int query(sqlite3_stmt **out, sqlite3 *sql, char *text)
{
    int rc = text != NULL ? sqlite3_prepare_v2(sql, text, -1, out, NULL) : SQLITE_NOMEM;
    sqlite3_free(text);
    return rc == SQLITE_OK ? sqlite3_step(*out) : rc;
}

/* SQLITE_ROW: there is one. */
static int find_value(sqlite3 *sql, const char *table, struct dbr_sql_token module,
                      struct options *options)
{
    sqlite3_stmt *row = NULL;
    bool is_found = false;
    int rc = query(&row, sql, sqlite3_mprintf("SELECT * FROM main.\"%w\"", table));
    if (dbr_sql_token_names(module, "FTS4")) {
        read_not_indexed(options, module, row);
    }
    while (rc == SQLITE_ROW && !is_found) {
        for (int i = 0; i < sqlite3_column_count(row) && i < MAX_COLUMNS; i++) {
            is_found |= !options->is_unindexed[i] &&
                        dbr_spellings_differ(row, i, options->has_trigrams);
        }
        rc = is_found ? rc : sqlite3_step(row);
    }
    (void)sqlite3_finalize(row);
    return rc;
}

/* SQLITE_ROW: they are the same. An application can index only a part of a table. */
static int compare_rows(sqlite3 *sql, const char *table)
{
    static const char text[] =
        "WITH a(id) AS MATERIALIZED (SELECT _rowid_ FROM main.\"%w\"), "
        "b(id) AS (SELECT rowid FROM main.\"%w_docsize\") SELECT 1 WHERE "
        "NOT EXISTS (SELECT id FROM a EXCEPT SELECT id FROM b) AND "
        "(SELECT count(*) FROM a) = (SELECT count(*) FROM b)";
    sqlite3_stmt *stmt = NULL;
    int rc = query(&stmt, sql, sqlite3_mprintf(text, table, table));
    (void)sqlite3_finalize(stmt);
    return rc;
}

static int list_columns(char **out, sqlite3 *sql, const char *table)
{
    sqlite3_stmt *row = NULL;
    sqlite3_str *list = sqlite3_str_new(NULL);
    int rc =
        query(&row, sql, sqlite3_mprintf("SELECT * FROM main.\"%w\" LIMIT 0", table));
    for (int i = 0; i < sqlite3_column_count(row); i++) {
        sqlite3_str_appendf(list, "%s\"%w\"", i > 0 ? ", " : "",
                            sqlite3_column_name(row, i));
    }
    (void)sqlite3_finalize(row);
    rc = rc == SQLITE_DONE ? sqlite3_str_errcode(list) : rc;
    *out = sqlite3_str_finish(list);
    return rc;
}

static int plan_rebuild(char **out, const char *table)
{
    *out = sqlite3_mprintf(DBR_SEARCH_REBUILD, table, table);
    return *out != NULL ? SQLITE_OK : SQLITE_NOMEM;
}

/* The statement reads the table that it writes, so SQLite reads all rows first. */
static int plan_part(char **out, const struct dbr_search_table *t)
{
    *out = sqlite3_mprintf("INSERT INTO \"%w\"(\"%w\", _rowid_, %s) "
                           "SELECT 'delete-all', * FROM (%s LIMIT 1) UNION ALL "
                           "SELECT NULL, * FROM (%s)",
                           t->name, t->name, t->columns, t->rows, t->rows);
    return *out != NULL ? SQLITE_OK : SQLITE_NOMEM;
}

/* The texts of the content table replace the index only if it was made from them. */
static int plan_external(char **out, sqlite3 *sql, struct dbr_search_table t,
                         bool has_languages)
{
#define ROWS "SELECT _rowid_, * FROM main.\"%w\""
    struct dbr_search_words words = {0};
    char *columns = NULL;
    int rc = compare_rows(sql, t.name); /* SQLITE_ERROR: it has no list of them */
    bool is_part = rc == SQLITE_DONE;
    if (rc != SQLITE_ROW && rc != SQLITE_ERROR && !is_part) {
        return rc;
    }
    char *rows =
        is_part ? sqlite3_mprintf(
                      ROWS " WHERE +_rowid_ IN (SELECT rowid FROM main.\"%w_docsize\")",
                      t.name, t.name)
                : sqlite3_mprintf(ROWS, t.name);
    rc = rows != NULL ? list_columns(&columns, sql, t.name) : SQLITE_NOMEM;
    t.rows = rows;
    t.columns = columns;
    rc = rc == SQLITE_OK ? dbr_search_words_compare(&words, sql, &t) : rc;
    /* Only language 0 was compared. And FTS4 has no 'delete-all'. */
    if (rc == SQLITE_OK &&
        (words.has_drifted || (has_languages && words.has_other_texts))) {
        bool would_lose =
            words.has_other_texts || has_languages || (is_part && !t.is_fts5);
        rc = would_lose ? SQLITE_CONSTRAINT
             : is_part  ? plan_part(out, &t)
                        : plan_rebuild(out, t.name);
    }
    sqlite3_free(rows);
    sqlite3_free(columns);
    return rc == SQLITE_ERROR || rc == SQLITE_CORRUPT_VTAB ? SQLITE_CONSTRAINT : rc;
}

int dbr_search_plan_refill(char **out, sqlite3 *sql, const char *table,
                           const char *create)
{
    struct options options;
    struct dbr_sql_token module = module_of(create);
    read_options(&options, module);
    *out = NULL;
    int rc = has_index(module) ? find_value(sql, table, module, &options) : SQLITE_DONE;
    if (rc != SQLITE_ROW) {
        bool lacks_texts = rc == SQLITE_ERROR || rc == SQLITE_CORRUPT_VTAB;
        return rc == SQLITE_DONE || lacks_texts ? SQLITE_OK : rc;
    }
    const struct dbr_search_table external = {.name = table,
                                              .create = create,
                                              .content = options.content,
                                              .is_fts5 =
                                                  dbr_sql_token_names(module, "FTS5"),
                                              .is_descending = options.is_descending,
                                              .has_trigrams = options.has_trigrams};
    return options.content.at != NULL
               ? plan_external(out, sql, external, options.has_languages)
               : plan_rebuild(out, table);
}
