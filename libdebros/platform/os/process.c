#include "os/process.h"

#include <stdio.h>
#include <uv.h>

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
