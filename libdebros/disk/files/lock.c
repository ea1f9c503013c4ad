#define _GNU_SOURCE /* F_OFD_SETLK */
#include "lock.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#include "base/bytes.h"
#include "local.h"

#if defined(__APPLE__) && !defined(F_OFD_SETLK) /* older SDKs hide them */
#define F_OFD_SETLK 90
#define F_OFD_GETLK 92
#endif

static void write_pid(int fd)
{
    char text[32];
    ssize_t got = pread(fd, text, DBR_FS_LOCK_TEXT, 0);
    if (got < 0 || !dbr_fs_is_lock_text(dbr_bytes(text, (size_t)got))) {
        return;
    }
    int len = snprintf(text, sizeof(text), "%ld\n", (long)getpid());
    ssize_t put = pwrite(fd, text, (size_t)len, 0);
    if (put == len) {
        (void)!ftruncate(fd, len);
    }
}

int dbr_lock_folder(int fd)
{
    if (flock(fd, LOCK_EX | LOCK_NB) != 0) {
        return errno;
    }
    write_pid(fd);
    return 0;
}

void dbr_unlock_folder(int fd)
{
    (void)flock(fd, LOCK_UN);
}

/* The kernel may shorten the name of the process. Without /proc it is not known. */
static void describe_holder(char out[DBR_FS_HOLDER], long pid)
{
    char path[64];
    char name[32] = "";
    (void)snprintf(out, DBR_FS_HOLDER, "another program");
    if (pid <= 0) {
        return; /* a process in another container, or a lock without a process */
    }
    (void)snprintf(path, sizeof(path), "/proc/%ld/comm", pid);
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    ssize_t got = fd < 0 ? 0 : read(fd, name, sizeof(name) - 1);
    if (fd >= 0) {
        (void)close(fd);
    }
    name[got > 0 ? strcspn(name, "\n") : 0] = '\0';
    (void)snprintf(out, DBR_FS_HOLDER,
                   name[0] == '\0' ? "process %ld" : "process %ld (%s)", pid, name);
}

static struct flock sqlite_locks(short type)
{
    return (struct flock){.l_type = type,
                          .l_whence = SEEK_SET,
                          .l_start = DBR_SQLITE_LOCKS,
                          .l_len = DBR_SQLITE_LOCKS_SIZE};
}

bool dbr_lock_database(int fd, char holder[DBR_FS_HOLDER])
{
    struct flock lock = sqlite_locks(F_WRLCK);
    if (fcntl(fd, F_OFD_SETLK, &lock) == 0) {
        return true;
    }
    if (errno != EAGAIN && errno != EACCES) {
        return true; /* the file system has no locks, so SQLite does not open databases
                        there */
    }
    bool is_known = fcntl(fd, F_OFD_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;
    describe_holder(holder, is_known ? (long)lock.l_pid : 0);
    return false;
}

void dbr_unlock_database(int fd)
{
    struct flock lock = sqlite_locks(F_UNLCK);
    (void)fcntl(fd, F_OFD_SETLK, &lock);
}
