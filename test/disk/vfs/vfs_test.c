#include "db/db_fixture.h"
#include "store/store.h"

static void time_is_what_it_is_set_to(void **state)
{
    (void)state;
    struct db_fixture f;
    char text[64];
    db_open(&f);
    dbr_vfs_set_time(f.vfs, 1700000000123);
    assert_string_equal(db_ask(f.db, "SELECT strftime('%Y-%m-%d %H:%M:%f', 'now')", text),
                        "2023-11-14 22:13:20.123");
    dbr_vfs_set_time(f.vfs, 0);
    assert_string_equal(db_ask(f.db, "SELECT CURRENT_TIMESTAMP", text),
                        "1970-01-01 00:00:00");
    dbr_vfs_set_time(f.vfs, INT64_MAX);
    assert_string_equal(db_ask(f.db, "SELECT datetime('now')", text),
                        "9999-12-31 23:59:59");
    dbr_vfs_set_time(f.vfs, INT64_MIN);
    assert_string_equal(db_ask(f.db, "SELECT datetime('now')", text),
                        "0000-01-01 00:00:00");
    db_close(&f);
}

static void a_sync_covers_what_was_written_and_its_names(void **state)
{
    (void)state;
    for (uint64_t seed = 0; seed < 10; seed++) {
        struct db_fixture f;
        struct dbr_vfs_clock clock = {0};
        char text[64];
        db_open(&f);
        assert_int_equal(dbr_builtin_exec(f.db, "CREATE TABLE t AS SELECT 5 AS a"),
                         SQLITE_OK);
        assert_int_equal(dbr_vfs_sync(f.vfs), 0);
        uint64_t before = sim_disk_ops(f.disk);
        assert_int_equal(dbr_vfs_sync(f.vfs), 0);
        assert_int_equal(sim_disk_ops(f.disk), before); /* nothing is left to do */
        sim_disk_crash(f.disk);
        dbr_db_close(f.db);
        dbr_vfs_destroy(f.vfs);
        sim_disk_revive(f.disk);
        assert_int_equal(dbr_vfs_create(&f.vfs, sim_disk_fs(f.disk), &clock), 0);
        assert_int_equal(
            dbr_db_open(&f.db, f.vfs, DBR_DB_APPLIER, "db/x.db", false, NULL), 0);
        assert_string_equal(db_ask(f.db, "SELECT a FROM t", text), "5");
        db_close(&f);
    }
}

static void restart(struct db_fixture *f)
{
    struct dbr_vfs_clock clock = {0};
    dbr_db_close(f->db);
    dbr_vfs_destroy(f->vfs);
    sim_disk_revive(f->disk);
    assert_int_equal(dbr_vfs_create(&f->vfs, sim_disk_fs(f->disk), &clock), 0);
    assert_int_equal(dbr_db_open(&f->db, f->vfs, DBR_DB_APPLIER, "db/x.db", false, NULL),
                     0);
}

/* A process creates the WAL and dies. The next one fills it, and the power fails. */
static void a_sync_covers_the_name_of_a_file_that_was_found(void **state)
{
    (void)state;
    struct db_fixture f;
    char text[64];
    db_open(&f);
    struct dbr_fs *fs = sim_disk_fs(f.disk);
    assert_int_equal(dbr_builtin_exec(f.db, "CREATE TABLE t (a)"), SQLITE_OK);
    for (int i = 0; i < 20; i++) {
        dbr_db_close(f.db);
        f.db = NULL;
        assert_int_equal(fs->ops->sync_dir(fs, "db"), 0);
        struct dbr_file *wal = NULL;
        assert_int_equal(fs->ops->open(fs, &wal, "db/x.db-wal", DBR_FS_CREATE), 0);
        fs->ops->close(fs, wal);
        restart(&f);
        assert_int_equal(dbr_builtin_exec(f.db, "INSERT INTO t VALUES (1)"), SQLITE_OK);
        assert_int_equal(dbr_vfs_sync(f.vfs), 0);
        sim_disk_crash(f.disk);
        restart(&f);
    }
    assert_string_equal(db_ask(f.db, "SELECT count(*) FROM t", text), "20");
    db_close(&f);
}

static void sizes_are_counted(void **state)
{
    (void)state;
    struct db_fixture f;
    db_open(&f);
    uint64_t before = dbr_vfs_size(f.vfs);
    assert_int_equal(dbr_builtin_exec(f.db, "CREATE TABLE t AS SELECT zeroblob(100000)"),
                     SQLITE_OK);
    assert_true(dbr_vfs_size(f.vfs) > before + 100000);
    db_close(&f);
}

/* A process that is killed between a file's making and the removal of its name. */
static void temporary_files_of_the_dead_are_removed(void **state)
{
    (void)state;
    struct sim_disk *disk = sim_disk_create(1);
    struct dbr_fs *fs = sim_disk_fs(disk);
    assert_int_equal(dbr_vfs_make_temporary(fs), 0);
    assert_int_equal(dbr_fs_write_file(fs, DBR_VFS_TEMPORARY "/7", dbr_bytes("rows", 4)),
                     0);
    assert_int_equal(dbr_vfs_make_temporary(fs), 0);
    assert_int_equal(db_count_files(fs, DBR_VFS_TEMPORARY), 0);
    sim_disk_destroy(disk);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(time_is_what_it_is_set_to),
        cmocka_unit_test(a_sync_covers_what_was_written_and_its_names),
        cmocka_unit_test(a_sync_covers_the_name_of_a_file_that_was_found),
        cmocka_unit_test(sizes_are_counted),
        cmocka_unit_test(temporary_files_of_the_dead_are_removed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
