// Converts times of C++ to those of debros.h.
#pragma once
#include <debros.h>

#include <chrono>
#include <cstdint>

namespace debros::detail
{

// A time above 49 days becomes the longest one. A cast would make it a short one.
inline debros_msec to_msec(std::chrono::milliseconds time)
{
    return time.count() > std::int64_t{UINT32_MAX}
               ? UINT32_MAX
               : static_cast<debros_msec>(time.count());
}

// -1 ms is the longest wait, as for next() and Lock. Another negative time has passed.
inline debros_msec to_timeout(std::chrono::milliseconds time)
{
    return time.count() < -1 ? 1 : to_msec(time);
}

} // namespace debros::detail
