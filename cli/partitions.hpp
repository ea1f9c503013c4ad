// The option --partitions of the commands that fill a namespace.
#pragma once
#include "errors.hpp"

#include <cstdint>
#include <string>

namespace cli
{

inline std::uint64_t parse_partitions(const std::string &text)
{
    for (std::uint64_t n : {0U, 2U, 4U, 8U, 16U, 32U, 64U, 128U, 256U}) {
        if (text == std::to_string(n)) {
            return n;
        }
    }
    throw UsageError("--partitions cannot be " + text +
                     ": use a power of two from 2 to 256, or 0 for none");
}

} // namespace cli
