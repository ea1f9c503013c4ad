// The headers If-Match and If-None-Match (RFC 9110, section 13.1).
#pragma once
#include <string>
#include <string_view>
#include <vector>

namespace gateway::rest
{

struct EntityTag {
    std::string text; // without quotes
    bool is_weak = false;
};

struct Condition {
    bool is_any = false; // *
    std::vector<EntityTag> tags;

    bool is_set() const
    {
        return is_any || !tags.empty();
    }
    // `current` is the tag of the key; "": it does not exist. If-Match compares strongly,
    // and If-None-Match weakly.
    bool matches_strongly(std::string_view current) const;
    bool matches_weakly(std::string_view current) const;
};

// The result is set. A tag can also come without quotes, as a list has it. Throws
// Refusal, with the name of the header.
Condition parse_condition(std::string_view header, std::string_view value);

} // namespace gateway::rest
