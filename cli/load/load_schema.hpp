// The schema of a SQLite database, in the order and form in which it is loaded.
#pragma once
#include "load/file_options.hpp"
#include "sqlite.hpp"

#include <string>
#include <vector>

namespace cli
{

struct LoadTable {
    std::string name;
    std::string staging; // its name until everything is loaded
    bool exists = false; // in the namespace
    bool is_copied = true; // otherwise it is created at the end, from the other tables
    std::string original; // the statement that created it
    std::string create; // the same with the temporary name
    std::vector<std::string> indexes; // on this table
    std::vector<std::string> all; // the columns that are copied: "rowid", "\"a\""
    std::string columns;              // "(a, b)"
    std::string select; // reads its rows
    std::string insert;               // "INSERT INTO ... VALUES "
};

struct LoadSchema {
    std::vector<LoadTable> tables;
    std::vector<std::string> indexes; // the statements that created them
    std::vector<debros::Statement> last; // run after all tables have their final names
};

// Throws Failure when something cannot be loaded.
LoadSchema read_schema(Database &source);

} // namespace cli
