#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "files/fs.h"
#include "lib/test.h"

static char root[64];

static int setup(void **state)
{
    (void)state;
    (void)snprintf(root, sizeof(root), "/tmp/debros-fs-XXXXXX");
    return mkdtemp(root) == NULL;
}

static int teardown(void **state)
{
    (void)state;
    char command[128];
    (void)snprintf(command, sizeof(command), "rm -r %s", root);
    return system(command);
}

static void a_new_folder_is_private(void **state)
{
    (void)state;
    struct dbr_fs *fs = NULL;
    struct stat st;
    char path[128];
    (void)snprintf(path, sizeof(path), "%s/a/b", root);
    assert_int_equal(dbr_fs_local_create(&fs, path, NULL), 0);
    assert_int_equal(stat(path, &st), 0);
    assert_int_equal(st.st_mode & 0777, 0700);
    dbr_fs_local_destroy(fs);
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
        cmocka_unit_test_setup_teardown(a_new_folder_is_private, setup, teardown),
        cmocka_unit_test_setup_teardown(files_are_counted_against_the_limit, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(who_has_a_database_open_is_named, setup,
                                        teardown),
        cmocka_unit_test(a_folder_that_cannot_be_is_named),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
