// Reads the JSON of a request, with Jansson.
#pragma once
#include "gateway/http/memory.hpp"

#include <jansson.h>

#include <memory>
#include <string_view>

namespace gateway
{

struct JsonRelease {
    void operator()(json_t *json) const
    {
        json_decref(json);
    }
    Claim memory; // of the tree
};
using Json = std::unique_ptr<json_t, JsonRelease>;

// Texts can contain \u0000. A byte order mark is skipped. Throws Refusal: 400 with the
// line and the column, 413 for too many values, or that of `memory`.
// `flags` are Jansson's.
Json parse_json(std::string_view text, std::size_t flags = 0, Claim memory = {});

// The text of a JSON string; "" for any other value, and for NULL.
inline std::string_view text_of(const json_t *json)
{
    return json_is_string(json)
               ? std::string_view(json_string_value(json), json_string_length(json))
               : std::string_view();
}

} // namespace gateway
