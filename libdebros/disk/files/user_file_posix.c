#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "files/calls_posix.h"
#include "files/user_file.h"

int dbr_user_file_find(const char *path)
{
    return access(path, F_OK) == 0 ? 0 : errno;
}

int dbr_user_file_size(uint64_t *out, const char *path)
{
    struct stat st;
    if (stat(path, &st) != 0) {
        return errno;
    }
    *out = (uint64_t)st.st_size;
    return 0;
}

bool dbr_user_file_is_folder(const char *path)
{
    struct stat st;
    return stat(path, &st) == 0 && S_ISDIR(st.st_mode);
}

static bool is_pipe(const struct stat *st)
{
    return !S_ISREG(st->st_mode) && !S_ISDIR(st->st_mode);
}

bool dbr_user_file_is_pipe(const char *path)
{
    struct stat st;
    return stat(path, &st) == 0 && is_pipe(&st);
}

/* Linux cannot open /dev/stdin if it is a socket, as under Node.js and systemd, or a pipe
 * of another user, as after sudo. */
static int open_source(const char *path)
{
    static const char folder[] = "/dev/fd/";
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd >= 0 || (errno != ENXIO && errno != EACCES)) {
        return fd;
    }
    if (strcmp(path, "/dev/stdin") == 0) {
        return fcntl(STDIN_FILENO, F_DUPFD_CLOEXEC, 0);
    }
    return strncmp(path, folder, strlen(folder)) == 0
               ? fcntl((int)strtol(path + strlen(folder), NULL, 10), F_DUPFD_CLOEXEC, 0)
               : -1;
}

int dbr_user_file_open(struct dbr_user_file *out, const char *path, bool waits)
{
    struct stat st;
    int fd = waits ? open_source(path) : open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (fd < 0) {
        return errno;
    }
    if (fstat(fd, &st) != 0) {
        int number = errno;
        (void)close(fd);
        return number;
    }
    if (S_ISREG(st.st_mode)) {
        /* A duplicate stands behind the last read. On macOS each /dev/fd/N is one. */
        (void)lseek(fd, 0, SEEK_SET);
    }
    *out = (struct dbr_user_file){fd, is_pipe(&st), (uint64_t)st.st_dev, st.st_ino};
    return 0;
}

int dbr_user_file_read(void *out, size_t *len, size_t size, struct dbr_user_file *file)
{
    ssize_t n = 1;
    for (*len = 0; n != 0 && *len < size;) {
        n = read((int)file->handle, (char *)out + *len, size - *len);
        if (n < 0 && errno != EINTR) {
            return errno;
        }
        *len += n > 0 ? (size_t)n : 0;
    }
    return 0;
}

void dbr_user_file_close(struct dbr_user_file *file)
{
    (void)close((int)file->handle);
}

static int write_and_sync(int fd, debros_bytes content)
{
    for (size_t done = 0; done < content.len;) {
        ssize_t n = write(fd, content.data + done, content.len - done);
        if (n < 0 && errno != EINTR) {
            return errno;
        }
        done += n > 0 ? (size_t)n : 0;
    }
    return dbr_posix_sync(fd);
}

int dbr_user_file_create(const char *path, const char *temporary, debros_bytes content)
{
    (void)unlink(temporary); /* left by an interrupted attempt */
    int fd = open(temporary, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (fd < 0) {
        return errno;
    }
    int number = write_and_sync(fd, content);
    (void)close(fd);
    /* link() is one step also on NFS. File systems without it give various errors. */
    if (number == 0 && link(temporary, path) != 0) {
        number =
            errno == EEXIST ? EEXIST : dbr_posix_rename_new(AT_FDCWD, temporary, path);
    }
    if (unlink(temporary) != 0 && errno != ENOENT) {
        (void)unlink(temporary); /* nobody else removes this copy */
    }
    (void)dbr_posix_sync_parent(AT_FDCWD, path);
    return number;
}

void dbr_user_file_publish(const char *path)
{
    (void)chmod(path, 0644);
}

int dbr_user_file_absolute(char out[DBR_USER_PATH_MAX], const char *path)
{
    out[0] = '\0';
    if (path[0] != '/' && getcwd(out, DBR_USER_PATH_MAX) == NULL) {
        return errno;
    }
    size_t len = strlen(out);
    size_t room = DBR_USER_PATH_MAX - len;
    int added = snprintf(out + len, room, "%s%s", len > 1 ? "/" : "", path);
    return (size_t)added < room ? 0 : ENAMETOOLONG;
}

/* NOLINTNEXTLINE(readability-non-const-parameter): Windows writes to it. */
const char *dbr_user_file_for_sqlite(char room[DBR_USER_PATH_MAX], const char *path)
{
    /* SQLite would read "file:x.db" as a URI, and ":memory:" as no file. */
    bool is_special = path[0] == ':' || strncmp(path, "file:", strlen("file:")) == 0;
    return is_special &&
                   snprintf(room, DBR_USER_PATH_MAX, "./%s", path) < DBR_USER_PATH_MAX
               ? room
               : path;
}
