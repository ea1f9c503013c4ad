// The schema of a SQLite database, in the order and form in which it is loaded.
#pragma once
#include "load/file_options.hpp"
#include "sqlite.hpp"

#include <string>
#include <vector>

namespace cli
{

// A table whose rows travel. They wait in a staging table until everything is loaded.
struct LoadTable {
    const dbr_source_table *source = nullptr;
    std::string staging;
    std::string create;               // the staging table
    std::vector<std::string> indexes; // on it
    std::string insert;               // "INSERT INTO ... VALUES "
};

struct LoadSchema {
    Schema source;
    std::string prefix;             // of all staging tables
    std::vector<std::string> names; // of the tables, without shadow tables
    std::vector<LoadTable> tables;
    // Makes the database of the staging tables, while foreign keys are off.
    std::vector<std::string> last;
};

// `may_index`: the names of the indexes are free, so staging tables can have them.
// Throws Failure when something cannot be loaded.
LoadSchema read_schema(Database &source, bool may_index);

// Replaces `last` for a source of one table, which exists in the namespace.
std::vector<std::string> append_statements(const LoadTable &table);

} // namespace cli
