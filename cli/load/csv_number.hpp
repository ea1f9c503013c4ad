// Reads numbers in the forms that spreadsheets and programs write into a CSV.
#pragma once
#include <debros/debros.hpp>

#include <optional>
#include <string>
#include <string_view>

namespace cli
{

// Returns a 64-bit integer or a real. Returns nothing for other text, and for text that a
// number would change: leading zeros, or too many digits. `mark` is the decimal mark, '.'
// or ','. The other one, an apostrophe or a no-break space may separate thousands.
std::optional<debros::Value> parse_number(std::string_view text, char mark);

struct CsvNumber {
    debros::Value value;
    bool is_exact;
    bool is_too_long; // the digits that are lost can be before the decimal mark
};

// The same, but a number that is too long is rounded too.
std::optional<CsvNumber> parse_any_number(std::string_view text, char mark);

// Without spaces and no-break spaces at both ends.
std::string_view trimmed(std::string_view text);

} // namespace cli
