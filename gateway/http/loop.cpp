#include "gateway/http/loop.hpp"

#include <algorithm>
#include <future>

namespace gateway
{

Loop::Loop()
{
    if (!watch(has_posted_.fd(), POLLIN, [this] { run_posted(); })) {
        refuse_event_loop();
    }
}

void Loop::post(Task task)
{
    std::lock_guard<std::mutex> guard(posted_lock_);
    posted_.push_back(std::move(task));
    if (posted_.size() == 1) {
        has_posted_.set();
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
    if (!poller_.add(fd, events)) {
        return false;
    }
    watched_[fd] = std::move(ready);
    return true;
}

void Loop::unwatch(int fd)
{
    if (watched_.erase(fd) > 0) {
        poller_.remove(fd);
    }
}

void Loop::turn(int timeout_ms)
{
    if (!timers_.empty()) {
        auto left = timers_.begin()->first.first - Clock::now();
        auto left_ms = std::chrono::ceil<std::chrono::milliseconds>(left).count();
        timeout_ms = static_cast<int>(std::clamp<std::int64_t>(left_ms, 0, timeout_ms));
    }
    for (int fd : poller_.wait(std::exchange(skips_wait_, false) ? 0 : timeout_ms)) {
        auto found = watched_.find(fd);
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
        has_posted_.clear();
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
