#include "gateway/routes.hpp"

#include "gateway/hrana/routes.hpp"
#include "gateway/probes.hpp"

namespace gateway
{

void add_routes(Router &router, Context &context)
{
    probes::add_routes(router, context);
    hrana::add_routes(router, context);
}

} // namespace gateway
