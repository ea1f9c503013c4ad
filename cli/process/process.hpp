// Runs this program again as a child process.
#pragma once
#include <string>
#include <vector>

#include <sys/types.h>

namespace cli
{

// Starts this program with `args` (without its name). stdout and stderr are appended to
// `log`. The child ends when this process ends. Throws Failure.
pid_t spawn_self(const std::vector<std::string> &args, const std::string &log);
// Call it at the start of the program: it is the part of such a child. A program that
// npx has started ends with its parent too.
void follow_parent();

// How a process has ended: "exited with 5" or "was killed by signal 9 (Killed)".
std::string describe_end(int wait_status);

} // namespace cli
