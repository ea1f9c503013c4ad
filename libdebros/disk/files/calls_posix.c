#define _GNU_SOURCE /* syscall */
#include "files/calls_posix.h"

#include <errno.h>
#include <fcntl.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>
#ifdef DBR_LINUX
#include <sys/syscall.h>
#endif

#include "files/path.h"

#define LINUX_RENAME_NOREPLACE 1 /* musl has neither this flag nor renameat2() */
#define LINUX_STATX_MOUNT_ROOT 0x2000u

static bool is_unsupported(int number)
{
    return number == EINVAL || number == ENOSYS || number == ENOTSUP || number == ENOTTY;
}

int dbr_posix_sync(int fd)
{
#ifdef __APPLE__
    /* Its fsync() leaves the data in the cache of the drive. */
    int number = fcntl(fd, F_FULLFSYNC) == 0 ? 0 : errno;
    if (!is_unsupported(number)) {
        return number;
    }
#endif
    return fsync(fd) == 0 ? 0 : errno;
}

int dbr_posix_sync_data(int fd)
{
#ifdef DBR_LINUX
    return fdatasync(fd) == 0 ? 0 : errno;
#else
    return dbr_posix_sync(fd);
#endif
}

int dbr_posix_sync_parent(int dir_fd, const char *path)
{
    char parent[DBR_USER_PATH_MAX];
    size_t len = strlen(path);
    while (len > 0 && path[len - 1] == '/') {
        len--; /* behind the name */
    }
    while (len > 0 && path[len - 1] != '/') {
        len--; /* the name */
    }
    (void)snprintf(parent, sizeof(parent), "%.*s", len > 0 ? (int)len : 1,
                   len > 0 ? path : ".");
    int fd = openat(dir_fd, parent, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0) {
        return 0;
    }
    int number = dbr_posix_sync(fd);
    (void)close(fd);
    return number == EINVAL ? 0 : number;
}

/* Not by link(): after a crash both names would lead to the file, and the next writer of
 * `from` would overwrite it. */
static int reserve_and_rename(int dir_fd, const char *from, const char *to)
{
    int fd = openat(dir_fd, to, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (fd < 0) {
        return errno;
    }
    (void)close(fd);
    int number = renameat(dir_fd, from, dir_fd, to) == 0 ? 0 : errno;
    if (number != 0) {
        (void)unlinkat(dir_fd, to, 0);
    }
    return number;
}

int dbr_posix_rename_new(int dir_fd, const char *from, const char *to)
{
#if defined(DBR_LINUX)
    long rc = syscall(SYS_renameat2, dir_fd, from, dir_fd, to, LINUX_RENAME_NOREPLACE);
    int number = rc == 0 ? 0 : errno;
#elif defined(__APPLE__)
    int number = renameatx_np(dir_fd, from, dir_fd, to, RENAME_EXCL) == 0 ? 0 : errno;
#else
    int number = ENOSYS;
#endif
    return is_unsupported(number) ? reserve_and_rename(dir_fd, from, to) : number;
}

bool dbr_posix_is_mount(int dir_fd, const char *path)
{
#ifdef DBR_LINUX
    struct { /* struct statx, which older versions of musl lack */
        uint32_t mask, block_size;
        uint64_t attributes, rest[30];
    } st = {0};
    return syscall(SYS_statx, dir_fd, path, 0, 0, &st) == 0 &&
           (st.attributes & LINUX_STATX_MOUNT_ROOT) != 0;
#else
    (void)dir_fd;
    (void)path;
    return false;
#endif
}
