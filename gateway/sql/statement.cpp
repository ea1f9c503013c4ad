#include "gateway/sql/statement.hpp"

#include <algorithm>
#include <string>

namespace gateway::sql
{
namespace
{

constexpr std::size_t max_shown_name = 100;

// How a place has got its value. A later one wins.
enum class Given : char { nothing, by_place, by_bare_name, by_name };

Error wrong_values(std::string message)
{
    return {DEBROS_EINVAL, DEBROS_REASON_PARAMETER_COUNT, std::move(message)};
}

Error wrong_count(const Text &text, std::size_t n_values)
{
    return wrong_values("the statement has " + std::to_string(text.n_parameters) +
                        " parameters, but the number of values is " +
                        std::to_string(n_values));
}

Error missing_value(const Text &text, std::size_t place)
{
    std::string shown = std::to_string(place + 1);
    // ?1, ?01 and ?001 name one place. The work must not be larger than the request.
    if (text.places.size() <= 2 * text.n_parameters) {
        for (const auto &[name, at] : text.places) {
            if (at == place) {
                shown = name.substr(0, max_shown_name);
            }
        }
    }
    return wrong_values("there is no value for the parameter " + shown);
}

// False: the statement has no such parameter.
bool place_value(Statement &statement, std::vector<Given> &given, const NamedValue &named)
{
    auto put = [&](const std::string &name, Given how) {
        auto found = statement.text->places.find(name);
        if (found == statement.text->places.end()) {
            return false;
        }
        if (given[found->second] <= how) {
            given[found->second] = how;
            statement.values[found->second] = named.value;
        }
        return true;
    };
    std::string name(named.name);
    if (put(name, Given::by_name)) {
        return true;
    }
    bool is_used = false;
    name.insert(0, 1, ' ');
    for (char first : {':', '@', '$', '?'}) {
        name[0] = first;
        is_used |= put(name, Given::by_bare_name);
    }
    return is_used;
}

} // namespace

Error bind(Statement &statement, const std::vector<NamedValue> &named, UnusedName unused)
{
    const Text &text = *statement.text;
    std::size_t n_plain = statement.values.size();
    if (text.verb == "EXPLAIN" && n_plain == 0 && named.empty()) {
        return {};
    }
    if (named.empty() || n_plain > text.n_parameters) {
        return n_plain == text.n_parameters ? Error() : wrong_count(text, n_plain);
    }
    // One value can have four names. The work must not be larger than the request.
    constexpr std::size_t few_parameters = 64;
    if (text.n_parameters > few_parameters + n_plain + 4 * named.size()) {
        return wrong_count(text, n_plain + named.size());
    }
    std::vector<Given> given(text.n_parameters, Given::nothing);
    std::fill_n(given.begin(), n_plain, Given::by_place);
    statement.values.resize(text.n_parameters);
    for (const NamedValue &one : named) {
        if (!place_value(statement, given, one) && unused == UnusedName::refused) {
            return wrong_values("the statement has no parameter with the name " +
                                std::string(one.name.substr(0, max_shown_name)));
        }
    }
    auto gap = std::find(given.begin(), given.end(), Given::nothing);
    return gap == given.end()
               ? Error()
               : missing_value(text, static_cast<std::size_t>(gap - given.begin()));
}

} // namespace gateway::sql
