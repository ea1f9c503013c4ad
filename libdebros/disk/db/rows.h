/* Collects a statement's rows into a debros_result. */
#ifndef DBR_DB_ROWS_H
#define DBR_DB_ROWS_H

#include <sqlite3.h>

#include "base/arena.h"
#include "debros.h"

struct dbr_rows {
    struct dbr_arena *arena; /* of what the result points at */
    size_t bytes;            /* of all results so far, as they lie in memory */
    size_t max;
    bool too_large; /* rows are dropped: bytes passed max */
    bool failed;    /* out of memory */
    /* of the present statement */
    debros_value *cells;
    size_t n_cells;
    size_t cap_cells;
    size_t n_columns;
    const char **columns;
    const char **types;
};

void dbr_rows_init(struct dbr_rows *rows, struct dbr_arena *arena, size_t max);
void dbr_rows_finish(struct dbr_rows *rows);
/* Names and types of the columns; before the first row. */
void dbr_rows_begin(struct dbr_rows *rows, sqlite3_stmt *stmt);
/* Of a statement that has none, not even columns. */
void dbr_rows_none(struct dbr_rows *rows);
void dbr_rows_add(struct dbr_rows *rows, sqlite3_stmt *stmt);
/* The same for a result that SQLite does not give: one column of type BLOB. */
void dbr_rows_begin_blobs(struct dbr_rows *rows, const char *name);
void dbr_rows_add_blob(struct dbr_rows *rows, debros_bytes blob);
/* Moves columns and cells to `out`. */
void dbr_rows_end(struct dbr_rows *rows, debros_result *out);

#endif
