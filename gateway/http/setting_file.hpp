// Reads a small text file that a setting names.
#pragma once
#include <string>

namespace gateway
{

// Returns UTF-8 without a byte order mark. Throws Refusal, which names the key.
std::string read_setting_file(const std::string &key, const std::string &path);

} // namespace gateway
