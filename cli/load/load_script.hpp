// Runs an SQL script in a SQLite database on this machine, which `debros load` then
// sends.
#pragma once
#include "load/text_file.hpp"
#include "sqlite.hpp"

#include <string>

namespace cli
{

// debros_caller() returns `caller`. Throws Failure with the line.
Database run_script(TextFile &file, const std::string &caller);

} // namespace cli
