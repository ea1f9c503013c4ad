#include "base/buf.h"
#include "lib/sim_disk.h"
#include "lib/test.h"
#include "store/store.h"

static const char *content(struct sim_disk *disk, char out[64])
{
    struct dbr_buf buf;
    dbr_buf_init(&buf);
    int err = dbr_fs_read_file(sim_disk_fs(disk), "key", &buf, 64);
    memset(out, 0, 64);
    if (err == 0) {
        memcpy(out, buf.data, buf.len);
    }
    dbr_buf_finish(&buf);
    return err == 0 ? out : "?";
}

static void a_file_is_replaced_as_a_whole(void **state)
{
    (void)state;
    char text[64];
    struct sim_disk *disk = sim_disk_create(1);
    struct dbr_fs *fs = sim_disk_fs(disk);
    assert_int_equal(dbr_fs_write_file(fs, "key", dbr_bytes_str("first")), 0);
    assert_string_equal(content(disk, text), "first");
    assert_int_equal(dbr_fs_write_file(fs, "key", dbr_bytes_str("2nd")), 0);
    sim_disk_crash(disk);
    sim_disk_revive(disk);
    assert_string_equal(content(disk, text), "2nd");
    sim_disk_destroy(disk);
}

static void a_crash_leaves_old_or_new(void **state)
{
    (void)state;
    char text[64];
    for (uint64_t n = 0; n < 10; n++) {
        struct sim_disk *disk = sim_disk_create(n);
        struct dbr_fs *fs = sim_disk_fs(disk);
        assert_int_equal(dbr_fs_write_file(fs, "key", dbr_bytes_str("old")), 0);
        sim_disk_crash_after(disk, n);
        int err = dbr_fs_write_file(fs, "key", dbr_bytes_str("much newer"));
        sim_disk_crash(disk);
        sim_disk_revive(disk);
        (void)content(disk, text);
        assert_true(strcmp(text, "much newer") == 0 ||
                    (err != 0 && strcmp(text, "old") == 0));
        sim_disk_destroy(disk);
    }
}

static void a_full_disk_keeps_the_old_one(void **state)
{
    (void)state;
    char text[64];
    struct sim_disk *disk = sim_disk_create(1);
    struct dbr_fs *fs = sim_disk_fs(disk);
    assert_int_equal(dbr_fs_write_file(fs, "key", dbr_bytes_str("old")), 0);
    sim_disk_set_full(disk, true);
    assert_int_equal(dbr_fs_write_file(fs, "key", dbr_bytes_str("new")), DEBROS_ENOSPC);
    assert_string_equal(content(disk, text), "old");
    assert_false(dbr_fs_is_there(fs, "key.tmp"));
    sim_disk_destroy(disk);
}

static void reading_appends_up_to_a_limit(void **state)
{
    (void)state;
    struct sim_disk *disk = sim_disk_create(1);
    struct dbr_fs *fs = sim_disk_fs(disk);
    struct dbr_buf buf;
    dbr_buf_init(&buf);
    assert_int_equal(dbr_fs_read_file(fs, "key", &buf, 10), DEBROS_ENOTFOUND);
    assert_int_equal(dbr_fs_write_file(fs, "key", dbr_bytes_str("12345678901")), 0);
    assert_int_equal(dbr_fs_read_file(fs, "key", &buf, 10), DEBROS_EIO);
    dbr_buf_clear(&buf);
    assert_int_equal(dbr_fs_read_start(fs, "key", &buf, 10), 0);
    assert_int_equal(buf.len, 10);
    dbr_buf_clear(&buf);
    assert_int_equal(dbr_fs_write_file(fs, "key", dbr_bytes(NULL, 0)), 0);
    assert_int_equal(dbr_fs_read_file(fs, "key", &buf, 10), 0);
    assert_int_equal(buf.len, 0);
    assert_int_equal(dbr_fs_write_file(fs, "key", dbr_bytes_str("ab")), 0);
    assert_int_equal(dbr_fs_read_file(fs, "key", &buf, 10), 0);
    assert_int_equal(dbr_fs_read_file(fs, "key", &buf, 10), 0);
    assert_memory_equal(buf.data, "abab", 4);
    dbr_buf_finish(&buf);
    sim_disk_destroy(disk);
}

static void what_was_never_written_takes_no_memory(void **state)
{
    (void)state;
    static uint8_t bytes[1 << 20];
    struct sim_disk *disk = sim_disk_create(1);
    struct dbr_fs *fs = sim_disk_fs(disk);
    /* Where the last byte is: in the first step, behind a gap, at the very end. */
    static const size_t last[] = {0, 5, 65535, 65536, 700000, sizeof(bytes) - 1};
    for (size_t i = 0; i < sizeof(last) / sizeof(last[0]); i++) {
        struct dbr_buf buf = {0};
        memset(bytes, 0, sizeof(bytes));
        bytes[0] = 1;
        bytes[last[i]] = 7;
        assert_int_equal(dbr_fs_write_file(fs, "key", dbr_bytes(bytes, sizeof(bytes))),
                         0);
        assert_int_equal(dbr_fs_read_written(fs, "key", &buf), 0);
        assert_true(buf.len > last[i] && buf.len <= last[i] + 65536);
        assert_memory_equal(buf.data, bytes, buf.len);
        dbr_buf_finish(&buf);
    }
    memset(bytes, 0, sizeof(bytes));
    struct dbr_buf buf = {0};
    assert_int_equal(dbr_fs_write_file(fs, "key", dbr_bytes(bytes, sizeof(bytes))), 0);
    assert_int_equal(dbr_fs_read_written(fs, "key", &buf), 0);
    assert_int_equal(buf.len, 0);
    dbr_buf_finish(&buf);
    sim_disk_destroy(disk);
}

/* The power goes after a flush that failed and one that did not. */
static void a_failed_flush_is_made_good_by_writing_again(void **state)
{
    (void)state;
    static uint8_t bytes[100000];
    memset(bytes, 'x', sizeof(bytes));
    for (int again = 0; again < 2; again++) {
        struct sim_disk *disk = sim_disk_create(1);
        struct dbr_fs *fs = sim_disk_fs(disk);
        struct dbr_file *file = NULL;
        size_t len = 0;
        assert_int_equal(fs->ops->open(fs, &file, "a", DBR_FS_CREATE), 0);
        assert_int_equal(fs->ops->sync_dir(fs, "."), 0);
        assert_int_equal(fs->ops->write(fs, file, bytes, sizeof(bytes), 0), 0);
        sim_disk_fail_sync_after(disk, 0, DEBROS_EIO, false);
        assert_int_equal(fs->ops->sync(fs, file), DEBROS_EIO);
        if (again == 1) {
            assert_int_equal(dbr_fs_write_again(fs, file, 0, sizeof(bytes)), 0);
        }
        assert_int_equal(fs->ops->sync(fs, file), 0);
        fs->ops->close(fs, file);
        sim_disk_crash(disk);
        sim_disk_revive(disk);
        const uint8_t *left = sim_disk_data(disk, "a", &len);
        bool is_whole = len == sizeof(bytes) && memcmp(left, bytes, len) == 0;
        assert_int_equal(is_whole, again == 1);
        sim_disk_destroy(disk);
    }
}

static const struct dbr_fs_ops *one_disk;

static int rename_in_folder(struct dbr_fs *fs, const char *from, const char *to)
{
    return from[0] != to[0] ? DEBROS_ESTATE : one_disk->rename(fs, from, to);
}

static bool has_whole(struct sim_disk *disk, const char *path, debros_bytes whole)
{
    size_t len = 0;
    const uint8_t *data = sim_disk_data(disk, path, &len);
    assert_true(data == NULL || dbr_bytes_equal(dbr_bytes(data, len), whole));
    return data != NULL;
}

/* Each step fails, or loses the power. */
static void a_move_to_another_disk_loses_nothing(void **state)
{
    static uint8_t bytes[(1U << 20U) + 5];
    debros_bytes whole = dbr_bytes(bytes, sizeof(bytes));
    int err = DEBROS_EIO;
    (void)state;
    for (size_t i = 0; i < sizeof(bytes); i++) {
        bytes[i] = (uint8_t)(i % 251);
    }
    for (uint64_t seed = 0; err != 0; seed++) {
        assert_true(seed < 1000);
        struct sim_disk *disk = sim_disk_create(seed);
        struct dbr_fs *fs = sim_disk_fs(disk);
        assert_int_equal(fs->ops->mkdir(fs, "a"), 0);
        assert_int_equal(fs->ops->mkdir(fs, "b"), 0);
        assert_int_equal(dbr_fs_write_file(fs, "a/x", whole), 0);
        one_disk = fs->ops;
        struct dbr_fs_ops ops = *one_disk;
        ops.rename = rename_in_folder;
        fs->ops = &ops;
        sim_disk_set_size(disk, 2 * sizeof(bytes) + 20000);
        assert_int_equal(dbr_fs_move(fs, "a/x", "b/x"), DEBROS_ENOSPC);
        sim_disk_set_size(disk, 0);
        if (seed % 8 == 7) {
            sim_disk_fail_after(disk, seed / 8, DEBROS_EIO);
        } else {
            sim_disk_crash_after(disk, seed / 8);
        }
        err = dbr_fs_move(fs, "a/x", "b/x");
        sim_disk_crash(disk);
        sim_disk_revive(disk);
        bool has_old = has_whole(disk, "a/x", whole);
        assert_true(has_whole(disk, "b/x", whole) || has_old);
        assert_false(err == 0 && has_old);
        sim_disk_destroy(disk);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_file_is_replaced_as_a_whole),
        cmocka_unit_test(a_crash_leaves_old_or_new),
        cmocka_unit_test(a_full_disk_keeps_the_old_one),
        cmocka_unit_test(reading_appends_up_to_a_limit),
        cmocka_unit_test(what_was_never_written_takes_no_memory),
        cmocka_unit_test(a_failed_flush_is_made_good_by_writing_again),
        cmocka_unit_test(a_move_to_another_disk_loses_nothing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
