#include "os/mutex.h"

#include <windows.h>

#include "os/clock.h"

void dbr_mutex_init(struct dbr_mutex *mutex)
{
    *mutex = (struct dbr_mutex)DBR_MUTEX_INIT;
}

void dbr_mutex_init_recursive(struct dbr_mutex *mutex)
{
    *mutex = (struct dbr_mutex){.is_recursive = true};
}

void dbr_mutex_finish(struct dbr_mutex *mutex)
{
    (void)mutex;
}

static bool is_entered(const struct dbr_mutex *mutex)
{
    return mutex->is_recursive && mutex->owner == GetCurrentThreadId();
}

static void enter(struct dbr_mutex *mutex)
{
    if (mutex->is_recursive) {
        mutex->owner = GetCurrentThreadId();
        mutex->depth++;
    }
}

void dbr_mutex_lock(struct dbr_mutex *mutex)
{
    if (!is_entered(mutex)) {
        AcquireSRWLockExclusive((SRWLOCK *)&mutex->native);
    }
    enter(mutex);
}

bool dbr_mutex_try_lock(struct dbr_mutex *mutex)
{
    if (!is_entered(mutex) && !TryAcquireSRWLockExclusive((SRWLOCK *)&mutex->native)) {
        return false;
    }
    enter(mutex);
    return true;
}

void dbr_mutex_unlock(struct dbr_mutex *mutex)
{
    if (mutex->is_recursive) {
        if (--mutex->depth > 0) {
            return;
        }
        mutex->owner = 0;
    }
    ReleaseSRWLockExclusive((SRWLOCK *)&mutex->native);
}

void dbr_cond_init(struct dbr_cond *cond)
{
    InitializeConditionVariable((CONDITION_VARIABLE *)&cond->native);
}

void dbr_cond_finish(struct dbr_cond *cond)
{
    (void)cond;
}

void dbr_cond_signal(struct dbr_cond *cond)
{
    WakeConditionVariable((CONDITION_VARIABLE *)&cond->native);
}

void dbr_cond_broadcast(struct dbr_cond *cond)
{
    WakeAllConditionVariable((CONDITION_VARIABLE *)&cond->native);
}

static bool wait_for(struct dbr_cond *cond, struct dbr_mutex *mutex, DWORD ms)
{
    return SleepConditionVariableSRW((CONDITION_VARIABLE *)&cond->native,
                                     (SRWLOCK *)&mutex->native, ms, 0);
}

void dbr_cond_wait(struct dbr_cond *cond, struct dbr_mutex *mutex)
{
    (void)wait_for(cond, mutex, INFINITE);
}

/* A timeout can come up to one tick early. */
bool dbr_cond_wait_until(struct dbr_cond *cond, struct dbr_mutex *mutex,
                         uint64_t until_us)
{
    DWORD ms = (DWORD)((dbr_clock_wait_us(until_us) + 999) / 1000);
    return wait_for(cond, mutex, ms) || dbr_clock_now_us() < until_us;
}

void dbr_once_run(struct dbr_once *once, void (*run)(void))
{
    INIT_ONCE *native = (INIT_ONCE *)&once->native;
    BOOL is_first = FALSE;
    if (InitOnceBeginInitialize(native, 0, &is_first, NULL) && is_first) {
        run();
        (void)InitOnceComplete(native, 0, NULL);
    }
}
