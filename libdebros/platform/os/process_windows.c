#include "os/process.h"

#include <uv.h>

void dbr_process_on_fork(void (*before)(void), void (*in_parent)(void),
                         void (*in_child)(void))
{
    (void)before;
    (void)in_parent;
    (void)in_child;
}

void dbr_process_reserve_stdio(void)
{
}

uint64_t dbr_host_memory(void)
{
    return uv_get_total_memory();
}
