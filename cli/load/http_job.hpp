// The process of one backup or load over HTTP: see gateway/rqlite/job_protocol.hpp.
#pragma once
#include <string>
#include <vector>

namespace cli
{

// `args` stand after the command. Returns the exit code.
int run_http_job(const std::vector<std::string> &args);

} // namespace cli
