#include "os/wake_pair.h"

#include <uv.h>

static bool prepare(SOCKET end)
{
    u_long on = 1;
    return ioctlsocket(end, FIONBIO, &on) == 0 &&
           setsockopt(end, IPPROTO_TCP, TCP_NODELAY, (char *)&on, sizeof(on)) == 0;
}

bool dbr_wake_pair_open(struct dbr_wake_pair *pair)
{
    uv_os_sock_t ends[2];
    (void)uv_hrtime(); /* it starts Winsock, and uv_socketpair() does not */
    if (uv_socketpair(SOCK_STREAM, 0, ends, UV_NONBLOCK_PIPE, UV_NONBLOCK_PIPE) != 0) {
        return false;
    }
    struct dbr_wake_pair fresh = {(int)ends[0], (int)ends[1]};
    if (!prepare(ends[0]) || !prepare(ends[1])) {
        dbr_wake_pair_close(&fresh);
        return false;
    }
    *pair = fresh;
    return true;
}

void dbr_wake_pair_close(struct dbr_wake_pair *pair)
{
    if (pair->reader >= 0) {
        (void)closesocket((SOCKET)pair->reader);
    }
    if (pair->writer >= 0) {
        (void)closesocket((SOCKET)pair->writer);
    }
    *pair = (struct dbr_wake_pair){-1, -1};
}

void dbr_wake_pair_signal(const struct dbr_wake_pair *pair)
{
    /* wine refuses a send() while that of another thread has not returned. */
    static SRWLOCK lock = SRWLOCK_INIT;
    char byte = 1;
    AcquireSRWLockExclusive(&lock);
    (void)send((SOCKET)pair->writer, &byte, 1, 0);
    ReleaseSRWLockExclusive(&lock);
}

bool dbr_wake_pair_is_signaled(const struct dbr_wake_pair *pair)
{
    char byte;
    return recv((SOCKET)pair->reader, &byte, 1, MSG_PEEK) == 1;
}

void dbr_wake_pair_clear(const struct dbr_wake_pair *pair)
{
    char bytes[64];
    (void)recv((SOCKET)pair->reader, bytes, sizeof(bytes), 0);
}

/* Windows has no fork(). */
bool dbr_wake_pair_renew(struct dbr_wake_pair *pair)
{
    (void)pair;
    return false;
}

void dbr_wake_pair_silence(struct dbr_wake_pair *pair)
{
    (void)pair;
}
