#include "converter.hpp"

#include "errors.hpp"

#include <cctype>
#include <cerrno>
#include <cstdint>
#include <utility>

#include <iconv.h>

namespace cli
{
namespace
{

#if defined(__linux__) && !defined(__GLIBC__)
constexpr bool is_musl = true;
#else
constexpr bool is_musl = false;
#endif

constexpr std::size_t converted_part_bytes = 4096;

std::string letters_and_digits(const std::string &name)
{
    std::string out;
    for (char c : name) {
        out.append(std::isalnum(static_cast<unsigned char>(c)) != 0 ? 1 : 0, c);
    }
    return out;
}

void *open_iconv(std::string encoding)
{
    std::string name = letters_and_digits(encoding);
    // iconv accepts //IGNORE after a name, and would then leave out characters. musl
    // reads other characters for a part of GB18030 and of CP932.
    if (encoding.find('/') != std::string::npos ||
        (is_musl && (name == "GB18030" || name == "CP932"))) {
        return nullptr;
    }
    // For a file without a mark, each C library assumes another order of the bytes.
    if (name == "UTF16" || name == "UTF32" || name == "UCS2") {
        encoding = name.insert(3, "-") + "LE";
    }
    iconv_t opened = ::iconv_open("UTF-8", encoding.c_str());
    return reinterpret_cast<std::intptr_t>(opened) == -1 ? nullptr : opened;
}

int convert_part(iconv_t state, std::string &out, std::string_view &bytes)
{
    char text[converted_part_bytes];
    char *to = text;
    std::size_t room = sizeof text;
    auto *in = const_cast<char *>(bytes.data());
    std::size_t left = bytes.size();
    std::size_t done = ::iconv(state, left > 0 ? &in : nullptr, &left, &to, &room);
    int error = done == SIZE_MAX ? errno : 0;
    out.append(text, static_cast<std::size_t>(to - text));
    bytes.remove_prefix(bytes.size() - left);
    return error;
}

// musl would read some character for a pair that is outside of JIS X 0208.
bool is_wrong_shift_jis(std::string_view pair)
{
    auto second = static_cast<unsigned char>(pair[1]);
    return static_cast<unsigned char>(pair[0]) > 0xea || second < 0x40 || second > 0xfc;
}

// Converts one character at a time, to correct musl.
int convert_jis(iconv_t state, bool is_shift_jis, std::string &out,
                std::string_view &bytes)
{
    for (std::size_t size = 1; size <= bytes.size(); size++) {
        std::string_view one = bytes.substr(0, size);
        bool is_wrong = is_shift_jis && size == 2 && is_wrong_shift_jis(one);
        int error = is_wrong ? EILSEQ : convert_part(state, out, one);
        if (error == EINVAL) {
            continue;
        }
        if (error != 0) {
            return error;
        }
        // The wide backslash must not begin an escape of JSON.
        if (size == 2 && out.back() == '\\') {
            out.replace(out.size() - 1, 1, "\uff3c");
        }
        bytes.remove_prefix(std::exchange(size, 0));
    }
    return bytes.empty() ? 0 : EINVAL;
}

} // namespace

Converter::Converter(const std::string &encoding) : iconv_(open_iconv(encoding))
{
    if (iconv_ == nullptr) {
        throw UsageError("the encoding '" + encoding + "' is unknown: " +
                         (is_musl ? "this build has only common ones, such as "
                                    "WINDOWS-1252, ISO-8859-2 and GBK. Convert the file "
                                    "with `iconv -f NAME -t UTF-8`"
                                  : "`iconv --list` prints all names"));
    }
    std::string name = letters_and_digits(encoding);
    is_shift_jis_ = name == "SHIFTJIS" || name == "SJIS";
    is_jis_ = is_shift_jis_ || name == "EUCJP" || name == "ISO2022JP";
}

Converter::~Converter()
{
    ::iconv_close(static_cast<iconv_t>(iconv_));
}

bool Converter::knows(const std::string &encoding)
{
    void *opened = open_iconv(encoding);
    return opened != nullptr && ::iconv_close(static_cast<iconv_t>(opened)) == 0;
}

int Converter::convert(std::string &out, std::string_view &bytes)
{
    auto *state = static_cast<iconv_t>(iconv_);
    return is_musl && is_jis_ ? convert_jis(state, is_shift_jis_, out, bytes)
                              : convert_part(state, out, bytes);
}

} // namespace cli
