// Watches the process of an HTTP backup or load from a thread, and ends it at its limits,
// or when the gateway has closed its socket: see gateway/rqlite/job_protocol.hpp.
#pragma once
#include "gateway/http/refusal.hpp"

#include <atomic>
#include <cstdint>
#include <mutex>
#include <thread>

namespace cli
{

class JobWatch
{
  public:
    // `keep_free` is for the disk of the current folder.
    explicit JobWatch(std::uint64_t keep_free);
    ~JobWatch();
    JobWatch(const JobWatch &) = delete;
    JobWatch &operator=(const JobWatch &) = delete;

    // A larger file gets more time.
    void set_file_size(std::uint64_t bytes)
    {
        file_size_ = bytes;
    }
    // While this is on, the work has something to undo. It gets interrupted() first.
    void set_gentle(bool is_gentle)
    {
        is_gentle_ = is_gentle;
    }
    // From now on, a sudden end has an unknown outcome.
    void begin_writes()
    {
        writes_ = is_gentle_ = true;
    }
    // Writes the answer. For a refusal, a limit that was reached is the better cause.
    void answer(const gateway::Error &outcome);

  private:
    void watch();
    gateway::Error look(bool is_called_off) const;
    bool has_used_time(std::uint64_t more_s) const;
    [[noreturn]] void end_now(const gateway::Error &cause);

    std::uint64_t keep_free_;
    std::atomic<std::uint64_t> file_size_{0};
    std::atomic<bool> is_gentle_{false};
    std::atomic<bool> writes_{false};
    std::atomic<bool> has_ended_{false};
    std::mutex lock_; // for the next two
    gateway::Error cause_;
    bool has_answered_ = false;
    std::thread thread_;
};

} // namespace cli
