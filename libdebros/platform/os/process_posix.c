#include "os/process.h"

#include <pthread.h>
#include <unistd.h>

void dbr_process_on_fork(void (*before)(void), void (*in_parent)(void),
                         void (*in_child)(void))
{
    (void)pthread_atfork(before, in_parent, in_child);
}

uint64_t dbr_host_memory(void)
{
    long pages = sysconf(_SC_PHYS_PAGES);
    return pages > 0 ? (uint64_t)pages * (uint64_t)sysconf(_SC_PAGESIZE) : 0;
}
