/* Terms and sizes of entries that only the disk has. */
#include "consensus/log/old_entries.h"

#include "consensus/log/entries.h"
#include "test.h"

/* Entries 10 to 109, each of size 100, in terms 1, 1, ..., 2, ... of 25 entries. */
static struct dbr_old_entries fill(void)
{
    struct dbr_old_entries old = {.span_size = 1000};
    for (uint64_t i = 0; i < 100; i++) {
        const struct dbr_log_entry entry = {.term = 1 + i / 25,
                                            .data = {NULL, 100 - DBR_ENTRY_OVERHEAD}};
        assert_true(dbr_old_entries_add(&old, 10 + i, &entry));
    }
    return old;
}

static void terms_are_exact_after_any_drop(void **state)
{
    (void)state;
    struct dbr_old_entries old = fill();
    assert_int_equal(old.n, 12);
    for (uint64_t first = 10; first <= 110; first++) {
        dbr_old_entries_drop(&old, first);
        dbr_old_entries_drop(&old, 3); /* long gone */
        for (uint64_t i = 0; i < 120; i++) {
            assert_int_equal(dbr_old_entries_term(&old, i),
                             i >= first && i < 110 ? 1 + (i - 10) / 25 : 0);
        }
    }
    assert_int_equal(old.n, 0);
    assert_true(dbr_old_entries_add(&old, 500, &(struct dbr_log_entry){.term = 9}));
    assert_int_equal(dbr_old_entries_term(&old, 500), 9);
    dbr_old_entries_finish(&old);
}

static void sizes_are_right_within_a_span(void **state)
{
    (void)state;
    struct dbr_old_entries old = fill();
    for (uint64_t i = 10; i <= 110; i++) {
        assert_in_range(dbr_old_entries_size(&old, i), (110 - i) * 100,
                        (110 - i) * 100 + 900);
    }
    assert_int_equal(dbr_old_entries_size(&old, 0), 10000);
    assert_int_equal(dbr_old_entries_behind(&old, 1500), 30);
    assert_int_equal(dbr_old_entries_behind(&old, 99999), 110);
    dbr_old_entries_finish(&old);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(terms_are_exact_after_any_drop),
        cmocka_unit_test(sizes_are_right_within_a_span),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
