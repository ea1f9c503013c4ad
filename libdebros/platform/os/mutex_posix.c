#include "os/mutex.h"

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
    mutex->is_ready = uv_mutex_init_recursive(&mutex->native) == 0;
    dbr_assert(mutex->is_ready);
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

void dbr_cond_init(struct dbr_cond *cond)
{
    int err = uv_cond_init(&cond->native);
    dbr_assert(err == 0);
}

void dbr_cond_finish(struct dbr_cond *cond)
{
    uv_cond_destroy(&cond->native);
}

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
    return uv_cond_timedwait(&cond->native, &mutex->native, wait_ns) == 0 ||
           dbr_clock_now_us() < until_us;
}

void dbr_once_run(struct dbr_once *once, void (*run)(void))
{
    (void)pthread_once(&once->native, run);
}
