#include "gateway/admin/bodies.hpp"

#include "gateway/http/json_reader.hpp"
#include "gateway/http/parameters.hpp"
#include "gateway/http/refusal.hpp"

namespace gateway::admin
{
namespace
{

constexpr std::size_t max_admin_body_bytes = 16U << 10U;
constexpr json_int_t max_ttl_s = 36525LL * 24 * 3600;

// A misspelled "ttl_s" must not make a token that never expires.
Json parse_object(std::string_view body, Names known)
{
    return parse_fields(body, max_admin_body_bytes, known);
}

// NULL if it is missing or null.
const json_t *field_of(const Json &object, const char *name)
{
    const json_t *field = json_object_get(object.get(), name);
    return json_is_null(field) ? nullptr : field;
}

std::string optional_text(const Json &object, const char *name)
{
    const json_t *field = field_of(object, name);
    std::string what = "the field " + in_quotes(name);
    if (field != nullptr && !json_is_string(field)) {
        throw Refusal(DEBROS_EINVAL, what + " must be a string");
    }
    refuse_nul(text_of(field), what);
    return std::string(text_of(field));
}

std::string required_text(const Json &object, const char *name)
{
    std::string text = optional_text(object, name);
    if (text.empty()) {
        throw Refusal(DEBROS_EINVAL,
                      "the field " + in_quotes(name) + " is missing or empty");
    }
    return text;
}

std::uint32_t ttl_of(const Json &object)
{
    const json_t *field = field_of(object, "ttl_s");
    json_int_t seconds = json_integer_value(field);
    if (field != nullptr && (seconds < 1 || seconds > max_ttl_s)) {
        throw Refusal(DEBROS_EINVAL,
                      "the field 'ttl_s' must be a whole number from 1 to " +
                          std::to_string(max_ttl_s) +
                          ": leave it out for roles that do not end");
    }
    return static_cast<std::uint32_t>(seconds);
}

// The library checks the rest.
std::uint64_t number_of(const json_t *field, const char *rule)
{
    json_int_t number = json_integer_value(field);
    if (!json_is_integer(field) || number < 0 || number > json_int_t{UINT32_MAX}) {
        throw Refusal(DEBROS_EINVAL, rule);
    }
    return static_cast<std::uint64_t>(number);
}

Grant grant_of(const Json &object)
{
    return {required_text(object, "ns"), "", required_text(object, "roles"),
            optional_text(object, "note"), ttl_of(object)};
}

} // namespace

NewNamespace decode_namespace(std::string_view body)
{
    Json object = parse_object(body, {"name", "group", "partitions"});
    NewNamespace request{required_text(object, "name")};
    if (const json_t *group = field_of(object, "group")) {
        request.group =
            json_is_string(group) && text_of(group) == "new"
                ? DEBROS_NEW_GROUP
                : number_of(group, "the field 'group' must be the number of a "
                                   "group, or \"new\"");
    }
    if (const json_t *partitions = field_of(object, "partitions")) {
        request.partitions = number_of(
            partitions, "the field 'partitions' must be a power of two from 2 to 256");
    }
    return request;
}

Grant decode_grant(std::string_view body)
{
    Json object = parse_object(body, {"ns", "peer", "roles", "note", "ttl_s"});
    Grant grant = grant_of(object);
    grant.peer = required_text(object, "peer");
    return grant;
}

Grant decode_token(std::string_view body)
{
    return grant_of(parse_object(body, {"ns", "roles", "note", "ttl_s"}));
}

} // namespace gateway::admin
