// The text of --help: commands and flags under headings, in lines of at most 80 columns.
#pragma once
#include "described.hpp"

#include <string>

namespace cli
{

// `path` is what the user types for this command, such as "debros kv put".
std::string help_text(const Described &command, const std::string &path);

} // namespace cli
