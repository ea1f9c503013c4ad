#include "pages/page_sum.h"

#include "pages/pages_fixture.h"

static void it_knows_pages_and_places(void **state)
{
    (void)state;
    assert_true(dbr_page_sum_of(1, 7) != dbr_page_sum_of(2, 7));
    assert_true(dbr_page_sum_of(1, 7) != dbr_page_sum_of(1, 8));
    assert_true(dbr_page_sum_of(1, 7) + dbr_page_sum_of(2, 8) !=
                dbr_page_sum_of(1, 8) + dbr_page_sum_of(2, 7));
}

/* The encoder adds what each entry changes: nobody counts again. */
static void changes_lead_to_the_sum_of_all_pages(void **state)
{
    (void)state;
    static const char *const works[] = {
        "INSERT INTO t VALUES(1, zeroblob(90000))",
        "UPDATE t SET a = 'one'",
        "UPDATE t SET b = zeroblob(3)",
        "VACUUM",
        "CREATE INDEX i ON t(a); INSERT INTO t VALUES('two', zeroblob(20000))",
    };
    static struct pages_entry entry;
    struct db_fixture f;
    uint64_t sums[DBR_COUNT(works)];
    pages_open(&f, "CREATE TABLE t(a, b)");
    struct dbr_pages *pages = dbr_pages_of(f.db);
    struct vfs_node *node = pages->wal.database->node;
    assert_int_equal(pages_sum(pages, 1), pages_sum_anew(pages));
    for (size_t i = 0; i < DBR_COUNT(works); i++) {
        assert_int_equal(pages_propose(&f, i + 1, works[i]), SQLITE_OK);
        pages_encode(pages, i + 1, false, SIZE_MAX, &entry);
        assert_int_equal(entry.parts[0].sum_before, pages_sum(pages, i + 1));
        sums[i] = entry.parts[0].sum_after;
        assert_int_equal(pages_sum(pages, i + 2), sums[i]);
        pages_forget(&entry);
    }
    for (size_t i = 0; i < DBR_COUNT(works); i++) {
        assert_int_equal(dbr_proposals_commit(pages, i + 1), SQLITE_OK);
        assert_true(node->has_sum);
        assert_int_equal(node->sum, sums[i]);
        assert_int_equal(pages_sum_anew(pages), sums[i]);
    }
    /* A transaction that is no entry's: it is counted again. */
    assert_int_equal(dbr_builtin_exec(f.db, "DELETE FROM t"), SQLITE_OK);
    assert_false(node->has_sum);
    assert_int_equal(pages_sum(pages, DBR_PAGES_NEWEST), pages_sum_anew(pages));
    assert_true(node->has_sum && node->sum != sums[DBR_COUNT(works) - 1]);
    db_close(&f);
}

static void pages_behind_the_end_are_taken_away(void **state)
{
    (void)state;
    struct db_fixture f;
    uint8_t data[DBR_PAGE_SIZE];
    uint64_t expected = 0;
    pages_open(&f, "CREATE TABLE t(a); INSERT INTO t VALUES(randomblob(50000))");
    struct dbr_pages *pages = dbr_pages_of(f.db);
    uint32_t n = pages_count(pages, DBR_PAGES_COMMITTED);
    uint64_t sum = pages_sum_anew(pages);
    assert_int_equal(dbr_page_sum_cut(pages, 1, n, 4, &sum), SQLITE_OK);
    for (uint32_t i = 1; i <= 4; i++) {
        assert_int_equal(dbr_pages_get(pages, 1, i, data), SQLITE_OK);
        expected += dbr_page_sum_of(i, dbr_page_checksum(data, i));
    }
    assert_int_equal(sum, expected);
    assert_int_equal(dbr_page_sum_cut(pages, 1, 4, n, &sum), SQLITE_OK); /* it grew */
    assert_int_equal(sum, expected);
    db_close(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(it_knows_pages_and_places),
        cmocka_unit_test(changes_lead_to_the_sum_of_all_pages),
        cmocka_unit_test(pages_behind_the_end_are_taken_away),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
