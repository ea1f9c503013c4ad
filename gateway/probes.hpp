// Routes that say how the node is, and who calls: /livez, /readyz, /metrics, /whoami.
#pragma once
#include "gateway/http/router.hpp"

namespace gateway::probes
{

void add_routes(Router &router, Context &context);

} // namespace gateway::probes
