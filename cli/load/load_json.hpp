// Converts JSON objects to a table of a SQLite database on this machine, which `debros
// load` then sends.
#pragma once
#include "load/file_options.hpp"
#include "load/text_file.hpp"
#include "sqlite.hpp"

#include <string>
#include <vector>

namespace cli
{

// `is_lines`: the name of the file says that each line is a row. In a default of the
// table, debros_caller() returns `caller`. `notes` receives messages for the user about
// the result. Throws Failure with the line.
Database read_json(TextFile &file, const FileOptions &options, bool is_lines,
                   const std::string &caller, std::vector<std::string> &notes);

} // namespace cli
