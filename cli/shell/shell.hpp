// The shell `debros sql`: reads SQL statements, and commands that begin with a dot, from
// a terminal or a pipe.
#pragma once
#include "session.hpp"

namespace cli
{

// Runs until the end of the input and returns the exit code. In a pipe the first error
// ends it, and its exit code is returned.
// `encoding` is that of a pipe and of files, as for Decoder.
int run_shell(Session &session, const Options &options, const std::string &encoding);

} // namespace cli
