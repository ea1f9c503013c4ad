#include "load/csv_number.hpp"

#include "load/digits.hpp"
#include "system.hpp"

#include <algorithm>
#include <charconv>
#include <cmath>

namespace cli
{
namespace
{

const size_t exact_digits = 15; // that a double always keeps
const double exact_limit = 1LL << 53; // a double can represent every integer up to here

const std::string_view spaces[] = {" ", "\t", "\xc2\xa0", "\xe2\x80\xaf"};
const std::string_view minus = "\xe2\x88\x92"; // the typographic minus sign

bool is_digit(char c)
{
    return c >= '0' && c <= '9';
}

class Parser
{
  public:
    Parser(std::string_view text, char mark) : text_(text), mark_(mark)
    {
    }

    std::optional<CsvNumber> parse()
    {
        if (skip("-") || skip(minus)) {
            plain_ = "-";
        }
        if (!whole() || !fraction() || !exponent() || !text_.empty()) {
            return std::nullopt;
        }
        return value();
    }

  private:
    bool skip(std::string_view word)
    {
        bool is_there = text_.substr(0, word.size()) == word;
        text_.remove_prefix(is_there ? word.size() : 0);
        return is_there;
    }

    // Copies digits to `plain_`; returns how many.
    size_t digits()
    {
        auto end = std::find_if_not(text_.begin(), text_.end(), is_digit);
        auto size = static_cast<size_t>(end - text_.begin());
        plain_ += text_.substr(0, size);
        text_.remove_prefix(size);
        return size;
    }

    bool whole()
    {
        bool has_zero = text_.substr(0, 1) == "0";
        digits_ = digits();
        if (digits_ == 0) { // a number such as .5
            plain_ += "0";
            return text_.size() > 1 && text_[0] == mark_ && is_digit(text_[1]);
        }
        std::string_view separator;
        for (std::string_view one : {mark_ == '.' ? "," : ".", "'", "\xe2\x80\x99",
                                     "\xc2\xa0", "\xe2\x80\xaf"}) {
            separator = text_.substr(0, one.size()) == one ? one : separator;
        }
        bool can_group = !has_zero && digits_ <= 3;
        while (!separator.empty() && skip(separator)) {
            size_t more = digits();
            digits_ += more;
            if (!can_group || more != 3) {
                return false;
            }
        }
        return !has_zero || digits_ == 1;
    }

    bool fraction()
    {
        if (text_.empty() || text_[0] != mark_) {
            return true;
        }
        text_.remove_prefix(1);
        plain_ += '.';
        is_real_ = true;
        return digits() > 0;
    }

    // 12E4 may be a name. In a number, the exponent has a sign, or the number has a
    // fraction.
    bool exponent()
    {
        if (!skip("e") && !skip("E")) {
            return true;
        }
        bool is_minus = skip("-");
        bool has_sign = is_minus || skip("+");
        plain_ += is_minus ? "e-" : "e";
        has_exponent_ = true;
        return (has_sign || is_real_) && digits() > 0;
    }

    std::optional<CsvNumber> value() const
    {
        const char *end = plain_.data() + plain_.size();
        bool is_integer = !is_real_ && !has_exponent_;
        std::int64_t integer = 0;
        if (is_integer &&
            std::from_chars(plain_.data(), end, integer).ec == std::errc()) {
            return CsvNumber{integer, true, false};
        }
        double real = 0;
        if (read_number(plain_.data(), end, real).ec != std::errc()) {
            return std::nullopt;
        }
        bool is_kept = !is_integer && is_exact(real, plain_);
        bool is_too_long = digits_ > exact_digits && (is_integer || !prints_as(real));
        if (has_exponent_ && real == std::floor(real) && std::abs(real) < exact_limit) {
            // for example 1.2E+01 from a spreadsheet
            return CsvNumber{static_cast<std::int64_t>(real), is_kept, is_too_long};
        }
        return CsvNumber{real, is_kept, is_too_long};
    }

    // Whether the double is printed with the digits of this number.
    bool prints_as(double real) const
    {
        char text[400];
        auto end =
            std::to_chars(text, text + sizeof text, real, std::chars_format::fixed);
        std::string digits = plain_;
        if (!has_exponent_) { // 1.50 is 1.5, and 2.0 is 2
            digits.erase(digits.find_last_not_of('0') + 1);
            digits.erase(digits.find_last_not_of('.') + 1);
        }
        return end.ec == std::errc() && digits == std::string(text, end.ptr);
    }

    std::string_view text_; // the text that was not read yet
    char mark_;
    std::string plain_; // in the form that from_chars() needs
    size_t digits_ = 0; // before the decimal mark
    bool is_real_ = false;
    bool has_exponent_ = false;
};

} // namespace

std::string_view trimmed(std::string_view text)
{
    for (bool goes_on = true; goes_on;) {
        goes_on = false;
        for (std::string_view space : spaces) {
            if (text.substr(0, space.size()) == space) {
                text.remove_prefix(space.size());
                goes_on = true;
            }
            if (text.size() >= space.size() &&
                text.substr(text.size() - space.size()) == space) {
                text.remove_suffix(space.size());
                goes_on = true;
            }
        }
    }
    return text;
}

std::optional<CsvNumber> parse_any_number(std::string_view text, char mark)
{
    return Parser(trimmed(text), mark).parse();
}

std::optional<debros::Value> parse_number(std::string_view text, char mark)
{
    auto number = parse_any_number(text, mark);
    return number && !number->is_too_long ? std::optional(number->value) : std::nullopt;
}

} // namespace cli
