// Opens any file that `debros load` accepts as a SQLite database. Nothing is sent before
// the whole file was read without an error.
#pragma once
#include "load/load_csv.hpp"
#include "sqlite.hpp"

#include <string>
#include <vector>

namespace cli
{

enum class SourceKind { script, database, csv };

// Decides from the first bytes and the file name extension. Throws Failure when the file
// cannot be read.
SourceKind kind_of(const std::string &path);

// The table name for a CSV, taken from the file name.
std::string table_of(const std::string &path);

// "-" reads stdin. For a script only the option for the encoding is used. `notes`
// receives messages for the user about the result. Throws Failure with the file and the
// line. In a script, debros_caller() returns `caller`.
Database read_source(const std::string &path, SourceKind kind, const CsvOptions &options,
                     const std::string &caller, std::vector<std::string> &notes);

} // namespace cli
