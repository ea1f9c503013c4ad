/* What thread.c needs of each system. */
#ifndef DBR_OS_INTERNAL_H
#define DBR_OS_INTERNAL_H

#include "os/thread.h"

struct dbr_stack {
    uintptr_t low;
    size_t size; /* 0: it is not known */
};

/* Like dbr_thread_start(), with at least `room` bytes of stack. */
int dbr_thread_start_with(struct dbr_thread *out, const char *name,
                          void *(*run)(void *data), void *data, size_t room);
/* The size that the threads of the program get. */
size_t dbr_thread_usual_stack(void);
/* That of this thread, as far as it can grow. */
struct dbr_stack dbr_thread_stack(void);

#endif
