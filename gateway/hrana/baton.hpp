// A baton names a stream between two requests.
#pragma once
#include "session/counters.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace gateway::hrana
{

// "0", or "0.ID.CHANGES.TOTAL": all that a stream without state knows. So it never
// expires, and works at each node.
std::string stateless_baton(const session::Counters &counters);
// Empty if it is not such a baton. "" is that of a new stream.
std::optional<session::Counters> counters_of(std::string_view baton);

// For a stream with state. Throws Refusal.
std::string random_baton();

} // namespace gateway::hrana
