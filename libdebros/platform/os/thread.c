#include "os/thread.h"

#include "base/detail.h"
#include "os/internal.h"

/* Callbacks of the program run on some threads, so a larger default stays. */
int dbr_thread_start(struct dbr_thread *out, const char *name, void *(*run)(void *data),
                     void *data)
{
    size_t size = dbr_thread_usual_stack();
    return dbr_thread_start_with(out, name, run, data,
                                 size > DBR_THREAD_STACK ? size : DBR_THREAD_STACK);
}

int dbr_thread_start_small(struct dbr_thread *out, const char *name,
                           void *(*run)(void *data), void *data)
{
    return dbr_thread_start_with(out, name, run, data, DBR_THREAD_SMALL_STACK);
}

struct call {
    int (*step)(void *data);
    void *data;
    int err;
};

static void *call_main(void *data)
{
    struct call *call = data;
    dbr_thread_reset_floats();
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
    int state = dbr_thread_defer_cancel(); /* the thread uses this stack */
    dbr_thread_join(thread);
    dbr_thread_allow_cancel(state);
    return call.err;
}

static bool has_stack(size_t needed)
{
    static _Thread_local struct {
        bool is_known;
        struct dbr_stack stack;
    } own;
    if (!own.is_known) {
        own.stack = dbr_thread_stack();
        own.is_known = true;
    }
    uintptr_t room = (uintptr_t)__builtin_frame_address(0) - own.stack.low;
    /* An unlimited stack is said to reach down to the heap. The heap then grows into this
     * range, with the stacks of coroutines. So only the top counts. */
    return room >= needed && room <= own.stack.size &&
           own.stack.size - room <= DBR_THREAD_STACK;
}

/* fegetenv() would take much longer, and its result cannot be compared. */
static bool has_default_floats(void)
{
#if defined(__x86_64__)
    const unsigned flags = 0x3f; /* of MXCSR: they only say what has happened */
    return (__builtin_ia32_stmxcsr() & ~flags) == 0x1f80;
#elif defined(__aarch64__)
    uint64_t control;
    __asm__ volatile("mrs %0, fpcr" : "=r"(control));
    return control == 0;
#else
    return true; /* unknown; no release is for such a processor */
#endif
}

bool dbr_thread_may_run_sql(void)
{
    return has_stack(DBR_THREAD_CALLER_STACK) && has_default_floats();
}

bool dbr_thread_may_run_loop(void)
{
    return has_stack(DBR_THREAD_LOOP_STACK);
}
