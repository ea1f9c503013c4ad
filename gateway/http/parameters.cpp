#include "gateway/http/parameters.hpp"

#include "gateway/http/refusal.hpp"

#include <algorithm>

namespace gateway
{

std::string listed(Names names)
{
    std::string text;
    for (std::string_view name : names) {
        text.append(text.empty() ? "" : ", ").append(name);
    }
    return text;
}

void allow_parameters(const Target &target, Names known)
{
    for (auto at = target.query.begin(); at != target.query.end(); ++at) {
        const std::string &name = at->first;
        if (std::find(known.begin(), known.end(), name) == known.end()) {
            throw Refusal(DEBROS_EINVAL,
                          "unknown parameter " + in_quotes(name) + ": this route has " +
                              (known.size() == 0 ? "none" : listed(known)));
        }
        if (std::any_of(target.query.begin(), at,
                        [&](const auto &earlier) { return earlier.first == name; })) {
            throw Refusal(DEBROS_EINVAL, "the parameter " + in_quotes(name) +
                                             " is in the query twice: give it once");
        }
    }
}

void refuse_nul(std::string_view text, std::string_view what)
{
    if (text.find('\0') != std::string_view::npos) {
        throw Refusal(DEBROS_EINVAL, std::string(what) + " must not contain a zero byte");
    }
}

} // namespace gateway
