/* For LD_PRELOAD. A call on a file below http-tmp waits while the folder STALLED_DISK has
 * a file with the name of the call. Meanwhile that file has one byte. With two bytes, the
 * call fails. */
#include <dlfcn.h>
#include <errno.h>
#include <spawn.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* NOLINTBEGIN(concurrency-mt-unsafe,readability-inconsistent-*) */

__attribute__((constructor)) static void spare_children(void)
{
    unsetenv("LD_PRELOAD");
}

static bool passes(const char *call, const char *path)
{
    char flag[4096];
    struct stat status;
    (void)snprintf(flag, sizeof(flag), "%s/%s", getenv("STALLED_DISK"), call);
    bool stalls = strstr(path, "/http-tmp/") != NULL && truncate(flag, 1) == 0;
    while (stalls && stat(flag, &status) == 0) {
        if (status.st_size == 2) {
            errno = EIO;
            return false;
        }
        usleep(5000);
    }
    return true;
}

static bool passes_at(const char *call, int fd)
{
    char link[64];
    char target[4096] = "";
    (void)snprintf(link, sizeof(link), "/proc/self/fd/%d", fd);
    return readlink(link, target, sizeof(target) - 1) < 0 || passes(call, target);
}

#define REAL(name) (__extension__(__typeof__(name) *) dlsym(RTLD_NEXT, #name))

ssize_t write(int fd, const void *bytes, size_t size)
{
    return passes_at("write", fd) ? REAL(write)(fd, bytes, size) : -1;
}

ssize_t read(int fd, void *bytes, size_t size)
{
    return passes_at("read", fd) ? REAL(read)(fd, bytes, size) : -1;
}

char *mkdtemp(char *path)
{
    return passes("mkdtemp", path) ? REAL(mkdtemp)(path) : NULL;
}

int rmdir(const char *path)
{
    return passes("rmdir", path) ? REAL(rmdir)(path) : -1;
}

int posix_spawn(pid_t *pid, const char *path, const posix_spawn_file_actions_t *actions,
                const posix_spawnattr_t *attributes, char *const args[],
                char *const env[])
{
    return passes("posix_spawn", args[2]) /* the folder of the job */
               ? REAL(posix_spawn)(pid, path, actions, attributes, args, env)
               : EIO;
}

/* NOLINTEND(concurrency-mt-unsafe,readability-inconsistent-*) */
