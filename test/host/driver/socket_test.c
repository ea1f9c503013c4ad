#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "bench.h"
#include "files/clofork.h"

static int count_sockets(void)
{
    int n = 0;
    struct stat st;
    for (int fd = 3; fd < 256; fd++) {
        n += fstat(fd, &st) == 0 && S_ISSOCK(st.st_mode);
    }
    return n;
}

/* How many of them a child has. */
static int count_in_child(void)
{
    pid_t pid = fork();
    if (pid == 0) {
        dbr_clofork_close_all();
        _exit(count_sockets());
    }
    int status = -1;
    assert_int_equal(waitpid(pid, &status, 0), pid);
    assert_true(WIFEXITED(status));
    return WEXITSTATUS(status);
}

static bool until_counted(struct bench *bench)
{
    if (bench_accepted(bench) == NULL || !bench_conn(bench, 2)->dialed) {
        return false;
    }
    int others = *(int *)bench->data;
    assert_int_equal(count_sockets(), others + 3); /* one listens, two are connected */
    assert_int_equal(count_in_child(), others);
    return true;
}

static void a_child_keeps_no_socket(void **state)
{
    (void)state;
    struct bench bench;
    int others = count_sockets();
    bench_init(&bench, until_counted);
    bench.data = &others;
    struct dbr_endpoint endpoint = bench_loopback();
    assert_int_equal(dbr_tcp_listen(bench.loop, &endpoint, NULL), 0);
    dbr_tcp_dial(bench.loop, 2, &endpoint);
    bench_run(&bench);
    bench_finish(&bench);
}

static bool at_once(struct bench *bench)
{
    (void)bench;
    return true;
}

static void a_port_is_free_although_a_child_has_the_socket(void **state)
{
    (void)state;
    struct bench bench;
    int ends[2];
    char byte;
    bench_init(&bench, at_once);
    struct dbr_endpoint endpoint = bench_loopback();
    assert_int_equal(dbr_tcp_listen(bench.loop, &endpoint, NULL), 0);
    assert_int_equal(pipe(ends), 0);
    pid_t pid = fork();
    if (pid == 0) {
        (void)close(ends[1]);
        (void)!read(ends[0], &byte, 1);
        _exit(0);
    }
    dbr_tcp_stop_listening(bench.loop);
    assert_int_equal(dbr_tcp_listen(bench.loop, &endpoint, NULL), 0);
    (void)close(ends[0]);
    (void)close(ends[1]);
    assert_int_equal(waitpid(pid, NULL, 0), pid);
    bench_finish(&bench);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_child_keeps_no_socket),
        cmocka_unit_test(a_port_is_free_although_a_child_has_the_socket),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
