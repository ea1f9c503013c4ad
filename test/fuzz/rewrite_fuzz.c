/* Statements that the node changes before SQLite gets them. */
#include <string.h>

#include "base/alloc.h"
#include "db/rewrite/catalog.h"
#include "db/rewrite/column_names.h"
#include "db/functions/counters.h"
#include "db/rewrite/like.h"
#include "db/rewrite/new_rowids.h"
#include "db/orphans.h"
#include "fuzz.h"
#include "command/command.h"
#include "command/like_mark.h"

static void mark_and_rewrite(const char *text)
{
    const debros_statement *statement = &(debros_statement){.sql = text};
    struct dbr_arena arena;
    struct dbr_rewrite rewrite;
    bool is_on = true;
    dbr_arena_init(&arena, 0);
    dbr_assert(dbr_like_mark(&statement, 1, &is_on, &arena));
    const char *sql = text;
    int rc = dbr_like_rewrite(&rewrite, &sql);
    dbr_assert(rc == SQLITE_OK || rc == SQLITE_TOOBIG);
    /* SQL that would be rewritten gets the mark, unless it switches the setting off.
     * A text that looks like a command stays one, and is refused. */
    dbr_assert(dbr_command_type(statement->sql) == dbr_command_type(text));
    dbr_assert(sql == text || !is_on || dbr_command_type(text) == DBR_CMD_UNKNOWN ||
               dbr_like_is_marked(statement->sql));
    dbr_buf_finish(&rewrite.text);
    dbr_arena_finish(&arena);
}

static void hide_tables(const char *text)
{
    sqlite3 *sql = NULL;
    struct dbr_rewrite rewrite;
    bool has_tables = false;
    dbr_assert(sqlite3_open(":memory:", &sql) == SQLITE_OK);
    dbr_assert(dbr_catalog_rewrite(&rewrite, &text, sql, &has_tables) == SQLITE_OK);
    dbr_assert(!has_tables || strstr(text, "sqlite_user_") != NULL);
    dbr_buf_finish(&rewrite.text);
    dbr_assert(sqlite3_close(sql) == SQLITE_OK);
}

static bool is_any(struct dbr_sql_token token)
{
    return token.len > 0;
}

static void name_columns(const char *text)
{
    struct dbr_rewrite rewrite;
    size_t len = strlen(text);
    dbr_assert(dbr_orphans_last_name(text).len <= len);
    dbr_assert(dbr_column_names_keep(&rewrite, &text, is_any) == SQLITE_OK);
    dbr_assert(strlen(text) <= 6 * len);
    dbr_buf_finish(&rewrite.text);
}

static void read_counters(const char *text)
{
    struct dbr_rewrite rewrite;
    struct dbr_counters_mark mark;
    struct dbr_counters_place place = dbr_counters_find(text);
    dbr_assert(text + place.at + place.len <= dbr_sql_token(text).at);
    dbr_assert(!dbr_counters_decode(&mark, text) || mark.values[DBR_COUNTER_TOTAL] >= 0);
    dbr_assert(dbr_counters_rewrite(&rewrite, &text) == SQLITE_OK);
    dbr_buf_finish(&rewrite.text);
}

static void give_rowids(const char *text)
{
    sqlite3 *sql = NULL;
    sqlite3_stmt *names = NULL;
    struct dbr_insert insert;
    struct dbr_rewrite rewrite;
    if (!dbr_insert_parse(&insert, text)) {
        return;
    }
    dbr_assert(sqlite3_open(":memory:", &sql) == SQLITE_OK);
    dbr_assert(sqlite3_prepare_v2(sql, "SELECT 1 id, 2 n, 3 id", -1, &names, NULL) == 0);
    if (dbr_insert_rewrite(&rewrite, &text, &insert, names)) {
        size_t n_kept = (size_t)(insert.columns.at - insert.sql);
        dbr_assert(strncmp(text, insert.sql, n_kept) == 0);
    }
    dbr_buf_finish(&rewrite.text);
    (void)sqlite3_finalize(names);
    dbr_assert(sqlite3_close(sql) == SQLITE_OK);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char *text = dbr_calloc(1, size + 1);
    dbr_assert(text != NULL);
    if (size > 0) {
        memcpy(text, data, size);
    }
    mark_and_rewrite(text);
    hide_tables(text);
    name_columns(text);
    read_counters(text);
    give_rowids(text);
    dbr_free(text);
    return 0;
}
