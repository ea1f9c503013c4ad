#include "gateway/hrana/fields.hpp"

#include <cmath>

namespace gateway::hrana
{
namespace
{

// Jansson refuses the number 1e999, which stands for infinity. This makes it a string.
std::string with_quoted_infinity(std::string_view body)
{
    std::string out;
    bool is_in_string = false;
    while (!body.empty()) {
        std::size_t sign = body[0] == '-' ? 1 : 0;
        bool is_infinity = !is_in_string && body.substr(sign, 5) == "1e999";
        std::size_t n = is_infinity ? sign + 5 : body[0] == '\\' ? 2 : 1;
        is_in_string = is_in_string != (body[0] == '"');
        const char *quote = is_infinity ? "\"" : "";
        out.append(quote).append(body.substr(0, n)).append(quote);
        body.remove_prefix(std::min(n, body.size()));
    }
    return out;
}

} // namespace

Json parse_body(std::string_view body, const std::function<Claim()> &claim)
{
    try {
        return parse_json(body, JSON_DECODE_INT_AS_REAL, claim());
    } catch (const Refusal &refusal) {
        if (refusal.error().code != DEBROS_EINVAL ||
            body.find("1e999") == std::string_view::npos) {
            throw;
        }
    }
    return parse_json(with_quoted_infinity(body), JSON_DECODE_INT_AS_REAL, claim());
}

void refuse_field(const char *name, const char *expected)
{
    throw Refusal(DEBROS_EINVAL, std::string("\"") + name + "\" must be " + expected);
}

void refuse_type(std::string_view type, const char *known)
{
    constexpr std::size_t max_shown = 40;
    throw Refusal(DEBROS_EINVAL, "the type \"" + std::string(type.substr(0, max_shown)) +
                                     "\" is not known: use " + known);
}

json_t *optional_field(const json_t *object, const char *name)
{
    json_t *value = json_object_get(object, name);
    return json_is_null(value) ? nullptr : value;
}

json_t *object_field(const json_t *object, const char *name)
{
    json_t *value = json_object_get(object, name);
    if (!json_is_object(value)) {
        refuse_field(name, "an object");
    }
    return value;
}

json_t *array_field(const json_t *object, const char *name)
{
    json_t *value = json_object_get(object, name);
    if (!json_is_array(value)) {
        refuse_field(name, "an array");
    }
    return value;
}

std::string_view text_field(const json_t *object, const char *name)
{
    json_t *value = json_object_get(object, name);
    if (!json_is_string(value)) {
        refuse_field(name, "a string");
    }
    return text_of(value);
}

std::int32_t int32_field(const json_t *object, const char *name)
{
    json_t *value = json_object_get(object, name);
    double number = json_number_value(value);
    if (!json_is_number(value) || number < INT32_MIN || number > INT32_MAX ||
        number != std::floor(number)) {
        refuse_field(name, "an integer of 32 bits");
    }
    return static_cast<std::int32_t>(number);
}

} // namespace gateway::hrana
