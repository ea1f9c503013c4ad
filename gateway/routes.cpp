#include "gateway/routes.hpp"

#include "gateway/admin/routes.hpp"
#include "gateway/console/routes.hpp"
#include "gateway/hrana/routes.hpp"
#include "gateway/openapi.hpp"
#include "gateway/probes.hpp"
#include "gateway/rest/routes.hpp"
#include "gateway/rqlite/routes.hpp"

namespace gateway
{

void add_routes(Router &router, Context &context)
{
    probes::add_routes(router, context);
    hrana::add_routes(router, context);
    rest::add_routes(router, context);
    admin::add_routes(router, context);
    console::add_routes(router, context);
    openapi::add_routes(router, context);
    rqlite::add_routes(router, context);
}

} // namespace gateway
