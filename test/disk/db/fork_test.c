/* A child uses SQLite, although threads of its parent were in it at the fork(). */
#include <pthread.h>
#include <signal.h>
#include <sqlite3.h>
#include <stdatomic.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "db/fork.h"
#include "test.h"

#define FORKS   60 /* without what is tested, one of four waits for ever */
#define THREADS 3

static atomic_bool is_over;

static void *use_memory(void *data)
{
    while (!atomic_load(&is_over)) {
        sqlite3_free(sqlite3_malloc(100));
    }
    return data;
}

static int open_database(void)
{
    sqlite3 *sql = NULL;
    int rc = sqlite3_open(":memory:", &sql);
    if (rc == SQLITE_OK) {
        rc = sqlite3_exec(sql, "CREATE TABLE t AS SELECT random()", NULL, NULL, NULL);
    }
    (void)sqlite3_close(sql);
    return rc;
}

static void a_child_finds_no_lock_taken(void **state)
{
    (void)state;
#ifdef __SANITIZE_ADDRESS__
    skip(); /* the sanitizer's own allocator keeps its locks in a child */
#endif
    pthread_t threads[THREADS];
    for (int i = 0; i < THREADS; i++) {
        assert_int_equal(pthread_create(&threads[i], NULL, use_memory, NULL), 0);
    }
    for (int i = 0; i < FORKS; i++) {
        dbr_db_before_fork();
        pid_t pid = fork();
        dbr_db_after_fork();
        if (pid == 0) {
            (void)alarm(20);
            _exit(open_database());
        }
        int status = -1;
        assert_int_equal(waitpid(pid, &status, 0), pid);
        assert_int_equal(status, 0);
    }
    atomic_store(&is_over, true);
    for (int i = 0; i < THREADS; i++) {
        assert_int_equal(pthread_join(threads[i], NULL), 0);
    }
    assert_int_equal(open_database(), SQLITE_OK); /* and the parent goes on */
}

static void *hold_memory(void *is_held)
{
    const struct timespec pause = {.tv_nsec = 300000000};
    sqlite3_mutex *lock = sqlite3_mutex_alloc(SQLITE_MUTEX_STATIC_MEM);
    sqlite3_mutex_enter(lock);
    atomic_store((atomic_bool *)is_held, true);
    (void)nanosleep(&pause, NULL);
    atomic_store((atomic_bool *)is_held, false);
    sqlite3_mutex_leave(lock);
    return NULL;
}

/* As on a busy machine, where the holder has no processor. */
static void it_waits_for_a_holder_that_sleeps(void **state)
{
    (void)state;
    static atomic_bool is_held;
    pthread_t thread;
    assert_int_equal(sqlite3_initialize(), SQLITE_OK);
    assert_int_equal(pthread_create(&thread, NULL, hold_memory, &is_held), 0);
    for (int i = 0; i < 10000 && !atomic_load(&is_held); i++) {
        (void)nanosleep(&(struct timespec){.tv_nsec = 100000}, NULL);
    }
    dbr_db_before_fork();
    bool was_held = atomic_load(&is_held);
    dbr_db_after_fork();
    assert_int_equal(pthread_join(thread, NULL), 0);
    assert_false(was_held);
}

static sqlite3_pcache_methods2 cache;
static atomic_bool is_starting;

static int start_slowly(void *data)
{
    atomic_store(&is_starting, true);
    (void)nanosleep(&(struct timespec){.tv_nsec = 100000000}, NULL);
    atomic_store(&is_starting, false);
    return cache.xInit(data);
}

static void *start_sqlite(void *data)
{
    (void)sqlite3_initialize();
    return data;
}

static void it_waits_for_a_thread_that_starts_sqlite(void **state)
{
    (void)state;
    pthread_t thread;
    assert_int_equal(sqlite3_shutdown(), SQLITE_OK);
    assert_int_equal(sqlite3_config(SQLITE_CONFIG_GETPCACHE2, &cache), SQLITE_OK);
    sqlite3_pcache_methods2 slow = cache;
    slow.xInit = start_slowly;
    assert_int_equal(sqlite3_config(SQLITE_CONFIG_PCACHE2, &slow), SQLITE_OK);
    assert_int_equal(pthread_create(&thread, NULL, start_sqlite, NULL), 0);
    for (int i = 0; i < 10000 && !atomic_load(&is_starting); i++) {
        (void)nanosleep(&(struct timespec){.tv_nsec = 100000}, NULL);
    }
    dbr_db_before_fork();
    bool was_starting = atomic_load(&is_starting);
    dbr_db_after_fork();
    assert_int_equal(pthread_join(thread, NULL), 0);
    assert_false(was_starting);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_child_finds_no_lock_taken),
        cmocka_unit_test(it_waits_for_a_holder_that_sleeps),
        cmocka_unit_test(it_waits_for_a_thread_that_starts_sqlite),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
