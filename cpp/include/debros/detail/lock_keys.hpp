// How a lock is stored in the key-value store. This file has no threads; lock.hpp calls
// it in time.
#pragma once
#include "kv.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <cstdio>
#include <ctime>
#include <optional>
#include <random>
#include <string>
#include <utility>
#include <vector>

namespace debros
{
namespace detail
{

// A clock that also runs while the machine sleeps, like the time of the lock in the
// cluster.
struct BootClock {
    using duration = std::chrono::milliseconds;
    using rep = duration::rep;
    using period = duration::period;
    using time_point = std::chrono::time_point<BootClock>;
    static constexpr bool is_steady = true;

    static time_point now() noexcept
    {
#ifdef CLOCK_BOOTTIME
        timespec t{};
        (void)clock_gettime(CLOCK_BOOTTIME, &t);
        return time_point(std::chrono::duration_cast<duration>(
            std::chrono::seconds{t.tv_sec} + std::chrono::nanoseconds{t.tv_nsec}));
#else
        return time_point(std::chrono::duration_cast<duration>(
            std::chrono::steady_clock::now().time_since_epoch()));
#endif
    }
};

// The lock NAME is the key `_lock/NAME`. The key expires, so the lock becomes free some
// time after its holder has died.
//
// Programs of earlier versions use the key NAME itself. For these programs the holder
// also puts a mark there if the key has no value. A value that never expires belongs to
// somebody else: it stays, and the earlier programs wait as long as it exists.
//
// A namespace with partitions refuses to write both keys together. Earlier programs
// cannot use its keys, so a lock has no mark there.
class LockKeys
{
  public:
    using Time = std::chrono::milliseconds;
    using Moment = BootClock::time_point;
    enum class State { held, lost, unknown };

    LockKeys(Kv kv, std::string name, Time ttl)
        : kv_(std::move(kv)), name_(std::move(name)), key_(key_of(name_)), ttl_(ttl),
          owner_(make_owner())
    {
    }

    // True: the lock is held for `ttl`, counted from the time before this call. Throws
    // Error.
    bool take()
    {
        if (has_partitions_) {
            return take_alone();
        }
        auto taken = kv_.commit({KvOp::create(key_, owner_, ttl_),
                                 KvOp::create(name_, owner_, ttl_)})
                         .wait();
        if (taken) {
            version_ = taken.value()[0].version;
            mark_ = taken.value()[1].version;
            return true;
        }
        if (taken.error().reason() == DEBROS_REASON_SEVERAL_PARTITIONS) {
            has_partitions_ = true;
            return take_alone();
        }
        if (taken.error().err() != DEBROS_ECONFLICT &&
            taken.error().err() != DEBROS_ETIMEDOUT) {
            throw taken.error();
        }
        return take_beside(kv_.get_many({key_, name_}).get(),
                           taken.error().err() == DEBROS_ECONFLICT);
    }
    // The key that take() has to wait for; "": try again.
    const std::string &blocker() const
    {
        return blocker_;
    }

    // For one request. It ends with the lock, so that its holder learns of that in time.
    Time timeout(Moment until) const
    {
        return std::clamp(until - BootClock::now(), Time{1}, ttl_ / 3);
    }

    // Holds the lock for another `ttl`, counted from the time before this call.
    State renew(Moment until = Moment::max())
    {
        for (int i = 0; i < tries; i++) {
            std::vector<KvOp> ops = {KvOp::touch(key_, ttl_, version_)};
            if (!mark_.empty()) {
                ops.push_back(KvOp::touch(name_, ttl_, mark_));
            }
            auto renewed =
                kv_.commit(std::move(ops)).timeout(timeout(until)).wait_alone();
            if (!renewed && renewed.error().err() != DEBROS_ECONFLICT) {
                return State::unknown;
            }
            bool is_whole = has_partitions_ || !mark_.empty();
            State state = renewed && is_whole ? State::held : look(until);
            if (renewed || state != State::held) {
                return renewed && state == State::unknown ? State::held : state;
            }
        }
        return State::unknown;
    }

    // Checks whether the lock is still held, without extending its time. Adds the mark
    // when the key NAME has no value any more. `is_new`: it was just taken.
    State look(Moment until = Moment::max(), bool is_new = false)
    {
        std::vector<std::string> keys = {key_, name_};
        keys.resize(has_partitions_ ? 1 : 2);
        auto found = kv_.get_many(keys).timeout(timeout(until)).wait_alone();
        if (!found) { // its namespace can be gone
            return found.error().err() == DEBROS_ENOTFOUND ? State::lost : State::unknown;
        }
        const auto &lock = found.value()[0];
        if (!lock || lock->version != version_) {
            return State::lost;
        }
        if (has_partitions_) {
            return State::held;
        }
        const auto &plain = found.value()[1];
        if (plain) {
            mark_ = plain->version == mark_ ? mark_ : "";
            bool is_lock = is_new ? plain->ttl.count() != 0 : is_old_lock(*plain);
            return mark_.empty() && is_lock ? State::lost : State::held;
        }
        if (!mark_.empty()) {
            return State::lost; // somebody has broken it
        }
        auto marked =
            kv_.create(name_, owner_, ttl_).timeout(timeout(until)).wait_alone();
        mark_ = marked ? marked.value() : "";
        return marked ? State::held : State::unknown;
    }

    // False: it was lost before.
    State release()
    {
        State state = State::held;
        const Time patience = std::min(ttl_, Time{3000});
        for (int i = 0; i < tries; i++) {
            std::vector<KvOp> ops = {KvOp::check(key_, version_), KvOp::remove(key_)};
            if (!mark_.empty() && state == State::held) {
                ops.push_back(KvOp::check(name_, mark_));
                ops.push_back(KvOp::remove(name_));
            }
            auto released = kv_.commit(std::move(ops)).timeout(patience).wait_alone();
            if (released || state == State::lost) {
                return state;
            }
            if (released.error().err() != DEBROS_ECONFLICT) {
                return State::unknown; // it expires
            }
            state = look();
        }
        return State::unknown;
    }

    // The key that somebody deletes to break the lock.
    const std::string &watched() const
    {
        return has_partitions_ ? key_ : name_;
    }
    // Whether a change of that key may concern the lock.
    bool concerns(const Event &event) const
    {
        const std::string &own = has_partitions_ ? version_ : mark_;
        return event.type == DEBROS_EVENT_DELETE || event.type == DEBROS_EVENT_CLOSED ||
               event.type == DEBROS_EVENT_LIST_AGAIN ||
               (event.type == DEBROS_EVENT_PUT && !own.empty() &&
                event.pair.version != own);
    }

    // Rises whenever anybody takes the lock, with any version of this library.
    std::uint64_t number() const
    {
        std::uint64_t number = 0;
        for (std::size_t i = 2; i < 10 && i < version_.size(); i++) {
            number = number << 8 | static_cast<unsigned char>(version_[i]);
        }
        return number;
    }
    const std::string &name() const
    {
        return name_;
    }

  private:
    static constexpr int tries = 3;
    static constexpr std::size_t owner_size = 32;
    static constexpr std::size_t key_max = 1024;
    static constexpr const char *digits = "0123456789abcdef";

    // A name may be as long as a key. When the resulting key would be too long, its end
    // is replaced by a hash of the name.
    static std::string key_of(const std::string &name)
    {
        std::string key = "_lock/" + name;
        if (key.size() > key_max) {
            std::uint64_t hash = 0xcbf29ce484222325; // FNV-1a
            for (unsigned char c : name) {
                hash = (hash ^ c) * 0x100000001b3;
            }
            char text[20];
            std::snprintf(text, sizeof text, "#%016llx",
                          static_cast<unsigned long long>(hash));
            key = key.substr(0, key_max - 17) + text;
        }
        return key;
    }
    // Identifies our own request when its answer was lost.
    static std::string make_owner()
    {
        std::random_device random;
        std::string owner;
        for (std::size_t i = 0; i < owner_size; i++) {
            owner += digits[random() % 16];
        }
        return owner;
    }
    // A lock of a program of an earlier version.
    static bool is_old_lock(const Pair &pair)
    {
        return pair.ttl.count() != 0 && pair.value.size() == owner_size &&
               pair.value.find_first_not_of(digits) == std::string::npos;
    }

    bool take_alone()
    {
        auto taken = kv_.create(key_, owner_, ttl_).wait();
        if (taken) {
            version_ = taken.value();
            return true;
        }
        if (taken.error().err() != DEBROS_EEXISTS &&
            taken.error().err() != DEBROS_ETIMEDOUT) {
            throw taken.error();
        }
        const std::optional<Pair> lock = kv_.get_many({key_}).get()[0];
        if (lock && lock->value == owner_) { // the answer was lost
            version_ = lock->version;
            return renew() == State::held;
        }
        blocker_ = lock ? key_ : "";
        return false;
    }

    // At least one of the two keys exists, or the time has run out. Only a conflict shows
    // that the namespace has no partitions.
    bool take_beside(const std::vector<std::optional<Pair>> &found, bool had_conflict)
    {
        const auto &lock = found[0];
        const auto &plain = found[1];
        if (lock && lock->value == owner_) { // the answer was lost
            version_ = lock->version;
            mark_ = plain && plain->value == owner_ ? plain->version : "";
            return renew() == State::held;
        }
        // A value with a time to live there may be a lock.
        blocker_ = lock ? key_ : plain && plain->ttl.count() != 0 ? name_ : "";
        if (!blocker_.empty() || !plain || !had_conflict) {
            return false;
        }
        auto taken = kv_.create(key_, owner_, ttl_).wait();
        if (!taken) {
            return false;
        }
        version_ = taken.value();
        mark_.clear();
        if (look(Moment::max(), true) == State::held) {
            return true;
        }
        (void)release(); // a program of an earlier version was faster
        return false;
    }

    Kv kv_;
    std::string name_;
    std::string key_;
    Time ttl_;
    std::string owner_;
    std::string version_; // of key_
    // the version of name_; "": the value there belongs to somebody else
    std::string mark_;
    std::string blocker_;
    bool has_partitions_ = false;
};

} // namespace detail
} // namespace debros
