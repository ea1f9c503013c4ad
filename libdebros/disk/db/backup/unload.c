#include "command/types.h"
#include "db/backup/unload.h"

#include <sqlite3.h>
#include <stdio.h>
#include <string.h>

#include "access/partitions.h"
#include "base/alloc.h"
#include "base/bytes.h"
#include "base/check.h"
#include "base/detail.h"
#include "db/backup/keys.h"
#include "db/backup/origin.h"

#define STATEMENTS  900u         /* of one batch; a transaction takes 1,000 */
#define BATCH_BYTES (1u << 20)   /* or so: one row more, whatever its size */
#define GROUP_BYTES (256u << 10) /* of rows that share a statement */
#define GROUP_ROWS  50u
#define GROUP_CELLS 500u

/* Rows may refer to others that come later. */
static const char unchecked[] = "PRAGMA foreign_keys = OFF";

enum part {
    TABLES,
    ROWS,
    VIEWS,
    VIRTUAL_TABLES,
    VIRTUAL_ROWS,
    PAIRS,
    EXPIRING,
    INDEXES,
    SETTINGS,
    TRIGGERS,
    END_OF_GUARDS,
    ENDED
};

struct dbr_unload {
    struct dbr_source source;
    struct dbr_backup_pages pages;
    struct dbr_source_schema *schema;
    uint32_t partitions;
    bool is_checked;
    enum part part;
    enum part last_part;
    const struct dbr_source_statement *statement; /* the next one of the part */
    const struct dbr_source_table *table;         /* the present one of the part */
    sqlite3_stmt *stmt;                           /* its rows, or the keys */
    char *one;                                    /* text that inserts a row of it, */
    char *many;                                   /* and `group` rows */
    size_t group;
    uint64_t done;
    uint64_t total;
};

/* ---- Opening ----------------------------------------------------------------------- */

/* With `column` NULL: the table. */
static bool has(const struct dbr_unload *u, const char *table, const char *column)
{
    return sqlite3_table_column_metadata(u->source.sql, "main", table, column, NULL, NULL,
                                         NULL, NULL, NULL) == SQLITE_OK;
}

int dbr_unload_count(struct dbr_unload *u, uint64_t *out, const char *query,
                     debros_detail *detail)
{
    sqlite3_stmt *stmt = NULL;
    int rc = sqlite3_prepare_v2(u->source.sql, query, -1, &stmt, NULL);
    rc = rc == SQLITE_OK ? sqlite3_step(stmt) : rc;
    *out = rc == SQLITE_ROW ? (uint64_t)sqlite3_column_int64(stmt, 0) : 0;
    (void)sqlite3_finalize(stmt);
    return rc == SQLITE_ROW ? 0 : dbr_source_error(&u->source, rc, detail);
}

int dbr_unload_open(struct dbr_unload **out, const struct dbr_source *source,
                    debros_detail *detail)
{
    struct dbr_unload *u = dbr_calloc(1, sizeof(*u));
    uint64_t n = 0;
    *out = NULL;
    if (u == NULL) {
        return dbr_detail_set(detail, DEBROS_ENOMEM, "out of memory");
    }
    u->source = *source;
    int err = dbr_source_open(&u->source, &u->pages, detail);
    err = err == 0 ? dbr_source_schema_create(&u->schema, u->source.sql, detail) : err;
    if (err == 0) { /* only a backup may travel by its pages */
        err = dbr_source_schema_check(u->schema, u->source.sql, !u->pages.is_backup,
                                      detail);
    }
    err = err == 0 && !u->pages.is_backup ? dbr_unload_check(u, detail) : err;
    if (err == 0 && has(u, DBR_BACKUP_PARTITIONS, NULL)) {
        err = dbr_unload_count(u, &n, "SELECT count(*) FROM " DBR_BACKUP_PARTITIONS,
                               detail);
    }
    if (err != 0) {
        dbr_unload_close(u);
        return err;
    }
    u->partitions = dbr_partitions_are_valid(n) ? (uint32_t)n : 0;
    u->total = dbr_backup_pages_size(u->source.sql);
    u->part = ENDED;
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
        dbr_source_schema_destroy(u->schema);
        (void)sqlite3_close(u->source.sql);
        dbr_free(u);
    }
}

void dbr_unload_progress(const struct dbr_unload *u, uint64_t *done, uint64_t *total)
{
    *total = u->total;
    *done = u->part == ENDED || u->done > u->total ? u->total : u->done;
}

int dbr_unload_origin(struct dbr_backup_origin *out, const struct dbr_unload *u)
{
    return dbr_backup_origin_read(out, u->source.sql);
}

uint32_t dbr_unload_partitions(const struct dbr_unload *u)
{
    return u->partitions;
}

const struct dbr_backup_pages *dbr_unload_pages(const struct dbr_unload *u)
{
    return &u->pages;
}

const struct dbr_source_schema *dbr_unload_schema(const struct dbr_unload *u)
{
    return u->schema;
}

int dbr_unload_read(struct dbr_unload *u, uint8_t *out, size_t len, uint64_t at,
                    debros_detail *detail)
{
    return dbr_backup_pages_read(u->source.sql, out, len, at)
               ? 0
               : dbr_detail_set(detail, DEBROS_EIO, "%s cannot be read", u->source.path);
}

int dbr_unload_check(struct dbr_unload *u, debros_detail *detail)
{
    int err = u->is_checked ? 0 : dbr_source_check(&u->source, detail);
    u->is_checked = err == 0;
    return err;
}

static void begin_part(struct dbr_unload *u, enum part part)
{
    const struct dbr_source_schema *schema = u->schema;
    end_table(u);
    u->part = part;
    u->table = part < VIRTUAL_TABLES || part == END_OF_GUARDS ? schema->tables
                                                              : schema->virtual_tables;
    u->statement = part == VIEWS      ? schema->views
                   : part == INDEXES  ? schema->indexes
                   : part == TRIGGERS ? schema->triggers
                                      : schema->settings;
}

int dbr_unload_begin_all(struct dbr_unload *u, debros_detail *detail)
{
    int err = dbr_unload_check(u, detail);
    if (err == 0 && u->pages.is_backup) {
        err = dbr_source_schema_check(u->schema, u->source.sql, true, detail);
    }
    begin_part(u, err == 0 ? TABLES : ENDED);
    u->last_part = END_OF_GUARDS;
    u->done = 0;
    return err;
}

void dbr_unload_begin_keys(struct dbr_unload *u)
{
    begin_part(u, PAIRS);
    u->last_part = EXPIRING;
    u->done = u->total;
}

/* ---- Batches ----------------------------------------------------------------------- */

void dbr_unload_batch_finish(struct dbr_unload_batch *batch)
{
    dbr_arena_finish(&batch->arena);
    *batch = (struct dbr_unload_batch){0};
}

static bool has_room(const struct dbr_unload_batch *batch, size_t max)
{
    return batch->n < max && batch->arena.used < BATCH_BYTES;
}

/* `text` lives as long as the batch. */
static void add_statement(struct dbr_unload_batch *batch, const char *text,
                          const debros_value *params, size_t n_params)
{
    dbr_assert(batch->n < STATEMENTS + GROUP_ROWS);
    batch->statements[batch->n++] =
        (debros_statement){.sql = text, .params = params, .n_params = n_params};
}

/* The copy counts for the size of the batch. */
static int add_text(struct dbr_unload_batch *batch, const char *text)
{
    const char *copy = dbr_arena_strdup(&batch->arena, text);
    add_statement(batch, copy, NULL, 0);
    return copy != NULL ? SQLITE_OK : SQLITE_NOMEM;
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

/* ---- Guards ------------------------------------------------------------------------ */

/* Triggers and captures begin after the last row, so they would miss an earlier write of
 * an application. Until then, guards refuse each write to their tables. A batch of rows
 * lifts the guard for INSERT inside its own transaction. */
static const char create_guard[] =
    "CREATE TRIGGER \"" DBR_SOURCE_GUARD "%s:%w\" BEFORE %s ON \"%w\" BEGIN SELECT "
    "RAISE(ABORT, 'the restore is not finished: write to this table after it'); END";
static const char drop_guard[] = "DROP TRIGGER \"" DBR_SOURCE_GUARD "%s:%w\"";

enum guards { INSERT_GUARD = 1, ALL_GUARDS = 3 };

static bool names_table(const struct dbr_source_statement *list, const char *table)
{
    while (list != NULL && sqlite3_stricmp(list->table, table) != 0) {
        list = list->next;
    }
    return list != NULL;
}

/* For the present table, if it needs them. `format` is one of the two above. */
static int add_guards(const struct dbr_unload *u, struct dbr_unload_batch *batch,
                      const char *format, enum guards n)
{
    static const char *const writes[ALL_GUARDS] = {"INSERT", "UPDATE", "DELETE"};
    const char *table = u->table->name;
    bool is_guarded = u->table->kind == DBR_SOURCE_ORDINARY &&
                      (names_table(u->schema->triggers, table) ||
                       names_table(u->schema->captures, table));
    int rc = SQLITE_OK;
    for (size_t i = 0; is_guarded && rc == SQLITE_OK && i < (size_t)n; i++) {
        char *text = sqlite3_mprintf(format, writes[i], table, writes[i], table);
        rc = text != NULL ? add_text(batch, text) : SQLITE_NOMEM;
        sqlite3_free(text);
    }
    return rc;
}

static int next_guard_drops(struct dbr_unload *u, struct dbr_unload_batch *batch)
{
    int rc = u->table != NULL ? SQLITE_OK : SQLITE_DONE;
    while (rc == SQLITE_OK && u->table != NULL && has_room(batch, STATEMENTS)) {
        rc = add_guards(u, batch, drop_guard, ALL_GUARDS);
        u->table = u->table->next;
    }
    return rc;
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
                                : sqlite3_mprintf("%s\"%w\"(%s) VALUES%s", insert,
                                                  table, list, values);
    sqlite3_free(values);
    return text;
}

static int read_table(struct dbr_unload *u)
{
    const struct dbr_source_table *t = u->table;
    size_t n = t->n_columns;
    u->group = n * GROUP_ROWS <= GROUP_CELLS ? GROUP_ROWS
               : n < GROUP_CELLS             ? GROUP_CELLS / n
                                             : 1;
    const char *insert =
        t->kind == DBR_SOURCE_SHADOW ? DBR_SHADOW_INSERT : "INSERT INTO ";
    char *text = sqlite3_mprintf("SELECT %s FROM %s", t->list, t->from);
    u->one = insert_text(insert, t->name, t->list, 1, n);
    u->many = insert_text(insert, t->name, t->list, u->group, n);
    int rc = text == NULL || u->one == NULL || u->many == NULL
                 ? SQLITE_NOMEM
                 : sqlite3_prepare_v2(u->source.sql, text, -1, &u->stmt, NULL);
    sqlite3_free(text);
    return rc;
}

/* SQLITE_DONE: there is none any more. */
static int next_table(struct dbr_unload *u)
{
    while (u->table != NULL && u->table->from == NULL) {
        u->table = u->table->next;
    }
    return u->table != NULL ? read_table(u) : SQLITE_DONE;
}

/* Members up to 0.9.1 need the command for a shadow table. False: out of memory. */
static bool add_insert(const struct dbr_unload *u, struct dbr_unload_batch *batch,
                       const char *sql, const debros_value *cells, size_t n)
{
    if (u->table->kind != DBR_SOURCE_SHADOW) {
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

/* The PRAGMA counts only at the beginning of a transaction. */
static void switch_off_foreign_keys(struct dbr_unload_batch *batch)
{
    debros_statement *first = batch->statements;
    if (first->sql != unchecked) {
        add_statement(batch, unchecked, NULL, 0);
        memmove(first + 1, first, (batch->n - 1) * sizeof(*first));
        *first = (debros_statement){.sql = unchecked};
    }
}

/* Adds rows of the present table, until it ends or the batch is full. */
static int add_rows(struct dbr_unload *u, struct dbr_unload_batch *batch)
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
    size_t of_other_tables = batch->n;
    rc = add_guards(u, batch, drop_guard, INSERT_GUARD);
    size_t before = batch->n;
    while (rc == SQLITE_OK && (batch->n == before || has_room(batch, STATEMENTS))) {
        rc = add_group(u, batch, one, many);
    }
    if (batch->n == before) { /* no rows */
        batch->n = of_other_tables;
    } else if (add_guards(u, batch, create_guard, INSERT_GUARD) != SQLITE_OK) {
        return SQLITE_NOMEM;
    } else if (u->table->has_parents) {
        switch_off_foreign_keys(batch);
    }
    if (rc == SQLITE_DONE) {
        end_table(u);
        u->table = u->table->next;
        rc = SQLITE_OK;
    }
    return rc;
}

/* Small tables share a batch: after each one with guards, members read the schema. */
static int next_rows(struct dbr_unload *u, struct dbr_unload_batch *batch)
{
    int rc = SQLITE_OK;
    while (rc == SQLITE_OK && has_room(batch, STATEMENTS - GROUP_ROWS)) {
        rc = add_rows(u, batch);
    }
    return rc;
}

/* ---- The other parts --------------------------------------------------------------- */

static int next_tables(struct dbr_unload *u, struct dbr_unload_batch *batch)
{
    int rc = u->table != NULL ? SQLITE_OK : SQLITE_DONE;
    while (rc == SQLITE_OK && u->table != NULL && has_room(batch, STATEMENTS)) {
        rc = u->table->create != NULL ? add_text(batch, u->table->create) : SQLITE_OK;
        rc = rc == SQLITE_OK ? add_guards(u, batch, create_guard, ALL_GUARDS) : rc;
        u->table = u->table->next;
    }
    return rc;
}

static int next_statements(struct dbr_unload *u, struct dbr_unload_batch *batch,
                           size_t max)
{
    int rc = u->statement != NULL ? SQLITE_OK : SQLITE_DONE;
    while (rc == SQLITE_OK && u->statement != NULL && has_room(batch, max)) {
        rc = add_text(batch, u->statement->sql);
        u->statement = u->statement->next;
    }
    return rc;
}

/* The columns of the query are the parameters of `put`. */
static int next_puts(struct dbr_unload *u, struct dbr_unload_batch *batch,
                     const char *query, const char *put)
{
    int rc = u->stmt == NULL
                 ? sqlite3_prepare_v2(u->source.sql, query, -1, &u->stmt, NULL)
                 : SQLITE_OK;
    while (rc == SQLITE_OK && has_room(batch, STATEMENTS) &&
           (rc = sqlite3_step(u->stmt)) == SQLITE_ROW) {
        size_t n = (size_t)sqlite3_column_count(u->stmt);
        debros_value *params = copy_row(u, &batch->arena, NULL, n);
        add_statement(batch, put, params, n);
        rc = params != NULL ? SQLITE_OK : SQLITE_NOMEM;
    }
    return rc;
}

/* Members before 0.8 have also stored texts and numbers, if a caller sent them. Beside a
 * blob with the same bytes, such a key does not count. */
#define PAIR "SELECT CAST(key AS BLOB), CAST(value AS BLOB)"
#define KEYS                                                                             \
    " FROM main._debros_kv a WHERE (typeof(key) = 'blob' OR NOT EXISTS (SELECT 1 FROM "  \
    "main._debros_kv WHERE key = CAST(a.key AS BLOB)))"

/* They replace no key. Keys that expire have the time that was left. */
static int next_pairs(struct dbr_unload *u, struct dbr_unload_batch *batch)
{
    bool expires = has(u, "_debros_kv", "deadline");
    if (!has(u, "_debros_kv", NULL) || (u->part == EXPIRING && !expires)) {
        return SQLITE_DONE;
    }
    if (u->part == EXPIRING) {
        return next_puts(u, batch,
                         PAIR ", max(1, deadline - (SELECT max(ms) FROM "
                              "main._debros_kv_clock))" KEYS " AND deadline IS NOT NULL",
                         DBR_COMMAND(DBR_CMD_KV_CREATE_TTL));
    }
    return next_puts(u, batch, expires ? PAIR KEYS " AND deadline IS NULL" : PAIR KEYS,
                     DBR_COMMAND(DBR_CMD_KV_CREATE));
}

/* SQLITE_DONE: the part is over. */
static int next_of(struct dbr_unload *u, struct dbr_unload_batch *batch)
{
    batch->alone = u->part != ROWS && u->part != VIRTUAL_ROWS;
    switch (u->part) {
    case TABLES:
    case VIRTUAL_TABLES:
        return next_tables(u, batch);
    case ROWS:
        return next_rows(u, batch);
    case VIRTUAL_ROWS:
        return add_rows(u, batch);
    case PAIRS:
    case EXPIRING:
        return next_pairs(u, batch);
    case INDEXES: /* each may take long */
        return next_statements(u, batch, 1);
    case VIEWS:
    case TRIGGERS:
    case SETTINGS:
        return next_statements(u, batch, STATEMENTS);
    case END_OF_GUARDS:
        return next_guard_drops(u, batch);
    case ENDED:
        break;
    }
    return SQLITE_DONE;
}

int dbr_unload_next(struct dbr_unload *u, struct dbr_unload_batch *batch,
                    debros_detail *detail)
{
    *batch = (struct dbr_unload_batch){0};
    int rc = SQLITE_OK;
    while (rc == SQLITE_OK && batch->n == 0 && u->part != ENDED) {
        dbr_unload_batch_finish(batch); /* empty tables may have used up its room */
        dbr_arena_init(&batch->arena, 0);
        batch->statements = dbr_arena_calloc(&batch->arena, STATEMENTS + GROUP_ROWS,
                                             sizeof(*batch->statements));
        rc = batch->statements != NULL ? next_of(u, batch) : SQLITE_NOMEM;
        if (rc == SQLITE_DONE) {
            begin_part(u, u->part == u->last_part ? ENDED : u->part + 1);
            rc = SQLITE_OK;
        }
    }
    if (rc != SQLITE_OK) {
        dbr_unload_batch_finish(batch);
        return dbr_source_error(&u->source, rc, detail);
    }
    return 0;
}
