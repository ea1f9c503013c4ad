/* The rows that a group reports to a recovered group 0. Each line is a cell: an integer
 * if it begins with '#', and NULL if it is empty. */
#include <stdlib.h>

#include "base/check.h"
#include "base/reader.h"
#include "cluster/recovery/report.h"
#include "fuzz.h"

#define COLUMNS   3
#define CELLS_MAX 600 /* for several statements */
#define HEAD_ROWS 3

static debros_value cell_of(debros_bytes line)
{
    char digits[24] = "";
    if (line.len == 0) {
        return (debros_value){.type = DEBROS_NULL};
    }
    if (line.len > sizeof(digits) || line.data[0] != '#') {
        return (debros_value){DEBROS_TEXT, .as.bytes = line};
    }
    memcpy(digits, line.data + 1, line.len - 1);
    return (debros_value){DEBROS_INTEGER, .as.integer = strtoll(digits, NULL, 10)};
}

/* The cells that the transaction puts into its table `report`. */
static size_t count_cells(const struct dbr_sql_transaction *t)
{
    static const char insert[] = "INSERT OR IGNORE INTO report VALUES";
    size_t n = 0;
    for (size_t i = 0; i < t->n_statements; i++) {
        if (strncmp(t->statements[i].sql, insert, sizeof(insert) - 1) == 0) {
            n += t->statements[i].n_params;
        }
    }
    return n;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const uint8_t key[DBR_PUBLIC_KEY_SIZE];
    debros_value cells[CELLS_MAX];
    struct dbr_sql_transaction t;
    struct dbr_peer_id by;
    struct dbr_reader reader;
    struct dbr_arena arena;
    size_t n = 0;
    dbr_peer_id_from_key(&by, key);
    dbr_reader_init(&reader, dbr_bytes(data, size));
    while (n < CELLS_MAX && dbr_reader_left(&reader) > 0) {
        cells[n++] = cell_of(dbr_reader_until(&reader, '\n'));
    }
    dbr_arena_init(&arena, 0);
    debros_result rows = {.cells = cells, .n_columns = COLUMNS, .n_rows = n / COLUMNS};
    if (dbr_report_build(&t, &arena, 1, &by, &rows) == 0) {
        dbr_assert(count_cells(&t) == (rows.n_rows - HEAD_ROWS) * COLUMNS);
    }
    rows = (debros_result){.cells = cells, .n_columns = 1, .n_rows = n};
    int err = dbr_report_build(&t, &arena, 1, &by, &rows);
    dbr_assert(err == DEBROS_EPROTO);
    dbr_arena_finish(&arena);
    return 0;
}
