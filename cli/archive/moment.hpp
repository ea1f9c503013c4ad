// Times as users write and read them.
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace cli::archive
{

// Unix milliseconds. Empty: the newest state.
using Moment = std::optional<int64_t>;

// RFC 3339 with a zone, or an age such as "10m". Empty: it is neither.
std::optional<int64_t> read_moment(std::string_view text, int64_t now_ms);
// The same by this machine's clock. Throws UsageError, which names `option`.
int64_t parse_moment(const std::string &text, const char *option);
// "2026-11-28T19:32:00.250Z"
std::string moment_text(int64_t ms);

} // namespace cli::archive
