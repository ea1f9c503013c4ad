// Runs an SQL script in a SQLite database on this machine, which `debros load` then
// sends.
#pragma once
#include "load/text_file.hpp"
#include "sqlite.hpp"

#include <set>
#include <string>

namespace cli
{

// The names, in capitals, of which a script has asked whether they exist. It has run
// in an empty database, so its result is right only if they do not.
// With true, it is that of a trigger: a table can have it too.
using AskedNames = std::set<std::pair<std::string, bool>>;

// debros_caller() returns `caller`. Throws Failure with the line.
Database run_script(TextFile &file, const std::string &caller, AskedNames &asked);

} // namespace cli
