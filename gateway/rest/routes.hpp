// Keys, watches and topics for curl and browsers: see docs/use/http.md.
#pragma once
#include "gateway/http/router.hpp"

namespace gateway::rest
{

void add_routes(Router &router, Context &context);

} // namespace gateway::rest
