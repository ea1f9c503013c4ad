#define _GNU_SOURCE /* pthread_setname_np, pthread_getattr_np */
#include "driver/thread.h"

#include <link.h>
#include <signal.h>
#include <sys/mman.h>

#include "base/detail.h"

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

void dbr_thread_block_signals(sigset_t *before)
{
    sigset_t mask;
    fill_mask(&mask);
    pthread_sigmask(SIG_SETMASK, &mask, before);
}

static int start(pthread_t *out, const char *name, void *(*run)(void *data), void *data,
                 const pthread_attr_t *attributes)
{
    sigset_t before;
    /* A new thread inherits this mask, so that it never runs without it. */
    dbr_thread_block_signals(&before);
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
static int start_with(struct dbr_thread *out, const char *name,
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

void dbr_thread_join(struct dbr_thread thread)
{
    if (pthread_join(thread.id, NULL) == 0) {
        (void)munmap(thread.mapping, thread.size);
    }
}

/* Callbacks of the program run on some threads, so a larger default stays. */
int dbr_thread_start(struct dbr_thread *out, const char *name,
                     void *(*run)(void *data), void *data)
{
    pthread_attr_t usual;
    size_t size = 0;
    if (pthread_attr_init(&usual) == 0) {
        (void)pthread_attr_getstacksize(&usual, &size);
        (void)pthread_attr_destroy(&usual);
    }
    return start_with(out, name, run, data,
                      size > DBR_THREAD_STACK ? size : DBR_THREAD_STACK);
}

int dbr_thread_start_small(struct dbr_thread *out, const char *name,
                           void *(*run)(void *data), void *data)
{
    return start_with(out, name, run, data, DBR_THREAD_SMALL_STACK);
}

struct call {
    int (*step)(void *data);
    void *data;
    int err;
};

static void *call_main(void *data)
{
    struct call *call = data;
    call->err = call->step(call->data);
    return NULL;
}

int dbr_thread_call(int (*step)(void *data), void *data, debros_detail *detail)
{
    struct call call = {step, data, DEBROS_ECANCELED};
    struct dbr_thread thread;
    if (dbr_thread_start(&thread, "debros-call", call_main, &call) != 0) {
        return dbr_detail_set(detail, DEBROS_ENOMEM,
                              "the thread that reads the database cannot be started");
    }
    dbr_thread_join(thread);
    return call.err;
}

static bool has_stack(size_t needed)
{
    static _Thread_local struct {
        bool is_known;
        void *low;
        size_t size;
    } stack;
    pthread_attr_t attributes;
    if (!stack.is_known && pthread_getattr_np(pthread_self(), &attributes) == 0) {
        (void)pthread_attr_getstack(&attributes, &stack.low, &stack.size);
        (void)pthread_attr_destroy(&attributes);
    }
    stack.is_known = true;
    uintptr_t room = (uintptr_t)__builtin_frame_address(0) - (uintptr_t)stack.low;
    return room >= needed && room <= stack.size;
}

bool dbr_thread_may_run_sql(void)
{
    return has_stack(DBR_THREAD_CALLER_STACK);
}

bool dbr_thread_may_run_loop(void)
{
    return has_stack(DBR_THREAD_LOOP_STACK);
}
