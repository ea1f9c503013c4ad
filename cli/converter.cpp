#include "converter.hpp"

#include "errors.hpp"

#include <cctype>
#include <cerrno>
#include <cstdint>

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

// The place of the first pair that is outside of JIS X 0208. musl would read another
// character there.
std::size_t find_wrong_shift_jis(std::string_view bytes)
{
    for (std::size_t at = 0; at + 1 < bytes.size(); at++) {
        auto first = static_cast<unsigned char>(bytes[at]);
        auto second = static_cast<unsigned char>(bytes[at + 1]);
        if (first >= 0x80 && (first < 0xa1 || first > 0xdf)) {
            if (first > 0xea || second < 0x40 || second > 0xfc) {
                return at;
            }
            at++;
        }
    }
    return std::string_view::npos;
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
    checks_shift_jis_ = is_musl && (name == "SHIFTJIS" || name == "SJIS");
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
    char text[converted_part_bytes];
    char *to = text;
    std::size_t room = sizeof text;
    std::size_t wrong = checks_shift_jis_
                            ? find_wrong_shift_jis(bytes.substr(0, room + 1))
                            : std::string_view::npos;
    auto *in = const_cast<char *>(bytes.data());
    std::size_t left = bytes.substr(0, wrong).size();
    std::size_t done = ::iconv(static_cast<iconv_t>(iconv_), left > 0 ? &in : nullptr,
                               &left, &to, &room);
    int error = done == SIZE_MAX ? errno : 0;
    out.append(text, static_cast<std::size_t>(to - text));
    bytes.remove_prefix(static_cast<std::size_t>(in - bytes.data()));
    return error == 0 && !bytes.empty() ? EILSEQ : error;
}

} // namespace cli
