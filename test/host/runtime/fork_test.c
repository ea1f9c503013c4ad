/* A program forks while its node runs, and the child lives on without exec(). */
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "api/with_folder.h"

/* A child that waits until it is told to end. */
struct child {
    pid_t pid;
    int pipe[2];
};

static void fork_sleeper(struct child *child)
{
    char byte;
    assert_int_equal(pipe(child->pipe), 0);
    child->pid = fork();
    assert_true(child->pid >= 0);
    if (child->pid == 0) {
        (void)close(child->pipe[1]);
        (void)!read(child->pipe[0], &byte, 1); /* 0: the parent is gone as well */
        _exit(0);
    }
    (void)close(child->pipe[0]);
}

static void end_sleeper(struct child *child)
{
    (void)close(child->pipe[1]);
    assert_int_equal(waitpid(child->pid, NULL, 0), child->pid);
}

/* Runs `test` in a child; it returns 0, or the line that is wrong. */
static void in_child(int (*test)(debros_node *node), debros_node *node)
{
    pid_t pid = fork();
    assert_true(pid >= 0);
    if (pid == 0) {
        (void)alarm(10);
        _exit(test(node));
    }
    int status = 0;
    assert_int_equal(waitpid(pid, &status, 0), pid);
    assert_int_equal(status, 0);
}

#define CHECK(condition)                                                                 \
    do {                                                                                 \
        if (!(condition)) {                                                              \
            return __LINE__ & 0xff;                                                      \
        }                                                                                \
    } while (0)

/* On the same port again. */
static debros_node *start_again(const char *address)
{
    debros_config config = harness_config(&folder);
    char listen[128];
    (void)snprintf(listen, sizeof(listen), "%s", address);
    *strstr(listen, "/p2p/") = '\0';
    const char *all[] = {listen};
    config.listen = all;
    debros_node *node = harness_create(&config);
    assert_int_equal(harness_start(node), 0);
    return node;
}

static void folder_and_port_are_free_while_a_child_lives(void **state)
{
    (void)state;
    struct child child;
    char address[128];
    debros_node *node = harness_lead(&folder);
    (void)snprintf(address, sizeof(address), "%s", debros_node_listen_addr(node, 0));
    fork_sleeper(&child);
    debros_node_destroy(node);
    node = start_again(address);
    assert_int_equal(harness_exec(node, "CREATE TABLE t (x)"), 0);
    debros_node_destroy(node);
    end_sleeper(&child);
}

/* A process with a node, which leaves a child behind and is killed. */
static _Noreturn void run_and_fork(int out, int until_closed)
{
    debros_node *node = harness_lead(&folder);
    char address[128];
    (void)snprintf(address, sizeof(address), "%s", debros_node_listen_addr(node, 0));
    if (fork() != 0) {
        (void)pause();
        _exit(1);
    }
    (void)!write(out, address, strlen(address) + 1);
    (void)!read(until_closed, address, 1);
    _exit(0);
}

static void they_are_free_when_the_parent_was_killed(void **state)
{
    (void)state;
    int ready[2];
    int alive[2];
    char address[128] = "";
    assert_int_equal(pipe(ready), 0);
    assert_int_equal(pipe(alive), 0);
    pid_t parent = fork();
    assert_true(parent >= 0);
    if (parent == 0) {
        (void)close(alive[1]);
        run_and_fork(ready[1], alive[0]);
    }
    (void)close(alive[0]);
    assert_true(read(ready[0], address, sizeof(address)) > 0);
    assert_int_equal(kill(parent, SIGKILL), 0);
    assert_int_equal(waitpid(parent, NULL, 0), parent);
    debros_node_destroy(start_again(address));
    assert_int_equal(write(alive[1], "", 1), 1); /* the child has lived until now */
    (void)close(alive[1]);
    (void)close(ready[0]);
    (void)close(ready[1]);
}

static bool is_refusal(const char *detail)
{
    return detail != NULL && strstr(detail, "the parent process") != NULL;
}

static int calls_are_refused(debros_node *node)
{
    debros_statement statement = {.sql = "SELECT 1"};
    debros_sql sql = {.statements = &statement, .n_statements = 1, .level = DEBROS_NONE};
    debros_req stop = {0};
    debros_detail detail;
    const debros_event *event;
    CHECK(debros_sql_query_now(node, &sql) == DEBROS_ESTATE);
    CHECK(is_refusal(sql.base.detail));
    CHECK(debros_sql_exec(node, &sql, NULL) == DEBROS_ESTATE);
    CHECK(debros_stop(node, &stop, NULL) == DEBROS_ESTATE);
    CHECK(debros_node_check(node, &detail) == DEBROS_ESTATE && is_refusal(detail.text));
    CHECK(debros_next(node, 1, &event, -1) == DEBROS_ESTATE);
    CHECK(debros_next_ready(node, 1, NULL, NULL) == DEBROS_ESTATE);
    CHECK(debros_dispatch(node, 0) == DEBROS_ESTATE);
    debros_close(node, 1);
    debros_release(node, &sql.base);
    debros_node_destroy(node);
    return 0;
}

static debros_sql under_way;

static int nothing_of_the_parent_is_waited_for(debros_node *node)
{
    struct pollfd ready = {.fd = debros_event_fd(node), .events = POLLIN};
    CHECK(poll(&ready, 1, 0) == 0);
    CHECK(debros_wait(node, &under_way.base) == DEBROS_ESTATE);
    CHECK(is_refusal(under_way.base.detail));
    debros_cancel(node, &under_way.base);
    CHECK(debros_sql_exec(node, &under_way, NULL) == DEBROS_ESTATE);
    debros_node_destroy(node);
    return 0;
}

static void a_child_is_told_and_the_parent_goes_on(void **state)
{
    (void)state;
    debros_node *node = harness_lead(&folder);
    debros_statement statement = {.sql = "CREATE TABLE u (x)"};
    in_child(calls_are_refused, node);
    under_way = (debros_sql){.statements = &statement, .n_statements = 1};
    assert_int_equal(debros_sql_exec(node, &under_way, NULL), 0);
    in_child(nothing_of_the_parent_is_waited_for, node);
    assert_int_equal(debros_wait(node, &under_way.base), 0);
    debros_release(node, &under_way.base);
    assert_int_equal(harness_count(node, "SELECT count(*) FROM u"), 0);
    debros_node_destroy(node);
}

static int it_is_started_here(debros_node *node)
{
    CHECK(harness_start(node) == 0);
    CHECK(harness_exec(node, "SELECT 1") == 0);
    debros_node_destroy(node);
    return 0;
}

static void a_node_may_be_started_behind_a_fork(void **state)
{
    (void)state;
    debros_node_destroy(harness_lead(&folder)); /* makes the cluster */
    debros_config config = harness_config(&folder);
    debros_node *node = harness_create(&config);
    in_child(it_is_started_here, node);
    assert_int_equal(harness_start(node), 0);
    assert_int_equal(harness_exec(node, "SELECT 1"), 0);
    debros_node_destroy(node);
}

/* A callback that calls fork(), and returns in the child, too. */
static pid_t forked;

static void fork_here(debros_sql *req, int status)
{
    (void)req;
    assert_int_equal(status, 0);
    forked = fork();
}

static void a_callback_may_fork(void **state)
{
    (void)state;
    enum { RING, THREAD, INLINE };
#if defined(__SANITIZE_THREAD__) || defined(__SANITIZE_ADDRESS__)
    const int last = RING; /* what other threads leave in a child is a fault to these */
#else
    const int last = INLINE;
#endif
    debros_node_destroy(harness_lead(&folder)); /* makes the cluster */
    (void)fflush(NULL);
    for (int mode = RING; mode <= last; mode++) {
        debros_config config = harness_config(&folder);
        config.callback_thread = mode == THREAD;
        config.inline_callbacks = mode == INLINE;
        debros_node *node = harness_create(&config);
        assert_int_equal(harness_start(node), 0);
        debros_statement statement = {.sql = "SELECT 1"};
        debros_sql sql = {.statements = &statement, .n_statements = 1};
        pid_t parent = getpid();
        assert_int_equal(debros_sql_query(node, &sql, fork_here), 0);
        int status = debros_wait(node, &sql.base);
        if (getpid() != parent) { /* RING: the thread that waits has forked */
            debros_node_destroy(node);
            _exit(status == 0 ? 0 : 1);
        }
        assert_int_equal(status, 0);
        assert_int_equal(waitpid(forked, &status, 0), forked);
        assert_int_equal(status, 0);
        assert_int_equal(harness_exec(node, "SELECT 1"), 0);
        debros_node_destroy(node);
    }
}

static int run_as_daemon(debros_node *node)
{
    for (int fd = 0; fd <= STDERR_FILENO; fd++) {
        (void)close(fd);
    }
    node = harness_lead(&folder);
    for (int fd = 0; fd <= STDERR_FILENO; fd++) {
        CHECK(write(fd, "a line\n", 8) == -1);
    }
    debros_node_destroy(node);
    return 0;
}

static void a_daemon_may_close_its_output(void **state)
{
    (void)state;
    in_child(run_as_daemon, NULL);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(folder_and_port_are_free_while_a_child_lives,
                                        set_up, tear_down),
        cmocka_unit_test_setup_teardown(they_are_free_when_the_parent_was_killed, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(a_child_is_told_and_the_parent_goes_on, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(a_node_may_be_started_behind_a_fork, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(a_callback_may_fork, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_daemon_may_close_its_output, set_up, tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
