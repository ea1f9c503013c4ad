// Versions of keys as text: in an ETag, in a list, and as the id of an event.
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace gateway::rest
{

// The version of a deletion is longer. No key has it.
constexpr std::size_t write_version_bytes = 12;

// The bytes of a version that cli::hex() has written. Empty if the text is not one.
std::optional<std::string> parse_version(std::string_view text);

// The version that follows each change of the log entry `index`, and no later one.
// Versions follow each other in the order of their bytes.
std::string version_after(std::uint64_t index);

} // namespace gateway::rest
