
#include <pthread.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <unistd.h>

#include "os/thread.h"
#include "test.h"

static void *write_to_nobody(void *data)
{
    int *fds = data;
    char byte = 0;
    /* Would end the process by SIGPIPE on an ordinary thread. */
    ssize_t n = write(fds[0], &byte, 1);
    fds[1] = n == -1;
    return NULL;
}

static void a_closed_peer_is_an_error_and_no_signal(void **state)
{
    (void)state;
    int fds[2];
    struct dbr_thread thread;
    assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM, 0, fds), 0);
    close(fds[1]);
    fds[1] = 0;
    assert_int_equal(dbr_thread_start(&thread, "writer", write_to_nobody, fds), 0);
    dbr_thread_join(thread);
    assert_int_equal(fds[1], 1);
    close(fds[0]);
}

static void the_callers_signals_stay_as_they_were(void **state)
{
    (void)state;
    sigset_t before, after;
    struct dbr_thread thread;
    int fds[2] = {-1, 0};
    pthread_sigmask(SIG_SETMASK, NULL, &before);
    assert_int_equal(dbr_thread_start(&thread, "writer", write_to_nobody, fds), 0);
    dbr_thread_join(thread);
    pthread_sigmask(SIG_SETMASK, NULL, &after);
    assert_int_equal(sigismember(&before, SIGPIPE), sigismember(&after, SIGPIPE));
    assert_int_equal(sigismember(&before, SIGINT), sigismember(&after, SIGINT));
}

static void *leave_early(void *data)
{
    pthread_exit(data);
}

static void a_callback_may_end_its_thread_with_any_value(void **state)
{
    (void)state;
    struct dbr_thread thread;
    assert_int_equal(dbr_thread_start(&thread, "leaver", leave_early, (void *)1), 0);
    dbr_thread_join(thread);
#ifdef DBR_LINUX
    assert_int_equal(msync(thread.mapping, thread.size, MS_ASYNC), -1); /* it is free */
#endif
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_closed_peer_is_an_error_and_no_signal),
        cmocka_unit_test(the_callers_signals_stay_as_they_were),
        cmocka_unit_test(a_callback_may_end_its_thread_with_any_value),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
