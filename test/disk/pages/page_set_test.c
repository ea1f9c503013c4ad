#include "pages/page_set.h"

#include "db/db_fixture.h"
#include "pages/pages.h"
#include "vfs/vfs_file.h"

static void pages_are_kept_by_number(void **state)
{
    (void)state;
    struct db_fixture f;
    struct dbr_page_set set;
    uint8_t data[DBR_PAGE_SIZE];
    uint8_t out[3];
    db_open(&f);
    dbr_page_set_init(&set, dbr_pages_of(f.db)->side);
    for (int round = 0; round < 2; round++) {
        for (uint32_t i = 100; i > 0; i--) {
            memset(data, (int)i + round, sizeof(data));
            assert_int_equal(dbr_page_set_write(&set, i, data), SQLITE_OK);
        }
    }
    assert_int_equal(set.n, 100);
    assert_int_equal(set.bytes.size, 100 * DBR_PAGE_SIZE);
    assert_null(dbr_page_set_find(&set, 101));
    for (uint32_t i = 1; i <= 100; i++) {
        const struct dbr_set_page *page = dbr_page_set_find(&set, i);
        assert_int_equal(dbr_page_set_read(&set, page, out, 4000, 3), SQLITE_OK);
        assert_int_equal(out[2], i + 1);
    }
    dbr_page_set_cut(&set, 7);
    assert_int_equal(set.n, 7);
    assert_null(dbr_page_set_find(&set, 8));
    dbr_page_set_clear(&set);
    assert_null(set.pages);
    assert_int_equal(set.bytes.size, 0);
    db_close(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(pages_are_kept_by_number)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
