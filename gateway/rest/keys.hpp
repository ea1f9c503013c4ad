// The routes below /kv.
#pragma once
#include "gateway/http/exchange.hpp"

namespace gateway::rest
{

void get_key(Exchange &exchange);
void put_key(Exchange &exchange);
void delete_key(Exchange &exchange);
void list_keys(Exchange &exchange);

// For a route that has no version to compare. Throws Refusal if there is a condition.
void refuse_conditions(const Exchange &exchange);

} // namespace gateway::rest
