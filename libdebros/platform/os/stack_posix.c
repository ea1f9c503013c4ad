/* Where the stack of this thread is. POSIX has no call for it. */
#define _GNU_SOURCE /* pthread_getattr_np */
#include <pthread.h>

#include "os/internal.h"

#ifdef __APPLE__

struct dbr_stack dbr_thread_stack(void)
{
    uintptr_t high = (uintptr_t)pthread_get_stackaddr_np(pthread_self());
    size_t size = pthread_get_stacksize_np(pthread_self());
    return (struct dbr_stack){high - size, size};
}

#else

#ifndef __GLIBC__
#include <sys/auxv.h>
#include <sys/resource.h>

#define MAIN_STACK_MAX (8U << 20) /* Linux maps nothing else this near to its top */
#define ABOVE_NAME     (128U << 10)

/* For the main thread, musl tells only how far the stack has grown. The name of the
 * program is at the top of that stack. */
static struct dbr_stack add_growth(struct dbr_stack stack)
{
    struct rlimit limit = {0};
    (void)getrlimit(RLIMIT_STACK, &limit);
    size_t size = limit.rlim_cur < MAIN_STACK_MAX ? limit.rlim_cur : MAIN_STACK_MAX;
    uintptr_t high = getauxval(AT_EXECFN) + ABOVE_NAME;
    return high - stack.low < size ? (struct dbr_stack){high - size, size} : stack;
}
#endif

struct dbr_stack dbr_thread_stack(void)
{
    struct dbr_stack stack = {0};
    pthread_attr_t attributes;
    if (pthread_getattr_np(pthread_self(), &attributes) == 0) {
        void *low = NULL;
        (void)pthread_attr_getstack(&attributes, &low, &stack.size);
        (void)pthread_attr_destroy(&attributes);
        stack.low = (uintptr_t)low;
    }
#ifndef __GLIBC__
    stack = add_growth(stack);
#endif
    return stack;
}

#endif
