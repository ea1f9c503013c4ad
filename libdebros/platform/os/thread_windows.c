#include "os/thread.h"

#include <process.h>
#include <windows.h>

#include "base/alloc.h"
#include "os/internal.h"

#define EDGE (64U << 10) /* the guard pages are a part of the stack */

struct start {
    void *(*run)(void *data);
    void *data;
};

static unsigned __stdcall thread_main(void *data)
{
    struct start start = *(struct start *)data;
    dbr_free(data);
    (void)start.run(start.data);
    return 0;
}

static void set_name(HANDLE thread, const char *name)
{
    WCHAR wide[16];
    if (MultiByteToWideChar(CP_UTF8, 0, name, -1, wide, ARRAYSIZE(wide)) > 0) {
        (void)SetThreadDescription(thread, wide);
    }
}

/* libuv would commit the whole stack at once. */
int dbr_thread_start_with(struct dbr_thread *out, const char *name,
                          void *(*run)(void *data), void *data, size_t room)
{
    unsigned id = 0;
    struct start *start = dbr_memdup(&(struct start){run, data}, sizeof(*start));
    if (start == NULL) {
        return DEBROS_ENOMEM;
    }
    uintptr_t handle = _beginthreadex(NULL, (unsigned)room + EDGE, thread_main, start,
                                      STACK_SIZE_PARAM_IS_A_RESERVATION, &id);
    if (handle == 0) {
        dbr_free(start);
        return DEBROS_ENOMEM;
    }
    set_name((HANDLE)handle, name);
    *out = (struct dbr_thread){.id = id, .handle = (HANDLE)handle};
    return 0;
}

void dbr_thread_join(struct dbr_thread thread)
{
    (void)WaitForSingleObject(thread.handle, INFINITE);
    (void)CloseHandle(thread.handle);
}

size_t dbr_thread_usual_stack(void)
{
    const IMAGE_DOS_HEADER *program = (void *)GetModuleHandleW(NULL);
    const IMAGE_NT_HEADERS *headers = (void *)((char *)program + program->e_lfanew);
    return headers->OptionalHeader.SizeOfStackReserve;
}

struct dbr_stack dbr_thread_stack(void)
{
    ULONG_PTR low = 0, high = 0;
    GetCurrentThreadStackLimits(&low, &high);
    return (struct dbr_stack){low + EDGE, high - low > EDGE ? high - low - EDGE : 0};
}

uintptr_t dbr_thread_self(void)
{
    return GetCurrentThreadId();
}

void dbr_thread_yield(void)
{
    (void)SwitchToThread();
}

void dbr_thread_exit(void)
{
    _endthreadex(0);
}

void dbr_thread_block_signals(struct dbr_signal_mask *before)
{
    (void)before;
}

void dbr_thread_restore_signals(const struct dbr_signal_mask *before)
{
    (void)before;
}

void dbr_thread_reset_floats(void)
{
    /* Here each thread begins with the default. */
}

int dbr_thread_defer_cancel(void)
{
    return 0;
}

void dbr_thread_allow_cancel(int state)
{
    (void)state;
}

void dbr_thread_run_cancelably(void *data, void (*step)(void *data),
                               void (*canceled)(void *data))
{
    (void)canceled;
    step(data);
}
