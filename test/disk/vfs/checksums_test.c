#include "vfs/checksums.h"

#include "sim_disk.h"
#include "test.h"
#include "vfs/page.h"

#define N_PAGES (3 * DBR_CHECKSUMS_OWN * DBR_CHECKSUMS_BLOCK)

static struct sim_disk *disk;
static struct dbr_checksums list;
static _Atomic size_t n_cached = DBR_CHECKSUMS_CACHED; /* by other databases */

static int fill(void **state)
{
    (void)state;
    disk = sim_disk_create(1);
    dbr_checksums_init(&list, sim_disk_fs(disk), "x.db", &n_cached);
    for (uint32_t page = 1; page <= N_PAGES; page++) {
        assert_int_equal(dbr_checksums_set(&list, page, page), 0);
    }
    dbr_checksums_flush(&list);
    assert_int_equal(dbr_checksums_load(&list, N_PAGES), 0);
    return 0;
}

static int finish(void **state)
{
    (void)state;
    dbr_checksums_finish(&list);
    sim_disk_destroy(disk);
    assert_int_equal(n_cached, DBR_CHECKSUMS_CACHED);
    return 0;
}

static uint32_t get(uint32_t page)
{
    uint32_t checksum = 0;
    assert_int_equal(dbr_checksums_get(&list, page, &checksum), 0);
    return checksum;
}

static void the_cache_is_bounded_and_loses_no_change(void **state)
{
    (void)state;
    for (uint32_t page = 100; page <= N_PAGES; page += 100) {
        assert_int_equal(dbr_checksums_set(&list, page, 7), 0);
    }
    for (uint32_t page = 1; page <= N_PAGES; page++) {
        assert_int_equal(get(page), page % 100 == 0 ? 7 : page);
    }
    assert_int_equal(list.n_cached, DBR_CHECKSUMS_OWN);
}

static void pages_that_were_cut_are_not_known(void **state)
{
    (void)state;
    size_t len = 0;
    dbr_checksums_cut(&list, 10);
    assert_int_equal(dbr_checksums_set(&list, 20, 7), 0);
    assert_int_equal(get(10), 10);
    assert_int_equal(get(15), 0);
    assert_int_equal(get(21), 0);
    dbr_checksums_flush(&list);
    (void)sim_disk_data(disk, "x.checksums", &len);
    assert_int_equal(len, 4 * DBR_CHECKSUMS_BLOCK);
}

static void a_damaged_block_comes_from_the_pages(void **state)
{
    (void)state;
    static uint8_t pages[DBR_CHECKSUMS_BLOCK][DBR_PAGE_SIZE];
    size_t len = 0;
    uint32_t checksum = 0;
    uint8_t *file = sim_disk_data(disk, "x.checksums", &len);
    for (size_t i = 0; i < DBR_CHECKSUMS_BLOCK; i++) {
        memcpy(&pages[i][DBR_PAGE_SIZE - DBR_PAGE_RESERVED], file + 4 * i, 4);
    }
    file[0] ^= 2;
    assert_int_equal(dbr_checksums_get(&list, 1, &checksum), DEBROS_EIO);
    assert_int_equal(
        dbr_fs_write_file(sim_disk_fs(disk), "x.db", dbr_bytes(pages, sizeof(pages))), 0);
    assert_int_equal(get(1), 1);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, fill, finish)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(the_cache_is_bounded_and_loses_no_change),
        TEST(pages_that_were_cut_are_not_known),
        TEST(a_damaged_block_comes_from_the_pages),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
