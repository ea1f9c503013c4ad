// Converts a CSV to a table of a SQLite database on this machine, which `debros load`
// then sends.
#pragma once
#include "load/file_options.hpp"
#include "load/text_file.hpp"
#include "sqlite.hpp"

#include <string>
#include <vector>

namespace cli
{

// `notes` receives messages for the user about the result. Throws Failure with the line.
Database read_csv(TextFile &file, const FileOptions &options,
                  std::vector<std::string> &notes);

} // namespace cli
