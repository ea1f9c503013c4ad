// Finds the processes that this process has started, and those that they have started, in
// any session and process group.
#pragma once
#include "process/process_table.hpp"

namespace cli
{

// From now on, descendants are also found after their parents have ended. A forked
// process calls it again. Throws Failure.
//
// Only Linux hands such orphans over. Elsewhere they are known by a pipe that they
// inherit, or because note_descendants() has seen them before.
void adopt_orphans();
// Call it several times a second.
void note_descendants();

// Returns those that run or are stopped.
std::vector<ProcessInfo> descendants();

// Sends SIGKILL until none is left, for a few seconds at most. Returns those that are
// left: processes of other users.
std::vector<ProcessInfo> kill_descendants();

// For example "sleep (4711), tar (4712)"
std::string describe(const std::vector<ProcessInfo> &processes);

} // namespace cli
