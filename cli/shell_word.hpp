// A path or a name in a command that people paste into a shell.
#pragma once
#include <algorithm>
#include <cctype>
#include <string>

namespace cli
{

inline std::string shell_word(const std::string &text)
{
    bool is_plain = std::all_of(text.begin(), text.end(), [](unsigned char c) {
        return (c < 128 && std::isalnum(c) != 0) || c == '/' || c == '.' || c == '-' ||
               c == '_';
    });
    std::string quoted = "'";
    for (char c : text) {
        quoted += c == '\'' ? "'\\''" : std::string(1, c);
    }
    return is_plain && !text.empty() ? text : quoted + "'";
}

} // namespace cli
