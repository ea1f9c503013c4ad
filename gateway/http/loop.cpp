#include "gateway/http/loop.hpp"

#include "gateway/http/refusal.hpp"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <future>

#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <unistd.h>

namespace gateway
{

Loop::Loop()
    : epoll_fd_(::epoll_create1(EPOLL_CLOEXEC)),
      wake_fd_(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK))
{
    if (epoll_fd_ < 0 || wake_fd_ < 0 ||
        !watch(wake_fd_, EPOLLIN, [this] { run_posted(); })) {
        std::string cause = std::strerror(errno);
        ::close(epoll_fd_);
        ::close(wake_fd_);
        throw Refusal(DEBROS_EIO, "the HTTP server gets no event loop: " + cause);
    }
}

Loop::~Loop()
{
    ::close(epoll_fd_);
    ::close(wake_fd_);
}

void Loop::post(Task task)
{
    std::lock_guard<std::mutex> guard(posted_lock_);
    posted_.push_back(std::move(task));
    if (posted_.size() == 1) {
        ::eventfd_write(wake_fd_, 1);
    }
}

void Loop::ask(const Task &task)
{
    if (std::this_thread::get_id() == thread_) {
        task();
        return;
    }
    auto asked = std::make_shared<std::packaged_task<void()>>(task);
    std::future<void> outcome = asked->get_future();
    post([asked = std::move(asked)] { (*asked)(); });
    outcome.get();
}

bool Loop::watch(int fd, std::uint32_t events, Task ready)
{
    epoll_event event{events, {}};
    event.data.fd = fd;
    if (::epoll_ctl(epoll_fd_, EPOLL_CTL_ADD, fd, &event) != 0) {
        return false;
    }
    watched_[fd] = std::move(ready);
    return true;
}

void Loop::unwatch(int fd)
{
    if (watched_.erase(fd) > 0) {
        ::epoll_ctl(epoll_fd_, EPOLL_CTL_DEL, fd, nullptr);
    }
}

void Loop::turn(int timeout_ms)
{
    if (!timers_.empty()) {
        auto left = timers_.begin()->first.first - Clock::now();
        auto left_ms = std::chrono::ceil<std::chrono::milliseconds>(left).count();
        timeout_ms = static_cast<int>(std::clamp<std::int64_t>(left_ms, 0, timeout_ms));
    }
    const int max_events = 64;
    epoll_event events[max_events];
    int count = ::epoll_wait(epoll_fd_, events, max_events, timeout_ms);
    for (int i = 0; i < count; i++) {
        auto found = watched_.find(events[i].data.fd);
        if (found != watched_.end()) {
            Task ready = found->second; // it may call unwatch()
            ready();
        }
    }
    run_timers();
}

void Loop::run_posted()
{
    std::vector<Task> tasks;
    {
        std::lock_guard<std::mutex> guard(posted_lock_);
        eventfd_t count = 0;
        ::eventfd_read(wake_fd_, &count);
        tasks.swap(posted_);
    }
    for (Task &task : tasks) {
        std::exchange(task, nullptr)();
    }
}

void Loop::run_timers()
{
    Clock::time_point now = Clock::now();
    while (!timers_.empty() && timers_.begin()->first.first < now) {
        timers_.extract(timers_.begin()).mapped()();
    }
}

void Timer::start(int delay_ms, Task task)
{
    stop();
    due_ = {Clock::now() + std::chrono::milliseconds(delay_ms), ++loop_.n_timers_};
    loop_.timers_.emplace(due_, std::move(task));
}

void Timer::stop()
{
    // The task can own other timers, so it is destroyed when the table is whole again.
    auto stopped = loop_.timers_.extract(due_);
}

} // namespace gateway
