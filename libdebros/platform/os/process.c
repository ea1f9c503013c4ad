#include "os/process.h"

#include <stdio.h>
#include <uv.h>

uint32_t dbr_process_id(void)
{
    return (uint32_t)uv_os_getpid();
}

void dbr_process_kill(void)
{
    (void)uv_kill(uv_os_getpid(), SIGKILL);
}

void dbr_host_name(char *out, size_t size)
{
    char name[UV_MAXHOSTNAMESIZE];
    size_t len = sizeof(name);
    (void)snprintf(out, size, "%s", uv_os_gethostname(name, &len) == 0 ? name : "");
}
