#include "gateway/http/poller.hpp"

#include "gateway/http/refusal.hpp"
#include "system.hpp"

#include <cerrno>
#include <system_error>

#ifdef DBR_LINUX
#include <sys/epoll.h>
#include <sys/eventfd.h>
#endif
#include <unistd.h>

namespace gateway
{

void refuse_event_loop()
{
    std::string cause = std::generic_category().message(errno);
    throw Refusal(DEBROS_EIO, "the HTTP server gets no event loop: " + cause);
}

#ifdef DBR_LINUX

static_assert(EPOLLIN == POLLIN && EPOLLOUT == POLLOUT);
constexpr int max_events = 64;

Poller::Poller() : epoll_fd_(::epoll_create1(EPOLL_CLOEXEC)), ready_(max_events)
{
    if (epoll_fd_ < 0) {
        refuse_event_loop();
    }
}

Poller::~Poller()
{
    ::close(epoll_fd_);
}

// NOLINTNEXTLINE(readability-make-member-function-const): the kernel has the state
bool Poller::add(int fd, std::uint32_t events)
{
    epoll_event event{events, {}};
    event.data.fd = fd;
    return ::epoll_ctl(epoll_fd_, EPOLL_CTL_ADD, fd, &event) == 0;
}

void Poller::remove(int fd) // NOLINT(readability-make-member-function-const)
{
    ::epoll_ctl(epoll_fd_, EPOLL_CTL_DEL, fd, nullptr);
}

const std::vector<int> &Poller::wait(int timeout_ms)
{
    epoll_event events[max_events];
    int count = ::epoll_wait(epoll_fd_, events, max_events, timeout_ms);
    ready_.clear();
    for (int i = 0; i < count; i++) {
        ready_.push_back(int{events[i].data.fd});
    }
    return ready_;
}

Wakeup::Wakeup()
{
    ends_[0] = ends_[1] = ::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    if (ends_[0] < 0) {
        refuse_event_loop();
    }
}

#else

Poller::Poller() = default;
Poller::~Poller() = default;

bool Poller::add(int fd, std::uint32_t events)
{
    return fd >= 0 && events_.emplace(fd, events).second;
}

void Poller::remove(int fd)
{
    events_.erase(fd);
}

const std::vector<int> &Poller::wait(int timeout_ms)
{
    std::vector<pollfd> all;
    all.reserve(events_.size());
    for (const auto &[fd, events] : events_) {
        all.push_back({fd, static_cast<short>(events), 0});
    }
    (void)::poll(all.data(), static_cast<nfds_t>(all.size()), timeout_ms);
    ready_.clear();
    for (const pollfd &one : all) {
        if (one.revents != 0) {
            ready_.push_back(one.fd);
        }
    }
    return ready_;
}

Wakeup::Wakeup()
{
    if (cli::open_socket_pair(ends_, cli::Blocking::no) != 0) {
        refuse_event_loop();
    }
}

#endif

Wakeup::~Wakeup()
{
    ::close(ends_[0]);
    if (ends_[1] != ends_[0]) {
        ::close(ends_[1]);
    }
}

void Wakeup::set() const
{
    const std::uint64_t one = 1;
    [[maybe_unused]] ssize_t size = ::write(ends_[1], &one, sizeof one);
}

void Wakeup::clear() const
{
    std::uint64_t count = 0;
    [[maybe_unused]] ssize_t size = ::read(ends_[0], &count, sizeof count);
}

} // namespace gateway
