/* The rows of the directory, of a group's copy, and of the list of groups. Each line is a
 * cell: an integer if it begins with '#'. The whole is also the lines of a member. */
#include <stdlib.h>

#include "base/check.h"
#include "base/reader.h"
#include "cluster/copy.h"
#include "cluster/directory.h"
#include "cluster/members/members.h"
#include "fuzz.h"
#include "runtime/calls/ns_info.h"

#define CELLS_MAX 256

static debros_value cell_of(debros_bytes line)
{
    char digits[24] = "";
    if (line.len < 2 || line.len > sizeof(digits) || line.data[0] != '#') {
        return (debros_value){DEBROS_TEXT, .as.bytes = line};
    }
    memcpy(digits, line.data + 1, line.len - 1);
    return (debros_value){DEBROS_INTEGER, .as.integer = strtoll(digits, NULL, 10)};
}

static void compare_copies(const debros_result *rows, struct dbr_arena *arena)
{
    const debros_value end[] = {dbr_sql_integer(4), dbr_sql_text(""), dbr_sql_integer(0)};
    const debros_result no_rows = {.cells = end, .n_columns = 3, .n_rows = 1};
    struct dbr_sql_transaction t;
    struct dbr_copy empty;
    struct dbr_copy copy;
    bool is_read = dbr_copy_read(&empty, &no_rows);
    dbr_assert(is_read);
    if (!dbr_copy_read(&copy, rows)) {
        return;
    }
    if (dbr_copy_difference(&t, arena, 1, &copy, &copy)) {
        dbr_assert(t.n_statements == 2);
    }
    if (dbr_copy_difference(&t, arena, 1, &empty, &copy)) {
        dbr_assert(t.n_statements == rows->n_rows + 1);
    }
    if (dbr_copy_difference(&t, arena, 1, &copy, &empty)) {
        dbr_assert(t.n_statements == rows->n_rows + 1);
    }
}

static void read_member(debros_bytes lines)
{
    const debros_value row[] = {
        dbr_sql_integer(0),
        dbr_sql_text("12D3KooWC4SLvZtk2VcTv8xBHRkAvx7F62RSZ9vwkc8Xk1Tn5qkC"),
        {DEBROS_TEXT, .as.bytes = lines}};
    struct dbr_members members = {0};
    int err = dbr_members_take(
        &members, &(debros_result){.cells = row, .n_columns = 3, .n_rows = 1});
    dbr_assert(err == 0 || err == DEBROS_ENOMEM);
    dbr_members_finish(&members);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    debros_value cells[CELLS_MAX];
    struct dbr_directory directory = {0};
    struct dbr_reader reader;
    struct dbr_arena arena;
    const debros_ns_info *info = NULL;
    size_t n = 0;
    dbr_arena_init(&arena, 0);
    dbr_reader_init(&reader, dbr_bytes(data, size));
    while (n < CELLS_MAX && dbr_reader_left(&reader) > 0) {
        cells[n++] = cell_of(dbr_reader_until(&reader, '\n'));
    }
    read_member(dbr_bytes(data, size));
    debros_result rows = {.cells = cells, .n_columns = 6, .n_rows = n / 6};
    (void)dbr_directory_take(&directory, &rows);
    dbr_directory_finish(&directory);
    rows = (debros_result){.cells = cells, .n_columns = 3, .n_rows = n / 3};
    compare_copies(&rows, &arena);
    rows = (debros_result){.cells = cells, .n_columns = 2, .n_rows = n / 2};
    (void)dbr_ns_info_decode(&info, &arena,
                             &(struct dbr_sql_reply){.results = &rows, .n_results = 1});
    dbr_arena_finish(&arena);
    return 0;
}
