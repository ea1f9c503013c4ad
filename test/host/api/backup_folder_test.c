/* The folder of the automatic backups, which others use too. */
#include "api/backup/folder.h"

#include "with_folder.h"

#define FIRST  "shop-19700101T000000Z.db"
#define SECOND "shop-19700101T000001Z.db"

static const struct dbr_retention_policy policy = {.node_interval_ms = 1000, .keep = 1};
static struct dbr_backup_folder place;
static struct dbr_retention record;
static debros_detail why;

static int open_place(void **state)
{
    assert_int_equal(set_up(state), 0);
    assert_int_equal(dbr_fs_local_create(&place.fs, harness_path(&folder, "safe"), &why),
                     0);
    place.data_dir = place.fs;
    return 0;
}

static int close_place(void **state)
{
    dbr_retention_finish(&record);
    dbr_fs_local_destroy(place.fs);
    return tear_down(state);
}

static int try_at(uint64_t second)
{
    const uint8_t page[4096] = {(uint8_t)(second + 1)};
    struct dbr_atomic_file file;
    int save_err = 0;
    dbr_retention_advance(&record,
                          (struct dbr_retention_time){second * 1000, second * 1000});
    assert_int_equal(dbr_atomic_file_open(&file, place.fs, FIRST), 0);
    assert_int_equal(place.fs->ops->write(place.fs, file.file, page, sizeof(page), 0), 0);
    assert_non_null(dbr_retention_add(&record, &policy, false));
    int err = dbr_backup_folder_commit(&save_err, &place, "shop", &record, &file);
    return err != 0 ? err : save_err;
}

static void make_at(uint64_t second)
{
    assert_int_equal(try_at(second), 0);
}

static void put_other(const char *name)
{
    const uint8_t page[4096] = {0xff};
    assert_int_equal(dbr_fs_write_file(place.fs, name, dbr_bytes(page, sizeof(page))), 0);
}

static bool exists(const char *name)
{
    return dbr_fs_is_there(place.fs, name);
}

static int thin_out(void)
{
    return dbr_backup_folder_thin_out(&place, "shop", &record, 1, &why);
}

static int sees_nothing(struct dbr_fs *fs, const char *path)
{
    (void)fs;
    (void)path;
    return DEBROS_ENOTFOUND;
}

static void a_name_that_another_takes_at_the_last_moment_is_left(void **state)
{
    (void)state;
    const struct dbr_fs_ops *real = place.fs->ops;
    struct dbr_fs_ops blind = *real;
    blind.find = sees_nothing;
    put_other(FIRST);
    place.fs->ops = &blind;
    make_at(0);
    place.fs->ops = real;
    assert_true(exists(SECOND));
    dbr_retention_finish(&record);
    assert_int_equal(dbr_backup_folder_load(&record, &place, "shop"), 0);
    make_at(5);
    assert_int_equal(thin_out(), 0);
    assert_true(exists(FIRST) && !exists(SECOND));
}

static void another_file_under_our_name_stays(void **state)
{
    (void)state;
    make_at(0);
    make_at(1);
    put_other(FIRST);
    assert_int_equal(thin_out(), 0);
    assert_true(exists(FIRST));
}

static void a_changed_file_is_no_later_copy(void **state)
{
    (void)state;
    make_at(0);
    make_at(1);
    put_other(SECOND);
    assert_int_equal(thin_out(), 0);
    assert_true(exists(FIRST));
    put_other(FIRST);
    dbr_backup_folder_check_last(&place, "shop", &record);
    assert_int_equal(record.n_files, 0);
}

static void a_name_that_comes_again_is_not_deleted_as_the_old_file(void **state)
{
    (void)state;
    make_at(1);
    make_at(2);
    assert_int_equal(place.fs->ops->remove(place.fs, SECOND), 0);
    make_at(1);
    assert_int_equal(thin_out(), 0);
    assert_true(exists(SECOND));
}

static int refuses(struct dbr_fs *fs, const char *path)
{
    (void)fs;
    (void)path;
    return DEBROS_EIO;
}

static void a_failed_deletion_is_told_and_repeated(void **state)
{
    (void)state;
    const struct dbr_fs_ops *real = place.fs->ops;
    struct dbr_fs_ops broken = *real;
    broken.remove = refuses;
    make_at(0);
    make_at(1);
    place.fs->ops = &broken;
    int err = thin_out();
    place.fs->ops = real;
    assert_int_equal(err, DEBROS_EIO);
    assert_non_null(strstr(why.text, FIRST " cannot be deleted"));
    assert_int_equal(thin_out(), 0);
    assert_true(!exists(FIRST) && exists(SECOND));
}

static void a_file_whose_name_was_not_flushed_is_made_again_and_goes(void **state)
{
    (void)state;
    const struct dbr_fs_ops *real = place.fs->ops;
    struct dbr_fs_ops broken = *real;
    broken.sync_dir = refuses;
    place.fs->ops = &broken;
    int err = try_at(0);
    place.fs->ops = real;
    assert_int_equal(err, DEBROS_EIO);
    assert_true(exists(FIRST));
    assert_int_equal(dbr_retention_wait_ms(&record, &policy), 0);
    make_at(1);
    assert_int_equal(thin_out(), 0);
    assert_true(!exists(FIRST) && exists(SECOND));
}

#define IN_PLACE(test) cmocka_unit_test_setup_teardown(test, open_place, close_place)

int main(void)
{
    const struct CMUnitTest tests[] = {
        IN_PLACE(a_name_that_another_takes_at_the_last_moment_is_left),
        IN_PLACE(another_file_under_our_name_stays),
        IN_PLACE(a_changed_file_is_no_later_copy),
        IN_PLACE(a_name_that_comes_again_is_not_deleted_as_the_old_file),
        IN_PLACE(a_failed_deletion_is_told_and_repeated),
        IN_PLACE(a_file_whose_name_was_not_flushed_is_made_again_and_goes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
