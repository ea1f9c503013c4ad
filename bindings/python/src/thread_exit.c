/* Only for the wheels for glibc, which contain their C++ runtime.
 *
 * An interpreter that has ended calls pthread_exit() in a daemon thread, and glibc then
 * unwinds its stack with libgcc. Our runtime has another unwinder, and would crash on
 * libgcc's data. So such a thread sleeps at our first frame, as in unlocked.hpp. */
#include <stdint.h>
#include <unistd.h>
#include <unwind.h>

typedef _Unwind_Reason_Code personality(int, _Unwind_Action, uint64_t, void *, void *);
personality of_runtime __asm__("__gxx_personality_v0");

static _Unwind_Reason_Code of_wheel(int version, _Unwind_Action actions, uint64_t kind,
                                    void *exception, void *context)
{
    if (actions & _UA_FORCE_UNWIND) {
        for (;;) {
            pause();
        }
    }
    return of_runtime(version, actions, kind, exception, context);
}

/* Each C++ frame names its routine by this pointer. The compiler's copies are weak. */
personality *of_frames __asm__("DW.ref.__gxx_personality_v0") = of_wheel;
