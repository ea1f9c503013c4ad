// A distributed lock. A thread renews it.
#pragma once
#include "lock_keys.hpp"

#include <algorithm>
#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <utility>

#include <unistd.h>

namespace debros
{
// The lock is held from the constructor until release() or the destructor, and is renewed
// meanwhile. When the process dies, the lock is free after `ttl`.
//
// A lock can be lost: when the cluster cannot be reached for that time, when the process
// was suspended, or when somebody has broken the lock. on_lost(), is_lost() and release()
// report it; the work under the lock must stop then. number() is a fencing token: send it
// to the systems that you write to, and let them refuse lower numbers. A lock must not
// outlive its node.
class Lock
{
    using Clock = detail::BootClock;
    using State = detail::LockKeys::State;

  public:
    using Time = std::chrono::milliseconds;

    // Waits for the lock; `patience` < 0: without a limit. Throws Error. ETIMEDOUT:
    // others have the lock, or the answers take longer than `ttl`; ECANCELED: `go_on` has
    // returned false. It is called ten times a second. Both count between the requests:
    // without a majority, each request takes its own timeout.
    Lock(Kv kv, std::string name, Time ttl = Time{10000}, Time patience = Time{-1},
         const std::function<bool()> &go_on = nullptr)
        : kv_(std::move(kv)), keys_(kv_, std::move(name), ttl), ttl_(ttl)
    {
        if (ttl < Time{100}) { // it could not be renewed in time
            throw Error(DEBROS_EINVAL, "the lock " + keys_.name() + " is held for " +
                                           std::to_string(ttl.count()) +
                                           " ms: at least 100");
        }
        take(patience, go_on);
        thread_ = std::thread([this] { keep(); });
    }
    Lock(const Lock &) = delete;
    Lock &operator=(const Lock &) = delete;
    ~Lock()
    {
        release();
    }

    // Rises whenever anybody takes the lock.
    std::uint64_t number() const
    {
        return keys_.number();
    }
    // For so long nobody else can have the lock; 0: it may be lost.
    Time left() const
    {
        if (!is_here()) {
            return Time{0};
        }
        std::lock_guard<std::mutex> guard(mutex_);
        auto left = until_ - Clock::now();
        return left.count() > 0 && !is_lost_ ? left : Time{0};
    }
    // Another holder may have the lock, or may have had it. It is not renewed any more.
    bool is_lost() const
    {
        if (!is_here()) {
            return true;
        }
        std::lock_guard<std::mutex> guard(mutex_);
        // The thread may still wait for an answer, as after a suspension.
        is_lost_ = is_lost_ || (!is_over_ && Clock::now() >= until_);
        return is_lost_;
    }
    // `callback` runs once if the lock is lost before its release, on a thread of the
    // lock. It must not release the lock. If the lock is already lost, it runs at once.
    void on_lost(std::function<void()> callback)
    {
        {
            std::lock_guard<std::mutex> guard(mutex_);
            if (!is_lost_) {
                on_lost_ = std::move(callback);
                return;
            }
        }
        callback();
    }
    // Releases the lock. False: it was lost before, so another holder may have had it. A
    // second call, also by another thread, does nothing.
    bool release()
    {
        if (!is_here()) {
            forget();
            return false;
        }
        std::lock_guard<std::mutex> one_caller(releasing_);
        {
            std::lock_guard<std::mutex> guard(mutex_);
            is_over_ = true;
            if (changes_) {
                changes_->close();
            }
        }
        changed_->notify_all();
        if (thread_.joinable()) {
            thread_.join();
            bool had_time = left().count() > 0;
            State state = keys_.release();
            std::lock_guard<std::mutex> guard(mutex_);
            is_lost_ = is_lost_ || state == State::lost ||
                       (state == State::unknown && !had_time);
            until_ = Clock::time_point{};
        }
        return !is_lost();
    }

  private:
    // A forked child has a copy of this object, but neither the lock nor the thread.
    bool is_here() const
    {
        return ::getpid() == process_;
    }
    // `changed_` still counts the thread as waiting, so it could not be destroyed.
    void forget()
    {
        if (thread_.joinable()) {
            thread_.detach();
        }
        (void)changed_.release();
    }
    void take(Time patience, const std::function<bool()> &go_on)
    {
        const Time longest{1000};
        auto began = Clock::now(); // a sum with `patience` could overflow
        std::string watched;
        std::optional<Subscription> changes;
        for (int n_late = 0;;) {
            auto start = Clock::now();
            bool is_taken = keys_.take();
            until_ = start + ttl_;
            if (is_taken && until_ > Clock::now()) {
                return;
            }
            // After a late answer, only our own key may have been in the way.
            bool is_late = is_taken || (n_late > 0 && keys_.blocker().empty());
            if (is_late && n_late < 2) { // as after an election
                n_late++;
                continue;
            }
            Time waited = Clock::now() - began;
            Time left = patience.count() < 0 ? longest : patience - waited;
            if (left.count() <= 0) {
                throw Error(DEBROS_ETIMEDOUT,
                            is_late ? "the lock " + keys_.name() +
                                          " expires before the answer arrives: give it "
                                          "more than " +
                                          std::to_string(ttl_.count()) + " ms"
                                    : "others hold the lock " + keys_.name());
            }
            if (is_late) {
                ask(go_on);
                continue;
            }
            if (!keys_.blocker().empty() && (!changes || keys_.blocker() != watched)) {
                watched = keys_.blocker();
                changes = kv_.watch(watched, WatchOptions{true, ""}).get();
                continue; // it may have changed before
            }
            wait(changes, std::min(left, longest), go_on);
        }
    }
    void ask(const std::function<bool()> &go_on) const
    {
        if (go_on && !go_on()) {
            throw Error(DEBROS_ECANCELED,
                        "nobody waits for the lock " + keys_.name() + " any more");
        }
    }
    // Waits for a change, or until `time` has passed.
    void wait(std::optional<Subscription> &changes, Time time,
              const std::function<bool()> &go_on) const
    {
        const Time turn{100};
        bool has_changed = false;
        for (; !has_changed && time.count() > 0; time -= turn) {
            ask(go_on);
            if (keys_.blocker().empty()) {
                return;
            }
            auto event = changes->next(std::min(time, turn));
            has_changed = event.has_value();
            if (has_changed && event->type == DEBROS_EVENT_CLOSED) {
                changes.reset();
            }
        }
    }

    // ---- The thread ----

    void keep()
    {
        auto next = until_ - ttl_ + ttl_ / 3;
        if (!pause(Clock::now() + std::min(ttl_ / 20, Time{100}))) {
            return; // most locks are held only for a moment
        }
        watch();
        if (keys_.look(until_) == State::lost) {
            lose();
            return;
        }
        while (pause(next)) {
            auto start = Clock::now();
            State state = start < next ? keys_.look(until_) : keys_.renew(until_);
            if (state == State::held && start >= next) {
                std::lock_guard<std::mutex> guard(mutex_);
                until_ = start + ttl_;
            }
            next = state != State::held ? start + ttl_ / 20
                   : start >= next      ? start + ttl_ / 3
                                        : next;
            if (state == State::lost || left().count() == 0) {
                lose();
                return;
            }
        }
    }
    // Notices at once if somebody breaks the lock, not only at the next renewal.
    void watch()
    {
        auto changes = kv_.watch(keys_.watched(), WatchOptions{true, ""})
                           .timeout(keys_.timeout(until_))
                           .wait_alone();
        std::lock_guard<std::mutex> guard(mutex_);
        if (changes && !is_over_) {
            changes_ = std::move(changes).value();
        }
    }
    // Waits until `next`, or until something changes or the time is over. False: the lock
    // was released.
    bool pause(Clock::time_point next)
    {
        // after the machine has slept, less time is left than expected
        const Time turn{1000};
        bool has_changed = false;
        std::unique_lock<std::mutex> guard(mutex_);
        while (!is_over_ && !has_changed && Clock::now() < std::min(next, until_)) {
            Time time = std::min(std::min(next, until_) - Clock::now(), turn);
            if (!changes_) {
                changed_->wait_for(guard, time, [this] { return is_over_; });
                continue;
            }
            guard.unlock();
            auto event = changes_->next(std::max(time, Time{1}));
            guard.lock();
            if (event && event->type == DEBROS_EVENT_CLOSED) {
                changes_.reset();
            }
            has_changed = event && keys_.concerns(*event);
        }
        return !is_over_;
    }
    void lose()
    {
        std::function<void()> callback;
        {
            std::lock_guard<std::mutex> guard(mutex_);
            is_lost_ = true;
            callback = std::move(on_lost_);
        }
        if (callback) {
            callback();
        }
    }

    Kv kv_;
    detail::LockKeys keys_; // used only by the thread while it runs
    Time ttl_;
    std::mutex releasing_;
    mutable std::mutex mutex_;
    std::unique_ptr<std::condition_variable> changed_ =
        std::make_unique<std::condition_variable>();
    pid_t process_ = ::getpid();
    std::optional<Subscription> changes_;
    Clock::time_point until_{};
    std::function<void()> on_lost_;
    mutable bool is_lost_ = false;
    bool is_over_ = false;
    std::thread thread_;
};

} // namespace debros
