// The Go driver below rqlite gives the values of DATE, DATETIME and TIMESTAMP columns in
// the form of RFC 3339. Pure functions; each returns "" if the value is not a time.
#pragma once
#include <cstdint>
#include <string>
#include <string_view>

namespace gateway::rqlite
{

// Unix time in seconds, or in milliseconds if it has more than 12 digits.
std::string date_of_number(std::int64_t time);
// A date, which can have a time after ' ' or 'T', and a zone after the time.
std::string date_of_text(std::string_view text);

} // namespace gateway::rqlite
