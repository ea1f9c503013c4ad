#include "load/plain_insert.hpp"

#include "sqltext/splitter.hpp"

#include <charconv>

namespace cli
{
namespace
{

const size_t max_literals = 999; // every build of SQLite allows so many

bool skip(std::string_view &rest, std::string_view text)
{
    bool is_there = !rest.empty() && rest[0] == text[0] &&
                    (text.size() == 1 || rest.substr(0, text.size()) == text);
    rest.remove_prefix(is_there ? text.size() : 0);
    return is_there;
}

bool skip_digits(std::string_view &rest)
{
    size_t n = 0;
    while (n < rest.size() && rest[n] >= '0' && rest[n] <= '9') {
        n++;
    }
    rest.remove_prefix(n);
    return n > 0;
}

// `rest` begins behind the opening quote, here and in read_blob().
bool read_text(PlainInsert &out, std::string_view &rest)
{
    std::string text;
    for (size_t end; (end = rest.find('\'')) != rest.npos; text += '\'') {
        text += rest.substr(0, end);
        rest.remove_prefix(end + 1);
        if (!skip(rest, "'")) {
            out.params.emplace_back(std::move(text));
            return true;
        }
    }
    return false;
}

int hex_digit(char c)
{
    int lower = c | 0x20;
    bool is_digit = (c >= '0' && c <= '9') | (lower >= 'a' && lower <= 'f');
    return is_digit ? (c & 15) + 9 * (c >> 6) : -1;
}

bool read_blob(PlainInsert &out, std::string_view &rest)
{
    size_t end = rest.find('\'');
    if (end == rest.npos || end % 2 != 0) {
        return false;
    }
    debros::Blob blob;
    blob.bytes.resize(end / 2);
    for (size_t i = 0; i < end; i += 2) {
        int high = hex_digit(rest[i]), low = hex_digit(rest[i + 1]);
        if (high < 0 || low < 0) {
            return false;
        }
        blob.bytes[i / 2] = static_cast<std::uint8_t>(high << 4 | low);
    }
    rest.remove_prefix(end + 1);
    out.params.emplace_back(std::move(blob));
    return true;
}

// SQLite converts a real number itself, so that it gets the same last bit.
bool read_number(PlainInsert &out, std::string_view &rest)
{
    const char *begin = rest.data();
    skip(rest, "-");
    if (!skip_digits(rest)) {
        return false;
    }
    if (!skip(rest, ".")) {
        std::int64_t integer = 0;
        bool fits = std::from_chars(begin, rest.data(), integer).ec == std::errc();
        out.sql += '?';
        out.params.emplace_back(integer);
        return fits;
    }
    skip_digits(rest);
    if ((skip(rest, "e+") || skip(rest, "e-")) && !skip_digits(rest)) {
        return false;
    }
    out.sql += "CAST(? AS REAL)";
    out.params.emplace_back(std::string(begin, rest.data()));
    return true;
}

bool read_literal(PlainInsert &out, std::string_view &rest)
{
    bool is_valid = true;
    if (skip(rest, "'")) {
        is_valid = read_text(out, rest);
    } else if (skip(rest, "X'") || skip(rest, "x'")) {
        is_valid = read_blob(out, rest);
    } else if (skip(rest, "NULL")) {
        out.params.emplace_back(nullptr);
    } else {
        return read_number(out, rest);
    }
    out.sql += '?';
    return is_valid;
}

} // namespace

bool read_plain_insert(PlainInsert &out, std::string_view statement)
{
    std::string_view rest = statement;
    if (!skip(rest, "INSERT INTO ")) {
        return false;
    }
    SqlToken table = next_token(rest);
    rest.remove_prefix(table.text.size());
    if ((table.kind != SqlToken::word && table.kind != SqlToken::name) ||
        !(skip(rest, " VALUES(") || skip(rest, " VALUES ("))) {
        return false;
    }
    out.sql = statement.substr(0, statement.size() - rest.size());
    out.params.clear();
    while (out.params.size() < max_literals && read_literal(out, rest)) {
        if (!skip(rest, ",")) {
            out.sql += ')';
            return rest == ")";
        }
        out.sql += ',';
        skip(rest, " ");
    }
    return false;
}

} // namespace cli
