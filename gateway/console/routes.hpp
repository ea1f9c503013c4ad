// The files of the console. They need no token: the page asks for one.
#pragma once
#include "gateway/http/router.hpp"

namespace gateway::console
{

void add_routes(Router &router, Context &context);

} // namespace gateway::console
