// Runs an SQL script in a SQLite database on this machine, which `debros load` then
// sends.
#pragma once
#include "sqlite.hpp"

#include <string>

namespace cli
{

// "-" is stdin. debros_caller() returns `caller`. Throws Failure with the line.
Database run_script(const std::string &path, const std::string &encoding,
                    const std::string &caller);

} // namespace cli
