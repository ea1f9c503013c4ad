#include "process/job_watch.hpp"

#include "gateway/rqlite/limits.hpp"
#include "process/signals.hpp"
#include "system.hpp"

#include <chrono>
#include <csignal>
#include <ctime>
#include <fstream>
#include <string>

#include <poll.h>
#include <sys/socket.h>
#include <sys/statvfs.h>
#include <unistd.h>

namespace cli
{
namespace
{

using gateway::rqlite::max_job_memory_bytes;
using gateway::rqlite::max_job_time_s;

constexpr int job_look_ms = 10;
// For undoing a load: time on the clock, and of the processor.
constexpr std::chrono::minutes undo_patience{2};
constexpr std::uint64_t undo_time_s = 10;

} // namespace

JobWatch::JobWatch(std::uint64_t keep_free) : keep_free_(keep_free)
{
#ifdef DBR_LINUX
    std::ofstream("/proc/self/oom_score_adj") << 1000; // the kernel spares the node
#endif
    note_interrupt();
    thread_ = std::thread([this] { watch(); });
}

JobWatch::~JobWatch()
{
    has_ended_ = true;
    thread_.join();
}

void JobWatch::answer(const gateway::Error &outcome)
{
    std::lock_guard<std::mutex> held(lock_);
    bool is_in_doubt = writes_ && gateway::may_be_applied(outcome);
    const gateway::Error &told = outcome && cause_ && !is_in_doubt ? cause_ : outcome;
    std::string line = std::to_string(told.code) + " " + std::to_string(told.reason) +
                       " " + told.message;
    if (!has_answered_) {
        (void)::send(STDIN_FILENO, line.data(), line.size(), MSG_NOSIGNAL);
    }
    has_answered_ = true;
}

bool JobWatch::has_used_time(std::uint64_t more_s) const
{
    auto used_s = static_cast<std::uint64_t>(std::clock() / CLOCKS_PER_SEC);
    return used_s >= max_job_time_s + (file_size_ >> 20U) + more_s;
}

gateway::Error JobWatch::look(bool is_called_off) const
{
    struct statvfs disk = {};
    if (::statvfs(".", &disk) == 0 &&
        std::uint64_t{disk.f_bavail} * disk.f_frsize < keep_free_) {
        return {DEBROS_ENOSPC, DEBROS_REASON_DISK_FULL,
                "the disk of this node has no room for the work, because " +
                    std::to_string(keep_free_ >> 20U) + " MiB must stay free"};
    }
    if (has_used_time(0)) {
        return {DEBROS_ELIMIT, DEBROS_REASON_MAX_TIME,
                "the file needs too much time for its size: use the program debros"};
    }
    return is_called_off ? gateway::Error{DEBROS_ECANCELED, 0, "the request has ended"}
                         : gateway::Error{};
}

void JobWatch::watch()
{
    gateway::Error cause;
    std::chrono::steady_clock::time_point since;
    while (!has_ended_) {
        pollfd gateway{cause ? -1 : STDIN_FILENO, POLLIN, 0};
        bool is_called_off = ::poll(&gateway, 1, job_look_ms) > 0;
        if (resident_bytes() > max_job_memory_bytes) {
            end_now({DEBROS_ELIMIT, DEBROS_REASON_MAX_MEMORY,
                     "a statement or a row of the file needs more than " +
                         std::to_string(max_job_memory_bytes >> 20U) + " MiB of memory"});
        }
        auto now = std::chrono::steady_clock::now();
        if (!cause) {
            cause = look(is_called_off);
            since = now;
            if (cause) {
                std::lock_guard<std::mutex> held(lock_);
                cause_ = cause;
                (void)std::raise(SIGINT);
            }
        }
        if (cause &&
            (!is_gentle_ || now - since > undo_patience || has_used_time(undo_time_s))) {
            end_now(cause);
        }
    }
}

// The gateway has made this process the leader of a group, to which gzip belongs too.
void JobWatch::end_now(const gateway::Error &cause)
{
    int reason = writes_ ? DEBROS_REASON_OUTCOME_UNKNOWN : cause.reason;
    answer({cause.code, reason, cause.message});
    ::kill(-::getpid(), SIGKILL);
    ::_exit(1);
}

} // namespace cli
