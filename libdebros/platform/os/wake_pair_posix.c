#include "os/wake_pair.h"

#include <fcntl.h>
#include <sys/socket.h>
#include <unistd.h>

bool dbr_wake_pair_open(struct dbr_wake_pair *pair)
{
    int fds[2];
    if (socketpair(AF_UNIX, SOCK_STREAM, 0, fds) != 0) {
        return false;
    }
    for (int i = 0; i < 2; i++) {
        (void)fcntl(fds[i], F_SETFD, FD_CLOEXEC);
        (void)fcntl(fds[i], F_SETFL, O_NONBLOCK);
    }
    *pair = (struct dbr_wake_pair){fds[0], fds[1]};
    return true;
}

void dbr_wake_pair_close(struct dbr_wake_pair *pair)
{
    if (pair->reader >= 0) {
        (void)close(pair->reader);
    }
    if (pair->writer >= 0) {
        (void)close(pair->writer);
    }
    *pair = (struct dbr_wake_pair){-1, -1};
}

void dbr_wake_pair_signal(const struct dbr_wake_pair *pair)
{
    char byte = 1;
    (void)send(pair->writer, &byte, 1, MSG_NOSIGNAL | MSG_DONTWAIT);
}

bool dbr_wake_pair_is_signaled(const struct dbr_wake_pair *pair)
{
    char byte;
    return recv(pair->reader, &byte, 1, MSG_PEEK | MSG_DONTWAIT) == 1;
}

void dbr_wake_pair_clear(const struct dbr_wake_pair *pair)
{
    char bytes[64];
    (void)recv(pair->reader, bytes, sizeof(bytes), MSG_DONTWAIT);
}

/* The child has one thread, so no exec() comes between the two calls. */
static bool replace(int fd, int with)
{
    return with >= 0 && dup2(with, fd) >= 0 && fcntl(fd, F_SETFD, FD_CLOEXEC) == 0;
}

bool dbr_wake_pair_renew(struct dbr_wake_pair *pair)
{
    struct dbr_wake_pair fresh = {-1, -1};
    bool is_done = dbr_wake_pair_open(&fresh) && replace(pair->reader, fresh.reader) &&
                   replace(pair->writer, fresh.writer);
    dbr_wake_pair_close(&fresh);
    return is_done;
}

void dbr_wake_pair_silence(struct dbr_wake_pair *pair)
{
    struct dbr_wake_pair spent = {socket(AF_UNIX, SOCK_DGRAM, 0), pair->writer};
    (void)replace(pair->reader, spent.reader);
    dbr_wake_pair_close(&spent);
    pair->writer = -1;
}
