// The SQL of an HTTP request, as texts for a session. Pure functions.
#pragma once
#include "gateway/http/refusal.hpp"
#include "session/text.hpp"

#include <cstddef>
#include <string_view>
#include <vector>

namespace gateway::sql
{

using session::Begin;
using session::Kind;
using session::Setting;
using session::SharedText;
using session::take_statement;
using session::Text;

// The most statements in one HTTP request.
constexpr std::size_t max_statements = 250000;

// Throws Refusal (400) if the text contains a NUL.
SharedText parse(std::string_view sql);

// All statements of a text. Throws Refusal: 400 for a NUL, 413 for more than `max`.
std::vector<SharedText> split(std::string_view sql, std::size_t max = max_statements);

Refusal too_many_statements();

} // namespace gateway::sql
