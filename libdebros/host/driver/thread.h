/* Starts the library's threads. They receive none of the application's signals, and a
 * write to a socket or pipe that the peer has closed returns an error instead of raising
 * SIGPIPE. */
#ifndef DBR_DRIVER_THREAD_H
#define DBR_DRIVER_THREAD_H

#include <pthread.h>

/* RLIMIT_DATA counts whole stacks, usually 8 MiB each. Only the SQL of users needs so
 * much. */
#define DBR_THREAD_SMALL_STACK (1u << 20)

/* `name` has at most 15 characters; tools such as `top` show it. Returns 0 or
 * DEBROS_ENOMEM. */
int dbr_thread_start(pthread_t *out, const char *name, void *(*run)(void *data),
                     void *data);
/* The same with a stack of DBR_THREAD_SMALL_STACK. */
int dbr_thread_start_small(pthread_t *out, const char *name, void *(*run)(void *data),
                           void *data);

#endif
