/* The log in memory. */
#include "consensus/log/entries.h"

#include <stdio.h>

#include "base/check.h"
#include "fault.h"
#include "test.h"

/* Appends `n` entries whose text is their index. */
static struct dbr_entries_block *append(struct dbr_entries *log, size_t n)
{
    struct dbr_log_entry entries[100] = {0};
    char text[100][16];
    assert_true(n <= 100);
    for (size_t i = 0; i < n; i++) {
        snprintf(text[i], sizeof(text[i]), "%d", (int)(dbr_entries_last(log) + 1 + i));
        entries[i] = (struct dbr_log_entry){7, DBR_ENTRY_COMMAND, dbr_bytes_str(text[i])};
    }
    return dbr_entries_append(log, entries, n);
}

static void check(const struct dbr_entries *log, uint64_t first, uint64_t last)
{
    char text[16];
    assert_int_equal(log->first, first);
    assert_int_equal(dbr_entries_last(log), last);
    assert_null(dbr_entries_at(log, first - 1));
    assert_null(dbr_entries_at(log, last + 1));
    for (uint64_t i = first; i <= last; i++) {
        const struct dbr_log_entry *entry = dbr_entries_at(log, i);
        snprintf(text, sizeof(text), "%d", (int)i);
        assert_int_equal(entry->term, 7);
        assert_true(dbr_bytes_equal(entry->data, dbr_bytes_str(text)));
    }
}

static void entries_are_found_by_index(void **state)
{
    (void)state;
    struct dbr_entries log = {0};
    dbr_entries_reset(&log, 1);
    check(&log, 1, 0);
    uint64_t first = 1;
    for (int round = 0; round < 40; round++) { /* around the circle, which grows */
        dbr_entries_release(append(&log, 10 + (size_t)round));
        first += 9 + (uint64_t)(round % 20);
        dbr_entries_drop(&log, first);
        dbr_entries_cut(&log, dbr_entries_last(&log));
        check(&log, first, dbr_entries_last(&log));
    }
    dbr_entries_drop(&log, 3); /* long gone */
    check(&log, first, dbr_entries_last(&log));
    dbr_entries_reset(&log, 5000);
    check(&log, 5000, 4999);
    dbr_entries_release(append(&log, 3));
    check(&log, 5000, 5002);
    dbr_entries_finish(&log);
}

static void the_disk_may_need_them_longer_than_the_log(void **state)
{
    (void)state;
    struct dbr_entries log = {0};
    dbr_entries_reset(&log, 1);
    struct dbr_entries_block *block = append(&log, 3);
    dbr_entries_cut(&log, 2);
    dbr_entries_drop(&log, 2);
    check(&log, 2, 1);
    assert_true(dbr_bytes_equal(block->entries[2].data, dbr_bytes_str("3")));
    dbr_entries_release(block);
    dbr_entries_release(NULL);
    dbr_entries_finish(&log);
}

static void without_memory_nothing_changes(void **state)
{
    (void)state;
    struct dbr_entries log = {0};
    struct dbr_entries_block *block = NULL;
    dbr_entries_reset(&log, 1);
    size_t n = 0;
    for (; block == NULL; n++) {
        check(&log, 1, 0);
        fault_after(n);
        block = append(&log, 70);
        assert_int_equal(fault_off(), block == NULL);
    }
    assert_int_equal(n, 3);
    check(&log, 1, 70);
    dbr_entries_release(block);
    dbr_entries_finish(&log);
}

static void a_sum_is_of_the_content_and_not_of_the_place(void **state)
{
    (void)state;
    const struct dbr_log_entry entries[] = {{7, DBR_ENTRY_COMMAND, dbr_bytes("a", 1)},
                                            {7, DBR_ENTRY_COMMAND, dbr_bytes("a", 1)},
                                            {7, DBR_ENTRY_COMMAND, dbr_bytes("b", 1)},
                                            {8, DBR_ENTRY_COMMAND, dbr_bytes("a", 1)},
                                            {7, DBR_ENTRY_BARRIER, dbr_bytes("a", 1)},
                                            {7, DBR_ENTRY_COMMAND, dbr_bytes(NULL, 0)}};
    struct dbr_entries log = {.first = 1};
    dbr_entries_release(dbr_entries_append(&log, entries, DBR_COUNT(entries)));
    uint32_t sum = dbr_entries_sum(&log, 1);
    assert_int_not_equal(sum, 0);
    assert_int_equal(dbr_entries_sum(&log, 2), sum);
    for (uint64_t i = 3; i <= DBR_COUNT(entries); i++) {
        assert_int_not_equal(dbr_entries_sum(&log, i), sum);
    }
    assert_int_equal(dbr_entries_sum(&log, 0), 0);
    assert_int_equal(dbr_entries_sum(&log, 7), 0);
    dbr_entries_cut(&log, 2); /* another one in the same place */
    dbr_entries_release(dbr_entries_append(&log, &entries[2], 1));
    assert_int_not_equal(dbr_entries_sum(&log, 2), sum);
    dbr_entries_finish(&log);
}

static void the_cache_keeps_the_newest_and_what_is_not_durable(void **state)
{
    (void)state;
    const uint64_t size = 2 + DBR_ENTRY_OVERHEAD;
    struct dbr_entries log = {.first = 10};
    const struct dbr_log_entry stored = {7, DBR_ENTRY_COMMAND, dbr_bytes("10", 2)};
    assert_true(dbr_entries_append_stored(&log, &stored));
    dbr_entries_release(append(&log, 20)); /* to 30 */
    assert_int_equal(dbr_entries_first_cached(&log), 11);
    assert_int_equal(dbr_entries_size(&log, 0, UINT64_MAX), 21 * size);
    assert_int_equal(dbr_entries_size(&log, 12, 14), 3 * size);
    assert_int_equal(dbr_entries_size(&log, 31, 40), 0);
    dbr_entries_evict(&log, 15, 5 * size);
    assert_int_equal(dbr_entries_first_cached(&log), 16);
    dbr_entries_evict(&log, 30, 5 * size);
    assert_int_equal(dbr_entries_first_cached(&log), 26);
    assert_null(dbr_entries_block_at(&log, 25));
    assert_false(dbr_log_entry_has_data(dbr_entries_at(&log, 25)));
    assert_int_equal(dbr_entries_sum(&log, 25), 0);
    dbr_entries_cut(&log, 20);
    dbr_entries_release(append(&log, 1));
    assert_int_equal(dbr_entries_first_cached(&log), 20);
    assert_int_equal(dbr_entries_size(&log, 0, UINT64_MAX), 11 * size);
    dbr_entries_finish(&log);
}

static void a_taken_buffer_stays_as_long_as_its_block(void **state)
{
    (void)state;
    struct dbr_entries log = {0};
    struct dbr_buf data = {0};
    dbr_entries_reset(&log, 1);
    dbr_buf_str(&data, "large");
    const struct dbr_log_entry entry = {3, DBR_ENTRY_COMMAND,
                                        dbr_bytes(data.data, data.len)};
    struct dbr_entries_block *block = dbr_entries_append_taken(&log, &entry, &data);
    assert_null(data.data);
    assert_ptr_equal(dbr_entries_at(&log, 1)->data.data, entry.data.data);
    assert_int_equal(dbr_entries_size(&log, 1, 1), dbr_entry_size(&entry));
    dbr_entries_finish(&log);
    assert_true(dbr_bytes_equal(block->entries[0].data, dbr_bytes_str("large")));
    dbr_entries_release(block);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_taken_buffer_stays_as_long_as_its_block),
        cmocka_unit_test(a_sum_is_of_the_content_and_not_of_the_place),
        cmocka_unit_test(entries_are_found_by_index),
        cmocka_unit_test(the_disk_may_need_them_longer_than_the_log),
        cmocka_unit_test(the_cache_keeps_the_newest_and_what_is_not_durable),
        cmocka_unit_test(without_memory_nothing_changes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
