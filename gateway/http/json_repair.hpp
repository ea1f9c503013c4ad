// JSON that JavaScript and Go write and read, but that Jansson refuses.
#pragma once
#include <string>
#include <string_view>

namespace gateway
{

// An integer beyond 64 bits becomes a real, and half of a surrogate pair U+FFFD. All else
// stays as it is, also if it is malformed.
std::string repair_json(std::string_view text);

} // namespace gateway
