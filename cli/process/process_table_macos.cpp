#include "process/process_table.hpp"

#include <csignal>

#include <libproc.h>
#include <sys/sysctl.h>
#include <unistd.h>

namespace cli
{
namespace
{

// See KERN_PROC in sysctl(3).
std::vector<kinfo_proc> ask_kernel(int which, pid_t pid)
{
    int name[] = {CTL_KERN, KERN_PROC, which, pid};
    std::size_t size = 0;
    if (::sysctl(name, 4, nullptr, &size, nullptr, 0) != 0) {
        return {};
    }
    // More processes can start between the two calls.
    std::vector<kinfo_proc> found(2 * (size / sizeof(kinfo_proc) + 1));
    size = found.size() * sizeof(kinfo_proc);
    bool is_read = ::sysctl(name, 4, found.data(), &size, nullptr, 0) == 0;
    found.resize(is_read ? size / sizeof(kinfo_proc) : 0);
    return found;
}

} // namespace

std::vector<ProcessInfo> all_processes()
{
    std::vector<ProcessInfo> out;
    for (const kinfo_proc &entry : ask_kernel(KERN_PROC_ALL, 0)) {
        const extern_proc &one = entry.kp_proc;
        std::uint64_t start = one.p_starttime.tv_sec * 1000000 + one.p_starttime.tv_usec;
        if (one.p_pid > 0 && one.p_stat != SZOMB) {
            out.push_back({one.p_pid, entry.kp_eproc.e_ppid, ::getsid(one.p_pid), start,
                           one.p_comm});
        }
    }
    return out;
}

bool ignores_hangup(pid_t pid)
{
    std::vector<kinfo_proc> found = ask_kernel(KERN_PROC_PID, pid);
    return !found.empty() && sigismember(&found[0].kp_proc.p_sigignore, SIGHUP);
}

std::string pipe_name(pid_t pid, int fd)
{
    pipe_fdinfo info{};
    int size = ::proc_pidfdinfo(pid, fd, PROC_PIDFDPIPEINFO, &info, sizeof info);
    bool is_pipe = size == sizeof info && info.pipeinfo.pipe_handle != 0;
    return is_pipe ? std::to_string(info.pipeinfo.pipe_handle) : "";
}

} // namespace cli
