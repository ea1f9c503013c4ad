#include "db/reindex/search_drift.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "command/token.h"

#define MAX_COLUMNS 2000

struct options {
    bool has_content; /* its texts are elsewhere, or nowhere */
    bool has_trigrams;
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
            out->has_content |= sqlite3_strnicmp(last.at, "content", (int)last.len) == 0;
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

static bool may_drift(sqlite3_stmt *row, int column, bool has_trigrams)
{
    if (sqlite3_column_type(row, column) == SQLITE_FLOAT) {
        char text[32];
        double value = sqlite3_column_double(row, column);
        (void)snprintf(text, sizeof(text), "%.15g", value);
        return strtod(text, NULL) != value;
    }
    const char *text =
        has_trigrams ? (const char *)sqlite3_column_text(row, column) : NULL;
    return text != NULL && strlen(text) < (size_t)sqlite3_column_bytes(row, column);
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
            is_found |=
                !options->is_unindexed[i] && may_drift(row, i, options->has_trigrams);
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

int dbr_search_needs_rebuild(bool *out, sqlite3 *sql, const char *table,
                             const char *create)
{
    struct options options;
    struct dbr_sql_token module = module_of(create);
    read_options(&options, module);
    int rc = has_index(module) ? find_value(sql, table, module, &options) : SQLITE_DONE;
    rc = rc == SQLITE_ROW && options.has_content ? compare_rows(sql, table) : rc;
    *out = rc == SQLITE_ROW;
    bool lacks_texts = rc == SQLITE_ERROR || rc == SQLITE_CORRUPT_VTAB;
    return rc == SQLITE_ROW || rc == SQLITE_DONE || lacks_texts ? SQLITE_OK : rc;
}
