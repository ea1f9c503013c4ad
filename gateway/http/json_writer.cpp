#include "gateway/http/json_writer.hpp"

#include "byte_text.hpp"
#include "gateway/http/json_text.hpp"
#include "gateway/http/limits.hpp"

#include <charconv>
#include <cmath>

namespace gateway
{
namespace
{

// The length of the character at the beginning, which is not ASCII; 0 if it is not UTF-8
// (RFC 3629, section 4).
std::size_t character_length(std::string_view text)
{
    auto byte = [&](std::size_t i) { return static_cast<unsigned char>(text[i]); };
    unsigned first = byte(0);
    std::size_t length = first >= 0xf0 ? 4 : first >= 0xe0 ? 3 : 2;
    if (first < 0xc2 || first > 0xf4 || text.size() < length) {
        return 0;
    }
    unsigned low = first == 0xe0 ? 0xa0 : first == 0xf0 ? 0x90 : 0x80;
    unsigned high = first == 0xed ? 0x9f : first == 0xf4 ? 0x8f : 0xbf;
    for (std::size_t i = 1; i < length; i++, low = 0x80, high = 0xbf) {
        if (byte(i) < low || byte(i) > high) {
            return 0;
        }
    }
    return length;
}

void append_escape(std::string &out, unsigned char c)
{
    if (c == '"' || c == '\\') {
        out += {'\\', static_cast<char>(c)};
    } else if (c == '\n' || c == '\r' || c == '\t') {
        out += c == '\n' ? "\\n" : c == '\r' ? "\\r" : "\\t";
    } else if (c < ' ') {
        const char *digits = "0123456789abcdef";
        out += {'\\', 'u', '0', '0', digits[c / 16], digits[c % 16]};
    } else {
        out += "\\ufffd";
    }
}

template <typename Number> void append_number(std::string &out, Number number)
{
    char digits[32];
    char *end = std::to_chars(digits, digits + sizeof digits, number).ptr;
    out.append(digits, static_cast<std::size_t>(end - digits));
}

} // namespace

void cut_back(std::string &answer, std::size_t size)
{
    bool is_worth_a_copy = answer.size() - size > uncounted_bytes + size / 8;
    answer.resize(size);
    if (is_worth_a_copy) {
        answer.shrink_to_fit();
    }
}

bool is_utf8(std::string_view bytes)
{
    for (std::size_t at = 0; at < bytes.size();) {
        bool is_ascii = static_cast<unsigned char>(bytes[at]) < 0x80;
        std::size_t length = is_ascii ? 1 : character_length(bytes.substr(at));
        if (length == 0) {
            return false;
        }
        at += length;
    }
    return true;
}

void JsonWriter::separate()
{
    char last = out_.empty() ? ' ' : out_.back();
    if (last != '{' && last != '[' && last != ':' && last != ' ' && last != '\n') {
        out_ += ',';
    }
}

JsonWriter &JsonWriter::begin_object()
{
    separate();
    out_ += '{';
    return *this;
}

JsonWriter &JsonWriter::end_object()
{
    out_ += '}';
    return *this;
}

JsonWriter &JsonWriter::begin_array()
{
    separate();
    out_ += '[';
    return *this;
}

JsonWriter &JsonWriter::end_array()
{
    out_ += ']';
    return *this;
}

JsonWriter &JsonWriter::key(std::string_view name)
{
    text(name);
    out_ += ':';
    return *this;
}

JsonWriter &JsonWriter::text(std::string_view value)
{
    separate();
    out_ += '"';
    std::size_t written = 0;
    for (std::size_t at = 0; at < value.size();) {
        auto c = static_cast<unsigned char>(value[at]);
        if (c >= ' ' && c < 0x80 && c != '"' && c != '\\') {
            at = skip_plain_ascii(value, at + 1);
        } else if (std::size_t length = character_length(value.substr(at))) {
            at += length;
        } else {
            out_ += value.substr(written, at - written);
            append_escape(out_, c);
            written = ++at;
        }
    }
    out_ += value.substr(written);
    out_ += '"';
    return *this;
}

JsonWriter &JsonWriter::base64(std::string_view bytes)
{
    separate();
    out_ += '"';
    out_ += cli::base64(bytes);
    out_ += '"';
    return *this;
}

JsonWriter &JsonWriter::integer(std::int64_t value)
{
    separate();
    append_number(out_, value);
    return *this;
}

JsonWriter &JsonWriter::natural(std::uint64_t value)
{
    separate();
    append_number(out_, value);
    return *this;
}

JsonWriter &JsonWriter::real(double value)
{
    if (!std::isfinite(value)) {
        return raw(std::isnan(value) ? "null" : value > 0 ? "1e999" : "-1e999");
    }
    separate();
    append_number(out_, value);
    return *this;
}

JsonWriter &JsonWriter::boolean(bool value)
{
    return raw(value ? "true" : "false");
}

JsonWriter &JsonWriter::null()
{
    return raw("null");
}

JsonWriter &JsonWriter::raw(std::string_view json)
{
    separate();
    out_ += json;
    return *this;
}

JsonWriter &JsonWriter::bytes_member(std::string_view name, std::string_view bytes)
{
    return is_utf8(bytes) ? key(name).text(bytes)
                          : key(std::string(name) + "_base64").base64(bytes);
}

} // namespace gateway
