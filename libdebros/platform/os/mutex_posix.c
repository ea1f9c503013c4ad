/* The thread sanitizer must see each lock, and our tests hide libuv from it. */
#include "os/mutex.h"

#include <time.h>
#include <uv.h>

#include "base/check.h"
#include "os/clock.h"

/* Zeroed memory is a mutex on Linux, but not on macOS. The portable build finds it. */
static pthread_mutex_t *native_of(struct dbr_mutex *mutex)
{
#ifndef DBR_LINUX
    dbr_assert(mutex->is_ready);
#endif
    return &mutex->native;
}

void dbr_mutex_init(struct dbr_mutex *mutex)
{
    mutex->is_ready = pthread_mutex_init(&mutex->native, NULL) == 0;
    dbr_assert(mutex->is_ready); /* it allocates nothing */
}

void dbr_mutex_init_recursive(struct dbr_mutex *mutex)
{
    pthread_mutexattr_t how;
    mutex->is_ready = pthread_mutexattr_init(&how) == 0 &&
                      pthread_mutexattr_settype(&how, PTHREAD_MUTEX_RECURSIVE) == 0 &&
                      pthread_mutex_init(&mutex->native, &how) == 0;
    dbr_assert(mutex->is_ready);
    (void)pthread_mutexattr_destroy(&how);
}

void dbr_mutex_finish(struct dbr_mutex *mutex)
{
    (void)pthread_mutex_destroy(&mutex->native);
    mutex->is_ready = false;
}

void dbr_mutex_lock(struct dbr_mutex *mutex)
{
    (void)pthread_mutex_lock(native_of(mutex));
}

bool dbr_mutex_try_lock(struct dbr_mutex *mutex)
{
    return pthread_mutex_trylock(native_of(mutex)) == 0;
}

void dbr_mutex_unlock(struct dbr_mutex *mutex)
{
    (void)pthread_mutex_unlock(&mutex->native);
}

#ifdef __APPLE__ /* It cannot choose a condition's clock. libuv knows what to do. */

void dbr_cond_init(struct dbr_cond *cond)
{
    int err = uv_cond_init(&cond->native);
    dbr_assert(err == 0);
}

void dbr_cond_finish(struct dbr_cond *cond)
{
    uv_cond_destroy(&cond->native);
}

static int wait_for(struct dbr_cond *cond, struct dbr_mutex *mutex, uint64_t ns)
{
    return uv_cond_timedwait(&cond->native, &mutex->native, ns);
}

#else

void dbr_cond_init(struct dbr_cond *cond)
{
    pthread_condattr_t how;
    bool is_ready = pthread_condattr_init(&how) == 0 &&
                    pthread_condattr_setclock(&how, CLOCK_MONOTONIC) == 0 &&
                    pthread_cond_init(&cond->native, &how) == 0;
    dbr_assert(is_ready);
    (void)pthread_condattr_destroy(&how);
}

void dbr_cond_finish(struct dbr_cond *cond)
{
    (void)pthread_cond_destroy(&cond->native);
}

static int wait_for(struct dbr_cond *cond, struct dbr_mutex *mutex, uint64_t ns)
{
    struct timespec at;
    (void)clock_gettime(CLOCK_MONOTONIC, &at);
    ns += (uint64_t)at.tv_nsec;
    at.tv_sec += (time_t)(ns / 1000000000);
    at.tv_nsec = (long)(ns % 1000000000);
    return pthread_cond_timedwait(&cond->native, &mutex->native, &at);
}

#endif

void dbr_cond_signal(struct dbr_cond *cond)
{
    (void)pthread_cond_signal(&cond->native);
}

void dbr_cond_broadcast(struct dbr_cond *cond)
{
    (void)pthread_cond_broadcast(&cond->native);
}

void dbr_cond_wait(struct dbr_cond *cond, struct dbr_mutex *mutex)
{
    (void)pthread_cond_wait(&cond->native, &mutex->native);
}

bool dbr_cond_wait_until(struct dbr_cond *cond, struct dbr_mutex *mutex,
                         uint64_t until_us)
{
    uint64_t wait_ns = dbr_clock_wait_us(until_us) * 1000;
    return wait_for(cond, mutex, wait_ns) == 0 || dbr_clock_now_us() < until_us;
}

void dbr_once_run(struct dbr_once *once, void (*run)(void))
{
    (void)pthread_once(&once->native, run);
}
