/* Mutexes, conditions and one-time calls. None of these functions can fail. Unlike the
 * mutexes of libuv, ours can be static, and they are not recursive on Windows. */
#ifndef DBR_OS_MUTEX_H
#define DBR_OS_MUTEX_H

#include <stdbool.h>
#include <stdint.h>

#ifdef _WIN32

/* `native` is a SRWLOCK, a CONDITION_VARIABLE and an INIT_ONCE. */
struct dbr_mutex {
    void *native;
    bool is_recursive;
    _Atomic uint32_t owner; /* only if it is recursive */
    uint32_t depth;
};
struct dbr_cond {
    void *native;
};
struct dbr_once {
    void *native;
};
#define DBR_MUTEX_INIT {0}
#define DBR_ONCE_INIT  {0}

#else

#include <pthread.h>

struct dbr_mutex {
    pthread_mutex_t native;
    bool is_ready;
};
struct dbr_cond {
    pthread_cond_t native;
};
struct dbr_once {
    pthread_once_t native;
};
#define DBR_MUTEX_INIT {PTHREAD_MUTEX_INITIALIZER, true}
#define DBR_ONCE_INIT  {PTHREAD_ONCE_INIT}

#endif

void dbr_mutex_init(struct dbr_mutex *mutex);
/* Its holder may lock it again. Not for conditions. */
void dbr_mutex_init_recursive(struct dbr_mutex *mutex);
void dbr_mutex_finish(struct dbr_mutex *mutex);
void dbr_mutex_lock(struct dbr_mutex *mutex);
bool dbr_mutex_try_lock(struct dbr_mutex *mutex);
void dbr_mutex_unlock(struct dbr_mutex *mutex);

void dbr_cond_init(struct dbr_cond *cond);
void dbr_cond_finish(struct dbr_cond *cond);
void dbr_cond_signal(struct dbr_cond *cond);
void dbr_cond_broadcast(struct dbr_cond *cond);
/* Both waits may return without a signal. */
void dbr_cond_wait(struct dbr_cond *cond, struct dbr_mutex *mutex);
/* False: dbr_clock_now_us() has reached `until_us`. */
bool dbr_cond_wait_until(struct dbr_cond *cond, struct dbr_mutex *mutex,
                         uint64_t until_us);

/* The first call runs `run`. All calls return after its end. */
void dbr_once_run(struct dbr_once *once, void (*run)(void));

#endif
