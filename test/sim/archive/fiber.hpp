// Blocking code in virtual time. A fiber is a thread that runs only while the main thread
// waits for it, so the seed decides everything.
#pragma once
#include <condition_variable>
#include <functional>
#include <mutex>
#include <thread>

class Fiber
{
  public:
    static inline thread_local Fiber *current = nullptr;

    explicit Fiber(std::function<void()> body)
    {
        thread_ = std::thread([this, body = std::move(body)] {
            current = this;
            await_turn(true);
            body();
            is_done_ = true;
            give_turn(false);
        });
    }
    Fiber(const Fiber &) = delete;
    Fiber &operator=(const Fiber &) = delete;
    ~Fiber()
    {
        is_killed = true;
        while (!is_done_) {
            resume();
        }
        thread_.join();
    }

    // Main thread. True: it has ended.
    bool tick()
    {
        while (!is_done_ && (!is_ready_ || is_ready_())) {
            resume();
        }
        return is_done_;
    }

    // Its own thread. The main thread asks `is_ready` at once, and in each tick.
    void wait(std::function<bool()> is_ready)
    {
        is_ready_ = std::move(is_ready);
        give_turn(false);
        await_turn(true);
    }

    bool is_killed = false; // It must have no more effects.

  private:
    void give_turn(bool runs)
    {
        std::lock_guard lock(mutex_);
        runs_ = runs;
        changed_.notify_one();
    }
    void await_turn(bool runs)
    {
        std::unique_lock lock(mutex_);
        changed_.wait(lock, [&] { return runs_ == runs; });
    }
    void resume()
    {
        give_turn(true);
        await_turn(false);
    }

    std::mutex mutex_;
    std::condition_variable changed_;
    bool runs_ = false;
    bool is_done_ = false;
    std::function<bool()> is_ready_;
    std::thread thread_;
};
