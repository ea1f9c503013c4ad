// What the system tells about the processes of this machine.
#pragma once
#include <cstdint>
#include <string>
#include <vector>

#include <sys/types.h>

namespace cli
{

struct ProcessInfo {
    pid_t pid = 0;
    pid_t parent = 0;
    pid_t session = 0;
    std::uint64_t start = 0; // a later process with the same pid has another one
    std::string name;
};

// Those that run or are stopped. Empty if the system does not tell.
std::vector<ProcessInfo> all_processes();

// Whether the process continues after its terminal was closed, as with nohup.
bool ignores_hangup(pid_t pid);

// Identifies the pipe that is this descriptor of the process. Empty: it is no pipe.
std::string pipe_name(pid_t pid, int fd);

} // namespace cli
