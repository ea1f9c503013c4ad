#include "process/descendants.hpp"

#include "errors.hpp"

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <cstring>
#include <set>
#include <thread>

#include <fcntl.h>
#ifdef DBR_LINUX
#include <sys/prctl.h>
#endif
#include <sys/wait.h>
#include <unistd.h>

namespace cli
{
namespace
{

constexpr int kill_rounds = 500;
constexpr std::chrono::milliseconds kill_pause{10};

// The descendants of this process, the orphans, and their descendants.
std::vector<ProcessInfo> find_family(bool (*is_orphan)(const ProcessInfo &))
{
    std::vector<ProcessInfo> others = all_processes(), found;
    std::set<pid_t> family = {::getpid()};
    for (auto &process : others) {
        if (process.pid != ::getpid() && is_orphan(process)) {
            process.parent = ::getpid();
        }
    }
    for (bool has_grown = true; has_grown;) {
        auto is_stranger = [&family](const ProcessInfo &process) {
            return family.count(process.parent) == 0;
        };
        auto first = std::partition(others.begin(), others.end(), is_stranger);
        has_grown = first != others.end();
        for (auto at = first; at != others.end(); ++at) {
            family.insert(at->pid);
            found.push_back(std::move(*at));
        }
        others.erase(first, others.end());
    }
    return found;
}

} // namespace

#ifdef DBR_LINUX

void adopt_orphans()
{
    ::prctl(PR_SET_CHILD_SUBREAPER, 1);
}

void note_descendants()
{
}

std::vector<ProcessInfo> descendants()
{
    return find_family([](const ProcessInfo &) { return false; });
}

#else

constexpr int lowest_mark_fd = 50; // scripts use the low ones
constexpr std::chrono::milliseconds note_interval{250};

static struct {
    int fd = -1;
    std::string pipe;
    pid_t founder = 0; // it has the pipe too
    std::set<std::pair<pid_t, std::uint64_t>> seen;
    std::chrono::steady_clock::time_point seen_at;
} kin;

void adopt_orphans()
{
    int ends[2];
    if (kin.fd < 0 && ::pipe(ends) == 0) {
        kin.fd = ::fcntl(ends[0], F_DUPFD, lowest_mark_fd);
        kin.founder = ::getpid();
        ::close(ends[0]);
        ::close(ends[1]);
    }
    if (kin.fd < 0) {
        throw Failure(exit_failed, std::string("pipe: ") + std::strerror(errno));
    }
    kin.pipe = pipe_name(::getpid(), kin.fd);
}

void note_descendants()
{
    if (std::chrono::steady_clock::now() - kin.seen_at >= note_interval) {
        (void)descendants();
    }
}

std::vector<ProcessInfo> descendants()
{
    auto found = find_family([](const ProcessInfo &process) {
        return kin.seen.count({process.pid, process.start}) > 0 ||
               (process.pid != kin.founder && !kin.pipe.empty() &&
                pipe_name(process.pid, kin.fd) == kin.pipe);
    });
    kin.seen.clear();
    for (const auto &process : found) {
        kin.seen.emplace(process.pid, process.start);
    }
    kin.seen_at = std::chrono::steady_clock::now();
    return found;
}

#endif

std::vector<ProcessInfo> kill_descendants()
{
    std::vector<ProcessInfo> left;
    for (int i = 0; i < kill_rounds; i++) {
        while (::waitpid(-1, nullptr, WNOHANG) > 0) {
        }
        left = descendants();
        bool has_hit = false;
        for (const auto &process : left) {
            has_hit = ::kill(process.pid, SIGKILL) == 0 || has_hit;
        }
        if (!has_hit) {
            break;
        }
        // the kernel needs a moment for each process
        std::this_thread::sleep_for(kill_pause);
    }
    return left;
}

std::string describe(const std::vector<ProcessInfo> &processes)
{
    std::string out;
    for (const auto &process : processes) {
        out += (out.empty() ? "" : ", ") + process.name + " (" +
               std::to_string(process.pid) + ")";
    }
    return out;
}

} // namespace cli
