/* A thread that waits for a client runs its loop, and a program cannot tell. */
#define _GNU_SOURCE /* usleep */
#include <pthread.h>
#include <unistd.h>
#ifndef _WIN32
#include <signal.h>
#include <sys/wait.h>
#endif

#include "base/check.h"
#include "harness.h"
#include "runtime/node.h"
#include "sample.h"

#define PATIENCE_MS 20000
#define N_THREADS   4
/* Without the loan, the "borrower" only waits. All promises hold for it too. */
#ifdef DBR_LINUX
#define HAS_LOAN true
#else
#define HAS_LOAN false
#endif

#define AWAIT(condition)                                                                 \
    for (int ms = 0; !(condition); ms++) {                                               \
        assert_true(ms < PATIENCE_MS);                                                   \
        usleep(1000);                                                                    \
    }

enum mode { RING, ONLY_DISPATCH, THREAD, INLINE, MODES };

static const debros_statement one = {.sql = "SELECT 1"};
static const debros_sql quick = {.statements = &one, .n_statements = 1};
/* It waits for an entry that never comes. */
static const debros_sql endless = {
    .base.min_index = 1u << 30, .statements = &one, .n_statements = 1};

static struct harness_folder folder;
static debros_node *node;
static debros_node *client;
static _Thread_local bool is_caller;
static atomic_int n_callbacks;
static atomic_int n_on_callers;

static int set_up(void **state)
{
    (void)state;
    is_caller = true;
    harness_folder_make(&folder);
    node = harness_lead(&folder);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    debros_node_destroy(node);
    harness_folder_remove(&folder);
    return 0;
}

static void count(void)
{
    n_on_callers += is_caller;
    n_callbacks++;
}

static void on_line(void *data, const debros_log_record *record)
{
    (void)data;
    (void)record;
    count();
}

static void on_event(void *data, const debros_event *event)
{
    (void)data;
    if (event->type == DEBROS_EVENT_MESSAGE) {
        count();
    }
}

static void on_answer(debros_sql *req, int status)
{
    (void)req;
    (void)status;
}

/* From now on the client lends its loop. */
static void warm_up(void)
{
    for (int i = 0; i < 3; i++) {
        assert_int_equal(harness_count(client, one.sql), 1);
    }
}

static void open_client(enum mode mode, debros_log_cb log)
{
    const char *addr;
    debros_config config = harness_client(node, &addr);
    config.identity_path = harness_path(&folder, "operator.key");
    config.only_dispatch = mode == ONLY_DISPATCH;
    config.callback_thread = mode == THREAD;
    config.inline_callbacks = mode == INLINE;
    config.log = log;
    config.log_level = DEBROS_LOG_DEBUG;
    client = harness_create(&config);
    assert_int_equal(harness_start(client), 0);
    warm_up();
    n_callbacks = 0;
    n_on_callers = 0;
}

static int finish(debros_node *of, debros_req *req)
{
    int status = debros_wait(of, req);
    debros_release(of, req);
    return status;
}

static void subscribe(void)
{
    debros_pubsub in = {.pattern = "news", .event = on_event};
    assert_int_equal(debros_subscribe(client, &in, NULL), 0);
    assert_int_equal(finish(client, &in.base), 0);
}

static void publish(debros_node *from)
{
    const debros_post post = {.topic = "news"};
    debros_pubsub out = {.posts = &post, .n_posts = 1};
    dbr_assert(debros_publish(from, &out, NULL) == 0 && finish(from, &out.base) == 0);
}

/* ---- Another thread has the loop --------------------------------------------------- */

static pthread_t borrower;
static debros_sql its_request;
static int its_status;

/* The default stack of musl is too small for a loan. */
static void start_thread(pthread_t *out, void *(*run)(void *data), void *data)
{
    pthread_attr_t attributes;
    assert_int_equal(pthread_attr_init(&attributes), 0);
    assert_int_equal(pthread_attr_setstacksize(&attributes, 8u << 20), 0);
    assert_int_equal(pthread_create(out, &attributes, run, data), 0);
    assert_int_equal(pthread_attr_destroy(&attributes), 0);
}

static void *wait_long(void *data)
{
    is_caller = true;
    its_status = debros_wait(client, &its_request.base);
    return data;
}

static int join_borrower(void)
{
    assert_int_equal(pthread_join(borrower, NULL), 0);
    return its_status;
}

static void end_borrower(void)
{
    debros_cancel(client, &its_request.base);
    assert_int_equal(join_borrower(), DEBROS_ECANCELED);
    debros_release(client, &its_request.base);
}

static bool is_waiting(bool *has_loop)
{
    dbr_mutex_lock(&client->completion.lock);
    bool is_away = client->completion.n_away > 0;
    *has_loop = client->completion.borrow.is_running;
    dbr_mutex_unlock(&client->completion.lock);
    return is_away;
}

static void start_borrower(void)
{
    for (int attempt = 0; attempt < 100; attempt++) {
        bool has_loop;
        its_request = endless;
        assert_int_equal(debros_sql_query(client, &its_request, NULL), 0);
        start_thread(&borrower, wait_long, NULL);
        AWAIT(is_waiting(&has_loop));
        if (has_loop == HAS_LOAN) {
            return;
        }
        end_borrower();
    }
    fail_msg("no thread that waits runs the loop");
}

static void callbacks_keep_their_threads(void **state)
{
    (void)state;
    for (enum mode mode = RING; mode < MODES; mode++) {
        open_client(mode, NULL);
        subscribe();
        start_borrower();
        publish(node);
        if (mode == ONLY_DISPATCH) {
            assert_true(harness_has_events(client, PATIENCE_MS));
            assert_int_equal(n_callbacks, 0);
            AWAIT(debros_dispatch(client, 0) >= 0 && n_callbacks == 1);
        }
        AWAIT(n_callbacks == 1);
        end_borrower();
        assert_int_equal(n_on_callers, mode < THREAD);
        debros_node_destroy(client);
    }
}

static void the_log_stays_on_threads_of_the_library(void **state)
{
    (void)state;
    open_client(RING, on_line);
    AWAIT(dbr_loop_borrow(client->loop) == HAS_LOAN);
    int before = n_callbacks;
    if (HAS_LOAN) {
        for (unsigned i = 0; i < 2 * DBR_LOG_SINK_WAITING; i++) {
            dbr_log(&client->logger, DEBROS_LOG_DEBUG, "test", "line %u", i);
        }
        dbr_loop_give_back(client->loop);
        AWAIT(n_callbacks > before + (int)DBR_LOG_SINK_WAITING);
    }
    start_borrower();
    assert_int_equal(n_on_callers, 0);
    end_borrower();
    debros_node_destroy(client);
    assert_true(n_callbacks < before + 2 * (int)DBR_LOG_SINK_WAITING);
}

static void a_client_can_end_under_its_borrower(void **state)
{
    (void)state;
    for (enum mode mode = RING; mode < MODES; mode++) {
        open_client(mode, NULL);
        start_borrower();
        debros_node_destroy(client);
        assert_int_equal(join_borrower(), DEBROS_ECANCELED);
    }
}

static void on_done_slowly(debros_sql *req, int status)
{
    (void)req;
    (void)status;
    count();
    harness_sleep_ms(200);
}

static void a_client_can_end_while_its_waiter_runs_a_callback(void **state)
{
    (void)state;
    debros_sql other = quick;
    open_client(RING, NULL);
    start_borrower();
    assert_int_equal(debros_sql_query(client, &other, on_done_slowly), 0);
    AWAIT(n_callbacks == 1);
    debros_node_destroy(client);
    assert_int_equal(join_borrower(), DEBROS_ECANCELED);
}

static void a_canceled_thread_leaves_the_client_usable(void **state)
{
    (void)state;
    void *result;
#ifdef __SANITIZE_ADDRESS__
    skip(); /* it takes the frames that a cancellation unwinds for live ones */
#elif defined(_WIN32)
    skip(); /* a cancellation is a signal */
#endif
    open_client(RING, NULL);
    start_borrower();
    assert_int_equal(pthread_cancel(borrower), 0);
    assert_int_equal(pthread_join(borrower, &result), 0);
    assert_ptr_equal(result, PTHREAD_CANCELED);
    assert_false(debros_wait_for(client, &its_request.base, 0));
    debros_cancel(client, &its_request.base);
    assert_true(debros_wait_for(client, &its_request.base, PATIENCE_MS));
    assert_int_equal(finish(client, &its_request.base), DEBROS_ECANCELED);
    warm_up();
    debros_node_destroy(client);
}

#ifndef _WIN32
static void on_signal(int number)
{
    (void)number;
}
#endif

static void signals_and_a_fork_disturb_no_borrower(void **state)
{
    (void)state;
#ifdef _WIN32
    skip();
#else
    int status;
    struct sigaction action = {.sa_handler = on_signal};
    assert_int_equal(sigaction(SIGUSR1, &action, NULL), 0);
    open_client(RING, NULL);
    start_borrower();
    pid_t child = fork();
    if (child == 0) {
        debros_sql req = quick;
        _exit(debros_sql_query_now(client, &req) != DEBROS_ESTATE ||
              debros_wait(client, &its_request.base) != DEBROS_ESTATE);
    }
    for (int i = 0; i < 10; i++) {
        assert_int_equal(pthread_kill(borrower, SIGUSR1), 0);
        warm_up();
    }
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_int_equal(status, 0);
    end_borrower();
    debros_node_destroy(client);
#endif
}

/* ---- Nobody has it ----------------------------------------------------------------- */

static void a_client_works_while_nobody_waits(void **state)
{
    (void)state;
    debros_sql req = quick;
    open_client(RING, NULL);
    subscribe();
    assert_int_equal(debros_sql_query(client, &req, NULL), 0);
    AWAIT(debros_dispatch(client, 0) > 0);
    assert_int_equal(finish(client, &req.base), 0);
    req = endless;
    req.base.timeout = 30;
    assert_int_equal(debros_sql_query(client, &req, NULL), 0);
    AWAIT(debros_dispatch(client, 0) > 0);
    assert_int_equal(finish(client, &req.base), DEBROS_ETIMEDOUT);
    publish(node);
    AWAIT(debros_dispatch(client, 0) >= 0 && n_callbacks == 1);
    req = quick;
    debros_will_wait(&req.base);
    assert_int_equal(debros_sql_query(client, &req, NULL), 0);
    AWAIT(debros_wait_for(client, &req.base, 0)); /* too short for a loan */
    assert_int_equal(finish(client, &req.base), 0);
    debros_node_destroy(client);
}

static void on_answer_slowly(debros_sql *req, int status)
{
    on_answer(req, status);
    count();
    usleep(100000);
    count();
}

static void a_wait_ends_after_earlier_callbacks(void **state)
{
    (void)state;
    debros_sql req = quick;
    open_client(THREAD, NULL);
    assert_int_equal(debros_sql_query(client, &req, on_answer_slowly), 0);
    AWAIT(n_callbacks > 0);
    assert_int_equal(harness_count(client, one.sql), 1);
    int n = n_callbacks;
    debros_node_destroy(client);
    assert_int_equal(n, 2);
}

static void on_answer_wait(debros_sql *req, int status)
{
    on_answer(req, status);
    count();
    bool is_over = debros_wait_for(client, &its_request.base, PATIENCE_MS);
    its_status = is_over ? finish(client, &its_request.base) : DEBROS_ETIMEDOUT;
    count();
}

static void a_callback_that_waits_for_a_time_stops_no_other_thread(void **state)
{
    (void)state;
    debros_sql req = quick;
    open_client(THREAD, NULL);
    its_request = endless;
    assert_int_equal(debros_sql_query(client, &its_request, NULL), 0);
    assert_int_equal(debros_sql_query(client, &req, on_answer_wait), 0);
    AWAIT(n_callbacks == 1);
    assert_int_equal(harness_count(client, one.sql), 1);
    debros_cancel(client, &its_request.base);
    AWAIT(n_callbacks == 2);
    debros_node_destroy(client);
    assert_int_equal(its_status, DEBROS_ECANCELED);
}

static void on_answer_stay(debros_sql *req, int status)
{
    on_answer(req, status);
    count();
    for (int ms = 0; ms < PATIENCE_MS && n_callbacks == 1; ms++) {
        usleep(1000);
    }
}

/* Otherwise debros_wait() would then block without a limit. */
static void a_request_behind_a_callback_is_not_complete(void **state)
{
    (void)state;
    debros_sql first = quick;
    debros_sql second = quick;
    open_client(THREAD, NULL);
    assert_int_equal(debros_sql_query(client, &first, on_answer_stay), 0);
    AWAIT(n_callbacks == 1);
    assert_int_equal(debros_sql_query(client, &second, NULL), 0);
    bool is_early = debros_wait_for(client, &second.base, 100);
    count();
    assert_true(debros_wait_for(client, &second.base, PATIENCE_MS));
    assert_int_equal(finish(client, &second.base), 0);
    debros_node_destroy(client);
    assert_false(is_early);
}

/* ---- All at once, also for the thread sanitizer ------------------------------------ */

enum way { NOW, SPLIT, SLICES, CALLBACK, CANCEL, PUBLISH, PAUSE, WAYS };

static int n_rounds;
static atomic_int n_published;

static void echo(int64_t number, enum way way)
{
    debros_value value = {DEBROS_INTEGER, .as.integer = number};
    debros_statement statement = {"SELECT ?", &value, 1};
    debros_sql req = {.statements = &statement, .n_statements = 1};
    if (way == NOW || way == SLICES) {
        debros_will_wait(&req.base);
    }
    dbr_assert(debros_sql_query(client, &req, way == CALLBACK ? on_answer : NULL) == 0);
    if (way == CANCEL) {
        debros_cancel(client, &req.base);
    }
    for (int ms = 0; way == SLICES && !debros_wait_for(client, &req.base, 1); ms++) {
        dbr_assert(ms < PATIENCE_MS);
    }
    int status = debros_wait(client, &req.base);
    dbr_assert(status == 0 || (way == CANCEL && status == DEBROS_ECANCELED));
    dbr_assert(status != 0 || way == CALLBACK ||
               req.results[0].cells[0].as.integer == number);
    debros_release(client, &req.base);
}

static void *call_in_all_ways(void *data)
{
    uint32_t seed = *(const uint32_t *)data;
    is_caller = true;
    for (int i = 0; i < n_rounds; i++) {
        seed = seed * 1664525u + 1013904223u;
        enum way way = (seed >> 16) % WAYS;
        if (way == PUBLISH) {
            publish(i % 2 == 0 ? client : node);
            n_published++;
        } else if (way == PAUSE) {
            (void)debros_dispatch(client, 0);
            usleep(seed % 2000);
        } else {
            echo(seed, way);
        }
    }
    return NULL;
}

static void stress(uint32_t n_threads, int rounds)
{
    n_rounds = rounds;
    for (enum mode mode = RING; mode < MODES; mode++) {
        pthread_t threads[N_THREADS];
        uint32_t seeds[N_THREADS];
        open_client(mode, NULL);
        subscribe();
        n_published = 0;
        for (uint32_t i = 0; i < n_threads; i++) {
            seeds[i] = i + N_THREADS * mode;
            start_thread(&threads[i], call_in_all_ways, &seeds[i]);
        }
        for (size_t i = 0; i < n_threads; i++) {
            assert_int_equal(pthread_join(threads[i], NULL), 0);
        }
        AWAIT((debros_dispatch(client, 0), n_callbacks == n_published));
        assert_int_equal(n_on_callers, mode < THREAD ? n_published : 0);
        debros_node_destroy(client);
    }
}

static void threads_share_a_client(void **state)
{
    (void)state;
    stress(2, 100);
    stress(N_THREADS, 50);
}

static void threads_share_a_client_for_long(void **state)
{
    (void)state;
    stress(2, 3000);
    stress(N_THREADS, 1500);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(callbacks_keep_their_threads),
        cmocka_unit_test(the_log_stays_on_threads_of_the_library),
        cmocka_unit_test(a_client_can_end_under_its_borrower),
        cmocka_unit_test(a_client_can_end_while_its_waiter_runs_a_callback),
        cmocka_unit_test(a_canceled_thread_leaves_the_client_usable),
        cmocka_unit_test(signals_and_a_fork_disturb_no_borrower),
        cmocka_unit_test(a_client_works_while_nobody_waits),
        cmocka_unit_test(a_wait_ends_after_earlier_callbacks),
        cmocka_unit_test(a_callback_that_waits_for_a_time_stops_no_other_thread),
        cmocka_unit_test(a_request_behind_a_callback_is_not_complete),
        cmocka_unit_test(threads_share_a_client),
        TEST_SOAK(cmocka_unit_test(threads_share_a_client_for_long)),
    };
    return cmocka_run_group_tests(tests, set_up, tear_down);
}
