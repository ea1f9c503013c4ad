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

// "RANDOM@MEMBER", for a stream with state at this member. Throws Refusal.
std::string random_baton(const char *member);
// The peer id in such a baton; "" for any other.
std::string_view member_of(std::string_view baton);

} // namespace gateway::hrana
