#include "runtime/key_source.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "os/mutex.h"

#define PIPES_MAX 16 /* a further pipe replaces the oldest one */

static struct {
    struct dbr_mutex lock; /* also keeps two threads from sharing the bytes of a pipe */
    struct pipe_key {
        dev_t device;
        ino_t inode;
        struct dbr_key_bytes bytes;
    } all[PIPES_MAX];
    size_t n;
} pipes = {.lock = DBR_MUTEX_INIT};

static bool is_pipe(const struct stat *st)
{
    return !S_ISREG(st->st_mode) && !S_ISDIR(st->st_mode);
}

bool dbr_key_source_is_pipe(const char *path)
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

static bool read_all(struct dbr_key_bytes *out, int fd)
{
    ssize_t n = 1;
    for (out->len = 0; n != 0 && out->len < DBR_KEY_SOURCE_MAX;) {
        n = read(fd, out->data + out->len, DBR_KEY_SOURCE_MAX - out->len);
        if (n < 0 && errno != EINTR) {
            return false;
        }
        out->len += n > 0 ? (size_t)n : 0;
    }
    out->data[out->len] = '\0';
    return true;
}

static bool read_pipe(struct dbr_key_bytes *out, int fd, const struct stat *st)
{
    struct pipe_key *known = NULL;
    dbr_mutex_lock(&pipes.lock);
    bool is_read = read_all(out, fd);
    for (size_t i = 0; i < pipes.n && i < PIPES_MAX; i++) {
        if (pipes.all[i].device == st->st_dev && pipes.all[i].inode == st->st_ino) {
            known = &pipes.all[i];
        }
    }
    if (is_read && out->len > 0) {
        known = known != NULL ? known : &pipes.all[pipes.n++ % PIPES_MAX];
        *known = (struct pipe_key){st->st_dev, st->st_ino, *out};
    } else if (is_read && known != NULL) {
        *out = known->bytes;
    }
    dbr_mutex_unlock(&pipes.lock);
    return is_read;
}

bool dbr_key_source_read(struct dbr_key_bytes *out, const char *path)
{
    struct stat st;
    int fd = open_source(path);
    if (fd < 0) {
        return false;
    }
    bool is_read = fstat(fd, &st) == 0 &&
                   (is_pipe(&st) ? read_pipe(out, fd, &st) : read_all(out, fd));
    int why = errno;
    close(fd);
    errno = why;
    return is_read;
}
