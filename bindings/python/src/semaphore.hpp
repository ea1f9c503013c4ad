// A semaphore whose wait ends when a signal comes, as Python's own locks do.
#pragma once
#include "unlocked.hpp"

#include <chrono>
#ifdef DBR_LINUX
#include <semaphore.h>
#else
#include <condition_variable>
#include <mutex>
#endif

namespace binding
{

// How often a thread looks for signals, if they do not end its wait.
constexpr std::chrono::milliseconds signal_interval{50};

#ifdef DBR_LINUX
class Semaphore
{
  public:
    Semaphore()
    {
        sem_init(&semaphore_, 0, 0);
    }
    ~Semaphore()
    {
        sem_destroy(&semaphore_);
    }
    Semaphore(const Semaphore &) = delete;
    Semaphore &operator=(const Semaphore &) = delete;

    // Any thread.
    void post()
    {
        sem_post(&semaphore_);
    }
    // Waits without the interpreter's lock. False: a signal may have come.
    bool wait()
    {
        Unlocked unlocked;
        return sem_wait(&semaphore_) == 0;
    }

  private:
    sem_t semaphore_;
};
#else
// macOS does not implement sem_init(), and on Windows Ctrl-C ends no wait.
class Semaphore
{
  public:
    void post()
    {
        std::lock_guard<std::mutex> lock(mutex_);
        count_++;
        posted_.notify_one();
    }
    bool wait()
    {
        Unlocked unlocked;
        std::unique_lock<std::mutex> lock(mutex_);
        if (!posted_.wait_for(lock, signal_interval, [this] { return count_ > 0; })) {
            return false;
        }
        count_--;
        return true;
    }

  private:
    std::mutex mutex_;
    std::condition_variable posted_;
    unsigned count_ = 0;
};
#endif

} // namespace binding
