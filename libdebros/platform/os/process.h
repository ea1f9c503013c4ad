/* This process and its machine. */
#ifndef DBR_OS_PROCESS_H
#define DBR_OS_PROCESS_H

#include <stddef.h>
#include <stdint.h>

#include "base/stats/process_usage.h"

/* Ends this process at once. Nothing is cleaned up. */
void dbr_process_kill(void);
/* Like pthread_atfork(). Windows has no fork(), and never calls them. */
void dbr_process_on_fork(void (*before)(void), void (*in_parent)(void),
                         void (*in_child)(void));
/* Occupies those of the descriptors 0 to 2 that are closed. Otherwise printf() could
 * write into a file of ours, and libuv aborts when it closes one. Writes still fail. */
void dbr_process_reserve_stdio(void);

void dbr_process_usage_read(struct dbr_process_usage *out);
/* Grows by the memory that this thread touches for the first time. Without DBR_LINUX, the
 * other threads count too. */
int64_t dbr_process_touched_bytes(void);

/* It is cut to fit. Empty: it is not known. */
void dbr_host_name(char *out, size_t size);
/* In bytes. 0: it is not known. */
uint64_t dbr_host_memory(void);

#endif
