#define _GNU_SOURCE /* pthread_setname_np */
#include "os/thread.h"

#include <fenv.h>
#include <pthread.h>
#include <sched.h>
#include <signal.h>
#include <string.h>
#include <sys/mman.h>
#ifdef DBR_LINUX
#include <link.h>
#endif

#include "os/internal.h"

_Static_assert(sizeof(sigset_t) <= sizeof(struct dbr_signal_mask), "a mask fits");

#define EDGE (64u << 10) /* below a stack: whole pages on each system */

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

void dbr_thread_block_signals(struct dbr_signal_mask *before)
{
    sigset_t mask, old;
    fill_mask(&mask);
    pthread_sigmask(SIG_SETMASK, &mask, &old);
    memcpy(before, &old, sizeof(old));
}

void dbr_thread_restore_signals(const struct dbr_signal_mask *before)
{
    sigset_t mask;
    memcpy(&mask, before, sizeof(mask));
    pthread_sigmask(SIG_SETMASK, &mask, NULL);
}

static int start(uintptr_t *out, const char *name, void *(*run)(void *data), void *data,
                 const pthread_attr_t *attributes)
{
    pthread_t id;
    struct dbr_signal_mask before;
    /* A new thread inherits this mask, so that it never runs without it. */
    dbr_thread_block_signals(&before);
    int err = pthread_create(&id, attributes, run, data);
    dbr_thread_restore_signals(&before);
    if (err != 0) {
        return DEBROS_ENOMEM;
    }
    *out = (uintptr_t)id;
#ifdef __linux__
    pthread_setname_np(id, name);
#else
    (void)name;
#endif
    return 0;
}

#ifdef DBR_LINUX

static int add_local_data(struct dl_phdr_info *file, size_t size, void *sum)
{
    (void)size;
    for (size_t i = 0; i < file->dlpi_phnum; i++) {
        if (file->dlpi_phdr[i].p_type == PT_TLS) {
            *(size_t *)sum += file->dlpi_phdr[i].p_memsz;
        }
    }
    return 0;
}

/* RLIMIT_DATA counts all of a stack that the C library maps, used or not. It does not
 * count one with MAP_GROWSDOWN. */
int dbr_thread_start_with(struct dbr_thread *out, const char *name,
                          void *(*run)(void *data), void *data, size_t room)
{
    pthread_attr_t attributes;
    /* The thread-local data of the program is in the stack too. */
    (void)dl_iterate_phdr(add_local_data, &room);
    room = (room / EDGE + 1) * EDGE;
    size_t size = EDGE + room;
    char *mapping = mmap(NULL, size, PROT_READ | PROT_WRITE,
                         MAP_PRIVATE | MAP_ANONYMOUS | MAP_STACK | MAP_GROWSDOWN, -1, 0);
    if (mapping == MAP_FAILED) {
        return DEBROS_ENOMEM;
    }
    (void)madvise(mapping, size, MADV_NOHUGEPAGE);
    out->mapping = mapping;
    out->size = size;
    int err = DEBROS_ENOMEM;
    if (mprotect(mapping, EDGE, PROT_NONE) == 0 && pthread_attr_init(&attributes) == 0) {
        if (pthread_attr_setstack(&attributes, mapping + EDGE, room) == 0) {
            err = start(&out->id, name, run, data, &attributes);
        }
        (void)pthread_attr_destroy(&attributes);
    }
    if (err != 0) {
        (void)munmap(mapping, size);
    }
    return err;
}

#else

int dbr_thread_start_with(struct dbr_thread *out, const char *name,
                          void *(*run)(void *data), void *data, size_t room)
{
    pthread_attr_t attributes;
    int err = DEBROS_ENOMEM;
    out->mapping = NULL;
    if (pthread_attr_init(&attributes) == 0) {
        if (pthread_attr_setstacksize(&attributes, room + EDGE) == 0 &&
            pthread_attr_setguardsize(&attributes, EDGE) == 0) {
            err = start(&out->id, name, run, data, &attributes);
        }
        (void)pthread_attr_destroy(&attributes);
    }
    return err;
}

#endif

void dbr_thread_join(struct dbr_thread thread)
{
    if (pthread_join((pthread_t)thread.id, NULL) == 0 && thread.mapping != NULL) {
        (void)munmap(thread.mapping, thread.size);
    }
}

size_t dbr_thread_usual_stack(void)
{
    pthread_attr_t usual;
    size_t size = 0;
    if (pthread_attr_init(&usual) == 0) {
        (void)pthread_attr_getstacksize(&usual, &size);
        (void)pthread_attr_destroy(&usual);
    }
    return size;
}

uintptr_t dbr_thread_self(void)
{
    return (uintptr_t)pthread_self();
}

void dbr_thread_yield(void)
{
    (void)sched_yield();
}

void dbr_thread_exit(void)
{
    pthread_exit(NULL);
}

void dbr_thread_reset_floats(void)
{
    (void)fesetenv(FE_DFL_ENV);
}

int dbr_thread_defer_cancel(void)
{
    int state = PTHREAD_CANCEL_ENABLE;
    (void)pthread_setcancelstate(PTHREAD_CANCEL_DISABLE, &state);
    return state;
}

void dbr_thread_allow_cancel(int state)
{
    (void)pthread_setcancelstate(state, &state);
}

void dbr_thread_run_cancelably(void *data, void (*step)(void *data),
                               void (*canceled)(void *data))
{
    pthread_cleanup_push(canceled, data);
    step(data);
    pthread_cleanup_pop(0);
}
