/* Loaded before libfaketime by `scripts/test future`. Its version 0.9.10 moves the end of
 * a sleep also on the monotonic clock, which it was told to leave alone. Then each
 * time.sleep() of Python fails. */
#define _GNU_SOURCE
#include <errno.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

int clock_nanosleep(clockid_t clock, int flags, const struct timespec *time,
                    struct timespec *left)
{
    return syscall(SYS_clock_nanosleep, clock, flags, time, left) == 0 ? 0 : errno;
}
