// The lists of members and groups. Without a leader they fail, and the error has what
// this member last knew.
#pragma once
#include "gateway/http/exchange.hpp"

namespace gateway::admin
{

void get_members(Exchange &exchange);
void get_groups(Exchange &exchange);

} // namespace gateway::admin
