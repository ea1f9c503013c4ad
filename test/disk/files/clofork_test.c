#include <fcntl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "files/clofork.h"
#include "test.h"

static int is_open(int fd)
{
    return fcntl(fd, F_GETFD) != -1;
}

/* Bits of what a child still has: 1 kept, 2 marked, 4 cleared, 8 marked, far away. */
static int count_in_child(const int fds[4])
{
    pid_t pid = fork();
    if (pid == 0) {
        int found = 0;
        dbr_clofork_close_all();
        for (int i = 0; i < 4; i++) {
            found |= is_open(fds[i]) << i;
        }
        _exit(found);
    }
    int status = 0;
    assert_int_equal(waitpid(pid, &status, 0), pid);
    assert_true(WIFEXITED(status));
    return WEXITSTATUS(status);
}

static void a_child_closes_what_is_marked(void **state)
{
    (void)state;
    int fds[4];
    for (int i = 0; i < 4; i++) {
        fds[i] = open("/dev/null", O_RDONLY);
        assert_true(fds[i] >= 0);
    }
    int far = fcntl(fds[3], F_DUPFD, 500);
    assert_true(far >= 500);
    (void)close(fds[3]);
    fds[3] = far;
    for (int i = 1; i < 4; i++) {
        dbr_clofork_set(fds[i]);
    }
    dbr_clofork_clear(fds[2]);
    assert_int_equal(count_in_child(fds), 1 | 4);
    for (int i = 0; i < 4; i++) {
        assert_true(is_open(fds[i])); /* in the parent */
        dbr_clofork_clear(fds[i]);
        (void)close(fds[i]);
    }
}

static void no_descriptor_is_too_large(void **state)
{
    (void)state;
    dbr_clofork_set(-1);
    dbr_clofork_set((int)DBR_CLOFORK_MAX);
    dbr_clofork_clear((int)DBR_CLOFORK_MAX);
    dbr_clofork_clear(-1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_child_closes_what_is_marked),
        cmocka_unit_test(no_descriptor_is_too_large),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
