#define _GNU_SOURCE /* pthread_setname_np */
#include "driver/thread.h"

#include <signal.h>

#include "debros.h"

/* All signals except those that a thread causes by an error of its own, and those of
 * profilers. */
static void fill_mask(sigset_t *mask)
{
    static const int own[] = {SIGSEGV, SIGBUS,  SIGFPE, SIGILL,
                              SIGABRT, SIGTRAP, SIGSYS, SIGPROF};
    sigfillset(mask);
    for (size_t i = 0; i < sizeof(own) / sizeof(own[0]); i++) {
        sigdelset(mask, own[i]);
    }
}

static int start(pthread_t *out, const char *name, void *(*run)(void *data), void *data,
                 const pthread_attr_t *attributes)
{
    sigset_t mask, before;
    fill_mask(&mask);
    /* A new thread inherits this mask, so that it never runs without it. */
    pthread_sigmask(SIG_SETMASK, &mask, &before);
    int err = pthread_create(out, attributes, run, data);
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    if (err != 0) {
        return DEBROS_ENOMEM;
    }
#ifdef __linux__
    pthread_setname_np(*out, name);
#else
    (void)name;
#endif
    return 0;
}

int dbr_thread_start(pthread_t *out, const char *name, void *(*run)(void *data),
                     void *data)
{
    return start(out, name, run, data, NULL);
}

int dbr_thread_start_small(pthread_t *out, const char *name, void *(*run)(void *data),
                           void *data)
{
    pthread_attr_t attributes;
    int err = DEBROS_ENOMEM;
    if (pthread_attr_init(&attributes) == 0) {
        (void)pthread_attr_setstacksize(&attributes, DBR_THREAD_SMALL_STACK);
        err = start(out, name, run, data, &attributes);
        (void)pthread_attr_destroy(&attributes);
    }
    /* The thread-local data of the program is in the stack too, and may not fit. */
    return err == 0 ? 0 : start(out, name, run, data, NULL);
}
