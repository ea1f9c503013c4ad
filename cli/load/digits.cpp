#include "load/digits.hpp"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <cstdint>
#include <string>

namespace cli
{
namespace
{

const size_t double_digits = 15; // that a double always keeps
const size_t max_digits = 60;    // that are compared with those of a double

// "125" for -0.012500e3.
std::string significant_digits(std::string_view number)
{
    std::string digits;
    for (char c : number.substr(0, number.find_first_of("eE"))) {
        if (c >= (digits.empty() ? '1' : '0') && c <= '9') {
            digits += c;
        }
    }
    return digits.erase(digits.find_last_not_of('0') + 1);
}

// `sqlite3 -json` prints a double with up to 20 digits, and its last ones are not exact:
// 19.989999999999998436 for 19.99. `own` are the first 20 digits of that double.
bool is_from_sqlite3(std::string digits, std::string own)
{
    const size_t compared = 19;
    const std::uint64_t tolerance = 3;
    if (digits.size() < compared || digits.size() > compared + 1) {
        return false;
    }
    digits.resize(compared);
    own.resize(compared, '0');
    std::uint64_t a = std::stoull(digits), b = std::stoull(own);
    return std::max(a, b) - std::min(a, b) <= tolerance;
}

} // namespace

bool is_exact(double real, std::string_view number)
{
    if (number.size() <= double_digits && std::isnormal(real)) {
        return true;
    }
    std::string digits = significant_digits(number);
    if (digits.empty() || digits.size() > max_digits) {
        return digits.empty();
    }
    char text[max_digits + 16];
    auto printed = [&](auto... precision) {
        auto end = std::to_chars(text, text + sizeof text, real,
                                 std::chars_format::scientific, precision...);
        return significant_digits({text, static_cast<size_t>(end.ptr - text)});
    };
    if (printed() == digits) {
        return true;
    }
    std::string own = printed(static_cast<int>(digits.size()) - 1);
    return own == digits || is_from_sqlite3(digits, printed(19));
}

} // namespace cli
