// Writes results in the shapes of rqlite. Pure functions.
#pragma once
#include "gateway/http/refusal.hpp"
#include "gateway/rqlite/options.hpp"

#include <debros.h>

#include <cstddef>
#include <functional>
#include <string>
#include <string_view>

namespace gateway::rqlite
{

// Is told the size of a text while it grows: see Exchange::hold().
using Hold = std::function<Error(std::size_t)>;

// Appends one item. After an error of `hold`, `out` is as it was before.
Error write_result(std::string &out, const debros_result &result, const Options &options,
                   double seconds, const Hold &hold);
// Appends one item. `sqlite_code` is SQLite's extended code, or 0.
void write_error(std::string &out, const Error &error, int sqlite_code);

// Indents JSON that has no white space. It stays as it is if `hold` refuses.
void indent(std::string &json, const Hold &hold);

} // namespace gateway::rqlite
