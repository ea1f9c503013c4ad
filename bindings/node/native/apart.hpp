// Blocking calls of the library, each on a separate thread: locks and backups.
#pragma once
#include <debros/debros.hpp>
#include <napi.h>

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <system_error>
#include <thread>
#include <utility>

#include "any_thread.hpp"
#include "to_js.hpp"

namespace debros_js
{

// The blocking calls of one connection. Only `work` runs on another thread than
// JavaScript.
class Apart
{
  public:
    static constexpr int on_its_way = 1; // a status that is never an answer

    // The connection between a call and the thread that waits for it.
    class Caller
    {
      public:
        explicit Caller(const Napi::Function &told) : told_(told, "debros call", 0)
        {
        }
        // May be called from any thread.
        bool is_wanted() const
        {
            return is_wanted_;
        }
        void give_up()
        {
            is_wanted_ = false;
        }
        template <typename T> void tell(int status, T what)
        {
            told_.call([status, what = std::move(what)](Napi::Env env,
                                                        const Napi::Function &told) {
                told.Call({Napi::Number::New(env, status), js::to_js(env, what)});
            });
        }

      private:
        AnyThread told_;
        std::atomic<bool> is_wanted_{true};
    };

    Apart() = default;
    ~Apart()
    {
        end();
    }
    Apart(const Apart &) = delete;
    Apart &operator=(const Apart &) = delete;

    // Runs `work` and reports its answer or error. Returns the number of the call.
    template <typename Work>
    std::uint32_t begin(const Napi::Function &told, Work work)
    {
        auto call = std::make_unique<Call>(told);
        Caller &caller = call->caller;
        auto run = [&caller, work = std::move(work)]() mutable {
            try {
                caller.tell(0, work(caller));
            } catch (const debros::Error &error) {
                caller.tell(error.err(), error);
            }
        };
        try {
            call->thread = std::thread(std::move(run));
        } catch (const std::system_error &) {
            throw debros::Error(DEBROS_ENOMEM, "no thread can be started");
        }
        calls_[++last_] = std::move(call);
        return last_;
    }
    // Cancels the call.
    void cancel(std::uint32_t number)
    {
        auto found = calls_.find(number);
        if (found != calls_.end()) {
            found->second->caller.give_up();
        }
    }
    // The answer was reported.
    void forget(std::uint32_t number)
    {
        calls_.erase(number);
    }
    bool is_empty() const
    {
        return calls_.empty();
    }
    // Waits for all of them.
    void end()
    {
        for (auto &[number, call] : calls_) {
            call->caller.give_up();
        }
        calls_.clear();
    }

  private:
    struct Call {
        explicit Call(const Napi::Function &told) : caller(told)
        {
        }
        ~Call()
        {
            if (thread.joinable()) {
                thread.join();
            }
        }
        Caller caller;
        std::thread thread{};
    };
    std::map<std::uint32_t, std::unique_ptr<Call>> calls_;
    std::uint32_t last_ = 0;
};

// The locks that are held, by number. May be used by any thread.
class Locks
{
  public:
    std::uint32_t add(std::unique_ptr<debros::Lock> lock)
    {
        std::lock_guard<std::mutex> guard(mutex_);
        locks_[++last_] = std::move(lock);
        return last_;
    }
    // The lock is released when the returned object is destroyed.
    std::unique_ptr<debros::Lock> take(std::uint32_t number)
    {
        std::lock_guard<std::mutex> guard(mutex_);
        auto found = locks_.find(number);
        if (found == locks_.end()) {
            return nullptr;
        }
        auto lock = std::move(found->second);
        locks_.erase(found);
        return lock;
    }
    std::chrono::milliseconds left(std::uint32_t number)
    {
        std::lock_guard<std::mutex> guard(mutex_);
        auto found = locks_.find(number);
        return found == locks_.end() ? std::chrono::milliseconds{0}
                                     : found->second->left();
    }
    bool is_lost(std::uint32_t number)
    {
        std::lock_guard<std::mutex> guard(mutex_);
        auto found = locks_.find(number);
        return found != locks_.end() && found->second->is_lost();
    }
    bool is_empty()
    {
        std::lock_guard<std::mutex> guard(mutex_);
        return locks_.empty();
    }
    void release_all()
    {
        std::map<std::uint32_t, std::unique_ptr<debros::Lock>> all;
        {
            std::lock_guard<std::mutex> guard(mutex_);
            all.swap(locks_);
        }
    }

  private:
    std::mutex mutex_;
    std::map<std::uint32_t, std::unique_ptr<debros::Lock>> locks_;
    std::uint32_t last_ = 0;
};

} // namespace debros_js
