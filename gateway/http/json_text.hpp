// What the readers and the writer of JSON share.
#pragma once
#include <cstdint>
#include <cstring>
#include <string_view>

namespace gateway
{

// The first place from `at` that has a quote, a backslash, a control character or a byte
// outside of ASCII; or the end. It looks at eight bytes at once.
inline std::size_t skip_plain_ascii(std::string_view text, std::size_t at)
{
    constexpr std::uint64_t each = 0x0101010101010101;
    for (std::uint64_t word = 0; at + sizeof word <= text.size(); at += sizeof word) {
        std::memcpy(&word, text.data() + at, sizeof word);
        // A byte that falls below zero gets its highest bit.
        std::uint64_t marks = word | (word - each * ' ') | ((word ^ each * '"') - each) |
                              ((word ^ each * '\\') - each);
        if ((marks & each * 0x80) != 0) {
            break;
        }
    }
    for (; at < text.size(); at++) {
        auto c = static_cast<unsigned char>(text[at]);
        if (c < ' ' || c >= 0x80 || c == '"' || c == '\\') {
            break;
        }
    }
    return at;
}

} // namespace gateway
