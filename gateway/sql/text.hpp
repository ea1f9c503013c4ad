// The SQL of an HTTP request, as texts for a session. Pure functions.
#pragma once
#include "gateway/http/memory.hpp"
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

// All statements of a text. Throws Refusal: 400 for a NUL, 413 for too many, or that
// of `memory`.
std::vector<SharedText> split(std::string_view sql, Claim &memory);

// At most the size of the text when a session has replaced its calls of the counters.
std::size_t rewritten_size(const Text &text);

Refusal too_many_statements();

} // namespace gateway::sql
