#include "pages/ranges.h"

#include "base/alloc.h"
#include "base/rng.h"
#include "lib/test.h"

#define N_PAGES 524288U /* 2 GiB */

static void change(struct dbr_ranges *ranges, uint64_t index, uint32_t page)
{
    dbr_ranges_begin(ranges, ranges->index, index, UINT32_MAX);
    dbr_ranges_note(ranges, page);
}

static bool is_changed(const struct dbr_ranges *ranges, uint64_t since, uint32_t page)
{
    return dbr_ranges_period_of(ranges, page) >= dbr_ranges_period_after(ranges, since);
}

static void without_notes_all_pages_count_as_changed(void **state)
{
    (void)state;
    struct dbr_ranges ranges = {0};
    dbr_ranges_check(&ranges, 10);
    change(&ranges, 11, 5);
    assert_true(is_changed(&ranges, 0, 4) && is_changed(&ranges, 9, 4));
    assert_false(is_changed(&ranges, 10, 4) || is_changed(&ranges, 11, 5));
    assert_true(is_changed(&ranges, 10, 5));
    dbr_ranges_begin(&ranges, 12, 13, 100); /* nobody has noted entry 12 */
    assert_true(is_changed(&ranges, 11, 4));
    assert_false(is_changed(&ranges, 12, 4));
    dbr_ranges_finish(&ranges);
}

static void assert_close(const struct dbr_ranges *ranges, const uint32_t *last,
                         uint32_t since)
{
    uint32_t period = dbr_ranges_period_after(ranges, since);
    uint32_t n_changed = 0;
    uint32_t n_named = 0;
    uint32_t n_missed = 0;
    for (uint32_t page = 1; page <= N_PAGES; page++) {
        bool is_named = dbr_ranges_period_of(ranges, page) >= period;
        n_changed += last[page] > since;
        n_named += is_named;
        n_missed += last[page] > since && !is_named;
    }
    assert_int_equal(n_missed, 0);
    assert_in_range(n_named, n_changed, n_changed + n_changed / 8 + 130);
}

static void scattered_changes_cost_at_most_an_eighth_more(void **state)
{
    (void)state;
    const uint32_t n_entries = 200000;
    uint32_t *last = dbr_calloc(N_PAGES + 1, sizeof(*last));
    struct dbr_ranges ranges = {0};
    struct dbr_ranges read;
    struct dbr_buf bytes = {0};
    struct dbr_rng rng;
    dbr_rng_seed(&rng, 1);
    dbr_ranges_check(&ranges, 1);
    for (uint32_t index = 2; index <= n_entries; index++) {
        uint32_t page = 1 + (uint32_t)dbr_rng_below(&rng, N_PAGES);
        change(&ranges, index, page);
        last[page] = index;
    }
    dbr_ranges_encode(&bytes, &ranges);
    assert_true(dbr_ranges_decode(&read, n_entries, test_view(bytes)));
    assert_memory_equal(read.periods, ranges.periods, ranges.n);
    for (uint32_t missed = 100; missed < n_entries; missed *= 2) { /* 12,800: 50 MiB */
        assert_close(&read, last, n_entries - missed);
    }
    dbr_ranges_finish(&read);
    dbr_ranges_finish(&ranges);
    dbr_buf_finish(&bytes);
    dbr_free(last);
}

static void a_very_large_file_has_wider_ranges(void **state)
{
    (void)state;
    struct dbr_ranges ranges = {0};
    struct dbr_buf bytes = {0};
    dbr_ranges_check(&ranges, 1);
    change(&ranges, 2, 6);
    change(&ranges, 3, 4 * DBR_RANGES_MAX);
    assert_int_equal(ranges.n, DBR_RANGES_MAX);
    assert_true(is_changed(&ranges, 1, 5) && is_changed(&ranges, 1, 6));
    assert_false(is_changed(&ranges, 1, 4) || is_changed(&ranges, 1, 9));
    assert_true(is_changed(&ranges, 2, 4 * DBR_RANGES_MAX));
    dbr_ranges_encode(&bytes, &ranges);
    assert_in_range(bytes.len, 1, 50);
    dbr_buf_finish(&bytes);
    dbr_ranges_finish(&ranges);
}

static void bytes_that_are_cut_are_refused(void **state)
{
    (void)state;
    struct dbr_ranges ranges = {0};
    struct dbr_ranges read;
    struct dbr_buf bytes = {0};
    for (uint32_t i = 1; i < 10; i++) {
        change(&ranges, i, i * i);
    }
    dbr_ranges_encode(&bytes, &ranges);
    for (size_t len = 0; len < bytes.len; len++) {
        assert_false(dbr_ranges_decode(&read, 9, dbr_bytes(bytes.data, len)));
    }
    assert_false(dbr_ranges_decode(&read, 8, test_view(bytes)));
    dbr_buf_finish(&bytes);
    dbr_ranges_finish(&ranges);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(without_notes_all_pages_count_as_changed),
        cmocka_unit_test(scattered_changes_cost_at_most_an_eighth_more),
        cmocka_unit_test(a_very_large_file_has_wider_ranges),
        cmocka_unit_test(bytes_that_are_cut_are_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
