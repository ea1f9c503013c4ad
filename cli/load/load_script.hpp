// Runs an SQL script in a SQLite database on this machine, which `debros load` then
// sends.
#pragma once
#include "load/text_file.hpp"
#include "sqlite.hpp"

#include <set>
#include <string>

namespace cli
{

// debros_caller() returns `caller`. `asked`: see LoadOptions.
// Throws Failure with the line.
Database run_script(TextFile &file, const std::string &caller,
                    std::set<std::string> &asked);

} // namespace cli
