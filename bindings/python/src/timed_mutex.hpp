// In place of std::timed_mutex. On arm64, the C++ library has one layout of that class
// for glibc and another for musl, and a release links the same object file for both.
#pragma once
#include <chrono>
#include <condition_variable>
#include <mutex>

namespace binding
{

class TimedMutex
{
  public:
    bool try_lock_for(std::chrono::milliseconds time)
    {
        std::unique_lock<std::mutex> lock(mutex_);
        if (is_locked_ && !freed_.wait_for(lock, time, [this] { return !is_locked_; })) {
            return false;
        }
        is_locked_ = true;
        return true;
    }
    void unlock()
    {
        std::lock_guard<std::mutex> lock(mutex_);
        is_locked_ = false;
        freed_.notify_one();
    }

  private:
    std::mutex mutex_;
    std::condition_variable freed_;
    bool is_locked_ = false;
};

} // namespace binding
