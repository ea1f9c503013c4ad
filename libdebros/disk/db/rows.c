#include "rows.h"

#include <string.h>

#include "base/alloc.h"
#include "db/rewrite/catalog.h"

void dbr_rows_init(struct dbr_rows *rows, struct dbr_arena *arena, size_t max)
{
    *rows = (struct dbr_rows){.arena = arena, .max = max};
}

void dbr_rows_finish(struct dbr_rows *rows)
{
    dbr_free(rows->cells);
    rows->cells = NULL;
}

/* Counts `len` bytes against the cap. */
static bool has_room(struct dbr_rows *rows, size_t len)
{
    if (rows->too_large || rows->failed) {
        return false;
    }
    if (len > rows->max - rows->bytes) {
        rows->too_large = true;
        return false;
    }
    rows->bytes += len;
    return true;
}

static const char *copy_text(struct dbr_rows *rows, const char *text)
{
    text = text == NULL ? "" : text;
    size_t len = strlen(text);
    if (!has_room(rows, len + sizeof(char *))) {
        return "";
    }
    const char *copy = dbr_arena_strndup(rows->arena, text, len);
    rows->failed = rows->failed || copy == NULL;
    return copy == NULL ? "" : copy;
}

static const char *copy_name(struct dbr_rows *rows, const char *name)
{
    const char *copy = copy_text(rows, name);
    if (*copy != '\0') { /* then it is in the arena */
        dbr_catalog_restore_name((char *)copy);
    }
    return copy;
}

static void begin(struct dbr_rows *rows, size_t n_columns)
{
    rows->n_cells = 0;
    rows->n_columns = n_columns;
    rows->columns =
        dbr_arena_calloc(rows->arena, rows->n_columns, sizeof(*rows->columns));
    rows->types = dbr_arena_calloc(rows->arena, rows->n_columns, sizeof(*rows->types));
    if (rows->columns == NULL || rows->types == NULL) {
        rows->failed = true;
        rows->n_columns = 0;
    }
}

void dbr_rows_begin(struct dbr_rows *rows, sqlite3_stmt *stmt)
{
    begin(rows, (size_t)sqlite3_column_count(stmt));
    for (size_t i = 0; i < rows->n_columns; i++) {
        rows->columns[i] = copy_name(rows, sqlite3_column_name(stmt, (int)i));
        rows->types[i] = copy_text(rows, sqlite3_column_decltype(stmt, (int)i));
    }
}

static bool grow_cells(struct dbr_rows *rows)
{
    if (rows->n_cells + rows->n_columns <= rows->cap_cells) {
        return true;
    }
    size_t cap = 2 * rows->cap_cells + rows->n_columns + 32;
    void *grown = dbr_realloc_array(rows->cells, cap, sizeof(*rows->cells));
    if (grown == NULL) {
        rows->failed = true;
        return false;
    }
    rows->cells = grown;
    rows->cap_cells = cap;
    return true;
}

/* The bytes of a TEXT or BLOB column. */
static bool copy_bytes(struct dbr_rows *rows, sqlite3_value *value, bool is_text,
                       debros_bytes *out)
{
    size_t len = (size_t)sqlite3_value_bytes(value);
    const void *data =
        is_text ? (const void *)sqlite3_value_text(value) : sqlite3_value_blob(value);
    if (data == NULL && (is_text || len > 0)) {
        rows->failed = true;
        return false;
    }
    if (!has_room(rows, len)) {
        return false;
    }
    out->data = dbr_arena_memdup(rows->arena, data, len);
    out->len = len;
    rows->failed = rows->failed || out->data == NULL;
    return out->data != NULL;
}

static bool read_cell(struct dbr_rows *rows, sqlite3_value *value, debros_value *out)
{
    memset(out, 0, sizeof(*out));
    switch (sqlite3_value_type(value)) {
    case SQLITE_INTEGER:
        out->type = DEBROS_INTEGER;
        out->as.integer = sqlite3_value_int64(value);
        return true;
    case SQLITE_FLOAT:
        out->type = DEBROS_REAL;
        out->as.real = sqlite3_value_double(value);
        return true;
    case SQLITE_TEXT:
        out->type = DEBROS_TEXT;
        return copy_bytes(rows, value, true, &out->as.bytes);
    case SQLITE_BLOB:
        out->type = DEBROS_BLOB;
        return copy_bytes(rows, value, false, &out->as.bytes);
    default:
        out->type = DEBROS_NULL;
        return true;
    }
}

void dbr_rows_add(struct dbr_rows *rows, sqlite3_stmt *stmt)
{
    if (!has_room(rows, rows->n_columns * sizeof(debros_value)) || !grow_cells(rows)) {
        return;
    }
    for (size_t i = 0; i < rows->n_columns; i++) {
        /* One call instead of three. The value needs no mutex, because only one thread at
         * a time uses the connection. */
        sqlite3_value *value = sqlite3_column_value(stmt, (int)i);
        if (!read_cell(rows, value, &rows->cells[rows->n_cells + i])) {
            return;
        }
    }
    rows->n_cells += rows->n_columns;
}

void dbr_rows_begin_blobs(struct dbr_rows *rows, const char *name)
{
    begin(rows, 1);
    if (rows->n_columns == 1) {
        rows->columns[0] = copy_text(rows, name);
        rows->types[0] = copy_text(rows, "BLOB");
    }
}

void dbr_rows_add_blob(struct dbr_rows *rows, debros_bytes blob)
{
    if (!has_room(rows, sizeof(debros_value) + blob.len) || !grow_cells(rows)) {
        return;
    }
    blob.data = dbr_arena_memdup(rows->arena, blob.data, blob.len);
    if (blob.data == NULL) {
        rows->failed = true;
        return;
    }
    rows->cells[rows->n_cells++] = (debros_value){.type = DEBROS_BLOB, .as.bytes = blob};
}

void dbr_rows_none(struct dbr_rows *rows)
{
    rows->n_columns = rows->n_cells = 0;
    rows->columns = rows->types = NULL;
}

void dbr_rows_end(struct dbr_rows *rows, debros_result *out)
{
    out->columns = rows->columns;
    out->types = rows->types;
    out->n_columns = rows->n_columns;
    out->n_rows = rows->n_columns == 0 ? 0 : rows->n_cells / rows->n_columns;
    debros_value *cells =
        dbr_arena_memdup(rows->arena, rows->cells, rows->n_cells * sizeof(*rows->cells));
    rows->failed = rows->failed || cells == NULL;
    out->cells = cells;
}
