#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/buf.h"
#include "lib/test.h"
#include "runtime/storage.h"

static char root[64];

static int setup(void **state)
{
    (void)state;
    (void)snprintf(root, sizeof(root), "/tmp/debros-fs-XXXXXX");
    return mkdtemp(root) == NULL;
}

static void count(void *data, const char *name)
{
    (void)name;
    ++*(size_t *)data;
}

static int teardown(void **state)
{
    (void)state;
    char command[128];
    (void)snprintf(command, sizeof(command), "rm -r %s", root);
    return system(command);
}

static void a_file_does_what_it_says(void **state)
{
    (void)state;
    struct dbr_fs *fs = NULL;
    struct dbr_file *file = NULL;
    uint64_t size = 0;
    char text[16] = "";
    char path[128];
    (void)snprintf(path, sizeof(path), "%s/a/b", root);
    assert_int_equal(dbr_fs_local_create(&fs, path, NULL), 0);
    assert_string_equal(fs->root, path);
    struct stat st;
    assert_int_equal(stat(path, &st), 0);
    assert_int_equal(st.st_mode & 0777, 0700);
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
    assert_true(fs->ops->exists(fs, "d/y"));
    assert_false(fs->ops->exists(fs, "d/e/x"));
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
    (void)snprintf(pid, sizeof(pid), "%ld\n", (long)getpid());
    assert_int_equal(owner.len, strlen(pid));
    assert_memory_equal(owner.data, pid, owner.len);
    dbr_buf_finish(&owner);
    struct dbr_fs_space space;
    assert_int_equal(first->ops->space(first, &space), 0);
    assert_true(space.free > 0 && space.free <= space.total);
    dbr_fs_local_destroy(first);
    assert_int_equal(second->ops->lock(second), 0);
    dbr_fs_local_destroy(second);
    dbr_fs_local_destroy(NULL);
}

/* Reads as SQLite does: with a lock of its process. */
static pid_t start_reader(const char *path)
{
    int ready[2];
    char byte = 0;
    assert_int_equal(pipe(ready), 0);
    pid_t pid = fork();
    if (pid == 0) {
        struct flock lock = {
            .l_type = F_RDLCK, .l_whence = SEEK_SET, .l_start = 0x40000002, .l_len = 510};
        int fd = open(path, O_RDWR);
        bool is_locked = fcntl(fd, F_SETLK, &lock) == 0;
        (void)!write(ready[1], is_locked ? "y" : "n", 1);
        (void)sleep(60);
        _exit(0);
    }
    assert_int_equal(read(ready[0], &byte, 1), 1);
    assert_int_equal(byte, 'y');
    (void)close(ready[0]);
    (void)close(ready[1]);
    return pid;
}

static void who_has_a_database_open_is_named(void **state)
{
    (void)state;
    struct dbr_fs *fs = NULL;
    struct dbr_file *file = NULL;
    struct dbr_file *same = NULL;
    char holder[DBR_FS_HOLDER];
    char expected[DBR_FS_HOLDER];
    char path[128];
    (void)snprintf(path, sizeof(path), "%s/x.db", root);
    assert_int_equal(dbr_fs_local_create(&fs, root, NULL), 0);
    assert_int_equal(fs->ops->open(fs, &file, "x.db", DBR_FS_CREATE), 0);
    pid_t pid = start_reader(path);
    assert_int_equal(fs->ops->hold(fs, file, holder), DEBROS_EBUSY);
    (void)snprintf(expected, sizeof(expected), "process %ld (", (long)pid);
    assert_memory_equal(holder, expected, strlen(expected));
    assert_int_equal(kill(pid, SIGKILL), 0);
    assert_int_equal(waitpid(pid, NULL, 0), pid);
    assert_int_equal(fs->ops->hold(fs, file, holder), 0);
    /* No descriptor of the same file takes the lock away when it is closed. */
    assert_int_equal(fs->ops->open(fs, &same, "x.db", 0), 0);
    fs->ops->close(fs, same);
    struct flock lock = {
        .l_type = F_RDLCK, .l_whence = SEEK_SET, .l_start = 0x40000000, .l_len = 1};
    int fd = open(path, O_RDWR);
    assert_int_equal(fcntl(fd, F_SETLK, &lock), -1);
    (void)close(fd);
    fs->ops->close(fs, file);
    dbr_fs_local_destroy(fs);
}

static void a_folder_that_cannot_be_is_named(void **state)
{
    (void)state;
    struct dbr_fs *fs = NULL;
    debros_detail detail = {{0}};
    assert_int_not_equal(dbr_fs_local_create(&fs, "/dev/null/x", &detail), 0);
    assert_string_equal(detail.text, "data folder '/dev/null/x': Not a directory");
    assert_int_not_equal(dbr_fs_local_create(&fs, "", &detail), 0);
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

static void files_are_counted_against_the_limit(void **state)
{
    struct dbr_fs *fs = NULL;
    struct rlimit before;
    (void)state;
    assert_int_equal(dbr_fs_local_create(&fs, root, NULL), 0);
    assert_int_equal(getrlimit(RLIMIT_NOFILE, &before), 0);
    struct rlimit low = {.rlim_cur = 64, .rlim_max = before.rlim_max};
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &low), 0);
    assert_int_equal(dbr_fs_local_max_files(), 64);
    low.rlim_cur = 3; /* all are in use */
    struct dbr_file *file = NULL;
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &low), 0);
    assert_int_equal(fs->ops->open(fs, &file, "x", DBR_FS_CREATE), DEBROS_ELIMIT);
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &before), 0);
    dbr_fs_local_destroy(fs);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_file_does_what_it_says, setup, teardown),
        cmocka_unit_test_setup_teardown(files_are_counted_against_the_limit, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(one_lock_for_each_folder, setup, teardown),
        cmocka_unit_test_setup_teardown(who_has_a_database_open_is_named, setup,
                                        teardown),
        cmocka_unit_test(a_folder_that_cannot_be_is_named),
        cmocka_unit_test_setup_teardown(a_store_lives_on_it, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
