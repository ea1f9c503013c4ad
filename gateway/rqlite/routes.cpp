#include "gateway/rqlite/routes.hpp"

#include "gateway/rqlite/backup.hpp"
#include "gateway/rqlite/cluster.hpp"
#include "gateway/rqlite/load.hpp"
#include "gateway/rqlite/statements.hpp"

#include <memory>
#include <utility>

namespace gateway::rqlite
{

void add_routes(Router &router, Context &context)
{
    // After a status other than 200, pyrqlite would send its next write twice: on the
    // old connection, whose answer it cannot read, and again on a new one. So it closes.
    auto add = [&router](const char *method, const char *path,
                         std::function<void(Exchange &)> handle) {
        router.add({method, path, std::move(handle), true, nullptr, true});
    };

    auto sequence = std::make_shared<std::uint64_t>(0);
    auto statements = [&sequence](Endpoint endpoint) {
        return [sequence, endpoint](Exchange &exchange) {
            run_statements(exchange, endpoint, *sequence);
        };
    };
    add("POST", "/db/execute", statements(Endpoint::execute));
    add("POST", "/db/request", statements(Endpoint::request));
    add("POST", "/db/query", statements(Endpoint::query));
    add("GET", "/db/query", statements(Endpoint::query));

    auto cluster = std::make_shared<Cluster>(context);
    auto status = [cluster](Exchange &exchange) { cluster->answer_status(exchange); };
    auto nodes = [cluster](Exchange &exchange) { cluster->answer_nodes(exchange); };
    router.add_about_cluster({"GET", "/status", status, true, nullptr, true});
    router.add_about_cluster({"GET", "/nodes", nodes, true, nullptr, true});

    auto transfers = std::make_shared<Transfers>(context);
    add("GET", "/db/backup",
        [transfers](Exchange &exchange) { send_backup(exchange, *transfers); });
    add("GET", "/dump",
        [transfers](Exchange &exchange) { send_dump(exchange, *transfers); });
    router.add({"POST", "/db/load", load_upload, true, [transfers](Exchange &exchange) {
                    return open_upload(exchange, *transfers);
                }});
}

} // namespace gateway::rqlite
