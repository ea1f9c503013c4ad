// The routes of all protocols.
#pragma once
#include "gateway/http/router.hpp"

namespace gateway
{

// It needs no running node.
void add_routes(Router &router, Context &context);

} // namespace gateway
