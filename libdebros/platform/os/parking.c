#include "os/parking.h"

#ifdef DBR_LINUX

#include <sys/epoll.h>
#include <sys/resource.h>
#include <sys/timerfd.h>
#include <unistd.h>

#include "base/check.h"

static bool control(const struct dbr_parking *parking, int how, int fd, uint32_t events)
{
    struct epoll_event event = {.events = events, .data.fd = fd};
    return epoll_ctl(parking->fd, how, fd, &event) == 0;
}

/* A new descriptor has the lowest free number. The upper half is left to the program. */
static bool is_spare(int fd)
{
    struct rlimit limit;
    return fd >= 0 && getrlimit(RLIMIT_NOFILE, &limit) == 0 &&
           (rlim_t)fd < limit.rlim_cur / 2;
}

bool dbr_parking_open(struct dbr_parking *parking, int fd)
{
    parking->watched_fd = fd;
    parking->fd = epoll_create1(EPOLL_CLOEXEC);
    parking->alarm_fd =
        is_spare(parking->fd) ? timerfd_create(CLOCK_MONOTONIC, TFD_CLOEXEC) : -1;
    /* With EPOLLET nobody has to read the timer. */
    if (parking->alarm_fd >= 0 &&
        control(parking, EPOLL_CTL_ADD, parking->alarm_fd, EPOLLIN | EPOLLET) &&
        control(parking, EPOLL_CTL_ADD, fd, EPOLLIN)) {
        return true;
    }
    dbr_parking_close(parking);
    return false;
}

void dbr_parking_close(struct dbr_parking *parking)
{
    if (parking->alarm_fd >= 0) {
        (void)close(parking->alarm_fd);
    }
    if (parking->fd >= 0) {
        (void)close(parking->fd);
    }
}

void dbr_parking_watch(const struct dbr_parking *parking, bool is_watched)
{
    bool is_done =
        control(parking, EPOLL_CTL_MOD, parking->watched_fd, is_watched ? EPOLLIN : 0);
    dbr_assert(is_done); /* it allocates nothing */
}

void dbr_parking_set_alarm(const struct dbr_parking *parking, uint64_t after_ms)
{
    /* A time of zero would stop the timer. */
    struct itimerspec alarm = {
        .it_value = {.tv_sec = (time_t)(after_ms / 1000),
                     .tv_nsec = (long)(after_ms % 1000) * 1000000 + 1}};
    int err = timerfd_settime(parking->alarm_fd, 0, &alarm, NULL);
    dbr_assert(err == 0);
}

enum dbr_parking_event dbr_parking_wait(const struct dbr_parking *parking, bool may_sleep)
{
    struct epoll_event events[2];
    int n = epoll_wait(parking->fd, events, 2, may_sleep ? -1 : 0);
    if (n <= 0) {
        return DBR_PARKING_NOTHING;
    }
    return n == 2 || events[0].data.fd == parking->alarm_fd ? DBR_PARKING_ALARM
                                                            : DBR_PARKING_READABLE;
}

#else

bool dbr_parking_open(struct dbr_parking *parking, int fd)
{
    (void)parking;
    (void)fd;
    return false;
}

void dbr_parking_close(struct dbr_parking *parking)
{
    (void)parking;
}

void dbr_parking_watch(const struct dbr_parking *parking, bool is_watched)
{
    (void)parking;
    (void)is_watched;
}

void dbr_parking_set_alarm(const struct dbr_parking *parking, uint64_t after_ms)
{
    (void)parking;
    (void)after_ms;
}

enum dbr_parking_event dbr_parking_wait(const struct dbr_parking *parking, bool may_sleep)
{
    (void)parking;
    (void)may_sleep;
    return DBR_PARKING_NOTHING;
}

#endif
