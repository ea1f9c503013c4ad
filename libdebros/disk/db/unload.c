#include "command/types.h"
#include "unload.h"

#include <sqlite3.h>
#include <stdio.h>
#include <string.h>

#include "access/partitions.h"
#include "backup_keys.h"
#include "base/alloc.h"
#include "base/bytes.h"
#include "base/check.h"
#include "base/detail.h"
#include "supplied.h"
#include "unload_pages.h"

#define STATEMENTS  900u         /* of one batch; a transaction takes 1,000 */
#define BATCH_BYTES (1u << 20)   /* or so: one row more, whatever its size */
#define GROUP_BYTES (256u << 10) /* of rows that share a statement */
#define GROUP_ROWS  50u
#define GROUP_CELLS 500u

/* A search index that keeps no texts: its words stand in its shadow tables alone. */
#define WITHOUT_TEXTS(sql)                                                               \
    "replace(replace(" sql ", ' ', ''), '\"', '''') LIKE '%usingfts_(%content=''''%'"

static const char unload_list[] =
    "BEGIN; CREATE TEMP TABLE unload_list(n INTEGER PRIMARY KEY, name TEXT COLLATE "
    "NOCASE, "
    "sql TEXT, type TEXT, has_rowid INTEGER, has_parents INTEGER);"
    "INSERT INTO temp.unload_list(name, sql, type, has_rowid, has_parents) "
    "SELECT m.name, m.sql, l.type, NOT l.wr, "
    "EXISTS (SELECT 1 FROM pragma_foreign_key_list(m.name)) FROM main.sqlite_schema m "
    "JOIN pragma_table_list l ON l.schema = 'main' AND l.name = m.name "
    "WHERE (l.type IN ('table', 'virtual') OR (l.type = 'shadow' AND EXISTS ("
    "SELECT 1 FROM main.sqlite_schema v WHERE " WITHOUT_TEXTS(
        "v.sql") " AND "
                 "substr(m.name, 1, length(v.name) + 1) = v.name || '_'))) AND m.type = "
                 "'table' "
                 "AND m.name NOT LIKE 'sqlite!_%' ESCAPE '!' "
                 "AND m.name NOT LIKE '!_debros!_%' ESCAPE '!' ORDER BY m.rowid";

/* For each FTS5 table, a statement that lists the commands which set its settings. Only
 * those that every supported SQLite knows. */
static const char settings[] =
    "SELECT printf('INSERT INTO temp.unload_settings SELECT printf(%Q, %Q, %Q, k, "
    "quote(v)) FROM main.\"%w_config\" WHERE k IN (''rank'', ''pgsz'', ''automerge'', "
    "''usermerge'', ''crisismerge'', ''hashsize'')', "
    "'INSERT INTO \"%w\"(\"%w\", rank) VALUES(%Q, %s)', t.name, t.name, t.name) "
    "FROM temp.unload_list t JOIN pragma_table_list l ON l.schema = 'main' AND "
    "l.type = 'shadow' AND l.name = t.name || '_config' WHERE t.type = 'virtual'";

/* Numbers that applications keep in the file's head. */
static const char head[] =
    "SELECT 'PRAGMA user_version = ' || user_version FROM pragma_user_version WHERE "
    "user_version <> 0 UNION ALL SELECT 'PRAGMA application_id = ' || application_id "
    "FROM pragma_application_id WHERE application_id <> 0";

/* Rows may refer to others that come later. */
static const char unchecked[] = "PRAGMA foreign_keys = OFF";

/* A table's columns, how many, and the name that its rowid goes by: "" where that is a
 * column, or the table has none. */
static const char columns[] =
    "SELECT t.name, group_concat('\"' || replace(c.name, '\"', '\"\"') || '\"', ', '), "
    "count(*), CASE WHEN t.type = 'virtual' THEN iif(t.sql LIKE '%using%fts%', 'rowid', "
    "'') WHEN NOT t.has_rowid OR (sum(c.pk) = 1 AND "
    "max(c.pk = 1 AND upper(c.type) = 'INTEGER')) THEN '' "
    "WHEN NOT max(lower(c.name) = 'rowid') THEN 'rowid' "
    "WHEN NOT max(lower(c.name) = 'oid') THEN 'oid' "
    "WHEN NOT max(lower(c.name) = '_rowid_') THEN '_rowid_' ELSE '' END, t.has_parents "
    "FROM temp.unload_list t JOIN pragma_table_xinfo(t.name) c ON c.hidden = 0 "
    "WHERE t.n = ?1 AND NOT (t.type = 'virtual' AND t.sql LIKE '%content%=%')";

static const char is_shadow[] =
    "SELECT type = 'shadow' FROM temp.unload_list WHERE n = ?1";

/* What follows the rows. Each is a transaction of its own: an index may take long. */
static const char after[] =
    "SELECT sql, 1 AS part, rowid AS n FROM main.sqlite_schema WHERE type = 'view' "
    "UNION ALL SELECT sql, 0, rowid FROM temp.unload_settings "
    "UNION ALL SELECT 'INSERT INTO \"' || replace(name, '\"', '\"\"') || '\"(\"' || "
    "replace(name, '\"', '\"\"') || '\") VALUES(''rebuild'')', 2, n FROM "
    "temp.unload_list "
    "WHERE type = 'virtual' AND sql LIKE '%content%=%' AND NOT " WITHOUT_TEXTS(
        "sql") " "
               "UNION ALL SELECT sql, 3, rowid FROM main.sqlite_schema WHERE type = "
               "'index' "
               "AND sql IS NOT NULL AND tbl_name IN (SELECT name FROM temp.unload_list) "
               "UNION ALL SELECT sql, 4, rowid FROM main.sqlite_schema WHERE type = "
               "'trigger' "
               "ORDER BY part, n";

enum part { HEAD, TABLES, ROWS, PAIRS, EXPIRING, SEQUENCES, AFTER, ENDED };

struct dbr_unload {
    sqlite3 *sql;
    char *path;
    enum part part;
    uint32_t partitions;
    bool has_pages;
    bool is_checked;
    bool is_only_keys;
    sqlite3_stmt *stmt; /* what the part reads; ROWS: the table's rows */
    int64_t table;      /* ROWS: its number in unload_list */
    bool has_parents;   /* its rows refer to others */
    bool is_shadow;     /* of a search index without texts */
    char *one;          /* text that inserts a row of it, */
    char *many;         /* and `group` rows */
    size_t group;
    uint64_t done;
    uint64_t total;
};

/* ---- Opening ----------------------------------------------------------------------- */

static int trouble(const struct dbr_unload *u, int rc, debros_detail *detail)
{
    int err = rc == SQLITE_NOMEM                            ? DEBROS_ENOMEM
              : rc == SQLITE_NOTADB || rc == SQLITE_CORRUPT ? DEBROS_EINVAL
              : rc == SQLITE_CANTOPEN                       ? DEBROS_ENOTFOUND
                                                            : DEBROS_EIO;
    return dbr_detail_set(detail, err, "%s: %s", u->path,
                          rc == SQLITE_NOMEM ? "out of memory" : sqlite3_errmsg(u->sql));
}

/* SQLite 3.40 takes the key's columns of a table WITHOUT ROWID for others where they
 * stand in another order than the table's: a NULL in them is no damage, and refused
 * later. */
static int check_database(struct dbr_unload *u, debros_detail *detail)
{
    sqlite3_stmt *stmt = NULL;
    int err = 0;
    u->is_checked = true;
    int rc = sqlite3_prepare_v2(u->sql, "PRAGMA quick_check", -1, &stmt, NULL);
    rc = rc == SQLITE_OK ? sqlite3_step(stmt) : rc;
    for (; err == 0 && rc == SQLITE_ROW; rc = sqlite3_step(stmt)) {
        const char *words = (const char *)sqlite3_column_text(stmt, 0);
        if (words == NULL ||
            (strcmp(words, "ok") != 0 && strncmp(words, "NULL value in ", 14) != 0)) {
            err = dbr_detail_set(detail, DEBROS_EINVAL, "%s is damaged: %s", u->path,
                                 words == NULL ? "?" : words);
        }
    }
    (void)sqlite3_finalize(stmt);
    return err != 0 || rc == SQLITE_DONE ? err : trouble(u, rc, detail);
}

static int list_settings(struct dbr_unload *u)
{
    sqlite3_stmt *stmt = NULL;
    int rc =
        sqlite3_exec(u->sql, "CREATE TEMP TABLE unload_settings(sql)", NULL, NULL, NULL);
    rc = rc == SQLITE_OK ? sqlite3_prepare_v2(u->sql, settings, -1, &stmt, NULL) : rc;
    while (rc == SQLITE_OK && (rc = sqlite3_step(stmt)) == SQLITE_ROW) {
        const char *text = (const char *)sqlite3_column_text(stmt, 0);
        rc = text == NULL ? SQLITE_NOMEM : sqlite3_exec(u->sql, text, NULL, NULL, NULL);
    }
    (void)sqlite3_finalize(stmt);
    return rc == SQLITE_DONE ? SQLITE_OK : rc;
}

static int count_partitions(struct dbr_unload *u)
{
    sqlite3_stmt *stmt = NULL;
    int rc = sqlite3_prepare_v2(u->sql, "SELECT count(*) FROM " DBR_BACKUP_PARTITIONS, -1,
                                &stmt, NULL);
    if (rc == SQLITE_ERROR) {
        return SQLITE_OK; /* there is no such table */
    }
    rc = rc == SQLITE_OK ? sqlite3_step(stmt) : rc;
    uint64_t n = rc == SQLITE_ROW ? (uint64_t)sqlite3_column_int64(stmt, 0) : 0;
    u->partitions = dbr_partitions_are_valid(n) ? (uint32_t)n : 0;
    (void)sqlite3_finalize(stmt);
    return rc == SQLITE_ROW ? SQLITE_OK : rc;
}

int dbr_unload_open(struct dbr_unload **out, const char *path, debros_detail *detail)
{
    struct dbr_unload *u = dbr_calloc(1, sizeof(*u));
    char *copy = dbr_strdup(path);
    *out = NULL;
    if (u == NULL || copy == NULL) {
        dbr_free(u);
        dbr_free(copy);
        return dbr_detail_set(detail, DEBROS_ENOMEM, "out of memory");
    }
    u->path = copy;
    int rc =
        sqlite3_open_v2(path, &u->sql, SQLITE_OPEN_READONLY | SQLITE_OPEN_NOMUTEX, NULL);
    rc = rc == SQLITE_OK ? dbr_supplied_add(u->sql) : rc;
    u->has_pages = rc == SQLITE_OK && dbr_unload_pages_fit(u->sql);
    int err = rc != SQLITE_OK ? trouble(u, rc, detail)
              : u->has_pages  ? 0
                              : check_database(u, detail);
    if (err == 0) {
        rc = sqlite3_exec(u->sql, unload_list, NULL, NULL, NULL);
        rc = rc == SQLITE_OK ? list_settings(u) : rc;
        rc = rc == SQLITE_OK ? count_partitions(u) : rc;
        err = rc == SQLITE_OK ? 0 : trouble(u, rc, detail);
    }
    u->total = dbr_unload_pages_size(u->sql);
    if (err != 0) {
        dbr_unload_close(u);
        return err;
    }
    *out = u;
    return 0;
}

static void end_table(struct dbr_unload *u)
{
    (void)sqlite3_finalize(u->stmt);
    sqlite3_free(u->one);
    sqlite3_free(u->many);
    u->stmt = NULL;
    u->one = u->many = NULL;
}

void dbr_unload_close(struct dbr_unload *u)
{
    if (u != NULL) {
        end_table(u);
        (void)sqlite3_close(u->sql);
        dbr_free(u->path);
        dbr_free(u);
    }
}

void dbr_unload_progress(const struct dbr_unload *u, uint64_t *done, uint64_t *total)
{
    *total = u->total;
    *done = u->part == ENDED || u->done > u->total ? u->total : u->done;
}

uint32_t dbr_unload_partitions(const struct dbr_unload *u)
{
    return u->partitions;
}

bool dbr_unload_has_pages(const struct dbr_unload *u)
{
    return u->has_pages;
}

int dbr_unload_read(struct dbr_unload *u, uint8_t *out, size_t len, uint64_t at,
                    debros_detail *detail)
{
    return dbr_unload_pages_read(u->sql, out, len, at)
               ? 0
               : dbr_detail_set(detail, DEBROS_EIO, "%s cannot be read", u->path);
}

void dbr_unload_only_keys(struct dbr_unload *u)
{
    dbr_assert(u->has_pages && u->part == HEAD);
    u->is_checked = u->is_only_keys = true;
    u->part = PAIRS;
    u->done = u->total;
}

/* ---- Batches ----------------------------------------------------------------------- */

void dbr_unload_batch_finish(struct dbr_unload_batch *batch)
{
    dbr_arena_finish(&batch->arena);
    *batch = (struct dbr_unload_batch){0};
}

/* `text` lives as long as the batch. */
static void add_statement(struct dbr_unload_batch *batch, const char *text,
                          const debros_value *params, size_t n_params)
{
    dbr_assert(batch->n < STATEMENTS + GROUP_ROWS);
    batch->statements[batch->n++] =
        (debros_statement){.sql = text, .params = params, .n_params = n_params};
}

static bool copy_cell(struct dbr_unload *u, struct dbr_arena *arena, int column,
                      debros_value *out)
{
    const void *data = NULL;
    size_t len = 0;
    switch (sqlite3_column_type(u->stmt, column)) {
    case SQLITE_INTEGER:
        *out = (debros_value){.type = DEBROS_INTEGER,
                              .as.integer = sqlite3_column_int64(u->stmt, column)};
        u->done += 4;
        return true;
    case SQLITE_FLOAT:
        *out = (debros_value){.type = DEBROS_REAL,
                              .as.real = sqlite3_column_double(u->stmt, column)};
        u->done += 8;
        return true;
    case SQLITE_TEXT:
        *out = (debros_value){.type = DEBROS_TEXT};
        data = sqlite3_column_text(u->stmt, column);
        break;
    case SQLITE_BLOB:
        *out = (debros_value){.type = DEBROS_BLOB};
        data = sqlite3_column_blob(u->stmt, column);
        break;
    default:
        *out = (debros_value){.type = DEBROS_NULL};
        return true;
    }
    len = (size_t)sqlite3_column_bytes(u->stmt, column);
    const uint8_t *copy = dbr_arena_memdup(arena, data, len);
    out->as.bytes = dbr_bytes(copy, len);
    u->done += len;
    return copy != NULL;
}

/* The row that `stmt` stands on. NULL: out of memory. */
static debros_value *copy_row(struct dbr_unload *u, struct dbr_arena *arena,
                              debros_value *to, size_t n)
{
    debros_value *row = to != NULL ? to : dbr_arena_calloc(arena, n, sizeof(*row));
    for (size_t i = 0; row != NULL && i < n; i++) {
        if (!copy_cell(u, arena, (int)i, &row[i])) {
            return NULL;
        }
    }
    return row;
}

/* ---- Rows -------------------------------------------------------------------------- */

/* "(?, ?), (?, ?)": `rows` of `n` cells. */
static char *marks(size_t rows, size_t n)
{
    sqlite3_str *text = sqlite3_str_new(NULL);
    for (size_t row = 0; row < rows; row++) {
        sqlite3_str_appendall(text, row == 0 ? "(" : ", (");
        for (size_t i = 0; i < n; i++) {
            sqlite3_str_appendall(text, i == 0 ? "?" : ", ?");
        }
        sqlite3_str_appendall(text, ")");
    }
    return sqlite3_str_finish(text);
}

static char *insert_text(const char *insert, const char *table, const char *list,
                         size_t rows, size_t n)
{
    char *values = marks(rows, n);
    char *text = values == NULL ? NULL
                                : sqlite3_mprintf("%sINTO \"%w\"(%s) VALUES%s", insert,
                                                  table, list, values);
    sqlite3_free(values);
    return text;
}

static int read_table(struct dbr_unload *u, sqlite3_stmt *about)
{
    const char *table = (const char *)sqlite3_column_text(about, 0);
    const char *list = (const char *)sqlite3_column_text(about, 1);
    const char *rowid = (const char *)sqlite3_column_text(about, 3);
    size_t n = (size_t)sqlite3_column_int(about, 2);
    if (table == NULL || list == NULL || rowid == NULL) {
        return table == NULL || n == 0 ? SQLITE_OK : SQLITE_NOMEM;
    }
    char *all = sqlite3_mprintf("%s%s%s", rowid, rowid[0] == '\0' ? "" : ", ", list);
    char *text = sqlite3_mprintf("SELECT %s FROM main.\"%w\"", all, table);
    n += rowid[0] != '\0';
    u->has_parents = sqlite3_column_int(about, 4) != 0;
    u->group = n * GROUP_ROWS <= GROUP_CELLS ? GROUP_ROWS
               : n < GROUP_CELLS             ? GROUP_CELLS / n
                                             : 1;
    /* A new search index has some rows in its shadow tables already. */
    const char *insert = u->is_shadow ? "INSERT OR REPLACE " : "INSERT ";
    u->one = all == NULL ? NULL : insert_text(insert, table, all, 1, n);
    u->many = all == NULL ? NULL : insert_text(insert, table, all, u->group, n);
    int rc = text == NULL || u->one == NULL || u->many == NULL
                 ? SQLITE_NOMEM
                 : sqlite3_prepare_v2(u->sql, text, -1, &u->stmt, NULL);
    sqlite3_free(text);
    sqlite3_free(all);
    return rc;
}

static bool look_for_shadow(struct dbr_unload *u, int64_t table)
{
    sqlite3_stmt *stmt = NULL;
    bool found = sqlite3_prepare_v2(u->sql, is_shadow, -1, &stmt, NULL) == SQLITE_OK &&
                 sqlite3_bind_int64(stmt, 1, table) == SQLITE_OK &&
                 sqlite3_step(stmt) == SQLITE_ROW && sqlite3_column_int(stmt, 0) != 0;
    (void)sqlite3_finalize(stmt);
    return found;
}

/* SQLITE_DONE: there is none any more. */
static int next_table(struct dbr_unload *u)
{
    sqlite3_stmt *about = NULL;
    int64_t last = 0;
    int rc = sqlite3_prepare_v2(u->sql, "SELECT max(n) FROM temp.unload_list", -1, &about,
                                NULL);
    if (rc == SQLITE_OK && sqlite3_step(about) == SQLITE_ROW) {
        last = sqlite3_column_int64(about, 0);
    }
    (void)sqlite3_finalize(about);
    about = NULL;
    if (rc == SQLITE_OK) {
        rc = sqlite3_prepare_v2(u->sql, columns, -1, &about, NULL);
    }
    while (rc == SQLITE_OK && u->stmt == NULL && u->table < last) {
        (void)sqlite3_reset(about);
        u->is_shadow = look_for_shadow(u, ++u->table);
        rc = sqlite3_bind_int64(about, 1, u->table);
        if (rc == SQLITE_OK && (rc = sqlite3_step(about)) == SQLITE_ROW) {
            rc = read_table(u, about);
        }
    }
    (void)sqlite3_finalize(about);
    return rc == SQLITE_OK && u->stmt == NULL ? SQLITE_DONE : rc;
}

/* False: out of memory. */
static bool add_insert(const struct dbr_unload *u, struct dbr_unload_batch *batch,
                       const char *sql, const debros_value *cells, size_t n)
{
    if (!u->is_shadow) {
        add_statement(batch, sql, cells, n);
        return true;
    }
    debros_value *params = dbr_arena_calloc(&batch->arena, 1 + n, sizeof(*params));
    if (params != NULL) {
        params[0] = dbr_sql_text(sql);
        memcpy(params + 1, cells, n * sizeof(*cells));
        add_statement(batch, DBR_COMMAND(DBR_CMD_RAW), params, 1 + n);
    }
    return params != NULL;
}

/* Rows that fill a group share a statement, others have one each. SQLITE_DONE: the table
 * ends here. */
static int add_group(struct dbr_unload *u, struct dbr_unload_batch *batch,
                     const char *one, const char *many)
{
    size_t n = (size_t)sqlite3_column_count(u->stmt);
    size_t before = batch->arena.used;
    size_t rows = 0;
    int rc = SQLITE_ROW;
    debros_value *cells = dbr_arena_calloc(&batch->arena, u->group * n, sizeof(*cells));
    while (cells != NULL && rows < u->group && batch->arena.used - before < GROUP_BYTES &&
           (rc = sqlite3_step(u->stmt)) == SQLITE_ROW) {
        if (copy_row(u, &batch->arena, cells + rows * n, n) == NULL) {
            return SQLITE_NOMEM;
        }
        rows++;
    }
    if (cells == NULL || (rc != SQLITE_ROW && rc != SQLITE_DONE)) {
        return cells == NULL ? SQLITE_NOMEM : rc;
    }
    if (rows == u->group) {
        return add_insert(u, batch, many, cells, rows * n) ? SQLITE_OK : SQLITE_NOMEM;
    }
    for (size_t i = 0; i < rows; i++) {
        if (!add_insert(u, batch, one, cells + i * n, n)) {
            return SQLITE_NOMEM;
        }
    }
    return rc == SQLITE_DONE ? SQLITE_DONE : SQLITE_OK;
}

static int next_rows(struct dbr_unload *u, struct dbr_unload_batch *batch)
{
    int rc = u->stmt == NULL ? next_table(u) : SQLITE_OK;
    if (rc != SQLITE_OK) {
        return rc;
    }
    const char *one = dbr_arena_strdup(&batch->arena, u->one);
    const char *many = dbr_arena_strdup(&batch->arena, u->many);
    if (one == NULL || many == NULL) {
        return SQLITE_NOMEM;
    }
    if (u->has_parents) {
        add_statement(batch, unchecked, NULL, 0);
    }
    while (rc == SQLITE_OK && batch->n < STATEMENTS && batch->arena.used < BATCH_BYTES) {
        rc = add_group(u, batch, one, many);
    }
    if (rc == SQLITE_DONE) {
        end_table(u);
        rc = SQLITE_OK;
    }
    if (u->has_parents && batch->n == 1) { /* no rows: the PRAGMA alone is refused */
        batch->n = 0;
    }
    return rc;
}

/* ---- The other parts --------------------------------------------------------------- */

/* Statements whose text is a column, or is given and has the columns as parameters; at
 * most `max`. */
static int next_texts(struct dbr_unload *u, struct dbr_unload_batch *batch,
                      const char *query, const char *text, size_t max)
{
    int rc = u->stmt == NULL ? sqlite3_prepare_v2(u->sql, query, -1, &u->stmt, NULL)
                             : SQLITE_OK;
    while (rc == SQLITE_OK && batch->n < max && batch->arena.used < BATCH_BYTES) {
        rc = sqlite3_step(u->stmt);
        if (rc != SQLITE_ROW) {
            break;
        }
        size_t n = (size_t)sqlite3_column_count(u->stmt);
        const char *sql = text;
        if (text == NULL) { /* a value that was asked for as text is text from then on */
            const char *own = (const char *)sqlite3_column_text(u->stmt, 0);
            sql = own != NULL ? dbr_arena_strdup(&batch->arena, own) : NULL;
        }
        debros_value *params = text != NULL ? copy_row(u, &batch->arena, NULL, n) : NULL;
        if (sql == NULL || (text != NULL && params == NULL)) {
            return SQLITE_NOMEM;
        }
        add_statement(batch, sql, params, text != NULL ? n : 0);
        rc = SQLITE_OK;
    }
    batch->alone = true;
    return rc;
}

/* With `column` NULL: the table. */
static bool has(struct dbr_unload *u, const char *table, const char *column)
{
    return sqlite3_table_column_metadata(u->sql, "main", table, column, NULL, NULL, NULL,
                                         NULL, NULL) == SQLITE_OK;
}

/* Members before 0.8 have also stored texts and numbers, if a caller sent them. */
#define PAIR "SELECT CAST(key AS BLOB), CAST(value AS BLOB)"

/* Keys that expire have the time that was left. */
static int next_pairs(struct dbr_unload *u, struct dbr_unload_batch *batch)
{
    bool expires = has(u, "_debros_kv", "deadline");
    if (!has(u, "_debros_kv", NULL) || (u->part == EXPIRING && !expires)) {
        return SQLITE_DONE;
    }
    if (u->part == EXPIRING) {
        return next_texts(u, batch,
                          PAIR
                          ", max(1, deadline - (SELECT max(ms) FROM "
                          "main._debros_kv_clock)) FROM main._debros_kv WHERE deadline "
                          "IS NOT NULL",
                          DBR_COMMAND(DBR_CMD_KV_PUT_TTL), STATEMENTS);
    }
    return next_texts(u, batch,
                      expires ? PAIR " FROM main._debros_kv WHERE deadline IS NULL"
                              : PAIR " FROM main._debros_kv",
                      DBR_COMMAND(DBR_CMD_KV_PUT), STATEMENTS);
}

/* SQLITE_DONE: the part is over. */
static int next_of(struct dbr_unload *u, struct dbr_unload_batch *batch)
{
    switch (u->part) {
    case HEAD:
        return next_texts(u, batch, head, NULL, STATEMENTS);
    case TABLES:
        return next_texts(
            u, batch,
            "SELECT sql FROM temp.unload_list WHERE type <> 'shadow' ORDER BY n", NULL,
            STATEMENTS);
    case ROWS:
        return next_rows(u, batch);
    case PAIRS:
    case EXPIRING:
        return next_pairs(u, batch);
    case SEQUENCES:
        return !has(u, "sqlite_sequence", NULL)
                   ? SQLITE_DONE
                   : next_texts(u, batch,
                                "SELECT seq, name FROM main.sqlite_sequence WHERE name "
                                "IN (SELECT name FROM temp.unload_list)",
                                "UPDATE sqlite_sequence SET seq = ?1 WHERE name = ?2",
                                STATEMENTS);
    case AFTER:
        return next_texts(u, batch, after, NULL, 1);
    case ENDED:
        break;
    }
    return SQLITE_DONE;
}

int dbr_unload_next(struct dbr_unload *u, struct dbr_unload_batch *batch,
                    debros_detail *detail)
{
    *batch = (struct dbr_unload_batch){0};
    int err = u->is_checked ? 0 : check_database(u, detail);
    if (err != 0) {
        return err;
    }
    dbr_arena_init(&batch->arena, 0);
    batch->statements = dbr_arena_calloc(&batch->arena, STATEMENTS + GROUP_ROWS,
                                         sizeof(*batch->statements));
    int rc = batch->statements == NULL ? SQLITE_NOMEM : SQLITE_OK;
    while (rc == SQLITE_OK && batch->n == 0 && u->part != ENDED) {
        rc = next_of(u, batch);
        if (rc == SQLITE_DONE) {
            end_table(u);
            u->part = u->is_only_keys && u->part == EXPIRING ? ENDED : u->part + 1;
            rc = SQLITE_OK;
        }
    }
    if (rc != SQLITE_OK) {
        dbr_unload_batch_finish(batch);
        return trouble(u, rc, detail);
    }
    return 0;
}
