// Reads the members of the JSON objects of a request. Each function throws Refusal (400).
#pragma once
#include "gateway/http/json_reader.hpp"
#include "gateway/http/refusal.hpp"

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

namespace gateway::hrana
{

// Hrana has integers of 64 bits as strings. So each number is read as a real number.
// `claim` gives the memory for each try.
Json parse_body(std::string_view body, const std::function<Claim()> &claim);

[[noreturn]] void refuse_field(const char *name, const char *expected);
// For a value of "type" that is not one of `known`.
[[noreturn]] void refuse_type(std::string_view type, const char *known);

// NULL if it is missing or null.
json_t *optional_field(const json_t *object, const char *name);
json_t *object_field(const json_t *object, const char *name);
json_t *array_field(const json_t *object, const char *name);
std::string_view text_field(const json_t *object, const char *name);
std::int32_t int32_field(const json_t *object, const char *name);

} // namespace gateway::hrana
