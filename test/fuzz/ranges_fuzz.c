/* The changed ranges of db/sums, and then the want of a receiver for them. The first byte
 * is the length of the want. */
#include "fuzz.h"
#include "snapshot/selection.h"

#define N_PAGES 300U

static void select_pages(const struct dbr_selection_source sources[2], debros_bytes want)
{
    struct dbr_selection selection;
    struct dbr_selection_cursor cursor = {0};
    if (dbr_selection_init(&selection, sources, 2, want) != 0) {
        return;
    }
    for (uint64_t n = 1; n <= selection.count; n++) {
        struct dbr_selection_cursor before = cursor;
        dbr_selection_seek(&selection, &cursor, n);
        size_t file = selection.items[cursor.item].file;
        dbr_assert(cursor.page >= 1 && cursor.page <= N_PAGES);
        dbr_assert(dbr_selection_is_ahead(&selection, &before, file, cursor.page));
        dbr_assert(!dbr_selection_is_ahead(&selection, &cursor, file, cursor.page));
    }
    dbr_selection_finish(&selection);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct dbr_selection_source sources[2] = {{.n_pages = N_PAGES}, {.n_pages = N_PAGES}};
    struct dbr_ranges *ranges = &sources[1].ranges;
    struct dbr_reader r;
    dbr_reader_init(&r, dbr_bytes(data, size));
    debros_bytes want = dbr_reader_bytes(&r, dbr_reader_u8(&r));
    (void)dbr_ranges_decode(ranges, 1000, dbr_reader_bytes(&r, dbr_reader_left(&r)));
    select_pages(sources, want);
    for (uint32_t i = 1; i <= DBR_RANGES_PERIODS + 1 && ranges->n <= N_PAGES; i++) {
        dbr_ranges_begin(ranges, ranges->index, 1000 + i, N_PAGES);
        dbr_ranges_note(ranges, i);
    }
    dbr_ranges_finish(ranges);
    return 0;
}
