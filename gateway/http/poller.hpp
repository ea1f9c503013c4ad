// Waits for descriptors: with epoll on Linux, and with poll() elsewhere.
#pragma once
#include <cstdint>
#include <map>
#include <vector>

#include <poll.h>

namespace gateway
{

class Poller
{
  public:
    Poller(); // throws Refusal
    ~Poller();
    Poller(const Poller &) = delete;
    Poller &operator=(const Poller &) = delete;

    // POLLIN or POLLOUT; with DBR_LINUX, any events of epoll. False: it is refused.
    bool add(int fd, std::uint32_t events);
    void remove(int fd);
    // Returns descriptors that are ready.
    const std::vector<int> &wait(int timeout_ms);

  private:
#ifdef DBR_LINUX
    int epoll_fd_;
#else
    std::map<int, std::uint32_t> events_;
#endif
    std::vector<int> ready_;
};

// A descriptor that is readable from set() to clear(). The two calls take turns.
class Wakeup
{
  public:
    Wakeup(); // throws Refusal
    ~Wakeup();
    Wakeup(const Wakeup &) = delete;
    Wakeup &operator=(const Wakeup &) = delete;

    int fd() const
    {
        return ends_[0];
    }
    void set() const;
    void clear() const;

  private:
    int ends_[2] = {-1, -1};
};

// Throws a Refusal that names errno.
[[noreturn]] void refuse_event_loop();

} // namespace gateway
