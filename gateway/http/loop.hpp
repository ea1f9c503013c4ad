// The event loop of the gateway: descriptors, timers, and work from other threads.
#pragma once
#include "gateway/http/poller.hpp"

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <mutex>
#include <thread>
#include <unordered_map>
#include <utility>
#include <vector>

namespace gateway
{

using Clock = std::chrono::steady_clock;
using Task = std::function<void()>;

class Loop
{
  public:
    Loop(); // throws Refusal
    Loop(const Loop &) = delete;
    Loop &operator=(const Loop &) = delete;

    // Runs the task in a later turn. Only these two functions are for other threads.
    void post(Task task);
    // Waits until the loop has run the task, and throws what that has thrown.
    void ask(const Task &task);
    // `events` are those of Poller::add(). False: it is refused.
    bool watch(int fd, std::uint32_t events, Task ready);
    void unwatch(int fd);
    // Waits for at most this time, and runs all that is ready.
    void turn(int timeout_ms);
    // The next turn does not wait.
    void skip_wait()
    {
        skips_wait_ = true;
    }

  private:
    friend class Timer;
    using Due = std::pair<Clock::time_point, std::uint64_t>;

    void run_posted();
    void run_timers();

    std::thread::id thread_ = std::this_thread::get_id();
    Poller poller_;
    Wakeup has_posted_;
    bool skips_wait_ = false;
    std::unordered_map<int, Task> watched_;
    std::map<Due, Task> timers_;
    std::uint64_t n_timers_ = 0;
    std::mutex posted_lock_;
    std::vector<Task> posted_;
};

// Runs a task once, unless the timer is stopped or destroyed before. The task may destroy
// its timer.
class Timer
{
  public:
    explicit Timer(Loop &loop) : loop_(loop)
    {
    }
    ~Timer()
    {
        stop();
    }
    Timer(const Timer &) = delete;
    Timer &operator=(const Timer &) = delete;

    // Replaces the earlier task.
    void start(int delay_ms, Task task);
    void stop();

  private:
    Loop &loop_;
    Loop::Due due_;
};

} // namespace gateway
