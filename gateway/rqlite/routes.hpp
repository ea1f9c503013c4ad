// rqlite's data API.
#pragma once
#include "gateway/http/router.hpp"

namespace gateway::rqlite
{

void add_routes(Router &router, Context &context);

} // namespace gateway::rqlite
