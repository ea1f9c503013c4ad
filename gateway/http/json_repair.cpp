#include "gateway/http/json_repair.hpp"

#include <charconv>
#include <cstdint>

namespace gateway
{
namespace
{

constexpr std::size_t escape_size = 6; // a backslash, u, and four digits

enum class Surrogate { none, high, low };

Surrogate surrogate_at(std::string_view text)
{
    unsigned unit = 0;
    if (text.size() >= escape_size && text.substr(0, 2) == "\\u") {
        std::from_chars(text.data() + 2, text.data() + escape_size, unit, 16);
    }
    return unit < 0xD800 || unit > 0xDFFF ? Surrogate::none
           : unit < 0xDC00                ? Surrogate::high
                                          : Surrogate::low;
}

// These two return how many bytes of `text` they have used.
std::size_t copy_escape(std::string &out, std::string_view text)
{
    Surrogate first = surrogate_at(text);
    bool is_pair = first == Surrogate::high &&
                   surrogate_at(text.substr(escape_size)) == Surrogate::low;
    if (first != Surrogate::none && !is_pair) {
        out += "\\ufffd";
        return escape_size;
    }
    std::string_view escape = text.substr(0, is_pair ? 2 * escape_size : 2);
    out += escape;
    return escape.size();
}

std::size_t copy_number(std::string &out, std::string_view text)
{
    std::string_view number = text.substr(0, text.find_first_not_of("0123456789+-.eE"));
    std::int64_t value = 0;
    auto [end, error] = std::from_chars(number.begin(), number.end(), value);
    out += number;
    if (error == std::errc::result_out_of_range && end == number.end()) {
        out += ".0";
    }
    return number.size();
}

} // namespace

std::string repair_json(std::string_view text)
{
    std::string out;
    bool is_in_string = false;
    while (!text.empty()) {
        char c = text[0];
        if (is_in_string && c == '\\') {
            text.remove_prefix(copy_escape(out, text));
        } else if (!is_in_string && (c == '-' || (c >= '0' && c <= '9'))) {
            text.remove_prefix(copy_number(out, text));
        } else {
            is_in_string = is_in_string != (c == '"');
            out += c;
            text.remove_prefix(1);
        }
    }
    return out;
}

} // namespace gateway
