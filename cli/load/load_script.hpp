// Runs an SQL script in a SQLite database on this machine, which `debros load` then
// sends.
#pragma once
#include "load/text_file.hpp"
#include "sqlite.hpp"

#include <set>
#include <string>
#include <vector>

namespace cli
{

// What a script has asked for, and its result does not show: it has run in an empty
// database. All names are in capitals.
struct AskedNames {
    // Those behind IF [NOT] EXISTS. The result is right only if they do not exist.
    // With true, it is that of a trigger: a table can have it too.
    std::set<std::pair<std::string, bool>> absent;
    std::vector<std::string> zeroed; // PRAGMAs that are stored in the database
    bool allows_orphans = false;     // by orphans_mark
};

// debros_caller() returns `caller`. Throws Failure with the line.
Database run_script(TextFile &file, const std::string &caller, AskedNames &asked);

} // namespace cli
