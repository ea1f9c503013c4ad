/* Locks end when they are given up, also while a forked child has the file open. */
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "files/lock.h"
#include "test.h"

static char path[] = "/tmp/dbr-lock-XXXXXX";
static int ours, theirs;
static pid_t child;

static int set_up(void **state)
{
    (void)state;
    memcpy(path + sizeof(path) - 7, "XXXXXX", 6);
    ours = mkstemp(path);
    theirs = open(path, O_RDWR);
    return ours >= 0 && theirs >= 0 ? 0 : -1;
}

static int tear_down(void **state)
{
    (void)state;
    (void)kill(child, SIGKILL);
    (void)waitpid(child, NULL, 0);
    (void)close(ours);
    (void)close(theirs);
    return unlink(path);
}

static void fork_child(void)
{
    child = fork();
    assert_true(child >= 0);
    if (child == 0) {
        (void)sleep(60);
        _exit(0);
    }
}

static void a_folder_is_free_again(void **state)
{
    (void)state;
    assert_int_equal(dbr_lock_folder(ours), 0);
    fork_child();
    assert_int_equal(dbr_lock_folder(theirs), EWOULDBLOCK);
    dbr_unlock_folder(ours);
    assert_int_equal(dbr_lock_folder(theirs), 0);
}

static void a_database_is_free_again(void **state)
{
    (void)state;
    char holder[DBR_FS_HOLDER] = "";
    assert_true(dbr_lock_database(ours, holder));
    fork_child();
    assert_false(dbr_lock_database(theirs, holder));
    assert_string_equal(holder, "another program"); /* an open file's lock names nobody */
    dbr_unlock_database(ours);
    assert_true(dbr_lock_database(theirs, holder));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_folder_is_free_again, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_database_is_free_again, set_up, tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
