// Compares the digits of a number in a file with those that a double keeps.
#pragma once
#include <string_view>

namespace cli
{

// Whether the double gives the digits of the number again.
bool is_exact(double real, std::string_view number);

} // namespace cli
