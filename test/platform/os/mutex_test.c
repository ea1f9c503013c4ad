#include "os/mutex.h"

#include "os/clock.h"
#include "os/thread.h"
#include "test.h"

static struct dbr_mutex lock = DBR_MUTEX_INIT;
static struct dbr_cond changed;
static int count;

static int is_free(void *mutex)
{
    bool is_taken = dbr_mutex_try_lock(mutex);
    if (is_taken) {
        dbr_mutex_unlock(mutex);
    }
    return is_taken;
}

static void only_a_recursive_mutex_lets_its_holder_in(void **state)
{
    (void)state;
    struct dbr_mutex mutex;
    dbr_mutex_lock(&lock);
    assert_false(is_free(&lock));
    dbr_mutex_unlock(&lock);
    dbr_mutex_init_recursive(&mutex);
    dbr_mutex_lock(&mutex);
    dbr_mutex_lock(&mutex);
    assert_true(is_free(&mutex));
    dbr_mutex_unlock(&mutex);
    assert_int_equal(dbr_thread_call(is_free, &mutex, NULL), 0);
    dbr_mutex_unlock(&mutex);
    assert_int_equal(dbr_thread_call(is_free, &mutex, NULL), 1);
    dbr_mutex_finish(&mutex);
}

static void a_wait_sleeps_until_its_time(void **state)
{
    (void)state;
    uint64_t until = dbr_clock_after_ms(20);
    dbr_cond_init(&changed);
    dbr_mutex_lock(&lock);
    for (int n = 0; dbr_cond_wait_until(&changed, &lock, until); n++) {
        assert_true(n < 20);
    }
    assert_true(dbr_clock_now_us() >= until);
    assert_false(dbr_cond_wait_until(&changed, &lock, 0));
    assert_false(is_free(&lock));
    dbr_mutex_unlock(&lock);
    dbr_cond_finish(&changed);
}

static void begin_slowly(void)
{
    dbr_clock_sleep_us(10000);
    count++;
}

static void *double_count(void *data)
{
    static struct dbr_once once = DBR_ONCE_INIT;
    dbr_once_run(&once, begin_slowly);
    dbr_mutex_lock(&lock);
    int before = count;
    dbr_clock_sleep_us(1000);
    count = 2 * before;
    ++*(int *)data;
    dbr_cond_signal(&changed);
    dbr_mutex_unlock(&lock);
    return NULL;
}

static void threads_begin_once_and_take_turns(void **state)
{
    (void)state;
    struct dbr_thread threads[4];
    int n_done = 0;
    dbr_cond_init(&changed);
    for (int i = 0; i < 4; i++) {
        assert_int_equal(dbr_thread_start_small(&threads[i], "t", double_count, &n_done),
                         0);
    }
    dbr_mutex_lock(&lock);
    int n_waits = 0;
    while (n_done < 4) {
        assert_true(dbr_cond_wait_until(&changed, &lock, UINT64_MAX) && n_waits++ < 20);
    }
    dbr_mutex_unlock(&lock);
    for (int i = 0; i < 4; i++) {
        dbr_thread_join(threads[i]);
    }
    assert_int_equal(count, 16);
    dbr_cond_finish(&changed);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_a_recursive_mutex_lets_its_holder_in),
        cmocka_unit_test(a_wait_sleeps_until_its_time),
        cmocka_unit_test(threads_begin_once_and_take_turns),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
