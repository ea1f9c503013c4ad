// Strict checks of a request, for the routes whose clients we do not have to imitate.
#pragma once
#include "gateway/http/json_reader.hpp"
#include "gateway/http/target.hpp"

#include <initializer_list>
#include <string>
#include <string_view>

namespace gateway
{

using Names = std::initializer_list<std::string_view>;

// "a, b, c"
std::string listed(Names names);

// Throws Refusal if the query has a parameter that is not in `known`, or one twice.
void allow_parameters(const Target &target, Names known);

// For the texts of debros.h, which end at a NUL. Throws Refusal if `text` has one.
void refuse_nul(std::string_view text, std::string_view what);

// Such a text, which points into `target`. NULL if the query does not have it.
const char *parameter_text(const Target &target, std::string_view name);

// Throws Refusal unless the body is a JSON object whose fields are all in `known`.
Json parse_fields(std::string_view body, std::size_t max_bytes, Names known);

} // namespace gateway
