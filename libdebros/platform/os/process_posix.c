#include "os/process.h"

#include <fcntl.h>
#include <pthread.h>
#include <unistd.h>

void dbr_process_on_fork(void (*before)(void), void (*in_parent)(void),
                         void (*in_child)(void))
{
    (void)pthread_atfork(before, in_parent, in_child);
}

void dbr_process_reserve_stdio(void)
{
    for (int i = 0; i <= STDERR_FILENO; i++) {
        int fd = fcntl(i, F_GETFD) < 0 ? open("/dev/null", O_RDONLY | O_CLOEXEC) : -1;
        if (fd > STDERR_FILENO) { /* another thread was faster */
            (void)close(fd);
        }
    }
}

uint64_t dbr_host_memory(void)
{
    long pages = sysconf(_SC_PHYS_PAGES);
    return pages > 0 ? (uint64_t)pages * (uint64_t)sysconf(_SC_PAGESIZE) : 0;
}
