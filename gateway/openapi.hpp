// GET /openapi.json: the description of all routes.
#pragma once
#include "gateway/http/router.hpp"

#include <string_view>

namespace gateway::openapi
{

// The content of gateway/openapi.json.
std::string_view text();

void add_routes(Router &router, Context &context);

} // namespace gateway::openapi
