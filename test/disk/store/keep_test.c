#include "leading.h"
#include "lib/look.h"
#include "store/write/replicate.h"
#include "store/internal.h"
#include "store/keep_files.h"

#define KEPT DBR_KEPT_FOLDER "/default.db"

static void keep(struct fixture *f)
{
    dbr_keep_different(f->store, dbr_namespace_find(f->store, "default"), false);
}

/* As anybody's SQLite finds it there. */
static void assert_kept(struct fixture *f, const char *rows)
{
    struct look look;
    char text[64];
    look_open(&look, f->disk, KEPT);
    assert_string_equal(look_ask(&look, "PRAGMA integrity_check", text), "ok");
    assert_string_equal(look_ask(&look, "SELECT group_concat(b) FROM t", text), rows);
    look_close(&look, f->disk, KEPT);
}

static void any_sqlite_reads_the_copy(void **state)
{
    (void)state;
    struct fixture f;
    leading_open(&f);
    fixture_must(&f, "default", "INSERT INTO t(b) VALUES('one')");
    keep(&f);
    assert_kept(&f, "one");
    fixture_must(&f, "default", "INSERT INTO t(b) VALUES('two')");
    assert_kept(&f, "one");
    assert_string_equal(fixture_rows(&f, "default", "SELECT count(*) FROM t"), "2");
    fixture_finish(&f);
}

static void a_newer_copy_takes_the_place_of_the_older(void **state)
{
    (void)state;
    struct fixture f;
    leading_open(&f);
    fixture_must(&f, "default", LEADING_LARGE);
    keep(&f);
    fixture_must(&f, "default", "DELETE FROM t");
    fixture_must(&f, "default", "INSERT INTO t(b) VALUES('last')");
    fixture_must(&f, "default", "VACUUM");
    keep(&f);
    assert_kept(&f, "last");
    fixture_finish(&f);
}

/* And the database goes on. */
static void without_room_there_is_none(void **state)
{
    (void)state;
    struct fixture f;
    leading_open(&f);
    fixture_must(&f, "default", "INSERT INTO t(b) VALUES('one')");
    sim_disk_set_full(f.disk, true);
    keep(&f);
    sim_disk_set_full(f.disk, false);
    assert_false(dbr_fs_is_there(f.config.fs, KEPT));
    fixture_must(&f, "default", "INSERT INTO t(b) VALUES('two')");
    fixture_finish(&f);
}

static void without_room_the_older_copy_stays(void **state)
{
    (void)state;
    struct fixture f;
    leading_open(&f);
    fixture_must(&f, "default", "INSERT INTO t(b) VALUES('one')");
    keep(&f);
    fixture_must(&f, "default", "INSERT INTO t(b) VALUES('two')");
    sim_disk_set_full(f.disk, true);
    keep(&f);
    sim_disk_set_full(f.disk, false);
    assert_true(dbr_fs_is_there(f.config.fs, KEPT));
    assert_kept(&f, "one");
    fixture_finish(&f);
}

static void a_power_failure_leaves_the_whole_copy_or_none(void **state)
{
    (void)state;
    bool has_ended = false;
    for (uint64_t step = 0; !has_ended; step++) {
        struct fixture f;
        assert_true(step < 100);
        leading_open(&f);
        fixture_must(&f, "default", "INSERT INTO t(b) VALUES('one')");
        sim_disk_crash_after(f.disk, step);
        keep(&f);
        has_ended = f.config.fs->ops->sync_dir(f.config.fs, "log") == 0;
        fixture_crash(&f);
        if (has_ended || dbr_fs_is_there(f.config.fs, KEPT)) {
            assert_kept(&f, "one");
        }
        fixture_finish(&f);
    }
}

static void put(struct fixture *f, const char *path, const char *text)
{
    assert_int_equal(dbr_fs_write_file(f->config.fs, path, dbr_bytes_str(text)), 0);
}

static void assert_has(struct fixture *f, const char *path, const char *text)
{
    size_t len = 0;
    const uint8_t *data = sim_disk_data(f->disk, path, &len);
    assert_int_equal(len, strlen(text));
    assert_memory_equal(data, text, len);
}

static void a_move_that_fails_at_any_step_goes_on_with_its_wal(void **state)
{
    (void)state;
    int status = DEBROS_EIO;
    for (uint64_t step = 0; status != 0; step++) {
        struct fixture f;
        assert_true(step < 100);
        leading_open(&f);
        put(&f, "differed/x.db", "older");
        put(&f, "differed/x.db-wal", "older WAL");
        put(&f, "db/x.db", "rows");
        put(&f, "db/x.db-wal", "last rows");
        sim_disk_fail_after(f.disk, step, DEBROS_ENOMEM);
        status = dbr_keep_files(f.store, "x", false, NULL);
        sim_disk_fail_after(f.disk, UINT64_MAX, 0);
        assert_int_equal(status == 0 ? 0 : dbr_keep_files(f.store, "x", false, NULL), 0);
        if (status == 0) { /* after a failed flush of a folder, nothing is durable */
            fixture_crash(&f);
        }
        assert_has(&f, "differed/x.db", "rows");
        assert_has(&f, "differed/x.db-wal", "last rows");
        fixture_finish(&f);
    }
}

static bool has(struct fixture *f, const char *path)
{
    return dbr_fs_is_there(f->config.fs, path);
}

static void the_older_copy_stays_until_the_newer_is_there(void **state)
{
    (void)state;
    int status = DEBROS_EIO;
    for (uint64_t step = 0; status != 0; step++) {
        struct fixture f;
        assert_true(step < 100);
        leading_open(&f);
        put(&f, "differed/x.db", "older");
        put(&f, "differed/x.db-wal", "older WAL");
        put(&f, "db/x.db", "rows");
        sim_disk_fail_after(f.disk, step, DEBROS_ENOMEM);
        status = dbr_keep_files(f.store, "x", false, NULL);
        sim_disk_fail_after(f.disk, UINT64_MAX, 0);
        if (has(&f, "db/x.db")) {
            assert_has(&f, "differed/x.db", "older");
            assert_has(&f, "differed/x.db-wal", "older WAL");
        } else {
            fixture_reopen(&f);
            assert_has(&f, "differed/x.db", "rows");
            assert_false(has(&f, "differed/x.db-wal"));
        }
        fixture_finish(&f);
    }
}

static void a_last_copy_replaces_none_and_is_never_replaced(void **state)
{
    (void)state;
    int status = DEBROS_EIO;
    for (uint64_t seed = 0; status != 0; seed++) {
        struct fixture f;
        assert_true(seed < 200);
        leading_open(&f);
        put(&f, "differed/x.db", "older");
        put(&f, "db/x.db", "first");
        assert_int_equal(dbr_keep_files(f.store, "x", true, NULL), 0);
        put(&f, "db/x.db", "rows");
        put(&f, "db/x.db-wal", "last rows");
        sim_disk_fail_after(f.disk, seed / 2, DEBROS_ENOMEM);
        status = dbr_keep_files(f.store, "x", true, NULL);
        sim_disk_fail_after(f.disk, UINT64_MAX, 0);
        if (seed % 2 == 0 && !has(&f, "db/x.db")) {
            fixture_reopen(&f);
        } else {
            assert_int_equal(dbr_keep_files(f.store, "x", true, NULL), 0);
        }
        assert_has(&f, "differed/x.db", "older");
        put(&f, "db/x.db", "newer");
        assert_int_equal(dbr_keep_files(f.store, "x", false, NULL), 0);
        assert_has(&f, "differed/x.last-1.db", "first");
        assert_has(&f, "differed/x.last-2.db", "rows");
        assert_has(&f, "differed/x.last-2.db-wal", "last rows");
        fixture_finish(&f);
    }
}

static const struct dbr_fs_ops *usual_ops;

static int mkdir_but_not_kept(struct dbr_fs *fs, const char *path)
{
    return strcmp(path, DBR_KEPT_FOLDER) == 0 ? DEBROS_EIO : usual_ops->mkdir(fs, path);
}

static void without_the_folder_all_is_kept_in_the_spare_one(void **state)
{
    (void)state;
    int status = DEBROS_EIO;
    for (uint64_t step = 0; status != 0; step++) {
        struct fixture f;
        assert_true(step < 100);
        leading_open(&f);
        put(&f, "db/x.db", "rows");
        put(&f, "db/x.db-wal", "last rows");
        put(&f, "db/y.db", "erased");
        usual_ops = f.config.fs->ops;
        struct dbr_fs_ops ops = *usual_ops;
        ops.mkdir = mkdir_but_not_kept;
        f.config.fs->ops = &ops;
        keep(&f);
        assert_int_equal(dbr_keep_erased(f.config.fs, "y", NULL), 0);
        sim_disk_fail_after(f.disk, step, DEBROS_ENOSPC);
        status = dbr_keep_files(f.store, "x", false, NULL);
        sim_disk_fail_after(f.disk, UINT64_MAX, 0);
        assert_int_equal(status == 0 ? 0 : dbr_keep_files(f.store, "x", false, NULL), 0);
        f.config.fs->ops = usual_ops;
        if (status == 0) {
            fixture_crash(&f);
        }
        assert_has(&f, "db/differed/x.db", "rows");
        assert_has(&f, "db/differed/x.db-wal", "last rows");
        assert_has(&f, "db/differed/y.db.erased", "erased");
        assert_true(dbr_fs_is_there(f.config.fs, "db/" KEPT));
        fixture_finish(&f);
    }
}

static void a_failed_look_at_a_file_loses_none(void **state)
{
    (void)state;
    bool has_struck = true;
    for (uint64_t step = 0; has_struck; step++) {
        struct fixture f;
        assert_true(step < 100);
        leading_open(&f);
        put(&f, "db/x.db", "rows");
        put(&f, "db/x.db-wal", "last rows");
        (void)sim_disk_fail_finds(f.disk, step, 2, DEBROS_ENOMEM);
        int err = dbr_keep_files(f.store, "x", false, NULL);
        has_struck = sim_disk_fail_finds(f.disk, 0, 0, 0) < 2;
        assert_int_equal(err == 0 ? 0 : dbr_keep_files(f.store, "x", false, NULL), 0);
        assert_has(&f, "differed/x.db", "rows");
        assert_has(&f, "differed/x.db-wal", "last rows");
        fixture_finish(&f);
    }
}

static void a_start_ends_the_move_of_a_fork(void **state)
{
    (void)state;
    int status = DEBROS_EIO;
    for (uint64_t step = 2; status != 0; step++) { /* from the first rename on */
        struct fixture f;
        assert_true(step < 100);
        leading_open(&f);
        put(&f, "db/x-1.db", "rows");
        put(&f, "db/x-1.db-wal", "last rows");
        sim_disk_fail_after(f.disk, step, DEBROS_EIO);
        status = dbr_keep_as(f.config.fs, "x-1", "forked", "x-1-7");
        sim_disk_fail_after(f.disk, UINT64_MAX, 0);
        fixture_reopen(&f);
        assert_has(&f, "forked/x-1-7.db", "rows");
        assert_has(&f, "forked/x-1-7.db-wal", "last rows");
        fixture_finish(&f);
    }
}

static void an_old_move_does_not_take_the_wal_of_a_new_database(void **state)
{
    (void)state;
    struct fixture f;
    leading_open(&f);
    put(&f, KEPT ".partial", "rows");
    fixture_reopen(&f);
    assert_has(&f, KEPT ".without-wal", "rows");
    assert_false(dbr_fs_is_there(f.config.fs, KEPT ".partial"));
    fixture_finish(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(any_sqlite_reads_the_copy),
        cmocka_unit_test(a_newer_copy_takes_the_place_of_the_older),
        cmocka_unit_test(without_room_there_is_none),
        cmocka_unit_test(without_room_the_older_copy_stays),
        cmocka_unit_test(a_power_failure_leaves_the_whole_copy_or_none),
        cmocka_unit_test(without_the_folder_all_is_kept_in_the_spare_one),
        cmocka_unit_test(the_older_copy_stays_until_the_newer_is_there),
        cmocka_unit_test(a_last_copy_replaces_none_and_is_never_replaced),
        cmocka_unit_test(a_failed_look_at_a_file_loses_none),
        cmocka_unit_test(a_start_ends_the_move_of_a_fork),
        cmocka_unit_test(an_old_move_does_not_take_the_wal_of_a_new_database),
        cmocka_unit_test(a_move_that_fails_at_any_step_goes_on_with_its_wal),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
