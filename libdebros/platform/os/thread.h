/* Starts the library's threads. They receive none of the application's signals, and a
 * write to a socket or pipe that the peer has closed returns an error instead of raising
 * SIGPIPE. */
#ifndef DBR_OS_THREAD_H
#define DBR_OS_THREAD_H

#include <stdbool.h>
#include <stdint.h>

#include "debros.h"

/* Only the SQL of users needs the large one (db/depth.h). A stack takes memory only as
 * far as it was used. */
#define DBR_THREAD_STACK        (32u << 20)
#define DBR_THREAD_SMALL_STACK  (1u << 20)
#define DBR_THREAD_CALLER_STACK (6u << 20)   /* for a schema, and a short query */
#define DBR_THREAD_LOOP_STACK   (256u << 10) /* for the turns of a client */

struct dbr_thread {
    uintptr_t id;  /* what dbr_thread_self() returns there */
    void *handle;  /* only on Windows */
    char *mapping; /* of its stack; only with DBR_LINUX */
    size_t size;
};

/* `name` has at most 15 characters; tools such as `top` show it. Returns 0 or
 * DEBROS_ENOMEM. */
int dbr_thread_start(struct dbr_thread *out, const char *name, void *(*run)(void *data),
                     void *data);
/* The same with a stack of DBR_THREAD_SMALL_STACK. */
int dbr_thread_start_small(struct dbr_thread *out, const char *name,
                           void *(*run)(void *data), void *data);
/* Waits for the end of such a thread, and frees its stack. */
void dbr_thread_join(struct dbr_thread thread);
/* Returns step(data), which runs on a stack of DBR_THREAD_STACK; or ENOMEM. */
int dbr_thread_call(int (*step)(void *data), void *data, debros_detail *detail);
/* Whether this thread of the application has the default floating-point mode, and
 * DBR_THREAD_CALLER_STACK left. False on a stack of unknown size, as in a coroutine. */
bool dbr_thread_may_run_sql(void);
/* Whether it has DBR_THREAD_LOOP_STACK left. */
bool dbr_thread_may_run_loop(void);

uintptr_t dbr_thread_self(void);
void dbr_thread_yield(void);
_Noreturn void dbr_thread_exit(void);
/* A thread inherits the floating-point mode of the one that starts it. A program with
 * -ffast-math takes tiny numbers for 0, and others trap an overflow. */
void dbr_thread_reset_floats(void);

/* Windows has neither signals nor pthread_cancel(), so the rest has no effect there. */
struct dbr_signal_mask {
    uint64_t bits[16];
};

/* Gives this thread the signal mask of the library's threads. */
void dbr_thread_block_signals(struct dbr_signal_mask *before);
void dbr_thread_restore_signals(const struct dbr_signal_mask *before);
/* pthread_cancel() cannot end this thread, until the result is passed back. */
int dbr_thread_defer_cancel(void);
void dbr_thread_allow_cancel(int state);
/* Runs step(data). If pthread_cancel() ends the thread there, it runs canceled(data). */
void dbr_thread_run_cancelably(void *data, void (*step)(void *data),
                               void (*canceled)(void *data));

#endif
