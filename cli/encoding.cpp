#include "encoding.hpp"

#include "errors.hpp"

#include <algorithm>
#include <cctype>
#include <cerrno>
#include <utility>
#include <vector>

namespace cli
{
namespace
{

using std::string_view_literals::operator""sv;

const size_t longest_mark = 4;
const char no_text = '\xff'; // never occurs in UTF-8

struct Mark {
    std::string_view bytes;
    const char *encoding;
};

// UTF-32 comes first, because its mark begins like that of UTF-16.
const Mark marks[] = {{"\xff\xfe\0\0"sv, "UTF-32LE"},
                      {"\0\0\xfe\xff"sv, "UTF-32BE"},
                      {"\xff\xfe"sv, "UTF-16LE"},
                      {"\xfe\xff"sv, "UTF-16BE"},
                      {"\xef\xbb\xbf"sv, "UTF-8"}};

std::string upper(std::string text)
{
    std::transform(text.begin(), text.end(), text.begin(),
                   [](unsigned char c) { return std::toupper(c); });
    return text;
}

// The first two characters of most files are Latin letters, digits or signs. In UTF-16
// one of the two bytes of each is zero.
std::string by_first_characters(std::string_view bytes)
{
    auto are_zero = [&](size_t a, size_t b) {
        return bytes[a] == '\0' && bytes[b] == '\0';
    };
    if (bytes.size() < 4 || are_zero(0, 2) == are_zero(1, 3)) {
        return "UTF-8";
    }
    return are_zero(1, 3) ? "UTF-16LE" : "UTF-16BE";
}

size_t unit_of(const std::string &encoding)
{
    bool is_16 = encoding.compare(0, 6, "UTF-16") == 0;
    return is_16 ? 2 : encoding.compare(0, 6, "UTF-32") == 0 ? 4 : 1;
}

std::unique_ptr<Converter> converter_of(const std::string &encoding)
{
    return encoding == "UTF-8" ? nullptr : std::make_unique<Converter>(encoding);
}

// The word that contains this byte.
std::string_view around(std::string_view text, size_t at)
{
    const size_t longest = 30;
    const char ends[] = " \t\r\n'\",;()";
    size_t begin = text.find_last_of(ends, at);
    begin = begin == text.npos ? 0 : begin + 1;
    begin = at - begin > longest ? at : begin;
    return text.substr(begin,
                       std::min(text.find_first_of(ends, at) - begin, 2 * longest));
}

// Shows how bytes read in code pages that programs still use.
std::string readings_of(std::string_view bytes)
{
    static const char *const pages[] = {"WINDOWS-1252", "WINDOWS-1250", "WINDOWS-1251",
                                        "MACINTOSH",    "GB18030",      "GBK",
                                        "SHIFT_JIS",    "EUC-KR",       "CP850"};
    std::vector<std::string> seen;
    std::string text;
    for (const char *page : pages) {
        if (!Converter::knows(page)) {
            continue;
        }
        std::string reading;
        Decoder decoder(page);
        decoder.add(bytes, reading);
        decoder.finish(reading);
        bool is_new = std::find(seen.begin(), seen.end(), reading) == seen.end();
        if (is_new && valid_utf8(reading) == reading.size()) {
            text += (seen.empty() ? "" : ", ") + std::string(page) + " reads '" +
                    excerpt(reading) + "'";
            seen.push_back(reading);
        }
    }
    return text;
}

} // namespace

Decoder::Decoder(std::string encoding) : encoding_(upper(std::move(encoding)))
{
    if (encoding_ == "UTF8") {
        encoding_ = "UTF-8";
    }
    if (!encoding_.empty()) {
        converter_ = converter_of(encoding_);
    }
}

void Decoder::detect()
{
    is_detected_ = true;
    for (const Mark &mark : marks) {
        if (raw_.compare(0, mark.bytes.size(), mark.bytes) == 0) {
            raw_.erase(0, mark.bytes.size());
            encoding_ = mark.encoding;
            converter_ = converter_of(encoding_);
            return;
        }
    }
    if (encoding_.empty()) {
        encoding_ = by_first_characters(raw_);
        converter_ = converter_of(encoding_);
    }
}

void Decoder::convert(std::string &out, bool is_last)
{
    std::string_view rest = raw_;
    for (bool goes_on = true; goes_on;) {
        int error = converter_->convert(out, rest);
        if (error == EILSEQ || (error == EINVAL && is_last)) {
            out += no_text;
            rest.remove_prefix(std::min(rest.size(), unit_of(encoding_)));
        }
        goes_on = error == E2BIG || error == EILSEQ || (is_last && !rest.empty());
    }
    raw_.erase(0, raw_.size() - rest.size());
}

void Decoder::decode(std::string &out, bool is_last)
{
    size_t begin = out.size();
    if (!is_detected_) {
        detect();
    }
    if (converter_) {
        convert(out, is_last);
    } else {
        out += std::exchange(raw_, "");
    }
    if (!has_begun_ && out.size() > begin) {
        has_begun_ = true;
        size_t cr =
            // the LF that belongs to the last CR may come in the next piece
            out.find('\r', begin);
        has_cr_ends_ =
            cr < out.size() - (is_last ? 0 : 1) && out.find('\n', begin) == out.npos;
    }
    if (has_cr_ends_) {
        std::replace(out.begin() + static_cast<std::ptrdiff_t>(begin), out.end(), '\r',
                     '\n');
    }
}

void Decoder::add(std::string_view bytes, std::string &out)
{
    raw_ += bytes;
    if (is_detected_ || raw_.size() >= longest_mark) {
        decode(out, false);
    }
}

void Decoder::finish(std::string &out)
{
    decode(out, true);
}

std::string to_utf8(std::string_view bytes, const std::string &name,
                    const std::string &encoding)
{
    Decoder decoder(encoding);
    std::string text;
    decoder.add(bytes, text);
    decoder.finish(text);
    if (text.find('\0') != text.npos) {
        throw UsageError(name + " contains zero bytes, so it is not a text file");
    }
    if (unit_of(decoder.encoding()) > 1) { // half of a surrogate pair is not a character
        for (size_t at = 0; (at = text.find(no_text, at)) != text.npos; at += 3) {
            text.replace(at, 1, "\xef\xbf\xbd");
        }
    }
    return text;
}

size_t read_character(char32_t &c, std::string_view text)
{
    static const char32_t smallest[] = {0, 0, 0x80, 0x800, 0x10000};
    c = static_cast<unsigned char>(text[0]);
    if (c < 0x80) {
        return 1;
    }
    size_t size = c < 0xc0 ? 0 : c < 0xe0 ? 2 : c < 0xf0 ? 3 : c < 0xf8 ? 4 : 0;
    if (size == 0 || text.size() < size) {
        return 0;
    }
    c &= 0x7fU >> size;
    for (size_t i = 1; i < size; i++) {
        auto byte = static_cast<unsigned char>(text[i]);
        if ((byte & 0xc0) != 0x80) {
            return 0;
        }
        c = c << 6 | (byte & 0x3fU);
    }
    bool is_surrogate = c >= 0xd800 && c <= 0xdfff;
    return c < smallest[size] || c > 0x10ffff || is_surrogate ? 0 : size;
}

size_t valid_utf8(std::string_view text)
{
    size_t at = 0;
    char32_t c = 0;
    for (size_t size = 1; size > 0 && at < text.size(); at += size) {
        bool is_ascii = static_cast<unsigned char>(text[at]) < 0x80;
        size = is_ascii ? 1 : read_character(c, text.substr(at));
    }
    return at;
}

void append_utf8(std::string &out, char32_t character)
{
    static const unsigned char first[] = {0, 0xc0, 0xe0, 0xf0};
    int more = character < 0x80 ? 0 : character < 0x800 ? 1 : character < 0x10000 ? 2 : 3;
    out += static_cast<char>(first[more] | (character >> (6 * more)));
    while (more-- > 0) {
        out += static_cast<char>(0x80 | ((character >> (6 * more)) & 0x3f));
    }
}

void check_text(std::string_view text, const std::string &encoding,
                const std::string &where)
{
    bool is_ascii = std::all_of(text.begin(), text.end(),
                                [](unsigned char c) { return c > 0 && c < 0x80; });
    size_t at = is_ascii ? text.size() : std::min(valid_utf8(text), text.find('\0'));
    if (at >= text.size()) {
        return;
    }
    if (text[at] == '\0') {
        throw Failure(exit_failed,
                      where + "there is a zero byte after '" +
                          excerpt(text.substr(0, at)) +
                          "': this is not a text file, or it is UTF-16 (then say "
                          "--encoding UTF-16LE)");
    }
    std::string_view word = around(text, at);
    std::string what = where + "'" + excerpt(word) + "' is not text in " + encoding;
    throw Failure(exit_failed,
                  encoding != "UTF-8"
                      ? what + ": is the file in another --encoding?"
                      : what + ". Use --encoding with the encoding of the file: " +
                            readings_of(word));
}

void check_argument(std::string_view text, const std::string &what,
                    const std::string &advice)
{
    size_t at = valid_utf8(text);
    if (at < text.size()) {
        throw UsageError(what + ": '" + excerpt(around(text, at)) +
                         "' is not text in UTF-8: " + advice);
    }
}

std::string excerpt(std::string_view text)
{
    const size_t longest = 40;
    std::string out;
    while (!text.empty() && out.size() < longest) {
        size_t valid = valid_utf8(text.substr(0, longest));
        std::string_view part = text.substr(0, valid > 0 ? valid : 1);
        out += valid > 0 ? part : "?";
        text.remove_prefix(part.size());
    }
    std::replace_if(
        out.begin(), out.end(), [](unsigned char c) { return c < 0x20 || c == 0x7f; },
        ' ');
    return out + (text.empty() ? "" : "...");
}

} // namespace cli
