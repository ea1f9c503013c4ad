/* The main thread borrows a loop that has a thread of its own. */
#define _GNU_SOURCE /* usleep */
#include <netinet/in.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include "bench.h"
#include "driver/conn.h"
#include "driver/mailbox.h"
#include "os/thread.h"

#define CONN  2
#define LARGE (16u << 20) /* more than the buffers of two sockets take */

#define AWAIT(condition)                                                                 \
    for (unsigned ms = 0; !(condition); ms++) {                                          \
        assert_true(ms < BENCH_DEADLINE_MS / 2);                                         \
        usleep(1000);                                                                    \
    }

static struct bench bench;
static struct dbr_thread own;
static struct dbr_mailbox *mailbox;
static struct dbr_busy_poll no_polling;
static atomic_bool is_over;
static atomic_uint n_own_ticks;
static atomic_uint n_mails;
static atomic_uint n_alarms;

static bool step(struct bench *b)
{
    n_own_ticks += !dbr_loop_is_lent(b->loop);
    if (b->wake <= dbr_loop_now()) {
        b->wake = DBR_TIME_NEVER;
        n_alarms++;
    }
    return is_over;
}

static void count_mail(void *data, struct dbr_list *mail)
{
    (void)data;
    while (dbr_list_pop_front(mail) != NULL) {
        n_mails++;
    }
}

static void *run(void *data)
{
    bench_run(data);
    return NULL;
}

static int set_up(void **state)
{
    (void)state;
    is_over = false;
    n_mails = 0;
    n_alarms = 0;
    bench_init(&bench, step);
    bench.wake = DBR_TIME_NEVER;
    assert_int_equal(dbr_mailbox_open(&mailbox, bench.loop, count_mail, NULL), 0);
    return dbr_thread_start_small(&own, "loop", run, &bench);
}

static int tear_down(void **state)
{
    (void)state;
    is_over = true;
    dbr_mailbox_wake(mailbox);
    dbr_thread_join(own);
    bench_finish(&bench);
    dbr_mailbox_free(mailbox);
    return 0;
}

static void own_turn(void)
{
    unsigned before = n_own_ticks;
    dbr_mailbox_wake(mailbox);
    AWAIT(n_own_ticks != before);
}

static void borrow(void)
{
    if (!dbr_loop_borrow(bench.loop)) {
        own_turn();
        AWAIT(dbr_loop_borrow(bench.loop));
    }
    assert_false(dbr_loop_turn(bench.loop, &no_polling, 0));
}

static void assert_no_loan(void)
{
    for (int i = 0; i < 5; i++) {
        own_turn();
        if (dbr_loop_borrow(bench.loop)) {
            dbr_loop_give_back(bench.loop);
            fail_msg("the loop was lent");
        }
    }
}

/* Returns the other end of CONN. The loop is borrowed then. */
static int connect_loop(void)
{
    struct sockaddr_in in = {.sin_family = AF_INET,
                             .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t len = sizeof(in);
    struct dbr_endpoint endpoint = bench_loopback();
    int listener = socket(AF_INET, SOCK_STREAM, 0);
    assert_int_equal(bind(listener, (struct sockaddr *)&in, sizeof(in)), 0);
    assert_int_equal(listen(listener, 1), 0);
    assert_int_equal(getsockname(listener, (struct sockaddr *)&in, &len), 0);
    endpoint.port = ntohs(in.sin_port);
    borrow();
    dbr_tcp_dial(bench.loop, CONN, &endpoint);
    int peer = accept(listener, NULL, NULL);
    close(listener);
    unsigned before = n_own_ticks;
    dbr_loop_give_back(bench.loop); /* libuv does not watch the new socket yet */
    AWAIT(n_own_ticks != before);
    borrow();
    assert_true(bench_conn(&bench, CONN)->dialed);
    return peer;
}

static void the_own_thread_sleeps_through_loans(void **state)
{
    (void)state;
    struct dbr_list mail;
    borrow();
    usleep(20000);
    unsigned before = n_own_ticks;
    for (unsigned i = 1; i <= 1000; i++) {
        dbr_mailbox_post(mailbox, &mail);
        assert_true(dbr_loop_turn(bench.loop, &no_polling, DBR_TIME_NEVER));
        assert_int_equal(n_mails, i);
        dbr_loop_give_back(bench.loop);
        AWAIT(dbr_loop_borrow(bench.loop));
    }
    dbr_loop_give_back(bench.loop);
    usleep(50000);
    assert_in_range(n_own_ticks - before, 0, 1); /* it may have woken before the loan */
    dbr_mailbox_post(mailbox, &mail);
    AWAIT(n_mails == 1001);
}

static void deadlines_outlast_a_loan(void **state)
{
    (void)state;
    borrow();
    bench.wake = dbr_loop_now() + 20;
    assert_true(dbr_loop_tick(bench.loop));
    dbr_loop_give_back(bench.loop);
    borrow();
    unsigned before = n_own_ticks;
    size_t n_ticks = bench.n_ticks;
    usleep(60000); /* the alarm rings */
    assert_int_equal(n_own_ticks, before);
    assert_int_equal(bench.n_ticks, n_ticks);
    n_alarms = 0;
    bench.wake = dbr_loop_now() + 20;
    assert_true(dbr_loop_tick(bench.loop));
    dbr_loop_give_back(bench.loop);
    AWAIT(n_alarms == 1);
}

static void a_put_hides_no_later_post(void **state)
{
    (void)state;
    static struct dbr_list mail[2];
    dbr_mailbox_put(mailbox, &mail[0]);
    dbr_mailbox_post(mailbox, &mail[1]);
    AWAIT(n_mails == 2);
}

static void a_borrower_gets_no_sigpipe(void **state)
{
    (void)state;
    uv_os_fd_t fd;
    (void)signal(SIGPIPE, SIG_DFL);
    int peer = connect_loop();
    struct tcp_conn *conn = dbr_tcp_find(bench.loop, CONN);
    assert_int_equal(uv_fileno((uv_handle_t *)&conn->handle, &fd), 0);
    assert_int_equal(shutdown(fd, SHUT_WR), 0);
    bench_send(&bench, CONN, "x", 1);
    assert_true(dbr_loop_tick(bench.loop));
    assert_true(bench_conn(&bench, CONN)->closed);
    dbr_loop_give_back(bench.loop);
    close(peer);
}

static void a_long_write_is_left_to_the_own_thread(void **state)
{
    (void)state;
    static uint8_t bytes[LARGE];
    int peer = connect_loop();
    bench_send(&bench, CONN, bytes, LARGE);
    bool may_stay = dbr_loop_tick(bench.loop);
    dbr_loop_give_back(bench.loop);
    assert_false(may_stay);
    assert_no_loan();
    for (size_t got = 0; got < LARGE;) { /* MSG_WAITALL can be interrupted too */
        ssize_t n = recv(peer, bytes + got, LARGE - got, 0);
        assert_true(n > 0);
        got += (size_t)n;
    }
    borrow();
    assert_int_equal(bench_conn(&bench, CONN)->written, LARGE);
    dbr_loop_give_back(bench.loop);
    close(peer);
}

/* Goes down the stack of `thread`, until half of what a loan needs is left. */
/* NOLINTNEXTLINE(misc-no-recursion) */
static bool borrows_far_down(const struct dbr_thread *thread)
{
    volatile char used[1024] = {1};
    uintptr_t left = (uintptr_t)__builtin_frame_address(0) - (uintptr_t)thread->mapping;
    if (left > DBR_THREAD_LOOP_STACK / 2) {
        return borrows_far_down(thread) && used[0] == 1;
    }
    bool has_loop = dbr_loop_borrow(bench.loop);
    if (has_loop) {
        dbr_loop_give_back(bench.loop);
    }
    return has_loop;
}

static void *try_far_down(void *thread)
{
    dbr_assert(!borrows_far_down(thread));
    return NULL;
}

static void a_small_stack_gets_no_loan(void **state)
{
    (void)state;
    struct dbr_thread thread;
    borrow();
    dbr_loop_give_back(bench.loop);
    assert_int_equal(dbr_thread_start_small(&thread, "small", try_far_down, &thread), 0);
    dbr_thread_join(thread);
}

static void offers_end_when_nobody_asks(void **state)
{
    (void)state;
    borrow();
    dbr_loop_give_back(bench.loop);
    for (unsigned i = 0; i < DBR_LOAN_OFFERS + 2; i++) {
        own_turn();
    }
    assert_int_equal(bench.loop->loan.state, DBR_LOAN_KEPT);
}

static void scarce_descriptors_stay_with_the_program(void **state)
{
    (void)state;
    struct rlimit limit;
    int next = dup(STDERR_FILENO);
    close(next);
    assert_int_equal(getrlimit(RLIMIT_NOFILE, &limit), 0);
    struct rlimit low = {(rlim_t)next + 3, limit.rlim_max};
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &low), 0);
    assert_no_loan();
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &limit), 0);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(the_own_thread_sleeps_through_loans),
        TEST(deadlines_outlast_a_loan),
        TEST(a_put_hides_no_later_post),
        TEST(a_borrower_gets_no_sigpipe),
        TEST(a_long_write_is_left_to_the_own_thread),
        TEST(a_small_stack_gets_no_loan),
        TEST(offers_end_when_nobody_asks),
        TEST(scarce_descriptors_stay_with_the_program),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
