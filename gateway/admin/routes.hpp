// The routes below /admin/: the cluster, namespaces, roles and running requests. Each has
// the rights of its caller.
#pragma once
#include "gateway/http/router.hpp"

namespace gateway::admin
{

void add_routes(Router &router, Context &context);

} // namespace gateway::admin
