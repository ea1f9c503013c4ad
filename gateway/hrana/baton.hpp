// A baton names a stream between two requests.
#pragma once
#include "session/session.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace gateway::hrana
{

// "0", or "0.ID.CHANGES.TOTAL": all that a stream without state knows. So it never
// expires, and works at each node. TOTAL is -1 if it is not known. The names of its
// lost temporary tables follow, each with a point and in hexadecimal.
std::string stateless_baton(const session::State &state);
bool fits_baton(const session::State &state);
// Empty if it is not such a baton. "" is that of a new stream.
std::optional<session::State> state_of(std::string_view baton);

// "RANDOM@MEMBER", for a stream with state at this member. Throws Refusal.
std::string random_baton(const char *member);
// The peer id in such a baton; "" for any other.
std::string_view member_of(std::string_view baton);

} // namespace gateway::hrana
