#include "gateway/rest/condition.hpp"

#include "gateway/http/parameters.hpp"
#include "gateway/http/refusal.hpp"

#include <algorithm>

namespace gateway::rest
{
namespace
{

void skip(std::string_view &text, std::string_view characters)
{
    text.remove_prefix(std::min(text.find_first_not_of(characters), text.size()));
}

// False: `text` does not begin with a tag.
bool take_tag(EntityTag &tag, std::string_view &text)
{
    tag.is_weak = text.substr(0, 2) == "W/";
    text.remove_prefix(tag.is_weak ? 2 : 0);
    bool is_quoted = text.substr(0, 1) == "\"";
    std::size_t end =
        is_quoted ? text.find('"', 1)
                  : std::min(text.find_first_not_of("0123456789abcdef"), text.size());
    if (end == std::string_view::npos || end == 0) {
        return false;
    }
    tag.text = is_quoted ? text.substr(1, end - 1) : text.substr(0, end);
    text.remove_prefix(is_quoted ? end + 1 : end);
    return true;
}

// False: it is malformed.
bool take_tags(std::vector<EntityTag> &tags, std::string_view text)
{
    for (skip(text, " \t,"); !text.empty(); skip(text, " \t,")) {
        if (!take_tag(tags.emplace_back(), text)) {
            return false;
        }
        skip(text, " \t");
        if (!text.empty() && text.front() != ',') {
            return false;
        }
    }
    return !tags.empty();
}

} // namespace

bool Condition::matches_strongly(std::string_view current) const
{
    auto is_same = [&](const EntityTag &tag) {
        return !tag.is_weak && tag.text == current;
    };
    return !current.empty() && (is_any || std::any_of(tags.begin(), tags.end(), is_same));
}

bool Condition::matches_weakly(std::string_view current) const
{
    auto is_same = [&](const EntityTag &tag) { return tag.text == current; };
    return !current.empty() && (is_any || std::any_of(tags.begin(), tags.end(), is_same));
}

Condition parse_condition(std::string_view header, std::string_view value)
{
    Condition condition;
    skip(value, " \t");
    condition.is_any = value.substr(0, value.find_last_not_of(" \t") + 1) == "*";
    if (!condition.is_any && !take_tags(condition.tags, value)) {
        throw Refusal(DEBROS_EINVAL,
                      "the header " + std::string(header) +
                          " must be *, or ETags in quotes with commas between them, and "
                          "not " +
                          in_quotes(value));
    }
    return condition;
}

} // namespace gateway::rest
