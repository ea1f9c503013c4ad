// The timeout for writes whose duration grows with the data.
#pragma once
#include "options.hpp"

namespace cli
{

constexpr std::chrono::milliseconds no_deadline{DEBROS_NO_DEADLINE};

// Only --timeout limits such a write; database.request_timeout does not.
inline std::chrono::milliseconds long_write_timeout(const Options &options)
{
    return options.timeout.empty() ? no_deadline
                                   : parse_duration(options.timeout, "--timeout");
}

} // namespace cli
