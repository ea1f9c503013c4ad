// Routes that say how the node is, and who calls: /livez, /readyz, /metrics, /whoami.
#pragma once
#include "gateway/http/router.hpp"

namespace gateway::probes
{

// The member knows a leader of any group. One group that is down is no reason to send
// the requests of the others elsewhere.
bool is_ready(const debros_status &status);
void add_routes(Router &router, Context &context);

} // namespace gateway::probes
