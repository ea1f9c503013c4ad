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

const char *parameter_text(const Target &target, std::string_view name)
{
    for (const auto &[key, value] : target.query) {
        if (key == name) {
            refuse_nul(value, "the parameter " + in_quotes(name));
            return value.c_str();
        }
    }
    return nullptr;
}

Json parse_fields(std::string_view body, std::size_t max_bytes, Names known)
{
    if (body.size() > max_bytes) {
        throw Refusal(DEBROS_ELIMIT, "the body of this route has at most " +
                                         std::to_string(max_bytes >> 10U) + " KiB");
    }
    Json json = parse_json(body);
    if (!json_is_object(json.get())) {
        throw Refusal(DEBROS_EINVAL,
                      "the body must be a JSON object, with the fields " + listed(known));
    }
    for (void *at = json_object_iter(json.get()); at != nullptr;
         at = json_object_iter_next(json.get(), at)) {
        std::string_view name = json_object_iter_key(at);
        if (std::find(known.begin(), known.end(), name) == known.end()) {
            throw Refusal(DEBROS_EINVAL, "unknown field " + in_quotes(name) +
                                             ": the body has " + listed(known));
        }
    }
    return json;
}

} // namespace gateway
