/* What the real disk does on each system. */
#include <errno.h>
#include <sqlite3.h>
#include <uv.h>

#include "files/local.h"
#include "files/subfolder.h"
#include "real_disk.h"
#include "runtime/storage.h"
#include "snapshot/install_note.h"

static void count(void *data, const char *name)
{
    (void)name;
    ++*(size_t *)data;
}

static void a_file_does_what_it_says(void **state)
{
    (void)state;
    struct dbr_fs *fs = NULL;
    struct dbr_file *file = NULL;
    uint64_t size = 0;
    char text[16] = "";
    char path[512];
    (void)snprintf(path, sizeof(path), "%s/a/b", root);
    assert_int_equal(dbr_fs_local_create(&fs, path, NULL), 0);
    assert_string_equal(fs->root, path);
    assert_int_equal(fs->ops->open(fs, &file, "x", 0), DEBROS_ENOTFOUND);
    assert_int_equal(fs->ops->mkdir(fs, "d/e"), 0);
    assert_int_equal(fs->ops->mkdir(fs, "d/e"), 0);
    assert_int_equal(fs->ops->open(fs, &file, "d/e/x", DBR_FS_CREATE), 0);
    assert_int_equal(fs->ops->write(fs, file, "hello", 5, 3), 0);
    assert_int_equal(fs->ops->sync(fs, file), 0);
    assert_int_equal(fs->ops->size(fs, file, &size), 0);
    assert_int_equal(size, 8);
    assert_int_equal(fs->ops->read(fs, file, text, 10, 3), 5);
    assert_string_equal(text, "hello");
    assert_int_equal(fs->ops->read(fs, file, text, 10, 8), 0);
    assert_int_equal(fs->ops->truncate(fs, file, 4), 0);
    fs->ops->close(fs, file);
    assert_int_equal(fs->ops->open(fs, &file, "d/e/x", DBR_FS_CREATE | DBR_FS_EXCLUSIVE),
                     DEBROS_EEXISTS);
    assert_int_equal(fs->ops->rename(fs, "d/e/x", "d/y"), 0);
    assert_int_equal(fs->ops->sync_dir(fs, "d"), 0);
    assert_int_equal(fs->ops->sync_dir(fs, "."), 0);
    assert_true(dbr_fs_is_there(fs, "d/y"));
    assert_false(dbr_fs_is_there(fs, "d/e/x"));
    size_t n = 0;
    assert_int_equal(fs->ops->list(fs, "d", count, &n), 0);
    assert_int_equal(n, 2);
    assert_int_equal(fs->ops->list(fs, "none", count, &n), DEBROS_ENOTFOUND);
    assert_int_equal(fs->ops->remove(fs, "d/y"), 0);
    assert_int_equal(fs->ops->remove(fs, "d/y"), DEBROS_ENOTFOUND);
    assert_int_equal(fs->ops->open(fs, &file, "d/z", DBR_FS_CREATE), 0);
    fs->ops->close(fs, file);
    assert_int_equal(fs->ops->open(fs, &file, "d/z", DBR_FS_READONLY), 0);
    assert_int_equal(fs->ops->write(fs, file, "x", 1, 0), DEBROS_EIO);
    fs->ops->close(fs, file);
    dbr_fs_local_destroy(fs);
}

static void one_lock_for_each_folder(void **state)
{
    (void)state;
    struct dbr_fs *first = NULL;
    struct dbr_fs *second = NULL;
    assert_int_equal(dbr_fs_local_create(&first, root, NULL), 0);
    assert_int_equal(dbr_fs_local_create(&second, root, NULL), 0);
    assert_int_equal(first->ops->lock(first), 0);
    assert_int_equal(second->ops->lock(second), DEBROS_EBUSY);
    struct dbr_buf owner = {0};
    assert_int_equal(dbr_fs_read_file(second, DBR_FS_LOCK_FILE, &owner, 32), 0);
    char pid[32];
    (void)snprintf(pid, sizeof(pid), "%ld\n", (long)uv_os_getpid());
    assert_int_equal(owner.len, strlen(pid));
    assert_memory_equal(owner.data, pid, owner.len);
    dbr_buf_finish(&owner);
    struct dbr_fs_space space;
    assert_int_equal(first->ops->space(first, "missing", &space), 0);
    assert_true(space.free > 0 && space.free <= space.total);
    dbr_fs_local_destroy(first);
    assert_int_equal(second->ops->lock(second), 0);
    dbr_fs_local_destroy(second);
    dbr_fs_local_destroy(NULL);
}

static void a_store_lives_on_it(void **state)
{
    (void)state;
    struct dbr_fs *fs = NULL;
    struct dbr_log *log = NULL;
    struct dbr_store *store = NULL;
    struct dbr_peer_cache_db peer_cache = {0};
    struct dbr_store_config config;
    struct dbr_log_op op = {.type = DBR_LOG_TERM, .value = 3};
    dbr_store_config_default(&config);
    for (int i = 0; i < 2; i++) {
        assert_int_equal(dbr_fs_local_create(&fs, root, NULL), 0);
        config.fs = fs;
        assert_int_equal(dbr_storage_open(&log, &store, &peer_cache, &config, NULL), 0);
        assert_int_equal(dbr_log_state(log)->term, i * 3);
        assert_int_equal(dbr_store_write_log(store, &op, NULL), 0);
        dbr_storage_close(&log, &store, &peer_cache);
        dbr_fs_local_destroy(fs);
    }
}

static void open_files_are_replaced_and_removed(void **state)
{
    (void)state;
    char text[4] = "";
    assert_int_equal(disk->ops->mkdir(disk, "d"), 0);
    put("d/x", "old");
    struct dbr_file *old = must_open("d/x", DBR_FS_READONLY);
    assert_int_equal(disk->ops->sync(disk, old), 0);
    assert_int_equal(disk->ops->find_file(disk, old, "d/x"), 0);
    put("d/x", "new");
    assert_int_equal(disk->ops->find_file(disk, old, "d/x"), DEBROS_ENOTFOUND);
    struct dbr_file *next = must_open("d/x", 0);
    assert_int_equal(disk->ops->remove(disk, "d/x"), 0);
    assert_lists("d", "");
    put("d/x", "third");
    assert_holds("d/x", "third");
    assert_int_equal(dbr_fs_remove_tree(disk, "d"), 0);
    assert_int_equal(dbr_fs_local_explain(disk, DEBROS_EIO, NULL), DEBROS_EIO);
    assert_lists(".", "");
    assert_int_equal(disk->ops->read(disk, old, text, 3, 0), 3);
    assert_string_equal(text, "old");
    disk->ops->close(disk, old);
    disk->ops->close(disk, next);
}

static void a_rename_that_fails_changes_nothing(void **state)
{
    (void)state;
    assert_int_equal(disk->ops->mkdir(disk, "full"), 0);
    assert_int_equal(disk->ops->mkdir(disk, "empty"), 0);
    put("full/x", "x");
    put("y", "y");
    assert_int_equal(disk->ops->rename(disk, "none", "y"), DEBROS_ENOTFOUND);
    assert_int_equal(disk->ops->rename_new(disk, "none", "full/z"), DEBROS_ENOTFOUND);
    assert_int_equal(disk->ops->rename_new(disk, "y", "full/x"), DEBROS_EEXISTS);
    assert_int_not_equal(disk->ops->rename(disk, "y", "empty"), 0);
    assert_int_not_equal(disk->ops->rename(disk, "empty", "full"), 0);
    assert_int_not_equal(disk->ops->remove_dir(disk, "full"), 0);
    assert_int_equal(disk->ops->rename(disk, "full", "empty"), 0);
    assert_lists("empty", "x");
    assert_holds("empty/x", "x");
    assert_holds("y", "y");
}

static void each_name_is_a_file(void **state)
{
    (void)state;
    static const char *const names[] = {"con.db", "nul", "a~1.db", "日本 \U0001F600"};
    for (size_t i = 0; i < DBR_COUNT(names); i++) {
        put(names[i], "a\r\n\x1a\n");
        assert_holds(names[i], "a\r\n\x1a\n");
        assert_lists(".", names[i]);
        assert_int_equal(disk->ops->remove(disk, names[i]), 0);
    }
}

static int run_sqlite(sqlite3 **sql, const char *name, const char *vfs, const char *text)
{
    char room[DBR_USER_PATH_MAX];
    assert_int_equal(sqlite3_open_v2(dbr_user_file_for_sqlite(room, in_root(name)), sql,
                                     SQLITE_OPEN_READWRITE, vfs),
                     SQLITE_OK);
    return sqlite3_exec(*sql, text, NULL, NULL, NULL);
}

static void sqlite_writes_a_held_file_at_a_long_path(void **state)
{
    (void)state;
    char name[400];
    char holder[DBR_FS_HOLDER];
    sqlite3 *sql = NULL;
    int len = snprintf(name, sizeof(name), "日本/%0150d/%0150d", 1, 2);
    assert_int_equal(disk->ops->mkdir(disk, name), 0);
    assert_true(dbr_user_file_is_folder(in_root(name)));
    memcpy(name + len, "/x.db", sizeof("/x.db"));
    struct dbr_file *file = must_open(name, DBR_FS_CREATE | DBR_FS_FOR_SQLITE);
    assert_int_equal(disk->ops->hold(disk, file, holder), 0);
    assert_int_equal(
        run_sqlite(&sql, name, DBR_USER_FILE_VFS_NO_LOCKS, "CREATE TABLE t(a)"),
        SQLITE_OK);
    assert_int_equal(sqlite3_close(sql), SQLITE_OK);
    disk->ops->close(disk, file);
    assert_int_equal(dbr_fs_remove_tree(disk, "日本"), 0);
}

static void a_node_and_sqlite_exclude_each_other(void **state)
{
    (void)state;
    char holder[DBR_FS_HOLDER];
    sqlite3 *sql = NULL;
    struct dbr_file *file = must_open("x.db", DBR_FS_CREATE);
    assert_int_equal(run_sqlite(&sql, "x.db", DBR_USER_FILE_VFS,
                                "CREATE TABLE t(a); BEGIN; SELECT * FROM t"),
                     SQLITE_OK);
    assert_int_equal(disk->ops->hold(disk, file, holder), DEBROS_EBUSY);
    assert_int_equal(sqlite3_close(sql), SQLITE_OK);
    assert_int_equal(disk->ops->hold(disk, file, holder), 0);
    assert_int_equal(disk->ops->hold(disk, file, holder), 0);
    assert_int_equal(run_sqlite(&sql, "x.db", DBR_USER_FILE_VFS, "SELECT * FROM t"),
                     SQLITE_BUSY);
    assert_int_equal(sqlite3_close(sql), SQLITE_OK);
    disk->ops->close(disk, file);
}

static void a_held_database_is_copied_across_its_locks(void **state)
{
    (void)state;
    char holder[DBR_FS_HOLDER];
    const uint8_t bytes[DBR_SQLITE_LOCKS_SIZE + 2] = {1, [DBR_SQLITE_LOCKS_SIZE + 1] = 2};
    const size_t lens[] = {1, 9, sizeof(bytes) - 1, sizeof(bytes)};
    const uint64_t at = DBR_SQLITE_LOCKS - 1;
    struct dbr_file *held = must_open("x.db", DBR_FS_CREATE);
    struct dbr_file *other = must_open("x.db", 0);
    assert_int_equal(disk->ops->hold(disk, held, holder), 0);
    for (size_t i = 0; i < DBR_COUNT(lens); i++) {
        uint8_t got[2 * sizeof(bytes)];
        memset(got, 0xff, sizeof(got));
        assert_int_equal(disk->ops->write(disk, other, bytes, lens[i], at), 0);
        assert_int_equal(disk->ops->read(disk, other, got, sizeof(got), at), lens[i]);
        assert_memory_equal(got, bytes, lens[i]);
    }
    disk->ops->close(disk, other);
    disk->ops->close(disk, held);
}

static int create(const char *name, const char *text)
{
    return dbr_user_file_create(in_root(name), in_root("new"), dbr_bytes_str(text));
}

static void a_file_of_a_user_is_made_once(void **state)
{
    (void)state;
    struct dbr_user_file file;
    char text[8] = "";
    size_t len = 0;
    put("new", "left by a crash");
    assert_int_equal(dbr_user_file_find(in_root("鍵")), ENOENT);
    assert_int_equal(create("鍵", "a\r\n\x1a"), 0);
    assert_int_equal(create("鍵", "other"), EEXIST);
    assert_int_equal(create("none/key", "other"), ENOENT);
    assert_lists(".", "鍵");
    assert_int_equal(dbr_user_file_open(&file, in_root("鍵"), false), 0);
    assert_int_equal(dbr_user_file_read(text, &len, sizeof(text), &file), 0);
    assert_string_equal(text, "a\r\n\x1a");
    dbr_user_file_close(&file);
}

/* The others have data: a new one would hide that it is lost. */
static void only_tmp_and_image_are_made_again(void **state)
{
    (void)state;
    struct dbr_file *file = NULL;
    assert_int_equal(dbr_fs_open(disk, &file, "tmp/1", 0), DEBROS_ENOTFOUND);
    assert_int_equal(dbr_fs_open(disk, &file, "db/1", DBR_FS_CREATE), DEBROS_ENOTFOUND);
    assert_int_equal(dbr_fs_open(disk, &file, "log/1", DBR_FS_CREATE), DEBROS_ENOTFOUND);
    assert_lists(".", "");
    assert_int_equal(dbr_fs_open(disk, &file, "tmp/1", DBR_FS_CREATE), 0);
    disk->ops->close(disk, file);
    assert_lists("tmp", "1");
    put("image/swap", "note");
    assert_holds("image/swap", "note");
}

static void the_note_of_a_snapshot_needs_no_image_folder(void **state)
{
    (void)state;
    static const char note[] = DBR_IMAGE_FOLDER "/0000000000000007.img";
    assert_int_equal(disk->ops->mkdir(disk, "log"), 0);
    assert_int_equal(dbr_install_note_write(disk, note, dbr_bytes_str("note")), 0);
    assert_int_equal(dbr_fs_remove_tree(disk, DBR_IMAGE_FOLDER), 0);
    assert_int_equal(dbr_install_note_begin(disk, note), 0);
    assert_lists("log", "swap");
    assert_int_equal(dbr_install_note_remove(disk), 0);
    assert_lists("log", "");
}

static void a_file_with_a_hard_link_gets_bytes_of_its_own(void **state)
{
    (void)state;
    uv_fs_t request;
    put("a", "same");
    assert_int_equal(disk->ops->mkdir(disk, "d/e"), 0);
    assert_int_equal(uv_fs_link(NULL, &request, in_root("a"), in_root("d/b"), NULL), 0);
    uv_fs_req_cleanup(&request);
    assert_int_equal(dbr_fs_unshare(disk, "d"), DEBROS_ENOTFOUND);
    assert_int_equal(dbr_fs_unshare(disk, "none"), DEBROS_ENOTFOUND);
    assert_int_equal(dbr_fs_unshare(disk, "d/b"), 0);
    assert_int_equal(dbr_fs_unshare(disk, "a"), DEBROS_ENOTFOUND);
    struct dbr_file *file = must_open("d/b", 0);
    assert_int_equal(disk->ops->write(disk, file, "n", 1, 0), 0);
    disk->ops->close(disk, file);
    assert_holds("a", "same");
    assert_holds("d/b", "name");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_file_does_what_it_says, setup, teardown),
        cmocka_unit_test_setup_teardown(only_tmp_and_image_are_made_again, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(the_note_of_a_snapshot_needs_no_image_folder,
                                        setup, teardown),
        cmocka_unit_test_setup_teardown(a_file_with_a_hard_link_gets_bytes_of_its_own,
                                        setup, teardown),
        cmocka_unit_test_setup_teardown(one_lock_for_each_folder, setup, teardown),
        cmocka_unit_test_setup_teardown(a_store_lives_on_it, setup, teardown),
        cmocka_unit_test_setup_teardown(open_files_are_replaced_and_removed, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(a_rename_that_fails_changes_nothing, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(each_name_is_a_file, setup, teardown),
        cmocka_unit_test_setup_teardown(sqlite_writes_a_held_file_at_a_long_path, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(a_node_and_sqlite_exclude_each_other, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(a_held_database_is_copied_across_its_locks, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(a_file_of_a_user_is_made_once, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
