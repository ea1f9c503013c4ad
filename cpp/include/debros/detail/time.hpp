// Converts times of C++ to those of debros.h.
#pragma once
#include "error.hpp"

#include <debros.h>

#include <chrono>
#include <cstdint>
#include <string>

namespace debros::detail
{

// A cast would make a time above 49 days a short one, and a negative time a long one. So
// the first becomes the longest time, and the second throws Error.
inline debros_msec to_msec(std::chrono::milliseconds time, const char *name = "a time")
{
    if (time.count() < 0) {
        throw Error(DEBROS_EINVAL, std::string(name) + " is " +
                                       std::to_string(time.count()) +
                                       " ms: use 0 or more");
    }
    return time.count() > std::int64_t{UINT32_MAX}
               ? UINT32_MAX
               : static_cast<debros_msec>(time.count());
}

// The same, but -1 ms is the longest time, as for next() and Lock.
inline debros_msec to_msec_or_longest(std::chrono::milliseconds time, const char *name)
{
    return time.count() == -1 ? UINT32_MAX : to_msec(time, name);
}

// Another negative time than -1 ms has passed.
inline debros_msec to_timeout(std::chrono::milliseconds time)
{
    return time.count() < -1 ? 1 : to_msec_or_longest(time, "the timeout");
}

// A time that is out of range stays so, and the library refuses it.
inline std::uint32_t to_ttl_s(std::chrono::seconds ttl)
{
    bool fits = ttl.count() >= 0 && ttl.count() <= std::int64_t{UINT32_MAX};
    return fits ? static_cast<std::uint32_t>(ttl.count()) : UINT32_MAX;
}

} // namespace debros::detail
