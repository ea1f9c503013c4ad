#include "gateway/rest/version.hpp"

namespace gateway::rest
{
namespace
{

// The format is stored with each key, so it cannot change: the log index in 8 bytes, the
// number of the write in 4, and for a deletion 4 more. See command/change.h.
constexpr std::size_t index_bytes = 8;
constexpr std::size_t deletion_version_bytes = 16;

} // namespace

std::optional<std::string> parse_version(std::string_view text)
{
    constexpr std::string_view digits = "0123456789abcdef";
    if ((text.size() != 2 * write_version_bytes &&
         text.size() != 2 * deletion_version_bytes) ||
        text.find_first_not_of(digits) != std::string_view::npos) {
        return std::nullopt;
    }
    std::string version;
    for (std::size_t i = 0; i < text.size(); i += 2) {
        version +=
            static_cast<char>(digits.find(text[i]) << 4U | digits.find(text[i + 1]));
    }
    return version;
}

std::string version_after(std::uint64_t index)
{
    std::string version(write_version_bytes, '\xff');
    for (std::size_t i = 0; i < index_bytes; i++) {
        version[i] = static_cast<char>(index >> (8 * (index_bytes - 1 - i)));
    }
    return version;
}

} // namespace gateway::rest
