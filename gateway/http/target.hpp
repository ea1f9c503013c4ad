// The target of a request line: a path and a query (RFC 9112, section 3.2).
#pragma once
#include <debros.h>

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace gateway
{

struct Target {
    std::string ns;   // NAME of /ns/NAME/..., decoded; else ""
    std::string path; // without the two prefixes, and not decoded
    std::vector<std::pair<std::string, std::string>> query; // decoded
    debros_level read_level = DEBROS_LINEARIZABLE; // of [/ns/NAME]/read_level/LEVEL/...

    // The first value with this name; "" if it has no '='.
    std::optional<std::string_view> parameter(std::string_view name) const;
    // Throws Refusal if the value is not a whole number from `min` to `max`.
    std::optional<std::uint64_t> number(std::string_view name, std::uint64_t max,
                                        std::uint64_t min = 0) const;
    // True for the name alone, "true" and "1"; false without it, for "false" and "0".
    // Throws Refusal for other values, and for two that disagree.
    bool flag(std::string_view name) const;
};

// Throws Refusal. It does not resolve "." and "..", because keys are in paths.
Target parse_target(std::string_view text);

constexpr const char *level_names = "linearizable, strong, weak, none or auto";
std::optional<debros_level> level_named(std::string_view word);

// Replaces each %XX, once. Throws Refusal for any other '%'.
std::string percent_decode(std::string_view text);

} // namespace gateway
