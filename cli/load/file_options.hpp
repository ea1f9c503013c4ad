// What the user says about a file that `debros load` reads, and what is known of its
// table.
#pragma once
#include <string>
#include <vector>

namespace cli
{

struct DeclaredColumn {
    std::string name;
    std::string type;         // as in CREATE TABLE
    std::string default_sql;  // "": it has no default
    bool is_searched = false; // by a full-text index
};

// datatype3.html, 3.1. INTEGER counts as `numeric`, and BLOB and ANY as `none`.
enum class Affinity { none, text, numeric, real };

Affinity affinity_of(const DeclaredColumn &column);
// Whether it is declared for numbers. A type such as DATE is not.
bool is_number_column(const DeclaredColumn &column);

struct FileOptions {
    std::string table;     // "": the name of the file
    std::string encoding;  // "": found from the file
    std::string delimiter; // "": found from the file
    std::string decimal;   // "": found from the file
    unsigned skip = 0;     // lines at the beginning of a CSV
    bool no_header = false;
    std::vector<DeclaredColumn> columns; // of the table, if it exists already
};

// The column of the existing table; nullptr: there is none with this name.
const DeclaredColumn *find_column(const FileOptions &options, const std::string &name);
// "the table T has no column 'NAME': it has a, b"
std::string no_such_column(const FileOptions &options, const std::string &name);

// Compares names like SQLite.
bool same_name(const std::string &a, const std::string &b);

} // namespace cli
