#include "db/checkpointer.h"

#include "vfs/page.h"
#include "db_fixture.h"

static void it_makes_the_file_and_its_wal(void **state)
{
    (void)state;
    struct dbr_vfs_clock clock = {0};
    struct dbr_vfs *vfs = NULL;
    sqlite3 *sql = NULL;
    size_t len = 0;
    int left = -1;
    struct sim_disk *disk = sim_disk_create(1);
    assert_int_equal(dbr_vfs_create(&vfs, sim_disk_fs(disk), &clock), 0);
    assert_int_equal(dbr_checkpointer_open(&sql, vfs, "db/x.db"), SQLITE_OK);
    const uint8_t *data = sim_disk_data(disk, "db/x.db", &len);
    assert_int_equal(len, DBR_PAGE_SIZE);
    assert_true(dbr_page_ok(data, 1));
    assert_int_equal(data[DBR_PAGE_WRITER], DBR_PAGE_GUARDED);
    assert_int_equal(data[20], DBR_PAGE_RESERVED);
    assert_true(dbr_fs_is_there(sim_disk_fs(disk), "db/x.db-wal"));
    assert_int_equal(dbr_checkpointer_run(sql, &left), SQLITE_OK);
    assert_int_equal(left, 0);
    assert_int_equal(sqlite3_close(sql), SQLITE_OK);
    dbr_vfs_destroy(vfs);
    sim_disk_destroy(disk);
}

/* The message is that of its connection. */
static void it_says_what_it_could_not_move(void **state)
{
    (void)state;
    struct db_fixture f;
    char words[DBR_VFS_DAMAGE];
    const char *why = NULL;
    db_open(&f);
    assert_int_equal(dbr_builtin_exec(f.db, "CREATE TABLE t(a)"), SQLITE_OK);
    int frames = f.db->wal_pages;
    sim_disk_fail_after(f.disk, 0, DEBROS_ENOSPC);
    assert_int_equal(dbr_db_checkpoint(f.db, &why, words), SQLITE_FULL);
    assert_string_equal(why, "database or disk is full");
    assert_int_equal(f.db->wal_pages, frames);
    assert_int_equal(dbr_vfs_error(f.vfs, true), DEBROS_ENOSPC);
    assert_int_equal(dbr_db_checkpoint(f.db, &why, words), SQLITE_OK);
    assert_int_equal(f.db->wal_pages, 0);
    db_close(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(it_makes_the_file_and_its_wal),
        cmocka_unit_test(it_says_what_it_could_not_move),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
