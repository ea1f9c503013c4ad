// libSQL's protocol Hrana over HTTP, versions 2 and 3, in JSON.
#pragma once
#include "gateway/http/router.hpp"

namespace gateway::hrana
{

void add_routes(Router &router, Context &context);

} // namespace gateway::hrana
