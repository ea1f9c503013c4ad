// The lists that name members. Without a leader, those of members and groups fail, and
// the error has what this member last knew.
#pragma once
#include "gateway/http/exchange.hpp"

namespace gateway::admin
{

void get_members(Exchange &exchange);
void get_groups(Exchange &exchange);
void list_requests(Exchange &exchange, decltype(debros_requests_list) *submit,
                   const debros_requests &req);

} // namespace gateway::admin
