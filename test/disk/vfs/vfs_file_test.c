#include "db/db_fixture.h"

static void errors_of_files_are_noted(void **state)
{
    (void)state;
    struct db_fixture f;
    db_open(&f);
    assert_int_equal(dbr_vfs_error(f.vfs, true), 0);
    sim_disk_fail_after(f.disk, 0, DEBROS_ENOSPC);
    assert_int_equal(dbr_builtin_exec(f.db, "CREATE TABLE t(a)"), SQLITE_FULL);
    assert_int_equal(dbr_vfs_error(f.vfs, false), DEBROS_ENOSPC);
    assert_int_equal(dbr_vfs_error(f.vfs, true), DEBROS_ENOSPC);
    assert_int_equal(dbr_vfs_error(f.vfs, true), 0);
    assert_int_equal(dbr_builtin_exec(f.db, "CREATE TABLE t(a)"), SQLITE_OK);
    db_close(&f);
}

static const struct dbr_fs_ops *whole;
static int sizes_left; /* until one cannot be had */

static int failing_size(struct dbr_fs *fs, struct dbr_file *file, uint64_t *out)
{
    return sizes_left-- == 0 ? DEBROS_EIO : whole->size(fs, file, out);
}

/* A file taken for shorter than it is would be filled with zeroes up to the next page
 * that is written: its own pages. */
static void a_size_that_cannot_be_had_destroys_nothing(void **state)
{
    (void)state;
    struct db_fixture f;
    char text[64];
    db_open(&f);
    assert_int_equal(dbr_builtin_exec(f.db, "CREATE TABLE t AS SELECT 5 AS a, "
                                            "zeroblob(100000)"),
                     SQLITE_OK);
    struct dbr_fs *fs = sim_disk_fs(f.disk);
    whole = fs->ops;
    struct dbr_fs_ops ops = *whole;
    ops.size = failing_size;
    for (int n = 0, opened = 0; opened == 0; n++) {
        dbr_db_close(f.db);
        sizes_left = n;
        fs->ops = &ops;
        if (dbr_db_open(&f.db, f.vfs, DBR_DB_APPLIER, "db/x.db", false, NULL) == 0) {
            f.db->max_steps = 100;
            int rc = dbr_builtin_exec(f.db, "INSERT INTO t(a) VALUES(0)");
            assert_true(rc == SQLITE_OK || sizes_left < 0);
            opened = sizes_left >= 0;
            dbr_db_close(f.db); /* and copies the WAL into the database */
        }
        fs->ops = whole;
        (void)dbr_vfs_error(f.vfs, true);
        assert_int_equal(
            dbr_db_open(&f.db, f.vfs, DBR_DB_APPLIER, "db/x.db", false, NULL), 0);
        assert_string_equal(db_ask(f.db, "SELECT sum(a) FROM t", text), "5");
        assert_string_equal(db_ask(f.db, "PRAGMA integrity_check", text), "ok");
        assert_true(n < 100);
    }
    db_close(&f);
}

/* Head and page, in a WAL that has begun. */
static void a_frame_is_one_write(void **state)
{
    (void)state;
    struct db_fixture f;
    char text[64];
    db_open(&f);
    assert_int_equal(dbr_builtin_exec(f.db, "CREATE TABLE t(a)"), SQLITE_OK);
    assert_int_equal(dbr_builtin_exec(f.db, "INSERT INTO t VALUES(1)"), SQLITE_OK);
    uint64_t before = sim_disk_ops(f.disk);
    assert_int_equal(dbr_builtin_exec(f.db, "INSERT INTO t VALUES(2)"), SQLITE_OK);
    assert_int_equal(sim_disk_ops(f.disk), before + 1);
    assert_string_equal(db_ask(f.db, "SELECT group_concat(a) FROM t", text), "1,2");
    db_close(&f);
}

/* An index, a sort, a grouping and a transaction's undo of 5 MB each. */
static void what_outgrows_memory_goes_to_files(void **state)
{
    static const char *const texts[] = {
        "CREATE INDEX i ON t(b)",
        "SELECT count(*) FROM (SELECT b || 'x' AS c FROM t ORDER BY c LIMIT -1 OFFSET 1)",
        "SELECT count(*) FROM (SELECT DISTINCT b || 'x' FROM t)",
        "SAVEPOINT a; UPDATE t SET b = b || 'x'; ROLLBACK TO a; RELEASE a",
    };
    static const char rows[] =
        "CREATE TABLE t AS WITH n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n "
        "LIMIT 5000) SELECT i, hex(randomblob(500)) AS b FROM n";
    (void)state;
    struct db_fixture f;
    char text[64];
    size_t wal = 0;
    size_t size = 0;
    db_open(&f);
    struct dbr_fs *fs = sim_disk_fs(f.disk);
    dbr_db_begin_transaction(f.db, 1, 1);
    assert_int_equal(dbr_builtin_exec(f.db, rows), SQLITE_OK);
    for (size_t i = 0; i < DBR_COUNT(texts); i++) {
        (void)sqlite3_memory_highwater(1);
        sqlite3_int64 before = sqlite3_memory_used();
        assert_true(before > 0);
        assert_int_equal(dbr_builtin_exec(f.db, texts[i]), SQLITE_OK);
        assert_in_range(sqlite3_memory_highwater(0) - before, 0, 4000000);
    }
    (void)sim_disk_data(f.disk, "db/x.db-wal", &wal);
    (void)sim_disk_data(f.disk, "db/x.db", &size);
    assert_int_equal(dbr_vfs_size(f.vfs), size + wal);
    assert_int_equal(db_count_files(fs, DBR_VFS_TEMPORARY), 0);
    assert_string_equal(db_ask(f.db, "PRAGMA integrity_check", text), "ok");
    db_close(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(errors_of_files_are_noted),
        cmocka_unit_test(a_size_that_cannot_be_had_destroys_nothing),
        cmocka_unit_test(a_frame_is_one_write),
        cmocka_unit_test(what_outgrows_memory_goes_to_files),
    };
    (void)sqlite3_config(SQLITE_CONFIG_MEMSTATUS, 1);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
