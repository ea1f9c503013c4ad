// Words in headers.
#pragma once
#include <algorithm>
#include <string_view>

namespace gateway
{

// Without the case of ASCII letters.
inline bool is_same_word(std::string_view one, std::string_view other)
{
    auto lower = [](char c) { return c >= 'A' && c <= 'Z' ? c - 'A' + 'a' : c; };
    return std::equal(one.begin(), one.end(), other.begin(), other.end(),
                      [&](char a, char b) { return lower(a) == lower(b); });
}

inline std::string_view without_spaces(std::string_view text)
{
    const char *spaces = " \t\r\n";
    text.remove_prefix(std::min(text.size(), text.find_first_not_of(spaces)));
    return text.substr(0, text.find_last_not_of(spaces) + 1);
}

} // namespace gateway
